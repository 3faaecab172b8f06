"""Rolling per-minute signals up into days, and pruning them."""

from __future__ import annotations

import asyncio
from datetime import UTC, date, datetime, timedelta

import pytest

from relay.domain.auth.audit import Author
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange
from relay.store.auth.credentials import Issuer
from relay.store.db.database import Database
from relay.store.history.signal_rollup import STRETCH, SignalDays
from relay.store.history.signals import Signals
from relay.store.maintenance.health import Health
from tests.store.reuse import own_database, reuse_database
from tests.store.world import TENANT, World, event, new_id

pytestmark = reuse_database

OTHER = "acct_other"


@pytest.fixture
def days(world: World) -> SignalDays:
    return SignalDays(world.database)


@pytest.fixture
def store(world: World) -> Signals:
    return Signals(world.database)


async def today(world: World) -> date:
    day: date = await world.value("select (now() at time zone 'UTC')::date")
    return day


async def commit(world: World, at: datetime, seconds: float, number: int = 100) -> None:
    """Record `number` commits in one minute, each taking `seconds`."""
    counts = [0] * signals.BUCKETS
    counts[signals.bucket_of(seconds)] = number
    await world.sql("insert into commit_minutes values ($1, $2, $3)", at, number, counts)


async def yesterday_at(world: World, hour: int, minute: int = 0, *, ago: int = 1) -> datetime:
    midnight = datetime.combine(await today(world) - timedelta(days=ago), datetime.min.time(), UTC)
    return midnight + timedelta(hours=hour, minutes=minute)


async def test_a_day_holds_for_normal_between_what_nine_tenths_of_its_stretches_lay(
    world: World, days: SignalDays
) -> None:
    for place in range(100):
        at = await yesterday_at(world, 0, 5 * place)
        await commit(world, at, 0.005 if place < 3 else 0.400 if place > 97 else 0.010)
    await days.condense()
    (day,) = await world.sql("select * from commit_days")
    assert day["day"] == await today(world) - timedelta(days=1)
    assert day["commits"] == 10_000
    assert day["low"] == pytest.approx(0.010, rel=0.1)
    assert day["high"] == pytest.approx(0.010, rel=0.1)


async def test_a_day_that_is_not_over_is_not_made(world: World, days: SignalDays) -> None:
    await commit(world, datetime.combine(await today(world), datetime.min.time(), UTC), 0.010)
    await days.condense()
    assert await world.rows_in("commit_days") == 0


async def test_a_day_of_which_a_minute_came_late_is_made_anew(world: World, days: SignalDays) -> None:
    """Minutes can arrive late after midnight, a restart or a clock reset. Each must count exactly once."""
    await commit(world, await yesterday_at(world, 12), 0.010)
    await days.condense()
    await commit(world, await yesterday_at(world, 23, 59), 0.100)
    for _ in range(2):
        await days.condense()
    (day,) = await world.sql("select * from commit_days")
    assert day["commits"] == 200
    assert day["high"] == pytest.approx(0.100, rel=0.1)


@own_database
async def test_days_that_several_processes_make_at_once_are_made_once(
    world: World, days: SignalDays, database_dsn: str
) -> None:
    for hour in range(24):
        await commit(world, await yesterday_at(world, hour), 0.010)
    await world.append(event(to=()))
    await Signals(world.database).add_up_dead_letters()
    await world.sql("update dead_letter_minutes set minute = minute - interval '1 day'")
    other = await Database.connect(database_dsn, name="other", size=2)
    await asyncio.gather(*(each.condense() for each in (days, SignalDays(other)) for _ in range(4)))
    await days.condense()
    assert await world.value("select sum(commits)::bigint from commit_days") == 2400
    assert await world.value("select sum(letters)::bigint from dead_letter_days") == 1
    await other.close()


async def test_minutes_go_once_their_days_are_made_and_days_after_thirty(world: World, days: SignalDays) -> None:
    for ago in (0, 1, 2, 3):
        await commit(world, await yesterday_at(world, 0, ago=ago), 0.010)
    await world.sql(
        "insert into commit_days select (now() at time zone 'UTC')::date - ago, 1, 1, 1 from generate_series(5, 40) ago"
    )
    await days.condense()
    await days.forget(batch=100)
    assert await world.rows_in("commit_minutes") == 3
    assert await world.value("select (now() at time zone 'UTC')::date - min(day) from commit_days") == signals.DAYS


async def test_what_is_old_goes_in_batches(world: World, days: SignalDays) -> None:
    await world.sql(
        "insert into dead_letter_days select 't' || n, now()::date - 40, 'x', 1, 1, 1 from generate_series(1, 5) n"
    )
    assert [await days.forget(batch=2) for _ in range(4)] == [2, 2, 1, 0]


async def test_what_is_normal_of_commits_is_read_of_the_days_before(world: World, store: Signals) -> None:
    await world.sql(
        "insert into commit_days select (now() at time zone 'UTC')::date - ago, 1, 0.007, 0.012"
        " from generate_series(0, 3) ago"
    )
    assert (await store.read(TENANT)).commit.normal == NormalRange(0.007, 0.012, 3)
    await world.sql("delete from commit_days where day = (select min(day) from commit_days)")
    assert (await store.read(TENANT)).commit.normal is None


