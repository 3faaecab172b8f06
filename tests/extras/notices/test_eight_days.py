"""Run each scenario for eight days with default settings. A team hears of a lasting problem daily, and little else."""

from functools import partial
from itertools import pairwise
from typing import NamedTuple

import asyncpg
import pytest

from relay.domain.backups import Inventory
from relay.domain.delivery.request import ErrorClass
from relay.domain.snapshots import MIN_TRANSACTIONS
from relay.store.backup.status import BackupStore
from tests.extras.notices.simulation import Simulation, advancing, sim
from tests.support.organizations import UIDS

__all__ = ["advancing", "sim"]

pytestmark = [pytest.mark.slow, pytest.mark.timeout(300)]

HOURS, ROUND_HOURS, MAX_SILENCE = 8 * 24, 6, 26
DOWN = ErrorClass.CONNECT_REFUSED


async def app(sim, outage=None, **options):
    await sim.add_app(**options)
    await sim.post()
    await sim.wait(1)
    sim.app.outage = outage


async def traffic(sim):
    await sim.post()


async def strays(sim):
    await sim.post()
    for _ in range(4):
        await sim.post_to_source(is_signed=False)
    if sim.hour % 24 == 0:
        await sim.post_to_source(secret="wrong")


async def half_rejected_daily(sim):
    if sim.hour % 24 == 0:
        await sim.post()
        await sim.post_to_source(secret="wrong")


async def second_account_rejected(sim):
    for _ in range(4):
        await sim.post()
    await sim.post_to_source(secret="wrong")


async def half_rejected(sim):
    for _ in range(3):
        await sim.post_to_source(secret="wrong")
        await sim.post()


async def schema(sim):
    await app(sim)
    await sim.call("PUT", "/v1/schemas/order.old/v1", {"required": ["total"]})


async def invalid_events(sim):
    for _ in range(5):
        await sim.post("old", 422)
    await sim.post()


async def stray_invalid_event(sim):
    await sim.post("old", 422)
    for _ in range(3):
        await sim.post("old", total=1)


async def nightly_invalid_batch(sim):
    if sim.hour % 24 < 1:
        await invalid_events(sim)


async def nightly_invalid_event(sim):
    await (sim.post() if sim.hour % 24 else sim.post("old", 422))


async def short_outage(sim, *, chat=None, **options):
    await app(sim, 503, retry={"max_attempts": 2}, **options)  # Each step makes only one attempt.
    sim.chat.outage = chat
    for _ in range(2):
        await sim.post()
    await sim.wait(3, 30, 30, 57)
    sim.app.outage = sim.chat.outage = None


async def unheard_outage(sim, chat):
    await short_outage(sim, chat=chat)
    sim.app.outage = 503


async def unheard_recovery(sim):
    await short_outage(sim)
    sim.chat.outage = 404
    await sim.post()
    await sim.wait(1)
    sim.chat.outage = None


async def bad_event(sim):
    await app(sim)
    sim.app.bad_status = 422
    await sim.post("bad")


async def outage_on_third_day(sim):
    if sim.hour >= 48:
        sim.app.outage = 503
        await sim.post()


async def bad_vendor_events(sim, number, **options):
    await sim.add_vendor(**options)
    for _ in range(number):
        await sim.post("bad")
    await sim.wait(0.1)


async def more_bad_events(sim):
    await sim.post("bad")
    await sim.wait()
    await sim.post()


async def flapping(sim, causes, pause):
    await app(sim)
    for cause in causes:
        for sim.app.outage, steps in ((cause, (3, 1)), (None, (6, pause))):
            await sim.post()
            await sim.wait(*steps)


async def paused(sim):
    await app(sim)
    await sim.call("POST", f"{sim.app.path}/pause")


async def large_import(sim):
    """Each step sends one burst, so this takes hours, like a far larger import on a steady clock."""
    await app(sim)
    await sim.harness.post_batch(700)
    await sim.wait(*[4] * 36)


