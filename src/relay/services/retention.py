"""Warn that a period reaches past retention, in a list, a search, an export or a replay."""

from datetime import UTC, datetime
from typing import Literal

from relay.services.context import Context
from relay.store.maintenance.horizon import Horizon, read_horizon

type Records = Literal["events", "attempts"]

WARNINGS_HELP = "Says so if `since` is before the end of the newest day that retention has pruned."


async def check_period(ctx: Context, records: Records, since: datetime | None) -> list[str]:
    """Return the warnings for a period that starts at `since`. A request that names no start costs no statement."""
    return [] if since is None else warn_of_period(await read_horizon(ctx.deps.database), records, since)


def warn_of_period(horizon: Horizon, records: Records, since: datetime) -> list[str]:
    complete_from = horizon.events if records == "events" else horizon.attempts
    if complete_from is None or since >= complete_from:
        return []
    day = complete_from.astimezone(UTC).date()
    return [f"This period may be incomplete, because {records} from before {day} (UTC) are past retention."]
