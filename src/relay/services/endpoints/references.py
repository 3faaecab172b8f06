"""Resolve the text that a user types for an endpoint, in a filter or an export.

The text is an ID, else a name, else the label that pages show, else a URL. Removed endpoints count too, because their
deliveries remain. A name is unique only within a tenant, and a label need not be unique at all.
"""

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.services.context import Context, query
from relay.services.parsing import bad_filter
from relay.store.receipts.listing import HistoryReader
from relay.store.receipts.lookup import EndpointCandidate
from relay.wording.endpoints import endpoint_label, is_shown_url

NO_MATCH = "No current or removed endpoint has this name, label, URL or ID."

_MAX_CANDIDATES = 1_000


@dataclass(frozen=True, slots=True)
class EndpointMatch:
    """The endpoints that a text stands for, current ones first. They all have the same name.

    If several tenants have a current endpoint with the name, `endpoints` has only two of them.
    `predecessors` are the same tenant's removed endpoints that match too, but had other names.
    `is_shared` says that the text is also the name or label of another tenant's endpoint.
    """

    endpoints: Sequence[EndpointCandidate]
    predecessors: Sequence[EndpointCandidate] = ()
    is_shared: bool = False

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


class ConsumerFilter(NamedTuple):
    """A list's `consumer` as a name, and the `tenant` parameter to use with it. `endpoint` is set if just one fits.

    `matches_nothing` says that no endpoint fits in a list across tenants. One tenant's list rejects such a name.
    """

    name: str | None
    tenant: str | None
    endpoint: UUID | None = None
    matches_nothing: bool = False


@query(portal=True)
async def resolve_endpoint(ctx: Context, text: str, tenant: str | None, *, field: str) -> EndpointMatch | None:
    """Return the match within a list's `tenant` parameter, if any. Reject `field` if the label is ambiguous."""
    return await _resolve(ctx, text, await ctx.resolve_tenants(tenant), field)


async def resolve_consumer(ctx: Context, text: str | None, tenant: str | None) -> ConsumerFilter:
    """Resolve the API's `consumer` filter. A name, or a text that matches nothing, stays as it is."""
    if text is None:
        return ConsumerFilter(text, tenant)
    scope = await ctx.resolve_tenants(tenant)
    is_name = bool(await ctx.deps.store(HistoryReader).lookup.endpoints_by_names(scope, [text]))
    if is_name:
        return ConsumerFilter(text, tenant)
    match = await _resolve(ctx, text, scope, "consumer")
    if match is None:
        return ConsumerFilter(text, tenant, matches_nothing=isinstance(scope, AllTenants))
    only = match.endpoints[0].id if len(match.endpoints) == 1 else None
    # Other customers may use the same name.
    return ConsumerFilter(match.name, tenant if isinstance(scope, str) else match.tenant, only)


@query(portal=True)
async def label_names(ctx: Context, names: Sequence[str], tenant: str | None = None) -> list[str]:
    """Return the label of each named endpoint, within a list's `tenant` parameter. An unknown name stays as it is."""
    lookup = ctx.deps.store(HistoryReader).lookup
    found = await lookup.endpoints_by_names(await ctx.resolve_tenants(tenant), set(names)) if names else []
    labels = {endpoint.name: endpoint_label(endpoint) for endpoint in found}
    return [labels.get(name, name) for name in names]


type NameOf = Callable[[UUID, str], str]
"""Given an endpoint's ID and name, return its name for a message."""


async def load_names(ctx: Context, endpoint_ids: Collection[UUID]) -> NameOf:
    """Return `Context.name_of` for endpoints that the caller may see, but whose URLs are not at hand."""
    lookup = ctx.deps.store(HistoryReader).lookup
    found = await lookup.endpoint_names(None, endpoint_ids) if ctx.client.is_page and endpoint_ids else {}
    return lambda endpoint_id, name: ctx.name_of(found[endpoint_id]) if endpoint_id in found else name


async def _resolve(ctx: Context, text: str, scope: str | AllTenants, field: str) -> EndpointMatch | None:
    if "\0" in text:
        return None
    endpoint_id = None
    with suppress(ids.InvalidId):
        endpoint_id = ids.parse(ids.ENDPOINT, text)
    lookup = ctx.deps.store(HistoryReader).lookup
    if isinstance(scope, AllTenants) and endpoint_id is None:
        namesakes = await lookup.endpoints_by_names(scope, [text])
        if len(namesakes) > 1:
            return EndpointMatch(namesakes[::-1], is_shared=True)
    found = await lookup.endpoint_candidates(scope, text, endpoint_id, _MAX_CANDIDATES)
    if identified := [endpoint for endpoint in found if endpoint.id == endpoint_id]:
        return EndpointMatch(identified)
    labeled = [endpoint for endpoint in found if endpoint_label(endpoint) == text]
    if named := [endpoint for endpoint in found if endpoint.name == text]:
        tenants = {endpoint.tenant for endpoint in (*named, *labeled)}
        return EndpointMatch(_prefer_current(named), is_shared=len(tenants) > 1)
    matches = labeled or [endpoint for endpoint in found if is_shown_url(endpoint, text)]
    if _is_ambiguous(matches) or len(found) == _MAX_CANDIDATES:
        raise bad_filter(field, "Several endpoints match. Use the ID from the endpoint's page.")
    if not matches:
        return None
    chosen = matches[0]  # The current one, or else the newest.
    siblings = [endpoint for endpoint in matches if endpoint.tenant == chosen.tenant]
    return EndpointMatch(
        [endpoint for endpoint in siblings if endpoint.name == chosen.name],
        [endpoint for endpoint in siblings if endpoint.name != chosen.name],
    )


def _is_ambiguous(matches: Sequence[EndpointCandidate]) -> bool:
    """Return whether several current endpoints match, or else the removed ones of several tenants."""
    current = [endpoint for endpoint in matches if not endpoint.is_removed]
    return len(current or {endpoint.tenant for endpoint in matches}) > 1


def _prefer_current(matches: list[EndpointCandidate]) -> list[EndpointCandidate]:
    """Keep the current endpoints and the removed ones that they replaced. If none is current, keep all."""
    current = {(endpoint.tenant, endpoint.name) for endpoint in matches if not endpoint.is_removed}
    if not current:
        return matches
    return [endpoint for endpoint in matches if (endpoint.tenant, endpoint.name) in current]