async def letters_of(world: World, ago: int, quarters: dict[int, int], consumer: str = "consumer-0") -> None:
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
async def test_a_days_quarters_of_an_hour_without_dead_letters_count_as_well(
    world: World, days: SignalDays, quarters: dict[int, int], high: int
) -> None:
    await letters_of(world, 1, quarters)
    await days.condense()
    (day,) = await world.sql("select letters, low, high from dead_letter_days")
    assert tuple(day) == (sum(quarters.values()), high if len(quarters) == 96 else 0, high)


async def test_days_without_dead_letters_are_normal_days_of_a_consumer(world: World, store: Signals) -> None:
    await world.add_endpoints(1)
    for table, column in (("endpoints", "created_at"), ("tenants", "created_at"), ("schema_migrations", "applied_at")):
        await world.sql(f"update {table} set {column} = now() - interval '8 days'")  # noqa: S608 - test constants
    await world.sql(
        "insert into dead_letter_days select $1, (now() at time zone 'UTC')::date - ago, 'consumer-0', 90, 2, 8"
        " from generate_series(1, 2) ago",
        TENANT,
    )
    (found,) = (await store.read(TENANT)).inflow
    assert (found.letters, found.normal) == (0, NormalRange(0.0, 0.0, 7))


async def test_of_a_new_consumer_nobody_knows_what_is_normal(world: World, store: Signals) -> None:
    await world.append(event(to=()))
    assert [each.normal for each in (await store.read(TENANT)).inflow] == [None]


@own_database
async def test_the_oldest_open_receipt_of_each_stretch_is_kept_whoever_looks_and_how_often(
    world: World, health: Health
) -> None:
    (lane,) = await world.add_endpoints(1)
    await world.owe(1, lane)
    for seconds in (50, 400, 100):
        await world.sql("update journal set committed_at = now() - $1 * interval '1 second'", seconds)
        async with health.reporting() as reporting:
            assert reporting is not None
            await reporting.measure()
            await reporting.keep_oldest_open()
    rows = {
        row["tenant"]: [each for each in row["oldest"] if each is not None]
        for row in await world.sql("select tenant, oldest from open_receipt_days")
    }
    assert 400 <= max(rows[TENANT]) < 460
    # An interval may have ended during the test.
    assert len(rows[TENANT]) <= 2
    assert set(rows[""]) == {0.0}
    assert {len(row["oldest"]) for row in await world.sql("select oldest from open_receipt_days")} == {
        timedelta(days=1) // STRETCH
    }


async def test_what_is_normal_of_open_receipts_counts_the_stretches_in_which_none_was(
    world: World, store: Signals
) -> None:
    await world.sql("update tenants set created_at = now() - interval '10 days'")
    looked = "array_fill(0::real, array[144]) || array_fill(null::real, array[144])"
    found = "array_fill(70::real, array[72]) || array_fill(null::real, array[216])"
    for tenant, oldest in (("", looked), (TENANT, found)):
        await world.sql(
            f"insert into open_receipt_days select $1, (now() at time zone 'UTC')::date - ago, {oldest}"  # noqa: S608 - test constants
            " from generate_series(1, 4) ago",
            tenant,
        )
    assert (await store.read(TENANT)).oldest_open.normal == NormalRange(0.0, 70.0, 4)


async def test_of_a_tenant_that_is_removed_nothing_is_left(world: World, days: SignalDays, store: Signals) -> None:
    await world.add_tenant(OTHER, 3)
    await world.append(event(to=(), tenant=OTHER), event(to=()))
    await store.add_up_dead_letters()
    await store.add_acks({OTHER: 5, TENANT: 5})
    await world.sql("insert into dead_letter_days values ($1, now()::date, 'x', 1, 1, 1)", OTHER)
    await world.sql("insert into open_receipt_days values ($1, now()::date, '{1}')", OTHER)
    issuer = Issuer(world.database, world.vault).by(Author("key:ops", TENANT, new_id()))
    await issuer.remove_tenant(OTHER, seen=await world.value("select credentials from versions"))
    # Simulate a concurrent aggregation.
    await world.sql("insert into dead_letter_minutes values ($1, now(), 'x', 'exhausted', 1)", OTHER)
    await days.forget(batch=100)
    for table in ("dead_letter_minutes", "dead_letter_days", "open_receipt_days", "acks_counted"):
        rows = await world.sql(f"select tenant from {table}")  # noqa: S608 - table names from above
        assert OTHER not in {row["tenant"] for row in rows}
    assert await world.rows_in("dead_letter_minutes") == 1


async def test_what_is_noted_of_a_tenant_that_was_removed_is_added_to_nothing(world: World, store: Signals) -> None:
    await world.add_tenant(OTHER, 3)
    await world.append(event(to=(), tenant=OTHER))
    await world.sql("update tenants set removed_at = now() where id = $1", OTHER)
    assert await store.add_up_dead_letters() == 1
    assert await world.rows_in("dead_letter_minutes") == 0
