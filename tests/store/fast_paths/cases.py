"""Seeded random events, queues and endpoint states.

Every run draws the same cases. `RELAY_TEST_FAST_PATH_SEED=N` draws others.
"""

import os
import random
from dataclasses import replace

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.queue.limits import UNBOUNDED, ClaimAllowance
from tests.store.fast_paths.options import undrawn_values
from tests.store.harness import attempt, event

SEED = os.environ.get("RELAY_TEST_FAST_PATH_SEED", "0")


def _endpoint(assignments):
    return f"update endpoints set {assignments} where id = $1"  # noqa: S608 - a constant


def _state(assignments):
    return f"update endpoint_state set {assignments} where endpoint_id = $1"  # noqa: S608 - a constant


WAITS = {
    "ordered by endpoint": _endpoint("ordering = 'endpoint'"),
    "ordered by key": _endpoint("ordering = 'key'"),
    "latest only": _endpoint("ordering = 'key', latest_only = true"),
    "delayed": _endpoint("delay_seconds = 30"),
}
"""The options with which only the general append may create an endpoint's deliveries."""

VARIATIONS = (
    _endpoint("max_in_flight = 3"),
    _endpoint("adaptive_concurrency = true"),
    _endpoint("transport = 'slack'"),
    _endpoint("transport = 'other', other_transport = 'sqs'"),
    _endpoint("revision = revision + 4"),
    _endpoint("previous_secret_id = secret_id, previous_secret_expires_at = now() + interval '1 hour'"),
    _endpoint("rate_per_second = 0.5, burst = 3"),
    _state("answered_at = now() - interval '5 seconds'"),
    _state("answered_at = now() - interval '5 minutes'"),
    _state("answered_at = now() - interval '1 hour'"),
    _state("tokens = 1.25, tokens_at = now() - interval '2 seconds'"),
    _state("tokens = 2, tokens_at = now() - interval '1 minute'"),
    _state("tokens = 1, tokens_at = now() + interval '1 second'"),
    _state("held_until = now() - interval '1 minute', held_reason = 'retry_after'"),
    _state("full_at = now() - interval '1 second'"),
    _state("capacity_wait_at = now() - interval '1 second'"),
    _state("looked_from = now() - interval '20 seconds'"),
    _state("redrive_turn = 8"),
)
"""Changes to a healthy endpoint that no fast path needs to decline."""

FAILING = {
    "one failure": _state("failures = 1, answered_at = null"),
    "failing": _state(
        "failing_since = now() - interval '1 hour', first_failed_at = now() - interval '1 hour', "
        "failed_attempts = 3, last_error = 'http_500'"
    ),
}

BREAKERS = {
    "open breaker": _state(
        "breaker = 'open', trips = 1, opened_at = now() - interval '1 second', "
        "cooldown_until = now() + interval '1 minute'"
    ),
    "cooled breaker": _state(
        "breaker = 'open', trips = 1, opened_at = now() - interval '1 minute', "
        "cooldown_until = now() - interval '1 second'"
    ),
}

BLOCKS = BREAKERS | {
    "paused": _endpoint("status = 'paused'"),
    "disabled": _endpoint("status = 'disabled'"),
    "pulled": _endpoint("transport = 'pull'"),
    **{name: _endpoint(f"transport = '{name}'") for name in ("telegram", "discord")},
    "removed": _endpoint("removed_at = now()"),
    "held": _state("held_until = now() + interval '1 minute', held_reason = 'retry_after'"),
    "out of tokens": _state("tokens = 0.25, tokens_at = now()"),
    "marked as blocked": _state("found_closed_at = now() - interval '9 seconds', found_closed_reason = 'paused'"),
    "was blocked": _state(
        "past_blocks = array[('paused', now() - interval '9 seconds', now() - interval '1 second')::blocked_period]"
    ),
    "re-driving": _state("redrive_from = now() - interval '1 minute', redrive_before = now() - interval '5 seconds'"),
    "timing out": _state("last_error = 'total_timeout'"),
    "newest first": _state("newest_first_until = now() + interval '1 minute'"),
    "probe requested": _state("probe_requests = array[$1::uuid]"),
}
"""The states in which only `claim_deliveries` may lease an endpoint's deliveries."""


