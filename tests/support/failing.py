"""Record attempts and let failure periods pass, for tests that use the API harness."""

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.store.queue.expiry import ExpiryStore
from tests.gateway.api.harness import attempt_record


async def _record(harness, claimed, move, outcome_class, feedback=None, **fields):
    record = attempt_record(claimed or await harness.claim(), move, outcome_class, **fields)
    await harness.queue.record([record._replace(endpoint_feedback=feedback or EndpointFeedback(responded=True))])


async def succeed(harness, claimed=None):
    await _record(harness, claimed, DeliveryTransition.ACK, OutcomeClass.SUCCESS)


async def receive(harness, claimed=None):
    """Record a 2xx from an endpoint that must still send an explicit ack."""
    await _record(harness, claimed, DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)


async def fail(harness, claimed=None, status_code=408):
    """Record a failure that is retried immediately and does not open the circuit breaker."""
    await _record(harness, claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=status_code)


async def exhaust(harness, claimed=None):
    fields = {"status_code": 408, "dead_reason": DeadReason.EXHAUSTED}
    await _record(harness, claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, **fields)


def script_failure(claimed):
    fields = {"status_code": None, "dead_reason": DeadReason.TRANSFORMATION_FAILED}
    record = attempt_record(claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **fields)
    return record._replace(endpoint_feedback=None)


async def fail_script(harness):
    await harness.queue.record([script_failure(await harness.claim())])


async def gone(harness, claimed=None):
    feedback = EndpointFeedback(responded=True, disable=True)
    fields = {"status_code": 410, "dead_reason": DeadReason.PERMANENT_FAILURE}
    await _record(harness, claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, feedback, **fields)


async def sweep(harness):
    """Do what a dispatcher does once a second."""
    store = ExpiryStore(harness.database)
    await store.check_failing(batch=100)
    await store.expire_deliveries(batch=100)


async def fail_for(harness, seconds):
    """Move the first failure of every failure period back by `seconds`, then sweep."""
    await harness.sql(
        "update endpoint_state set failing_since = failing_since - $1 * interval '1 second',"
        " outage_since = outage_since - $1 * interval '1 second'",
        seconds,
    )
    await sweep(harness)


async def stay_silent(harness, seconds):
    """Let `seconds` pass without an attempt, then sweep."""
    await harness.sql("update endpoint_state set last_failed_at = last_failed_at - $1 * interval '1 second'", seconds)
    await fail_for(harness, seconds)


async def age_deliveries(harness):
    """Move the time in every delivery's id back by years."""
    await harness.sql("update deliveries set id = overlay(id::text placing '0100' from 1)::uuid")
