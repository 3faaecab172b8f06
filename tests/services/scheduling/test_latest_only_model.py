"""Compare `latest_only` with a model of its rule, over seeded random operations."""

import random
from dataclasses import dataclass

import pytest

from tests.services.resending.recoveries import SINCE
from tests.support.failing import exhaust, fail, succeed
from tests.support.latest_only import LatestOnly

TICK = 1000
"""The unit of the model's clock, in seconds. The test's own running time is negligible beside it."""


@dataclass
class Event:
    number: int
    name: str
    key: str | None
    deliver_at: int
    state: str = "waiting"
    is_resent: bool = False
    is_bulk: bool = False
    has_failed: bool = False

    @property
    def is_bulk_retry(self):
        return self.is_bulk and self.has_failed

    def follows(self, other, now):
        is_same_series = self.key is not None and (self.key, self.name[0]) == (other.key, other.name[0])
        return is_same_series and self.number > other.number and self.deliver_at <= now

    def may_replace(self, other, now):
        return self.follows(other, now) and (other.is_bulk_retry or not (self.is_resent or other.is_resent))


class Model:
    def __init__(self, latest, chance, ordering):
        self.latest, self.chance, self.ordering = latest, chance, ordering
        self.now, self.events, self.in_flight = 0, {}, {}

    def having(self, *states):
        return [each for each in self.events.values() if each.state in states]

    async def post(self):
        number, ticks = len(self.events), self.chance.choice([0, 0, 0, 0, 1, 5])
        name, key = f"{self.chance.choice('aab')}{number}", self.chance.choice(["x", "x", "x", "y", None])
        await self.latest.post(name, key=key, deliver_in=ticks * TICK or None)
        self.events[name] = Event(number, name, key, self.now + ticks)

    async def wait(self, ticks=1):
        self.now += ticks
        await self.latest.wait(ticks * TICK)

    async def sequence(self):
        await self.latest.store.release(batch=self.chance.choice([1, 2, 100]))
        await self.check_replacements()

    async def check_replacements(self):
        replaced = await self.latest.replaced()
        new = [
            (self.events[old], self.events[by]) for old, by in replaced.items() if self.events[old].state != "replaced"
        ]
        for old, by in new:
            assert (old.state, by.state) == ("waiting", "waiting")
            assert by.may_replace(old, self.now)
        for old, _ in new:
            old.state = "replaced"

    async def claim(self):
        claimed = await self.latest.claim(self.chance.choice([1, 100]))
        await self.check_replacements()
        for name, delivery in claimed.items():
            event = self.events[name]
            assert event.state == "waiting"
            assert event.deliver_at <= self.now
            if any(each.may_replace(event, self.now) for each in self.having("waiting")):
                assert not event.has_failed
                lost = await self.latest.harness.sql("select turns_lost from deliveries where id = $1", delivery.id)
                assert lost[0][0] >= 2, "only a series that has lost its turn twice is sent with a newer event waiting"
            queue = [
                each
                for each in self.having("waiting", "in_flight")
                if self.ordering == "endpoint" or (each.key is not None and each.key == event.key)
            ]
            assert not [each for each in queue if each.state == "in_flight"]
            assert not [each for each in queue if each.number < event.number and not each.is_resent]
            event.state, self.in_flight[name] = "in_flight", delivery
        return claimed

    async def finish(self, *, may_fail=True):
        for name in list(self.in_flight):
            is_failed = may_fail and self.chance.random() < (0.8 if self.events[name].is_bulk else 0.3)
            await (fail if is_failed else succeed)(self.latest.harness, self.in_flight.pop(name))
            self.events[name].state = "waiting" if is_failed else "sent"
            self.events[name].has_failed = is_failed

    async def resend(self):
        if sent := self.having("sent"):
            event = self.chance.choice(sent)
            await self.latest.resend(event.name)
            event.state, event.is_resent, event.is_bulk = "waiting", True, False

    async def resend_in_bulk(self):
        """Make dead letters of the requests in flight that have no successor, and resend them."""
        for event in self.having("in_flight"):
            if not any(each.follows(event, self.now) for each in self.events.values()):
                await exhaust(self.latest.harness, self.in_flight.pop(event.name))
                reply = await self.latest.harness.send("POST", "/v1/dead-letters/redrive", SINCE)
                assert reply.json()["count"] == 1
                event.state, event.is_resent, event.is_bulk, event.has_failed = "waiting", True, True, False

    async def erase(self):
        if waiting := self.having("waiting"):
            event = self.chance.choice(waiting)
            await self.latest.erase(event.name)
            event.state = "erased"

    async def cancel(self):
        if waiting := self.having("waiting"):
            event = self.chance.choice(waiting)
            await self.latest.cancel(event.name)
            event.state = "canceled"

    async def toggle(self):
        for on in (False, True):
            await self.latest.turn(on=on)


@pytest.mark.parametrize("seed", range(8))
async def test_every_event_is_sent_in_order_or_rightly_replaced(harness, seed):
    ordering = "endpoint" if seed % 2 else "key"
    latest = await LatestOnly.create(harness, ordering=ordering, delay=2 * TICK if seed % 4 < 2 else 0)
    model = Model(latest, chance := random.Random(seed), ordering)
    weights = {
        model.post: 10,
        model.wait: 3,
        model.sequence: 4,
        model.claim: 4,
        model.finish: 4,
        model.resend: 1,
        model.resend_in_bulk: 3,
        model.erase: 1,
        model.cancel: 1,
        model.toggle: 1,
    }
    for operation in chance.choices(list(weights), list(weights.values()), k=150):
        await operation()

    await model.wait(5)
    await model.finish(may_fail=False)
    while await model.claim():
        await model.finish(may_fail=False)
    assert model.having("waiting", "in_flight") == []
    assert model.having("replaced")
    assert await harness.count("receipts where outcome is null") == 0
