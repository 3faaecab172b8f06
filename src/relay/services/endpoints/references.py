"""Resolve the text that a user types for an endpoint, in a filter or an export.

The text is an ID, else a name, else the label that pages show. Removed endpoints count too, because their deliveries
remain. A name is unique only within a tenant, and a label need not be unique at all.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from relay.domain import ids
from relay.services.context import Context, query
from relay.services.parsing import bad_filter
from relay.store.history.listing import HistoryReader
from relay.store.history.lookup import EndpointCandidate
from relay.wording.endpoints import endpoint_label

NO_MATCH = "No current or removed endpoint has this name, label or ID."

_MAX_CANDIDATES = 1_000


@dataclass(frozen=True, slots=True)
class EndpointMatch:
    """The endpoints that a text stands for, current ones first. They all have the same name."""

    endpoints: Sequence[EndpointCandidate]

    @property
    def name(self) -> str:
        return self.endpoints[0].name

    @property
    def tenant(self) -> str | None:
        """The endpoints' tenant, or None if several tenants use the name."""
        tenants = {endpoint.tenant for endpoint in self.endpoints}
        return tenants.pop() if len(tenants) == 1 else None

    @property
    def label(self) -> str:
        return endpoint_label(self.endpoints[0]) if self.tenant else self.name


@query(portal=True)
async def resolve_endpoint(ctx: Context, text: str, tenant: str | None, *, field: str) -> EndpointMatch | None:
    """Return the match within a list's `tenant` parameter, if any. Reject `field` if the label is ambiguous."""
    if "\0" in text:
        return None
    scope, endpoint_id = await ctx.resolve_tenants(tenant), None
    with suppress(ids.InvalidId):
        endpoint_id = ids.parse(ids.ENDPOINT, text)
    found = await ctx.deps.store(HistoryReader).lookup.endpoint_candidates(scope, text, endpoint_id, _MAX_CANDIDATES)
    if identified := [endpoint for endpoint in found if endpoint.id == endpoint_id]:
        return EndpointMatch(identified)
    if named := [endpoint for endpoint in found if endpoint.name == text]:
        return EndpointMatch(_prefer_current(named))
    labeled = _prefer_current([endpoint for endpoint in found if endpoint_label(endpoint) == text])
    if len({(endpoint.tenant, endpoint.name) for endpoint in labeled}) > 1 or len(found) == _MAX_CANDIDATES:
        raise bad_filter(field, "Several endpoints match. Use the ID from the endpoint's page.")
    return EndpointMatch(labeled) if labeled else None


@query(portal=True)
async def find_named(ctx: Context, names: Sequence[str], tenant: str | None) -> list[EndpointCandidate]:
    """Return an endpoint for each of these names that one has, within a list's `tenant` parameter."""
    scope, lookup = await ctx.resolve_tenants(tenant), ctx.deps.store(HistoryReader).lookup
    endpoints = []
    for name in names:
        found = await lookup.endpoint_candidates(scope, name, None, _MAX_CANDIDATES)
        endpoints += _prefer_current([endpoint for endpoint in found if endpoint.name == name])[:1]
    return endpoints


def _prefer_current(matches: list[EndpointCandidate]) -> list[EndpointCandidate]:
    """Keep the current endpoints and the removed ones that they replaced. If none is current, keep all."""
    current = {(endpoint.tenant, endpoint.name) for endpoint in matches if not endpoint.is_removed}
    if not current:
        return matches
    return [endpoint for endpoint in matches if (endpoint.tenant, endpoint.name) in current]
