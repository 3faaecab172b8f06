"""Simulate an endpoint's outage, and count the requests that pass its circuit breaker."""

from relay.domain.delivery.backoff import DEFAULT, next_retry_delay
from relay.domain.delivery.circuit_breaker import free_attempt_policy
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.domain.delivery.request import ErrorClass
from tests.gateway.api.harness import ENDPOINTS, attempt_record, new_id
from tests.support.claiming import claim_due
from tests.support.simulated_endpoint import advance_clock

REFUSED = ErrorClass.CONNECT_REFUSED


class Outage:
    """An endpoint that fails events of the types in `failing` with `error`, a status or an `ErrorClass`.

    A failed delivery is due again at once, unless it has run out of retries.
    """

    def __init__(self, harness):
        self.harness = harness
        self.error = 500
        self.failing = {"bad"}
        self.retry = DEFAULT.with_overrides({"max_attempts": 100, "window_seconds": 1e6})
        self.claimed = []

    async def create(self, **fields):
        endpoint = await self.harness.create(rate_per_second=1000, burst=1000, **fields)
        self.path = f"{ENDPOINTS}/{endpoint['id']}"

    async def start(self, bad=20, **fields):
        """Open the circuit breaker, with a backlog of bad events."""
        await self.create(**fields)
        for posted in range(0, bad, 500):
            self.backlog = await self.harness.post_batch(min(500, bad - posted), "bad")
        assert await self.send(5) == ["bad"] * 5
        assert await self.breaker() == "open"

    async def breaker(self):
        return (await self.harness.sql("select breaker::text from endpoint_state"))[0][0]

    async def claim(self):
        await self.harness.sql("select from advance_order_keys(100, '')")
        return (await claim_due(self.harness.queue, batch=1, token=new_id(), lease_seconds=60.0)).deliveries

    async def send(self, limit=50):
        """Make attempts one by one until none is allowed, and return their event types."""
        sent = []
        while len(sent) < limit and (deliveries := await self.claim()):
            (self.last,) = deliveries
            await self.finish(self.last)
            self.claimed.append(self.last)
            sent.append(self.last.type)
        return sent

    async def release(self, delay):
        """Claim the next delivery, and release it unsent."""
        (claimed,) = await self.claim()
        await self.harness.queue.release([(claimed.id, claimed.lease_token)], delay_seconds=delay)

    async def finish(self, claimed):
        is_good = claimed.type not in self.failing
        record = attempt_record(claimed, DeliveryTransition.ACK, OutcomeClass.SUCCESS)
        if not is_good:
            status, error_class = (self.error, None) if isinstance(self.error, int) else (None, self.error)
            record = attempt_record(claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=status)
            record = record._replace(error_class=error_class, is_free=claimed.is_free)
            policy = free_attempt_policy(self.retry) if claimed.is_free else self.retry
            if not next_retry_delay(policy, failed_attempt=claimed.generation_attempt, draw=0):
                record = record._replace(move=DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason.EXHAUSTED)
        feedback = EndpointFeedback(responded=is_good or self.error == 400)
        await self.harness.queue.record([record._replace(endpoint_feedback=feedback)])

    async def wait(self, seconds):
        await advance_clock(self.harness, seconds)

    async def show(self, event):
        return (await self.harness.send("GET", f"/v1/deliveries/{event['deliveries'][0]['id']}")).json()
