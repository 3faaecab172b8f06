"""Report the health of endpoints. Results include the status codes of responses, but never their bodies."""

from collections.abc import Sequence
from typing import Any
from uuid import UUID

from pydantic import Field

from relay.domain import ids
from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass
from relay.domain.delivery.results import SERVICE_ERRORS
from relay.domain.egress.masking import mask_error
from relay.domain.endpoints.config import Endpoint, EndpointState, HealthStatus, Ordering
from relay.domain.endpoints.health import (
    TIME_BUCKETS,
    AttemptStats,
    FailureGroup,
    TimeBucket,
    failures,
    rates,
    time_buckets,
    window_start,
)
from relay.domain.ids import ENDPOINT, write
from relay.services.context import Context, query
from relay.services.customer_uids import TenantUid
from relay.services.endpoints.responses import (
    CLOSED_BY_HELP,
    FAILING_SINCE_HELP,
    LAST_ERROR_HELP,
    OPENS_AT_HELP,
    health_fields,
)
from relay.services.endpoints.service import EndpointListQuery, load_endpoint, load_endpoint_page
from relay.services.fields import DeliveryText, EndpointText, ReceiptText, Timestamp
from relay.services.parsing import not_found
from relay.services.response_model import ResponseModel
from relay.store.endpoints.health import (
    DETAIL_SAMPLE_SIZE,
    LIST_SAMPLE_SIZE,
    MAX_BLOCKED_KEYS,
    MAX_COUNTED,
    BlockedKey,
    EndpointHealth,
    EndpointHealthReader,
    EndpointQueueHealth,
    EndpointSummary,
)
from relay.transports.registry import DRIVERS
from relay.web import timestamps
from relay.wording.causes import cause

HOUR_SECONDS = 3_600.0

_NEXT_ATTEMPT = "When Relay next tries to send. Null if nothing is scheduled, as for a paused or pull endpoint."
_COUNTED = f"Capped at {MAX_COUNTED:,}."
_PENDING = f"Waiting deliveries, except scheduled ones. {_COUNTED}"
_SKIPPED = f"Missing events with the reason `endpoint_disabled`. With `dead`, capped at {MAX_COUNTED:,}."
_SCHEDULED = f"Deliveries whose `scheduled_for` is still ahead. {_COUNTED}"


class EndpointHealthListed(ResponseModel):
    """A summary of an endpoint's health."""

    id: EndpointText
    tenant: str = Field(examples=["acct_default"])
    tenant_uid: TenantUid = None
    name: str = Field(examples=["ledger"])
    state: EndpointState
    health: HealthStatus
    failing_since: Timestamp | None = Field(description=FAILING_SINCE_HELP)
    last_error: str | None = Field(description=LAST_ERROR_HELP)
    next_attempt_at: Timestamp | None = Field(description=_NEXT_ATTEMPT)
    breaker: BreakerState
    pending: int = Field(description=_PENDING, examples=[2])
    scheduled: int = Field(0, description=_SCHEDULED)
    in_flight: int = Field(description=_COUNTED, examples=[1])
    dead: int = Field(description="The other missing events: the failed deliveries that a recovery resends.")
    skipped: int = Field(0, description=_SKIPPED)
    attempts: int = Field(
        description=f"The number of attempts in the last day. Only the latest {LIST_SAMPLE_SIZE} are counted.",
        examples=[20],
    )
    succeeded: int = Field(examples=[19])
    p50_ms: float | None = Field(
        description="The median duration of the attempts counted in `attempts`.", examples=[31.0]
    )
    p95_ms: float | None = Field(
        description="The 95th percentile duration of the attempts counted in `attempts`.", examples=[88.2]
    )
    last_attempt_at: Timestamp | None = Field(examples=["2026-11-30T09:05:00.164Z"])


class EndpointHealthPage(ResponseModel):
    """A page of health summaries, newest endpoint first."""

    data: list[EndpointHealthListed]
    next_cursor: str | None


