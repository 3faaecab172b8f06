"""Checks of how often and how soon a delivery is sent."""

from itertools import pairwise

from tests.system.chaos.model import RETRY_BASE_SECONDS, RETRY_JITTER
from tests.system.chaos.responses import PERMANENT, RETRY_AFTER_SECONDS, RETRYABLE, classify
from tests.system.chaos.timeline import now

CLOCK_TOLERANCE_SECONDS = 0.01
"""The test measures with a monotonic clock, and Relay with the database's."""


def duplicates_have_a_cause(endpoint):
    """A final response ends its generation, unless a kill lost it or the endpoint changed before a rejection."""
    for generation in endpoint.generations:
        for earlier, later in pairwise(generation.arrivals):
            kind = classify(endpoint, generation.event, earlier.status)
            was_edited = len(endpoint.revision.periods(generation.queued_at, later.at)) > 1
            has_cause = kind == RETRYABLE or earlier.may_be_lost or (kind == PERMANENT and was_edited)
            if not has_cause or later.at < earlier.responded_at:
                yield f"{generation} arrived again: {earlier}, then {later}"


def attempts_are_limited(endpoint):
    """Every request counts, even behind an open circuit breaker. Only a probe that a user asked for is free."""
    excessive = [each for each in endpoint.generations if each.extra_arrivals > 0]
    if sum(each.extra_arrivals for each in excessive) > endpoint.free_probes:
        for generation in excessive:
            yield f"{generation} had more than {generation.max_attempts} attempts: {generation.arrivals}"


def attempts_are_numbered(endpoint):
    """The number keeps counting through re-drives, and skips only attempts that sent nothing."""
    for event, generations in endpoint.deliveries.items():
        numbers = [
            int(each.headers["relay-attempt"])
            for each in endpoint.arrivals_of(event)
            if "relay-attempt" in each.headers
        ]
        unsent = 0
        for generation in generations:
            may_end_unsent = event.script is not None or generation.outcome in ("exhausted", "refused")
            unsent += generation.lost_attempts + may_end_unsent
        if numbers != sorted(set(numbers)) or (numbers and not len(numbers) <= numbers[-1] <= len(numbers) + unsent):
            yield f"the attempts of {event.id} at {endpoint} have the numbers {numbers}"


def retries_wait(endpoint):
    """A retry waits for `Retry-After` and for its backoff. A slow machine only makes it wait longer."""
    for generation in endpoint.generations:
        for earlier, later in pairwise(generation.arrivals):
            if classify(endpoint, generation.event, earlier.status) != RETRYABLE or earlier.may_be_lost:
                continue
            if generation.unordered_at < later.at:  # Reordering a backlog ends the waits of its retries.
                continue
            if len(generation.sent_now.periods(earlier.responded_at, later.at)) > 1:
                continue
            backoff = 0 if endpoint.breaker_may_have_opened(later.at) else RETRY_BASE_SECONDS * (1 - RETRY_JITTER)
            wanted, waited = RETRY_AFTER_SECONDS.get(earlier.status, backoff), later.seconds - earlier.responded_seconds
            if waited + CLOCK_TOLERANCE_SECONDS < wanted:
                yield f"{generation} was retried {waited:.3f} s after a {earlier.status}, instead of {wanted:g} s"


def concurrency_is_limited(endpoint):
    if endpoint.consumer in ("push", "sqs"):
        horizon, open_requests = now(), []
        limit = endpoint.max_in_flight * endpoint.dispatchers
        for arrival in sorted((each for each in endpoint.all_arrivals if each.at < horizon), key=lambda each: each.at):
            open_requests = [each for each in open_requests if each.responded_at > arrival.at] + [arrival]
            if len(open_requests) > limit:
                yield f"{endpoint} had more than {limit} requests at once: {open_requests}"