class Case(random.Random):
    """One case's random choices. `obstacle` names the reason why its fast path must decline, or is None."""

    def __init__(self, store, now, number, obstacle):
        super().__init__(f"{SEED}/{number}")
        self.store, self.obstacle = store, obstacle
        self._unix_ms = int(now.timestamp() * 1000)

    def chance(self, probability):
        return self.random() < probability

    def some(self, items):
        """Return at least one of the items, in random order."""
        return self.sample(items, self.randint(1, len(items)))

    def new_id(self):
        return ids.uuid7(self._unix_ms, self.randbytes(ids.ENTROPY_BYTES))

    def event(self, endpoints, **options):
        payload = self.randbytes(self.choice([0, 20, 20, 20, 3_000, 33_000]))
        new = event(to=endpoints, payload=payload, receipt=self.new_id(), partition=self.randrange(16), **options)
        details = {
            "event_id": self.randbytes(4).hex(),
            "type": "order.shipped",
            "schema": "invoice.paid/v3",
            "is_schema_pinned": True,
            "content_type": "text/plain",
            "forwarded": (("ce-é", '"'), ("x-request-id", "7"), ("relay-ordering-key", "k")),
            "hops": self.randint(1, 5),
            "checked_us": self.randint(1, 999),
            "assigned_us": self.randint(1, 999),
            "channels": ("eu", "us"),
            "payload_retention_seconds": 86_400,
        }
        chosen = {name: value for name, value in details.items() if self.chance(0.5)}
        return replace(new, envelope=new.envelope._replace(**chosen))

    def allowance(self, endpoints):
        return ClaimAllowance(
            busy={each: self.randint(1, 3) for each in endpoints if self.chance(0.3)},
            windows={each: self.randint(1, 5) for each in endpoints if self.chance(0.3)},
            others=self.choice([4, UNBOUNDED]),
            shares={each: self.randint(1, 4) for each in endpoints} if self.chance(0.5) else {},
        )

    async def vary(self, endpoints, changes=VARIATIONS):
        for endpoint in endpoints:
            for change in self.sample(changes, self.randint(0, 4)):
                await self.store.sql(change, endpoint)

    async def enqueue(self, endpoints, count):
        await self.store.append(*(self.event(self.some(endpoints)) for _ in range(count)))

    async def claim(self, endpoints, batch):
        claim = await self.store.queue.claims.claim(endpoints, batch=batch, token=self.new_id(), lease_seconds=60.0)
        return claim.deliveries

    async def build_queues(self, endpoints, events):
        """Queue events, retry or release some of their deliveries, and spread the due times around now."""
        await self.enqueue(endpoints, events)
        if self.chance(0.5):
            claimed = await self.claim(endpoints, len(endpoints))
            await self.store.record(*(attempt(each, DeliveryTransition.RETRY) for each in claimed[:1]))
            await self.store.queue.release([(each.id, each.lease_token) for each in claimed[1:2]], error="a bug")
        pending = [row[0] for row in await self.store.sql("select id from deliveries where status = 'pending'")]
        seconds = {each: self.choice([-30, -8, -2, 0, 5]) - self.random() for each in sorted(pending)}
        await self.store.sql(
            "update deliveries d set due_at = now() + n.seconds * interval '1 second', "
            "claimed_at = claimed_at - interval '1 minute', "
            "generation_started_at = generation_started_at - interval '2 minutes' "
            "from unnest($1::uuid[], $2::float8[]) as n (id, seconds) where d.id = n.id",
            list(seconds),
            list(seconds.values()),
        )
        await self.store.sql("update endpoint_state set looked_from = null")


async def check_cases(comparison, fast_path, check, *, ordinary, obstacles):
    """Call `check` for the ordinary cases, and twice for each obstacle. Return how many cases took the fast path.

    `check` builds a state, compares the two runs, and returns whether the fast path was taken.
    The cases must draw every value of each option that the fast path reads.
    """
    now, taken = await comparison.store.value("select now()"), 0
    for number, obstacle in enumerate([None] * ordinary + [*obstacles] * 2):
        try:
            async with comparison.rolled_back():
                was_taken = await check(Case(comparison.store, now, number, obstacle))
            assert not (obstacle and was_taken), "the fast path did not decline"
        except Exception as error:
            error.add_note(f"seed {SEED}, case {number}, obstacle: {obstacle}")
            raise
        taken += was_taken
    undrawn = await undrawn_values(comparison, fast_path)
    assert not undrawn, f"{fast_path} reads options with values that no case drew: {undrawn}"
    return taken
