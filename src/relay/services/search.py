"""Find receipts, endpoints and customers in all the tenants that the caller can act in."""

import asyncio
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.references import ALL_TENANTS, names_tenant
from relay.domain.auth.tenants import AllTenants
from relay.domain.egress.masking import mask_endpoint_url
from relay.domain.svix import ids as svix_ids
from relay.services.auth.tenants import visible_tenant
from relay.services.context import Client, Context, query
from relay.services.parsing import bad_filter, uuid_in
from relay.services.receipts.models import ReceiptPage, ReceiptShown, SearchMatch
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.store.auth.tenants import TenantStore
from relay.store.db.filters import ReceiptFilter
from relay.store.receipts.listing import HistoryReader
from relay.store.receipts.lookup import EndpointNames, Located, TenantLabel

MAX_MATCHES = 20
"""Maximum number of matches of each kind."""

_MAX_NAMES_COMPARED = 1_000


@dataclass(frozen=True, slots=True)
class Matches:
    """The results of a search."""

    tenants: Sequence[str] = ()
    resources: Sequence[Located] = ()


@query()
async def search(ctx: Context, text: str) -> Matches:
    """Find the resource with an ID that Relay generated, or else everything with this event ID, uid or name."""
    if (located := await _locate(ctx, text)) is not None:
        return Matches(resources=[located])
    within = visible_tenant(ctx)
    tenants, endpoints, events = await asyncio.gather(
        _find_tenants(ctx, text),
        ctx.deps.store(HistoryReader).lookup.endpoints(within, text, limit=MAX_MATCHES),
        ctx.deps.store(HistoryReader).receipts(
            AllTenants(within), ReceiptFilter(event_id=text), limit=MAX_MATCHES, deliveries=0
        ),
    )
    receipts = [Located("receipt", event.id, event.tenant, event.type) for event in events.items]
    return Matches(tenants, [*endpoints, *receipts])


async def named_event(client: Client, params: ReceiptQuery, first_page: ReceiptPage) -> ReceiptShown | None:
    """Return the event whose ID is exactly the search text, or None unless it is the only match.

    `first_page` is the first page of the search's results. If more pages follow, look the ID up directly.
    """
    named = [receipt for receipt in first_page.data if _is_whole_id_match(receipt.match)]
    if first_page.next_cursor is not None and params.event_id in (None, params.search):
        by_id = params.model_copy(update={"search": None, "event_id": params.search, "limit": 2})
        page = await list_receipts(client, by_id)
        if page.next_cursor is not None:
            return None
        named = page.data or named  # The lookup finds nothing if the text is a receipt or delivery ID.
    # An exact ID wins over the longer IDs that contain it, but not over a mention in another event.
    mentions = [receipt for receipt in first_page.data if receipt.match and receipt.match.field != "event_id"]
    matches = {receipt.receipt_id for receipt in (*named, *mentions)}
    is_generated = uuid_in(params.search or "") is not None and not any(
        each.event_id == params.search for each in named
    )
    return named[0] if len(named) == 1 and (len(matches) == 1 or is_generated) else None


def _is_whole_id_match(match: SearchMatch | None) -> bool:
    return match is not None and match.field == "event_id" and not match.before and not match.after


@query()
async def label_tenants(ctx: Context, tenants: Collection[str]) -> dict[str, TenantLabel]:
    return await ctx.deps.store(HistoryReader).lookup.labels(visible_tenant(ctx), tenants)


@query()
async def find_customer(ctx: Context, text: str) -> str:
    """Return the id of the one customer that an id, a uid, a name or else part of a name identifies."""
    found = await _find_tenants(ctx, text) if ctx.manages_own_customers else []
    if len(found) > 1:
        labels = await label_tenants(ctx.client, found)
        found = [tenant for tenant in found if labels[tenant].name.casefold() == text.casefold()] or found
    if len(found) != 1:
        raise bad_filter("customer", "Several customers match. Use an ID or uid." if found else "No customer matches.")
    return found[0]


@query()
async def name_endpoints(ctx: Context, endpoint_ids: Iterable[str | None]) -> dict[str, EndpointNames]:
    """Return the name, description and URL of each endpoint that the caller can see, by its id."""
    wanted = {ids.parse(ids.ENDPOINT, text) for text in endpoint_ids if text}
    found = await ctx.deps.store(HistoryReader).lookup.endpoint_names(visible_tenant(ctx), wanted) if wanted else {}
    return {
        ids.write(ids.ENDPOINT, key): names._replace(url=mask_endpoint_url(names.url)) for key, names in found.items()
    }


@query(portal=True)
async def client_for(ctx: Context, resource: UUID, tenant: str | None) -> Client:
    """Return a client that acts in the tenant that owns `resource`, which is a receipt or a delivery.

    The client switches tenants only if `tenant` is `*` or names the owner. Otherwise the caller stays in its current
    tenant, so other tenants' resources return 404.
    """
    unchanged = Client(ctx.deps, ctx.caller, ctx.selected_tenant, is_page=ctx.client.is_page)
    if tenant is None:
        return unchanged
    widest = ctx.widest_scope
    if isinstance(widest, str):
        return unchanged
    located = await ctx.deps.store(HistoryReader).lookup.by_id(widest.organization, resource)
    if located is None or located.tenant == ctx.tenant:
        return unchanged
    owner = await ctx.deps.store(TenantStore).get(located.tenant)
    if owner is None or not (tenant == ALL_TENANTS or names_tenant(tenant, owner.id, owner.config.uid)):
        return unchanged
    return (await ctx.in_tenant(owner.id)).client


async def _locate(ctx: Context, text: str) -> Located | None:
    wanted = uuid_in(text)
    return None if wanted is None else await ctx.deps.store(HistoryReader).lookup.by_id(visible_tenant(ctx), wanted)


async def _find_tenants(ctx: Context, text: str) -> list[str]:
    """Return the tenant with this id or uid, or else those whose name, uid or id contains the text."""
    within = visible_tenant(ctx)
    for reference in svix_ids.customer_references(text):  # The text may also be a Svix application's id.
        found = await ctx.deps.store(TenantStore).get(reference, ctx.tenant)
        if found is not None and (within is None or within in (found.id, found.config.parent)):
            return [found.id]
    page = await ctx.deps.store(TenantStore).page(within, search=text, after="", limit=_MAX_NAMES_COMPARED)
    exact_first = sorted(page, key=lambda tenant: tenant.config.name.casefold() != text.casefold())
    return [tenant.id for tenant in exact_first[:MAX_MATCHES]]