async def customers(sim, uids, outage=None, bad=0):
    await sim.sign_in("operator")
    await sim.call("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    await sim.sign_in("admin", "ingest")
    (key,) = sim.harness.default_headers
    for uid in uids:
        await sim.call("POST", "/v1/tenants", {"name": uid, "uid": uid})
    for uid in uids:
        sim.harness.default_headers[:] = [key, ("Relay-Tenant", uid)]
        await sim.add_recipient(uid)
        await app(sim, outage)
        for _ in range(bad):
            await sim.post("bad")
        await sim.wait(0.1)


async def full_disk(sim):
    sim.disk.available = 0


async def vanished_backups(sim):
    store = BackupStore(sim.harness.database)
    series = await store.register("/backups", is_embedded=True)
    await store.record_inventory(series, Inventory("/backups", ["first"], True, sim.clock.runtime().now()))


async def stopped_backups(sim):
    for directory in ("/backups", None):
        await BackupStore(sim.harness.database).register(directory, is_embedded=True)


async def old_snapshot(sim):
    session = await asyncpg.connect(sim.harness.dsn)
    sim.cleanup.push_async_callback(session.close)
    await session.execute("begin isolation level repeatable read read only; select 1")
    await sim.harness.sql(
        f"do $$ begin for i in 0..{MIN_TRANSACTIONS} loop perform txid_current(); commit; end loop; end $$"
    )


class Daily(NamedTuple):
    """A problem that lasts between these hours, and one of the kinds that report it."""

    kind: str
    since: int = 0
    until: int = HOURS


FAILING, RECOVERED, DEAD = "endpoint_failing", "endpoint_recovered", "dead_letters"
TWO_OUTAGES = [FAILING, RECOVERED] * 2
vendor = Simulation.add_vendor

# The setup, what happens every six hours, and what the team hears. A list has all its notices. A customer's may follow.
SCENARIOS = {
    "healthy with junk": (vendor, strays, []),
    "healthy with stray invalid events": (schema, stray_invalid_event, []),
    "paused": (paused, traffic, []),
    "old dead letter": (bad_event, traffic, [DEAD]),
    "old dead letter at a quiet endpoint": (bad_event, None, [DEAD]),
    "outage blocks a key": (partial(short_outage, ordering="key"), traffic, Daily(FAILING)),
    "ordered handler rejects an event": (
        partial(bad_vendor_events, number=1, ordering="endpoint"),
        traffic,
        Daily(FAILING),
    ),
    "outage after a bad event": (bad_event, outage_on_third_day, Daily(FAILING, since=48)),
    "recipient is down too": (partial(unheard_outage, chat=DOWN), traffic, Daily(FAILING)),
    "recipient returns 404": (partial(unheard_outage, chat=404), traffic, Daily(FAILING)),
    "lost notice": (partial(short_outage, chat=404), None, [FAILING]),
    "lost recovery": (unheard_recovery, traffic, [FAILING, RECOVERED]),
    "disabled": (partial(app, outage=410), traffic, Daily("endpoint_disabled")),
    "two bad events": (
        partial(bad_vendor_events, number=2, retry={"max_attempts": 20}),
        traffic,
        ["event_failing", DEAD],
    ),
    "ever more bad events": (vendor, more_bad_events, Daily("event_failing")),
    "flapping day": (partial(flapping, causes=[503] * 24, pause=50), traffic, [FAILING, RECOVERED] * 3),
    "new cause": (
        partial(flapping, causes=[500, 500, DOWN], pause=1),
        traffic,
        [FAILING, RECOVERED, FAILING, FAILING, RECOVERED],
    ),
    "flapping causes": (
        partial(flapping, causes=[500, DOWN] * 12, pause=50),
        traffic,
        [*TWO_OUTAGES, FAILING, FAILING, RECOVERED],
    ),
    "shrinking backlog": (large_import, traffic, ["backlog_growing", "backlog_cleared"]),
    "half of a vendor's requests": (vendor, half_rejected, Daily("source_rejecting")),
    "producer fails its schema": (schema, invalid_events, Daily("producer_failing")),
    "half of a quiet vendor's requests": (vendor, half_rejected_daily, Daily("source_rejecting", since=48)),
    "a fifth of a vendor's requests": (vendor, second_account_rejected, Daily("source_rejecting")),
    "nightly job fails its schema": (schema, nightly_invalid_event, Daily("producer_failing", since=48)),
    "nightly batch fails its schema": (schema, nightly_invalid_batch, ["producer_failing"] * 8),
    "full disk": (full_disk, None, Daily("disk_full")),
    "vanished backups": (vanished_backups, None, Daily("backup_failing")),
    "backups switched off": (stopped_backups, None, Daily("backup_failing")),
    "old snapshot": (old_snapshot, None, Daily("old_snapshot")),
    "customer's outage": (partial(customers, uids=["ada"], outage=503), traffic, [], FAILING, "endpoint_disabled"),
    "customer's two bad events": (partial(customers, uids=["ada"], bad=2), traffic, [], "event_failing", DEAD),
    "widespread failure": (
        partial(customers, uids=UIDS, outage=DOWN, bad=1),
        traffic,
        Daily("widespread_failure", until=7 * 24),
        FAILING,
    ),
}


@pytest.mark.parametrize("name", SCENARIOS)
async def test_eight_days(sim, name):
    setup, repeat, expected, *for_customer = SCENARIOS[name]
    await setup(sim)
    while sim.hour < HOURS:
        if repeat:
            await repeat(sim)
        await sim.wait(3, 115)
        sim.skip_to((sim.hour // ROUND_HOURS + 1) * ROUND_HOURS)

    heard = sim.heard["team"]
    kinds, timeline = [each.kind for each in heard], [(round(each.hour, 1), each.kind) for each in heard]
    if isinstance(expected, Daily):
        hours = [each.hour for each in heard if expected.since <= each.hour <= expected.until]
        silences = [later - earlier for earlier, later in pairwise([expected.since, *hours, expected.until])]
        assert max(silences) <= MAX_SILENCE, timeline
        assert expected.kind in kinds
        assert max(map(kinds.count, kinds)) <= HOURS / 24 + 2, timeline
    else:
        assert kinds == expected, timeline
    assert [each.kind for each in sim.heard["ada"]] == for_customer