class BreakerShown(ResponseModel):
    """The state of an endpoint's circuit breaker."""

    state: BreakerState
    failures: int = Field(
        description="The number of consecutive attempts that got a 5xx response or no response.", examples=[1]
    )
    trips: int = Field(description="How many times the breaker has opened since it was last closed.")
    opened_at: Timestamp | None = Field(description="When the breaker last opened. Null while it is closed.")
    cooldown_until: Timestamp | None = Field(
        description="When a probe delivery is allowed. Null unless the breaker is open."
    )
    probe_until: Timestamp | None = Field(
        description="The deadline for the probe delivery. Null unless a probe is in progress."
    )


class BucketShown(ResponseModel):
    """The state of an endpoint's rate limit, which is a token bucket."""

    tokens: float = Field(examples=[17.5])
    burst: int = Field(examples=[20])
    rate_per_second: float = Field(examples=[10.0])
    held_until: Timestamp | None = Field(
        description="Requests are on hold until this time because of a 429 or a chat platform's shared limit."
    )


class SlotShown(ResponseModel):
    """The number of attempts that started in one interval, by outcome.

    `deferred` counts deliveries that a limit postponed. These do not count as attempts.
    """

    at: Timestamp
    success: int = Field(examples=[2])
    retryable: int = Field(examples=[1])
    permanent: int
    deferred: int


class RatesShown(ResponseModel):
    """Statistics for recent attempts."""

    since: Timestamp = Field(
        description=(
            f"The start of the period: one hour ago, or later if there were more than {DETAIL_SAMPLE_SIZE} "
            "attempts in that hour."
        )
    )
    until: Timestamp
    attempts: int = Field(examples=[3])
    succeeded: int = Field(examples=[2])
    success_rate: float | None = Field(description="From 0 to 1. Null if there were no attempts.", examples=[0.67])
    p50_ms: float | None = Field(examples=[31.0])
    p95_ms: float | None = Field(examples=[88.2])
    slots: list[SlotShown] = Field(description=f"The period, divided into {TIME_BUCKETS} equal intervals.")


class FailuresShown(ResponseModel):
    """The attempts in the last day that failed for one cause. The ids refer to the latest of these attempts."""

    outcome_class: OutcomeClass = Field(examples=["retryable"])
    reason: str | None = Field(examples=["server_error"])
    status_code: int | None = Field(examples=[503])
    error_class: str | None
    count: int = Field(examples=[1])
    last_at: Timestamp
    receipt_id: ReceiptText
    delivery_id: DeliveryText


class BlockedKeyShown(ResponseModel):
    """An ordering key, and the dead letter that blocks it until it is resent or discarded."""

    ordering_key: str | None = Field(
        description="Null if the endpoint's `ordering` is `endpoint`.", examples=["order-4711"]
    )
    event_id: str = Field(examples=["invoice-4711-created"])
    receipt_id: ReceiptText
    delivery_id: DeliveryText
    since: Timestamp
    reason: DeadReason
    waiting: int = Field(description=f"The key's pending deliveries. {_COUNTED}", examples=[2])


class EndpointHealthShown(ResponseModel):
    """An endpoint's health in detail."""

    id: EndpointText
    name: str = Field(examples=["ledger"])
    at: Timestamp
    state: EndpointState
    state_reason: str | None
    health: HealthStatus
    failing_since: Timestamp | None = Field(description=FAILING_SINCE_HELP)
    last_error: str | None = Field(description=LAST_ERROR_HELP)
    last_error_detail: str | None = Field(
        description="A queue's or bucket's own code and text for `last_error`, from an attempt in the last day. "
        "For a webhook that timed out, the remedy."
    )
    next_attempt_at: Timestamp | None = Field(description=_NEXT_ATTEMPT)
    closed_by: str | None = Field(description=CLOSED_BY_HELP)
    opens_at: Timestamp | None = Field(description=OPENS_AT_HELP)
    pending: int = Field(description=_PENDING, examples=[2])
    scheduled: int = Field(0, description=_SCHEDULED)
    in_flight: int = Field(description=_COUNTED, examples=[1])
    dead: int = Field(description=f"Dead letters that have not been discarded. {_COUNTED}")
    skipped: int = Field(0, description=_SKIPPED)
    oldest_missing_at: Timestamp | None = Field(
        None, description="When the oldest event in `dead` or `skipped` arrived."
    )
    breaker: BreakerShown
    bucket: BucketShown
    rates: RatesShown
    failures: list[FailuresShown] = Field(
        description=(
            "The causes of recent failures, most frequent first. Only the newest deliveries of each status "
            "are examined."
        )
    )
    blocked_keys: list[BlockedKeyShown] = Field(
        description=f"The ordering keys that the oldest {MAX_BLOCKED_KEYS} blocking dead letters hold up."
    )


