"""Rolling per-minute signals up into days, and pruning them."""

import asyncio
from datetime import UTC, date, datetime, timedelta

import pytest

from relay.domain.auth.audit import AuditActor
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange
from relay.store.auth.credentials import CredentialStore
from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore
from relay.store.signals.rollup import INTERVAL, SignalRollup
from relay.store.signals.signals import SignalStore
from tests.store.harness import TENANT, Harness, event, new_id

OTHER = "acct_other"


@pytest.fixture
def rollup(harness: Harness) -> SignalRollup:
    return SignalRollup(harness.database)


@pytest.fixture
def store(harness: Harness) -> SignalStore:
    return SignalStore(harness.database)


async def today(world: Harness) -> date:
    day: date = await world.value("select (now() at time zone 'UTC')::date")
    return day


async def add_commits(world: Harness, at: datetime, seconds: float, number: int = 100) -> None:
    """Record `number` commits in one minute, each taking `seconds`."""
    counts = [0] * signals.BUCKETS
    counts[signals.bucket_index(seconds)] = number
    await world.sql("insert into commit_minutes values ($1, $2, $3)", at, number, counts)


async def yesterday_at(world: Harness, hour: int, minute: int = 0, *, ago: int = 1) -> datetime:
    midnight = datetime.combine(await today(world) - timedelta(days=ago), datetime.min.time(), UTC)
    return midnight + timedelta(hours=hour, minutes=minute)


async def test_normal_range_covers_ninety_percent_of_intervals(harness: Harness, rollup: SignalRollup) -> None:
    for index in range(100):
        at = await yesterday_at(harness, 0, 5 * index)
        await add_commits(harness, at, 0.005 if index < 3 else 0.400 if index > 97 else 0.010)
    await rollup.roll_up()
    (day,) = await harness.sql("select * from commit_days")
    assert day["day"] == await today(harness) - timedelta(days=1)
    assert day["commits"] == 10_000
    assert day["low"] == pytest.approx(0.010, rel=0.1)
    assert day["high"] == pytest.approx(0.010, rel=0.1)


async def test_current_day_is_not_rolled_up(harness: Harness, rollup: SignalRollup) -> None:
    await add_commits(harness, datetime.combine(await today(harness), datetime.min.time(), UTC), 0.010)
    await rollup.roll_up()
    assert await harness.count_rows("commit_days") == 0


async def test_late_minute_recomputes_day(harness: Harness, rollup: SignalRollup) -> None:
    """Minutes can arrive late after midnight, a restart or a clock reset. Each must count exactly once."""
    await add_commits(harness, await yesterday_at(harness, 12), 0.010)
    await rollup.roll_up()
    await add_commits(harness, await yesterday_at(harness, 23, 59), 0.100)
    for _ in range(2):
        await rollup.roll_up()
    (day,) = await harness.sql("select * from commit_days")
    assert day["commits"] == 200
    assert day["high"] == pytest.approx(0.100, rel=0.1)


async def test_concurrent_rollups_count_once(harness: Harness, rollup: SignalRollup, database_dsn: str) -> None:
    for hour in range(24):
        await add_commits(harness, await yesterday_at(harness, hour), 0.010)
    await harness.append(event(to=()))
    await SignalStore(harness.database).aggregate_dead_letters()
    await harness.sql("update dead_letter_minutes set minute = minute - interval '1 day'")
    other = await Database.connect(database_dsn, name="other", size=2)
    await asyncio.gather(*(each.roll_up() for each in (rollup, SignalRollup(other)) for _ in range(4)))
    await rollup.roll_up()
    assert await harness.value("select sum(commits)::bigint from commit_days") == 2400
    assert await harness.value("select sum(letters)::bigint from dead_letter_days") == 1
    await other.close()


async def test_minutes_are_pruned_after_rollup_and_days_after_thirty(harness: Harness, rollup: SignalRollup) -> None:
    for ago in (0, 1, 2, 3):
        await add_commits(harness, await yesterday_at(harness, 0, ago=ago), 0.010)
    await harness.sql(
        "insert into commit_days select (now() at time zone 'UTC')::date - ago, 1, 1, 1 from generate_series(5, 40) ago"
    )
    await rollup.roll_up()
    await rollup.prune(batch=100)
    assert await harness.count_rows("commit_minutes") == 3
    assert (
        await harness.value("select (now() at time zone 'UTC')::date - min(day) from commit_days")
        == signals.BASELINE_DAYS
    )


async def test_old_rows_are_pruned_in_batches(harness: Harness, rollup: SignalRollup) -> None:
    await harness.sql(
        "insert into dead_letter_days select 't' || n, now()::date - 40, 'x', 1, 1, 1 from generate_series(1, 5) n"
    )
    assert [await rollup.prune(batch=2) for _ in range(4)] == [2, 2, 1, 0]


async def test_commit_baseline_uses_previous_days(harness: Harness, store: SignalStore) -> None:
    await harness.sql(
        "insert into commit_days select (now() at time zone 'UTC')::date - ago, 1, 0.007, 0.012"
        " from generate_series(0, 3) ago"
    )
    assert (await store.read(TENANT)).commit.normal == NormalRange(0.007, 0.012, 3)
    await harness.sql("delete from commit_days where day = (select min(day) from commit_days)")
    assert (await store.read(TENANT)).commit.normal is None


