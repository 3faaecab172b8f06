"""How endpoints do, as JSON.

Owns the fields; what they say is read by the store and counted in the domain. Invariant: nothing that a receiver said
is among them but its status.
"""

from __future__ import annotations

from typing import Any

from pydantic import BaseModel, Field

from relay.api.fields import DeliveryText, EndpointText, Instant, ReceiptText
from relay.domain import ids
from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.endpoints.config import Endpoint, EndpointState
from relay.domain.endpoints.health import SLOTS, FailureGroup, Rates, Slot, failures, newest, rates, slots
from relay.domain.ids import ENDPOINT, write
from relay.store.endpoints.health import MOST_COUNTED, MOST_IN_DETAIL, MOST_IN_LIST, EndpointHealth, LaneHealth
from relay.web import timestamps

HOUR_SECONDS = 3_600.0

_COUNTED = f"Counted up to {MOST_COUNTED:,}."


class EndpointHealthListed(BaseModel):
    """How an endpoint does, at a glance."""

    id: EndpointText
    name: str
    state: EndpointState
    breaker: BreakerState
    pending: int = Field(description=_COUNTED)
    in_flight: int = Field(description=_COUNTED)
    dead: int = Field(description=f"Dead letters that nobody gave up. {_COUNTED}")
    attempts: int = Field(description=f"How many of the last {MOST_IN_LIST} were found within a day.")
    succeeded: int
    p50_ms: float | None = Field(description="Half of those attempts took no longer.")
    p95_ms: float | None = Field(description="95 of 100 took no longer.")
    last_attempt_at: Instant | None


class EndpointHealthPage(BaseModel):
    """A page of endpoints and how they do, newest first."""

    data: list[EndpointHealthListed]
    next_cursor: str | None


class BreakerShown(BaseModel):
    """Whether the endpoint answers at all."""

    state: BreakerState
    failures: int = Field(description="How many sends in a row were not answered.")
    trips: int = Field(description="How often it opened since it was last closed.")
    opened_at: Instant | None = Field(description="When it opened last; null while it is closed.")
    cooldown_until: Instant | None = Field(description="From then on one delivery may probe; null unless it is open.")
    probe_until: Instant | None = Field(description="By then the probe has an outcome; null unless one is under way.")


class BucketShown(BaseModel):
    """How many requests may go out at once."""

    tokens: float
    burst: int
    rate_per_second: float
    held_until: Instant | None = Field(description="Until then nothing goes out, by a 429's word.")


class SlotShown(BaseModel):
    """The attempts that began within a part of the time, by class; `deferred` is no attempt, it is a wait at a gate."""

    at: Instant
    success: int
    retryable: int
    permanent: int
    deferred: int


class RatesShown(BaseModel):
    """What came of the last attempts."""

    since: Instant = Field(
        description=f"An hour ago, or later where there were more than {MOST_IN_DETAIL} attempts since then."
    )
    until: Instant
    attempts: int
    succeeded: int
    success_rate: float | None = Field(description="Between 0 and 1; null without an attempt.")
    p50_ms: float | None
    p95_ms: float | None
    slots: list[SlotShown] = Field(description=f"That time in {SLOTS} parts of the same length.")


class FailuresShown(BaseModel):
    """The attempts of the last day that failed for one cause, and where the last of them is."""

    outcome_class: OutcomeClass
    reason: str | None
    status_code: int | None
    error_class: str | None
    count: int
    last_at: Instant
    receipt_id: ReceiptText
    delivery_id: DeliveryText


class EndpointHealthShown(BaseModel):
    """How an endpoint does."""

    id: EndpointText
    name: str
    at: Instant
    state: EndpointState
    state_reason: str | None
    closed_by: str | None = Field(description="The gate that keeps deliveries waiting now, as in `waiting_for`.")
    opens_at: Instant | None = Field(description="When that gate opens; null where time alone does not open it.")
    pending: int = Field(description=_COUNTED)
    in_flight: int = Field(description=_COUNTED)
    dead: int = Field(description=f"Dead letters that nobody gave up. {_COUNTED}")
    breaker: BreakerShown
    bucket: BucketShown
    rates: RatesShown
    failures: list[FailuresShown] = Field(
        description="The most frequent cause first, of the newest deliveries of each status."
    )