def _summary(endpoint: Endpoint, health: EndpointHealth) -> EndpointHealthListed:
    queue = health.queue
    # The attempts are ordered newest first. `queue.at` is the time of the reading.
    attempts = [attempt for attempt in health.attempts if attempt.outcome_class is not OutcomeClass.DEFERRED]
    counted = rates(attempts, since=attempts[-1].at if attempts else queue.at, until=queue.at)
    return EndpointHealthListed(
        id=write(ENDPOINT, endpoint.id),
        tenant=endpoint.tenant,
        name=endpoint.config.name,
        state=endpoint.state,
        **health_fields(endpoint.health),
        next_attempt_at=timestamps.write_optional(queue.next_attempt_at),
        breaker=queue.breaker,
        pending=queue.pending,
        scheduled=queue.scheduled,
        in_flight=queue.in_flight,
        dead=queue.dead,
        skipped=queue.skipped,
        attempts=counted.attempts,
        succeeded=counted.succeeded,
        p50_ms=counted.p50_ms,
        p95_ms=counted.p95_ms,
        last_attempt_at=timestamps.write_optional(attempts[0].at if attempts else None),
    )


def _detail(
    endpoint: Endpoint, health: EndpointHealth, blocked: list[BlockedKey], *, for_customer: bool
) -> EndpointHealthShown:
    queue, attempts = health.queue, health.attempts
    since = window_start(attempts, now=queue.at, window_seconds=HOUR_SECONDS, limit=DETAIL_SAMPLE_SIZE)
    counted = rates(attempts, since=since, until=queue.at)
    return EndpointHealthShown(
        id=write(ENDPOINT, endpoint.id),
        name=endpoint.config.name,
        at=timestamps.write(queue.at),
        state=endpoint.state,
        state_reason=endpoint.state_reason,
        **health_fields(endpoint.health),
        next_attempt_at=timestamps.write_optional(queue.next_attempt_at),
        last_error_detail=_error_detail(endpoint, health, for_customer=for_customer),
        closed_by=endpoint.closed_by,
        opens_at=timestamps.write_optional(endpoint.opens_at),
        pending=queue.pending,
        scheduled=queue.scheduled,
        in_flight=queue.in_flight,
        dead=queue.dead,
        skipped=queue.skipped,
        oldest_missing_at=timestamps.write_optional(queue.oldest_missing_at),
        breaker=_breaker(queue),
        bucket=BucketShown(
            tokens=max(queue.tokens, 0.0),
            burst=queue.burst,
            rate_per_second=queue.rate_per_second,
            held_until=timestamps.write_optional(queue.held_until),
        ),
        rates=_rates(counted, time_buckets(attempts, since=since, until=queue.at)),
        failures=[_failures(group) for group in failures(attempts)],
        blocked_keys=list(map(_blocked_key, blocked)),
    )


def _error_detail(endpoint: Endpoint, health: EndpointHealth, *, for_customer: bool) -> str | None:
    """Return the remedy for a webhook's timeout, or the recorded text of a queue's or bucket's last error.

    A customer gets only `SERVICE_ERRORS`. Their text comes from the queue or bucket, so it names no Relay setting.
    """
    error, driver = endpoint.health.last_error, DRIVERS[endpoint.config.transport]
    if error is None:
        return None
    if driver.is_webhook and not for_customer and error in (ErrorClass.SILENCE_TIMEOUT, ErrorClass.TOTAL_TIMEOUT):
        return f"{cause(error).label}. {cause(error).operator}"
    may_show_text = error in SERVICE_ERRORS or (driver.is_queue and not for_customer)
    if not may_show_text:
        return None
    reason = next((attempt.reason for attempt in health.attempts if attempt.error_class == error), None)
    text = None if reason is None else reason.removeprefix(f"{error}: ")
    return mask_error(text)


