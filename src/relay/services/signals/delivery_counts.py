"""Report how a period's deliveries ended. Dispatchers count them in the background."""

from collections.abc import Collection
from dataclasses import asdict
from datetime import timedelta

from pydantic import Field

from relay.domain import ids
from relay.services.context import Context, query
from relay.services.customer_uids import TenantUid
from relay.services.fields import EndpointText, Timestamp, TimestampInput, TotalsQuery
from relay.services.parsing import bad_filter
from relay.services.response_model import ResponseModel
from relay.services.search import label_tenants
from relay.store.stats.delivery_counts import (
    KEPT,
    MAX_WORST,
    CountedPeriod,
    DeliveryCountStore,
    EndpointCounts,
    TenantCounts,
)
from relay.web import timestamps

DEFAULT_LENGTH = timedelta(days=30)


class DeliveryCountsQuery(TotalsQuery):
    """The period in which the deliveries' events were accepted."""

    since: TimestampInput | None = Field(
        default=None, description="The start, which is rounded down to the hour. Defaults to 30 days before the end."
    )
    until: TimestampInput | None = Field(
        default=None, description="The end, which is rounded up to the hour. Defaults to now."
    )
    include_customers: bool = Field(default=False, description="The same as `tenant=*`.")


class _Outcomes(ResponseModel):
    delivered: int = Field(description="Deliveries that were acknowledged at least once.", examples=[670])
    within_minute: int = Field(
        description="Those first acknowledged within a minute of acceptance or of their planned time, and backfills.",
        examples=[640],
    )
    waiting: int = Field(description="Never acknowledged, and pending, scheduled or in flight.", examples=[8])
    failed: int = Field(
        description="Never acknowledged, and dead, discarded, expired or erased. "
        "Also those that were canceled or replaced after a failure.",
        examples=[42],
    )
    canceled: int = Field(description="Never acknowledged, and canceled or replaced before any failure.", examples=[0])
    skipping_endpoints: int = Field(
        description="Endpoints that were disabled with `skip`. Events are not counted while one is turned off.",
        examples=[1],
    )


class EndpointCountsShown(_Outcomes):
    """An endpoint's deliveries by outcome."""

    tenant: str = Field(description="The endpoint's tenant.", examples=["acct_default"])
    tenant_uid: TenantUid = None
    endpoint_id: EndpointText = Field(description="The endpoint, which may have been deleted.")
    consumer: str = Field(description="The endpoint's name.", examples=["ledger"])


class DeliveryCountsShown(_Outcomes):
    """A period's deliveries by outcome."""

    id: str = Field(description="The tenant whose deliveries these are.", examples=["acct_default"])
    since: Timestamp = Field(description="The start of the period that the counts really cover.")
    until: Timestamp = Field(description="The end of that period.")
    worst: list[EndpointCountsShown] = Field(
        description=(
            f"Up to {MAX_WORST} endpoints, with the most undelivered first, and then the most late. Up to half of the "
            "list is reserved for skipping endpoints."
        )
    )


@query()
async def count_deliveries(ctx: Context, params: DeliveryCountsQuery) -> DeliveryCountsShown:
    if params.since and params.until and params.since >= params.until:
        raise bad_filter("until", "Use a time after `since`.")
    period = await ctx.deps.store(DeliveryCountStore).period(params.since, params.until, DEFAULT_LENGTH)
    if period is None:
        raise bad_filter(
            "since",
            "No part of this period has been counted. "
            f"Choose one in the last {KEPT.days} days, and check that a dispatcher runs.",
        )
    ctx, with_customers = await ctx.resolve_totals(params.tenant)
    return await _read(ctx, period, include_customers=with_customers or params.include_customers)


@query()
async def count_recent_deliveries(ctx: Context, length: timedelta | None) -> DeliveryCountsShown | None:
    """Return the counts of the tenant and its customers, or None if no part of the period has been counted."""
    period = await _recent_period(ctx, length)
    return None if period is None else await _read(ctx, period, include_customers=True)


@query()
async def count_by_customer(
    ctx: Context, tenants: Collection[str], length: timedelta | None
) -> tuple[CountedPeriod | None, dict[str, TenantCounts]]:
    """Return the counted part of a recent period, and the counts of those tenants that the caller can see."""
    period = await _recent_period(ctx, length)
    if period is None:
        return None, {}
    visible = await label_tenants(ctx.client, tenants)
    totals = await ctx.deps.store(DeliveryCountStore).totals(list(visible), period, with_customers=False)
    return period, {counts.tenant: counts for counts in totals}


async def _recent_period(ctx: Context, length: timedelta | None) -> CountedPeriod | None:
    """Return the counted part of the `length` up to now. None stands for the last calendar month in UTC."""
    store = ctx.deps.store(DeliveryCountStore)
    if length is not None:
        return await store.period(None, None, length)
    until = ctx.deps.runtime.now().replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    since = (until - timedelta(days=1)).replace(day=1)
    return await store.period(since, until, until - since)


async def _read(ctx: Context, period: CountedPeriod, *, include_customers: bool) -> DeliveryCountsShown:
    store = ctx.deps.store(DeliveryCountStore)
    with_customers = include_customers and ctx.is_organization
    (totals,) = await store.totals([ctx.tenant], period, with_customers=with_customers)
    worst = await store.worst(ctx.tenant, period, with_customers=with_customers)
    since, until = map(timestamps.write, period)
    return DeliveryCountsShown(
        id=ctx.tenant, since=since, until=until, worst=list(map(_show_endpoint, worst)), **asdict(totals)
    )


def _show_endpoint(counts: EndpointCounts) -> EndpointCountsShown:
    endpoint_id = ids.write(ids.ENDPOINT, counts.endpoint_id)
    return EndpointCountsShown.model_validate({**asdict(counts), "endpoint_id": endpoint_id})