async def add_dead_letters(world: Harness, ago: int, quarters: dict[int, int], consumer: str = "consumer-0") -> None:
    """Record dead letters in the given 15-minute intervals of the day `ago` days back."""
    for quarter, number in quarters.items():
        at = await yesterday_at(world, 0, 15 * quarter + 7, ago=ago)
        await world.sql(
            "insert into dead_letter_minutes values ($1, $2, $3, 'exhausted', $4)", TENANT, at, consumer, number
        )


@pytest.mark.parametrize(
    ("quarters", "high"),
    [({3: 100}, 0), (dict.fromkeys(range(4), 9), 0), (dict.fromkeys(range(5), 9), 9), (dict.fromkeys(range(96), 2), 2)],
    ids=["one", "four", "five", "all"],
)
async def test_intervals_without_dead_letters_count_as_zero(
    harness: Harness, rollup: SignalRollup, quarters: dict[int, int], high: int
) -> None:
    await add_dead_letters(harness, 1, quarters)
    await rollup.roll_up()
    (day,) = await harness.sql("select letters, low, high from dead_letter_days")
    assert tuple(day) == (sum(quarters.values()), high if len(quarters) == 96 else 0, high)


async def test_days_without_dead_letters_count_toward_baseline(harness: Harness, store: SignalStore) -> None:
    await harness.add_endpoints(1)
    for table, column in (("endpoints", "created_at"), ("tenants", "created_at"), ("schema_migrations", "applied_at")):
        await harness.sql(f"update {table} set {column} = now() - interval '8 days'")  # noqa: S608 - test constants
    await harness.sql(
        "insert into dead_letter_days select $1, (now() at time zone 'UTC')::date - ago, 'consumer-0', 90, 2, 8"
        " from generate_series(1, 2) ago",
        TENANT,
    )
    (found,) = (await store.read(TENANT)).inflow
    assert (found.letters, found.normal) == (0, NormalRange(0.0, 0.0, 7))


async def test_new_endpoint_has_no_baseline(harness: Harness, store: SignalStore) -> None:
    await harness.append(event(to=()))
    assert [each.normal for each in (await store.read(TENANT)).inflow] == [None]


async def test_each_interval_keeps_maximum_open_receipt_age(harness: Harness, health: HealthStore) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    for seconds in (50, 400, 100):
        await harness.sql("update journal set committed_at = now() - $1 * interval '1 second'", seconds)
        async with health.reporting() as reporting:
            assert reporting is not None
            await reporting.measure()
            await reporting.save_oldest_open()
    rows = {
        row["tenant"]: [each for each in row["oldest"] if each is not None]
        for row in await harness.sql("select tenant, oldest from open_receipt_days")
    }
    assert 400 <= max(rows[TENANT]) < 460
    # An interval may have ended during the test.
    assert len(rows[TENANT]) <= 2
    assert set(rows[""]) == {0.0}
    assert {len(row["oldest"]) for row in await harness.sql("select oldest from open_receipt_days")} == {
        timedelta(days=1) // INTERVAL
    }


async def test_open_receipt_baseline_counts_empty_intervals(harness: Harness, store: SignalStore) -> None:
    await harness.sql("update tenants set created_at = now() - interval '10 days'")
    sampled = "array_fill(0::real, array[144]) || array_fill(null::real, array[144])"
    found = "array_fill(70::real, array[72]) || array_fill(null::real, array[216])"
    for tenant, oldest in (("", sampled), (TENANT, found)):
        await harness.sql(
            f"insert into open_receipt_days select $1, (now() at time zone 'UTC')::date - ago, {oldest}"  # noqa: S608 - test constants
            " from generate_series(1, 4) ago",
            tenant,
        )
    assert (await store.read(TENANT)).oldest_open.normal == NormalRange(0.0, 70.0, 4)


async def test_removed_tenants_signals_are_deleted(harness: Harness, rollup: SignalRollup, store: SignalStore) -> None:
    await harness.add_tenant(OTHER, 3)
    await harness.append(event(to=(), tenant=OTHER), event(to=()))
    await store.aggregate_dead_letters()
    await store.add_acks({OTHER: 5, TENANT: 5})
    await harness.sql("insert into dead_letter_days values ($1, now()::date, 'x', 1, 1, 1)", OTHER)
    await harness.sql("insert into open_receipt_days values ($1, now()::date, '{1}')", OTHER)
    credentials = CredentialStore(harness.database, harness.vault).with_author(AuditActor("key:ops", TENANT, new_id()))
    await credentials.remove_tenant(OTHER, credentials_version=await harness.value("select credentials from versions"))
    # Simulate a concurrent aggregation.
    await harness.sql("insert into dead_letter_minutes values ($1, now(), 'x', 'exhausted', 1)", OTHER)
    await rollup.prune(batch=100)
    for table in ("dead_letter_minutes", "dead_letter_days", "open_receipt_days", "acks_counted"):
        rows = await harness.sql(f"select tenant from {table}")  # noqa: S608 - table names from above
        assert OTHER not in {row["tenant"] for row in rows}
    assert await harness.count_rows("dead_letter_minutes") == 1


async def test_removed_tenants_dead_letters_are_not_aggregated(harness: Harness, store: SignalStore) -> None:
    await harness.add_tenant(OTHER, 3)
    await harness.append(event(to=(), tenant=OTHER))
    await harness.sql("update tenants set removed_at = now() where id = $1", OTHER)
    assert await store.aggregate_dead_letters() == 1
    assert await harness.count_rows("dead_letter_minutes") == 0