def listed(endpoint: Endpoint, health: EndpointHealth) -> EndpointHealthListed:
    """An endpoint in the list."""
    lane = health.lane
    found = [each for each in health.attempts if each.outcome_class is not OutcomeClass.DEFERRED]
    counted = rates(found, since=found[-1].at if found else lane.at, until=lane.at)
    return EndpointHealthListed(
        id=write(ENDPOINT, endpoint.id),
        name=endpoint.config.name,
        state=endpoint.state,
        breaker=lane.breaker,
        pending=lane.pending,
        in_flight=lane.in_flight,
        dead=lane.dead,
        attempts=counted.attempts,
        succeeded=counted.succeeded,
        p50_ms=counted.p50_ms,
        p95_ms=counted.p95_ms,
        last_attempt_at=timestamps.write_optional(found[0].at if found else None),
    )


def shown(endpoint: Endpoint, health: EndpointHealth) -> EndpointHealthShown:
    """An endpoint in detail."""
    lane, attempts = health.lane, health.attempts
    since = newest(attempts, now=lane.at, within_seconds=HOUR_SECONDS, most=MOST_IN_DETAIL)
    counted = rates(attempts, since=since, until=lane.at)
    return EndpointHealthShown(
        id=write(ENDPOINT, endpoint.id),
        name=endpoint.config.name,
        at=timestamps.write(lane.at),
        state=endpoint.state,
        state_reason=endpoint.state_reason,
        closed_by=endpoint.closed_by,
        opens_at=timestamps.write_optional(endpoint.opens_at),
        pending=lane.pending,
        in_flight=lane.in_flight,
        dead=lane.dead,
        breaker=_breaker(lane),
        bucket=BucketShown(
            tokens=max(lane.tokens, 0.0),
            burst=lane.burst,
            rate_per_second=lane.rate_per_second,
            held_until=timestamps.write_optional(lane.held_until),
        ),
        rates=_rates(counted, slots(attempts, since=since, until=lane.at)),
        failures=[_failures(group) for group in failures(attempts)],
    )


def _breaker(lane: LaneHealth) -> BreakerShown:
    """Instants that belong to a state which is over are not told."""
    is_closed = lane.breaker is BreakerState.CLOSED
    is_open = lane.breaker is BreakerState.OPEN
    return BreakerShown(
        state=lane.breaker,
        failures=lane.failures,
        trips=lane.trips,
        opened_at=None if is_closed else timestamps.write_optional(lane.opened_at),
        cooldown_until=timestamps.write_optional(lane.cooldown_until) if is_open else None,
        probe_until=None if is_open or is_closed else timestamps.write_optional(lane.probe_until),
    )


def _rates(counted: Rates, parts: list[Slot]) -> RatesShown:
    return RatesShown(
        since=timestamps.write(counted.since),
        until=timestamps.write(counted.until),
        attempts=counted.attempts,
        succeeded=counted.succeeded,
        success_rate=counted.success_rate,
        p50_ms=counted.p50_ms,
        p95_ms=counted.p95_ms,
        slots=[_slot(part) for part in parts],
    )


def _slot(part: Slot) -> SlotShown:
    counts: dict[str, Any] = {str(kind): count for kind, count in part.counts.items()}
    return SlotShown(at=timestamps.write(part.at), **counts)


def _failures(group: FailureGroup) -> FailuresShown:
    cause = group.cause
    return FailuresShown(
        outcome_class=cause.outcome_class,
        reason=cause.reason,
        status_code=cause.status_code,
        error_class=cause.error_class,
        count=group.count,
        last_at=timestamps.write(group.last_at),
        receipt_id=ids.write(ids.RECEIPT, group.receipt_id),
        delivery_id=str(group.delivery_id),
    )