def _blocked_key(key: BlockedKey) -> BlockedKeyShown:
    return BlockedKeyShown(
        ordering_key=key.ordering_key,
        event_id=key.event_id,
        receipt_id=write(ids.RECEIPT, key.receipt_id),
        delivery_id=str(key.delivery_id),
        since=timestamps.write(key.since),
        reason=DeadReason(key.reason),
        waiting=key.waiting,
    )


def _breaker(queue: EndpointQueueHealth) -> BreakerShown:
    is_closed = queue.breaker is BreakerState.CLOSED
    is_open = queue.breaker is BreakerState.OPEN
    return BreakerShown(
        state=queue.breaker,
        failures=queue.failures,
        trips=queue.trips,
        opened_at=None if is_closed else timestamps.write_optional(queue.opened_at),
        cooldown_until=timestamps.write_optional(queue.cooldown_until) if is_open else None,
        probe_until=None if is_open or is_closed else timestamps.write_optional(queue.probe_until),
    )


def _rates(counted: AttemptStats, parts: list[TimeBucket]) -> RatesShown:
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


def _slot(part: TimeBucket) -> SlotShown:
    counts: dict[str, Any] = {str(kind): count for kind, count in part.counts.items()}
    return SlotShown(at=timestamps.write(part.at), **counts)


def _failures(group: FailureGroup) -> FailuresShown:
    failure = group.cause
    return FailuresShown(
        outcome_class=failure.outcome_class,
        reason=mask_error(failure.reason),
        status_code=failure.status_code,
        error_class=failure.error_class,
        count=group.count,
        last_at=timestamps.write(group.last_at),
        receipt_id=ids.write(ids.RECEIPT, group.receipt_id),
        delivery_id=str(group.delivery_id),
    )


@query(portal=True)
async def list_endpoint_health(ctx: Context, params: EndpointListQuery) -> EndpointHealthPage:
    endpoints, cursor = await load_endpoint_page(ctx, params, await ctx.resolve_tenants(params.tenant))
    health: dict[UUID, EndpointHealth] = {}
    for tenant in {endpoint.tenant for endpoint in endpoints}:
        own = [endpoint.id for endpoint in endpoints if endpoint.tenant == tenant]
        found = await ctx.deps.store(EndpointHealthReader).get_many(tenant, own)
        health |= {entry.queue.endpoint_id: entry for entry in found}
    # Skip endpoints that were removed after the page was read.
    data = [_summary(endpoint, health[endpoint.id]) for endpoint in endpoints if endpoint.id in health]
    return EndpointHealthPage(data=data, next_cursor=cursor)


@query()
async def summarize_endpoints(ctx: Context, endpoints: Sequence[str]) -> dict[str, EndpointSummary]:
    """Return the owner and backlog of some endpoints of the tenant or its customers, by ID."""
    keys = [ids.parse(ENDPOINT, endpoint_id) for endpoint_id in endpoints]
    return {
        write(ENDPOINT, summary.id): summary
        for summary in await ctx.deps.store(EndpointHealthReader).summaries(ctx.tenant, keys)
    }


@query(portal=True)
async def get_endpoint_health(ctx: Context, endpoint_id: UUID) -> EndpointHealthShown:
    endpoint = await load_endpoint(ctx, endpoint_id)
    health = await ctx.deps.store(EndpointHealthReader).get(ctx.tenant, endpoint_id)
    if health is None:
        raise not_found("endpoint")
    is_ordered = endpoint.config.ordering is not Ordering.NONE
    blocked = await ctx.deps.store(EndpointHealthReader).blocked_keys(ctx.tenant, endpoint_id) if is_ordered else []
    return _detail(endpoint, health, blocked, for_customer=ctx.customer_access is not None)
