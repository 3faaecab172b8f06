"""Report delivery attempts over time. The counts come from rollups, and lag by up to ten seconds."""

from collections.abc import Mapping
from datetime import datetime
from uuid import UUID

from relay.domain.telemetry.attempt_stats import AttemptCounts, Period
from relay.services.context import Context, query


@query(portal=True)
async def read_attempt_counts(
    ctx: Context, period: Period, endpoint_id: UUID | None = None
) -> Mapping[datetime, AttemptCounts]:
    """Return the counts by the start of each interval, for one endpoint or for the tenant and its customers.

    An endpoint that is unknown or belongs to another tenant has no attempts.
    """
    return await ctx.deps.signals.attempts.read(ctx.tenant, endpoint_id, period)
