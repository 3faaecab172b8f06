"""Give an endpoint a backlog, and see how its limits defer it."""

from dataclasses import replace
from datetime import timedelta
from uuid import UUID

from tests.store.harness import UNLIMITED, Harness, new_id


async def add_endpoint_with_backlog(
    world: Harness, *, rate: float = 100_000, burst: int = 100_000, backlog: int = 0
) -> UUID:
    """Create an endpoint with the given rate limit and backlog."""
    endpoint = await world.add_endpoint(replace(UNLIMITED, name=new_id().hex, rate_per_second=rate, burst=burst))
    await world.enqueue(backlog, endpoint)
    return endpoint


async def advance_time(world: Harness, seconds: float) -> None:
    """Simulate the passage of time by moving endpoint and delivery timestamps back."""
    back = timedelta(seconds=seconds)
    await world.sql(
        "update endpoint_state set tokens_at = tokens_at - $1::interval, held_until = held_until - $1,"
        " opened_at = opened_at - $1, cooldown_until = cooldown_until - $1, probe_until = probe_until - $1,"
        " found_closed_at = found_closed_at - $1, past_blocks = ("
        "  select array_agg((b.reason, b.since - $1, b.until - $1)::blocked_period) from unnest(past_blocks) b)",
        back,
    )
    await world.sql("update endpoints set updated_at = updated_at - $1::interval", back)
    await world.sql("update deliveries set due_at = due_at - $1::interval, claimed_at = claimed_at - $1", back)


async def deferrals(world: Harness) -> list[tuple[str, int]]:
    """Return the recorded deferrals as (reason, milliseconds)."""
    rows = await world.sql(
        "select reason, deferred_for_ms from all_attempts where outcome_class = 'deferred' order by at"
    )
    return [tuple(row) for row in rows]
