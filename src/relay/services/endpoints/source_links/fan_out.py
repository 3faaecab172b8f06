"""Find the endpoints that each source feeds, and the event types that it has sent."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from uuid import UUID

from relay.domain import ids
from relay.domain.endpoints.flow import Producer, Subscriber
from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.filters.satisfiability import Solver
from relay.domain.filters.warnings import MAX_STEPS
from relay.services.context import Context, query
from relay.services.endpoints.models import EndpointShown
from relay.services.endpoints.service import EndpointListQuery, get_endpoints, list_endpoints
from relay.services.parsing import parse_body
from relay.services.sources.models import SourceShown
from relay.store.history.listing import NEWEST, History
from relay.transports.registry import DRIVERS
from relay.web.paging import MAX_LIMIT

MAX_EXAMINED = 5_000
MAX_HANDLERS = MAX_LIMIT


@dataclass(frozen=True, slots=True)
class FanOut:
    """The first of a source's `total` endpoints. `is_partial` means that the tenant has more than were `examined`."""

    endpoints: list[EndpointShown]
    total: int
    unreachable: frozenset[str]
    """The IDs of the endpoints that have this source, but can get none of its events."""
    examined: int
    is_partial: bool
    may_send_to_customers: bool

    @property
    def is_unreceived(self) -> bool:
        return self.total == len(self.unreachable) and not (self.is_partial or self.may_send_to_customers)


@query()
async def read_fan_outs(ctx: Context, sources: Sequence[SourceShown], *, limit: int) -> list[FanOut]:
    """Return up to `limit` endpoints of each source. Failing ones come first, and then the source's own."""
    if not sources:
        return []
    subscribers, is_partial = await ctx.deps.endpoints.flows.by_urgency(ctx.tenant, MAX_EXAMINED)
    matches = await asyncio.to_thread(_match, [*map(producer_of, sources)], subscribers)
    wanted = {key for fed, _ in matches for key in fed[:limit]}
    shown = {ids.parse(ids.ENDPOINT, each.id): each for each in await get_endpoints(ctx.client, list(wanted))}
    return [
        FanOut(
            endpoints=[shown[key] for key in fed[:limit] if key in shown],
            total=len(fed),
            unreachable=frozenset(ids.write(ids.ENDPOINT, key) for key in unreachable),
            examined=len(subscribers),
            is_partial=is_partial,
            may_send_to_customers=ctx.caller.is_organization and source.provider is None,
        )
        for source, (fed, unreachable) in zip(sources, matches, strict=True)
    ]


def _match(sources: Sequence[Producer], subscribers: Mapping[UUID, Subscriber]) -> list[tuple[list[UUID], list[UUID]]]:
    """Return each source's endpoints, and those of them that it cannot reach. Equal subscriptions are checked once."""
    keys, matches = list(subscribers), []
    alike: dict[str, tuple[Subscriber, list[int]]] = {}
    for rank, each in enumerate(subscribers.values()):
        # An endpoint for Relay's own notices would otherwise appear under every application.
        if each.source or not all(pattern.startswith(RESERVED_PREFIX) for pattern in each.event_types):
            alike.setdefault(repr(replace(each, name="")), (each, []))[1].append(rank)
    for source in sources:
        solver, reached, missed = Solver(MAX_STEPS), list[int](), list[int]()
        for each, ranks in alike.values():
            if each.receives(source, solver):
                reached += ranks
            elif each.source == source.name:
                missed += ranks
        matches.append(([keys[rank] for rank in sorted(reached + missed)], [keys[rank] for rank in missed]))
    return matches


@query()
async def list_handlers(ctx: Context, source: str) -> list[EndpointShown]:
    """Return all webhook endpoints that have this source, newest first."""
    wanted = {"source": source, "limit": MAX_HANDLERS}
    handlers: list[EndpointShown] = []
    while True:
        page = await list_endpoints(ctx.client, parse_body(EndpointListQuery, wanted))
        handlers += (each for each in page.data if DRIVERS[each.transport].is_webhook)
        if page.next_cursor is None:
            return handlers
        wanted["cursor"] = page.next_cursor


@query()
async def list_linked(ctx: Context, source: str) -> list[EndpointShown]:
    """Return the newest endpoints that have this source."""
    return (
        await list_endpoints(ctx.client, parse_body(EndpointListQuery, {"source": source, "limit": MAX_HANDLERS}))
    ).data


@query()
async def list_sent_types(ctx: Context, source: SourceShown) -> list[str]:
    """Return the types in a sample of the source's events. Tests and types with a former prefix are left out."""
    last = ids.parse(ids.RECEIPT, source.last_event.receipt_id) if source.last_event else NEWEST
    return await ctx.deps.store(History).sent_types(ctx.tenant, source.name, producer_of(source).start, last)


def producer_of(source: SourceShown) -> Producer:
    return Producer(source.name, source.type_prefix or source.provider, source.provider)
