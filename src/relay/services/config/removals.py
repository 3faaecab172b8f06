"""Remove the endpoints that a file does not list, unless that would abandon a backlog.

A busy endpoint is never idle, so only events from before the apply count as its backlog. A later event that misses the
removal becomes a dead letter, and the apply warns about it.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.endpoints.config import Endpoint, EndpointState
from relay.services.config.plan import Plan
from relay.services.context import Client
from relay.services.dead_letters.models import DeadLetterQuery
from relay.services.dead_letters.service import list_dead_letters
from relay.services.endpoints.service import remove_endpoint
from relay.services.parsing import invalid_field, parse_filter
from relay.store.endpoints.config import NEWEST

_POLL_SECONDS = 0.2


async def plan_removals(client: Client, plan: Plan, endpoints: Sequence[Endpoint]) -> None:
    runtime = client.deps.runtime
    before, deadline = ids.first_at(runtime.now()), runtime.monotonic() + client.deps.prune_wait_seconds
    for endpoint in endpoints:
        path = ("endpoints", endpoint.config.name)
        async with plan.checking(*path):
            await _require_drained(client, endpoint, before, deadline)
            plan.add("remove", path, partial(remove_endpoint, endpoint_id=endpoint.id))
            plan.final_checks.append(partial(_report_late_events, plan=plan, endpoint=endpoint))


async def _require_drained(client: Client, endpoint: Endpoint, before: UUID, deadline: float) -> None:
    runtime = client.deps.runtime
    while await _has_open_deliveries(client, endpoint, before):
        if endpoint.state is not EndpointState.ACTIVE or runtime.monotonic() >= deadline:
            raise invalid_field(None, "The endpoint has a backlog. Let it drain, or remove the endpoint individually.")
        await runtime.sleep(_POLL_SECONDS)
    if await _has_dead_letters(client, endpoint):
        raise invalid_field(None, "The endpoint has dead letters. Resend or discard them.")


async def _report_late_events(client: Client, plan: Plan, endpoint: Endpoint) -> None:
    if await _has_open_deliveries(client, endpoint, NEWEST) or await _has_dead_letters(client, endpoint):
        plan.warnings.append(f"{endpoint.config.name} got events during its removal. Check the dead-letter queue.")


async def _has_open_deliveries(client: Client, endpoint: Endpoint, before: UUID) -> bool:
    # A delivery can move either way between two queries.
    for status in (DeliveryStatus.PENDING, DeliveryStatus.IN_FLIGHT, DeliveryStatus.PENDING):
        page = await client.deps.history.deliveries(endpoint.tenant, endpoint.id, status=status, before=before, limit=1)
        if page.items:
            return True
    return False


async def _has_dead_letters(client: Client, endpoint: Endpoint) -> bool:
    params = parse_filter(DeadLetterQuery, {"consumer": endpoint.config.name, "limit": 1})
    return bool((await list_dead_letters(client, params)).data)
