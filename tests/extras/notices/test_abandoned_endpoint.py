"""Nobody repairs a disabled endpoint for 200 days. Its events, its disk use and its notices all end."""

import asyncio
from dataclasses import replace

import pytest

from relay.dispatcher.maintenance.partitions import PartitionMaintainer
from relay.dispatcher.maintenance.pruner import Pruner
from relay.store.disk.reclaim import SpaceReclaimer
from relay.store.maintenance.retention import DEFAULT_RETENTION, Retention
from relay.store.notices.summary import ProblemReader
from tests.extras.notices.simulation import advancing, sim
from tests.support.failing import exhaust, gone

__all__ = ["advancing", "sim"]

pytestmark = pytest.mark.timeout(600)

DAYS, KEPT_DAYS = 200, DEFAULT_RETENTION.dead_days
STEP_DAYS, EVENTS_PER_STEP = 4, 20


class Abandoned:
    """An endpoint that returned 410 on day 0. It is the only subscriber to its events."""

    def __init__(self, sim):
        self.sim, self.harness = sim, sim.harness
        runtime = replace(sim.clock.runtime(), monotonic=lambda: sim.hour * 3600, sleep=lambda _: asyncio.sleep(0))
        database, emit = self.harness.database, self.harness.recorder
        retention = Retention(database)
        self._pruner = Pruner(retention, SpaceReclaimer(database, runtime), DEFAULT_RETENTION, runtime, emit)
        self._partitions = PartitionMaintainer(self.harness.health, retention, DEFAULT_RETENTION, runtime, emit)
        self.path = None

    async def start(self):
        self.path = (await self.sim.add_app("left", event_types=["order.*"], when_disabled="skip")).path
        await self.sim.post()
        await gone(self.harness)
        await self.sim.add_app("healthy", event_types=["other"])
        await self.sim.wait(1)

    async def pass_days(self, first, last):
        for day in range(first, last + 1, STEP_DAYS):
            self.sim.skip_to(day * 24 + 1)
            await self._partitions.step()
            await self._pruner.step()
            await self.harness.post_batch(EVENTS_PER_STEP, "order.good")
            await self.sim.wait(1)

    async def count_rows(self):
        """Count its deliveries, including the expired ones that are still on disk."""
        return await self.harness.count("deliveries d join endpoints e on e.id = d.endpoint_id where e.name = 'left'")

    def notices_since(self, day):
        return [heard for heard in self.sim.heard["team"] if heard.hour >= day * 24]


@pytest.fixture
async def abandoned(sim):
    endpoint = Abandoned(sim)
    await endpoint.start()
    return endpoint


@pytest.mark.slow
async def test_two_hundred_days(sim, abandoned):
    await abandoned.pass_days(4, 40)
    real = await sim.harness.post_event("other")
    await exhaust(sim.harness)
    await abandoned.pass_days(44, 88)
    assert await abandoned.count_rows() == 1 + 88 // STEP_DAYS * EVENTS_PER_STEP
    first_page = await sim.call("GET", "/v1/dead-letters")
    assert real["receipt_id"] in [letter["receipt_id"] for letter in first_page["data"]]
    await sim.call("POST", "/v1/dead-letters/discard", {"receipt_id": real["receipt_id"]})
    await sim.wait(1)

    await abandoned.pass_days(92, DAYS)

    turned_off, lost = abandoned.notices_since(KEPT_DAYS)
    assert (turned_off.kind, turned_off.hour // 24) == ("endpoint_disabled", 92)
    assert "relay endpoints resume" in turned_off.text
    assert lost.kind == "events_lost"
    assert await abandoned.count_rows() == 0
    assert await sim.harness.count("receipts where time_in_id(id) < now() - interval '32 days'") == 0
    assert not (await ProblemReader(sim.harness.database).read(None)).problems
    (offer,) = (await sim.call("POST", f"{abandoned.path}/resume"))["warnings"]
    assert offer.startswith(f"{await sim.harness.count('receipts where type = $$order.good$$')} events")


@pytest.mark.parametrize(("upgrade_day", "notices"), [(KEPT_DAYS - 1, 1), (KEPT_DAYS + 1, 0)])
async def test_owner_is_told_unless_it_was_overdue_at_the_upgrade(sim, abandoned, upgrade_day, notices):
    sim.skip_to(upgrade_day * 24)
    await sim.harness.sql("update schema_migrations set applied_at = now() where number > release_schema('0.12.0')")

    await abandoned.pass_days(KEPT_DAYS + 2, KEPT_DAYS + 2 + STEP_DAYS)

    assert await sim.harness.count("endpoints e where is_turned_off(e)") == 1
    assert await sim.harness.count("deliveries where dead_reason = 'endpoint_disabled'") == 0
    assert [heard.kind for heard in abandoned.notices_since(KEPT_DAYS)] == ["endpoint_disabled"] * notices


@pytest.mark.parametrize(
    ("when_disabled", "action", "command"),
    [("skip", None, "recover"), ("skip", "pause", "endpoints resume"), ("hold", "disable", "endpoints resume")],
)
async def test_reminder_has_the_command_that_enables_it(sim, abandoned, when_disabled, action, command):
    await sim.call("PATCH", abandoned.path, {"when_disabled": when_disabled})
    if action:
        await sim.call("POST", f"{abandoned.path}/{action}")

    await abandoned.pass_days(4, 8)

    assert f"  relay {command} " in abandoned.notices_since(4)[-1].text
