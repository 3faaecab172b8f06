"""One endpoint and its receiver on a simulated clock. The store and the retry rules are real."""

from collections import Counter
from datetime import timedelta

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.circuit_breaker import free_attempt_policy
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import MoveToDeadLetters, Retry, StatusRules, decide
from relay.domain.delivery.request import SendResult
from relay.domain.delivery.vendor_retries import event_policy, vendor_retry_on, with_vendor_policy
from relay.domain.endpoints.config import AckMode, RetryOn
from tests.gateway.api.harness import ENDPOINTS, attempt_record, new_id
from tests.support.claiming import claim_due
from tests.support.failing import sweep

_ADVANCE_CLOCK = """
with states as (
    update endpoint_state
    set opened_at = opened_at - $1::interval, cooldown_until = cooldown_until - $1, recovered_at = recovered_at - $1,
        looked_from = looked_from - $1, tokens_at = tokens_at - $1, newest_first_until = newest_first_until - $1,
        failing_since = failing_since - $1, last_failed_at = last_failed_at - $1, outage_since = outage_since - $1,
        failing_reported_at = failing_reported_at - $1,
        probe_search.probed_early_at = (probe_search).probed_early_at - $1
), attempts as (
    update delivery_attempts set at = at - $1 where outcome_class <> 'deferred'
)
update deliveries
set due_at = due_at - $1, claimed_at = claimed_at - $1, generation_started_at = generation_started_at - $1,
    redriven_at = redriven_at - $1
where due_at < parked_at()
"""
_NEXT_CLAIM = """
select date_part('epoch', claimable_at(e, s, d.due_at, true) - now())
from endpoints e join endpoint_state s on s.endpoint_id = e.id,
     (select min(due_at) as due_at from deliveries where status = 'pending') d
"""


async def advance_clock(harness, seconds):
    """Let time pass for every endpoint, by moving its stored times back."""
    await harness.sql(_ADVANCE_CLOCK, timedelta(seconds=seconds))


def _as_result(response):
    if isinstance(response, SendResult):
        return response
    return SendResult(status_code=response) if isinstance(response, int) else SendResult(error_class=response)


class SimulatedEndpoint:
    """The receiver fails `bad` events with `bad_status`, and during an `outage` fails all events with that error."""

    def __init__(self, harness, endpoint, post):
        self.harness = harness
        self.path = f"{ENDPOINTS}/{endpoint['id']}"
        self.post = post
        self.bad_status = 500
        self.outage = None
        self.requests = Counter()
        overrides = {name: value for name, value in (endpoint["retry"] or {}).items() if value is not None}
        self._retry = with_vendor_policy(DEFAULT, overrides)
        self._retry_on = RetryOn(endpoint["retry_on"])

    async def run(self, seconds=0, *, until_first_request=False):
        """Dispatch for this long."""
        elapsed = 0
        while True:
            while await self._send(1 if until_first_request else 5):
                if until_first_request:
                    return
            await sweep(self.harness)
            if elapsed >= seconds:
                return
            ((idle,),) = await self.harness.sql(_NEXT_CLAIM)
            step = min(seconds - elapsed, max(seconds if idle is None else idle, 1))
            await advance_clock(self.harness, step)
            elapsed += step

    async def state(self):
        return (await self.harness.get(self.path)).json()["state"]

    async def outcomes(self):
        """Count the deliveries by their status, or by their reason if they are dead letters."""
        rows = await self.harness.sql("select coalesce(dead_reason::text, status::text) from deliveries")
        return dict(Counter(outcome for (outcome,) in rows))

    async def _send(self, batch):
        await self.harness.sql("select from advance_order_keys(100, '')")
        claim = await claim_due(self.harness.queue, batch=batch, token=new_id(), lease_seconds=60.0)
        if claim.deliveries:
            await self.harness.queue.record([self.attempt(each) for each in claim.deliveries])
        return claim.deliveries

    def respond(self, claimed):
        return self.outage or (self.bad_status if claimed.type.endswith("bad") else 200)

    def attempt(self, claimed):
        self.requests[claimed.id] += 1
        result = _as_result(self.respond(claimed))
        retry = event_policy(self._retry, claimed.forwarded)
        has_vendor_retries = retry is not self._retry
        retry_on = vendor_retry_on(self._retry_on, is_webhook=True) if has_vendor_retries else self._retry_on
        decision = decide(
            result,
            ack=AckMode.RESPONSE,
            retry=free_attempt_policy(retry) if claimed.is_free else retry,
            generation_attempt=claimed.generation_attempt,
            free_attempts=claimed.free_attempts,
            has_recent_success=claimed.has_recent_success,
            is_singled_out=claimed.is_singled_out,
            draw=0.999,  # The longest schedule comes closest to disabling the endpoint.
            now=claimed.claimed_at,
            rules=StatusRules(retry_on),
        )
        is_free = claimed.is_free or getattr(decision.verdict, "is_free", False)
        match decision.verdict:
            case Retry(delay_seconds=delay):
                move, fields = DeliveryTransition.RETRY, {"delay_seconds": delay}
                fields["reason"] = str(result.status_code or result.error_class)
            case MoveToDeadLetters(dead_reason=reason):
                move, fields = DeliveryTransition.DEAD_LETTER, {"dead_reason": reason}
            case _:
                move, fields = DeliveryTransition.ACK, {}
        record = attempt_record(claimed, move, decision.outcome_class, status_code=result.status_code, **fields)
        return record._replace(
            error_class=result.error_class, endpoint_feedback=decision.endpoint_feedback, is_free=is_free
        )
