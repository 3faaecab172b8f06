"""Control when a dispatcher looks for work, and set up endpoints with limits."""

from collections import Counter
from dataclasses import replace
from uuid import UUID

from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.turns import ClaimTurns
from relay.domain.telemetry.events import Loop, LoopSucceeded
from relay.transports.chat.driver import CHAT_DEFAULTS
from tests.support.chats import HOOK
from tests.support.dispatching import TUNING

NO_POLLING = replace(TUNING, claim=replace(TUNING.claim, poll_seconds=3_600.0))
CHAT_LIMITS = {name: CHAT_DEFAULTS[name] for name in ("max_in_flight", "rate_per_second", "burst", "retry")}
QUIET = UUID(int=0)


async def until_listening(harness):
    await harness.until(lambda: any(each.loop is Loop.WAKEUPS for each in harness.emitted(LoopSucceeded)))


async def add_discord_chat(harness, number):
    """Create a tenant with one chat, and return the tenant and the chat."""
    tenant = f"acct_{number}"
    await harness.execute("insert into tenants (id, name, partition) values ($1, $1, 0)", tenant)
    return tenant, await harness.chat(f"discord://{number}", secret=f"{HOOK}{number}", tenant=tenant, **CHAT_LIMITS)


class Scheduler:
    """A dispatcher with 512 slots, whose endpoints always have due deliveries once they were added."""

    def __init__(self):
        self.in_flight = InFlightDeliveries(limit=512)
        self.queues, self.slots = self.in_flight.queues, self.in_flight.slots
        self.turns = ClaimTurns(self.in_flight)
        self.requests, self.sent = [], Counter()

    def add(self, endpoint, now, holder=None):
        if holder:
            self.queues.identify({endpoint: holder}, now)
        self.turns.add(endpoint, self.queues.directory.get(endpoint), now)

    def claim(self, now, visits=512):
        plan = self.turns.take(visits, 300, now)
        for endpoint, count in plan.max_deliveries.items():
            self.slots.add(plan.holders[endpoint], count)
            self.sent[endpoint] += count
            self.requests += [(now, plan.holders[endpoint], self.queues.acquire(endpoint, now)) for _ in range(count)]
        return plan.max_deliveries

    def respond(self, now, is_ready):
        ready = [each for each in self.requests if is_ready(each[0], each[2].endpoint)]
        self.requests = [each for each in self.requests if not is_ready(each[0], each[2].endpoint)]
        for started, holder, queue in ready:
            self.slots.add(holder, -1)
            self.queues.release(queue)
            self.queues.on_response(queue, now, seconds=now - started)
