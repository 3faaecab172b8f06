"""Work out how far a new tenant has come in the setup guide, or "first run".

The guide creates at most one endpoint and one vendor source. Its progress is derived from those, and is not stored.
"""

from __future__ import annotations

from dataclasses import dataclass

from relay.domain.endpoints.operational import wants_only_notices
from relay.domain.vendors.providers import PROVIDERS
from relay.extras.console.requests import PageVisit
from relay.services.context import Client
from relay.services.credentials.tenant_models import TenantQuery
from relay.services.credentials.tenants import list_tenants
from relay.services.endpoints.models import EndpointShown
from relay.services.endpoints.service import EndpointListQuery, list_endpoints
from relay.services.fields import PageQuery
from relay.services.parsing import parse_body
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.services.sources.models import SourceShown
from relay.services.sources.sources import list_sources
from relay.web.public_url import base_url

_TWO = {"limit": 2}
"""A page that is large enough to tell one item from several."""
_SOME = {"limit": 10}
"""A larger page for endpoints, because those that get only notices do not count."""


@dataclass(frozen=True, slots=True)
class Progress:
    """The tenant's only endpoint and its only source."""

    endpoint: EndpointShown | None
    source: SourceShown | None


async def load_progress(visit: PageVisit) -> Progress | None:
    """Return None if the tenant has more than a first run creates, or is a customer."""
    if visit.caller.customer or (visit.caller.is_organization and await _sees_others(visit.organization_client)):
        return None
    page = await list_endpoints(visit.client, parse_body(EndpointListQuery, _SOME))
    endpoints = [endpoint for endpoint in page.data if not wants_only_notices(endpoint.event_types)]
    sources = (await list_sources(visit.client, parse_body(PageQuery, _TWO), base_url(visit.request.scope))).data
    if (
        page.next_cursor
        or len(endpoints) > 1
        or len(sources) > 1
        or any(source.provider not in PROVIDERS for source in sources)
    ):
        return None
    endpoint, source = next(iter(endpoints), None), next(iter(sources), None)
    if endpoint and source and endpoint.source != source.name:
        return None
    return Progress(endpoint, source)


async def is_first_run(visit: PageVisit) -> bool:
    """Return whether the tenant was never used. An operator's own tenant may be empty in a busy installation."""
    progress = await load_progress(visit)
    if progress is None or (progress.source and progress.source.last_event):
        return False
    if (await list_receipts(visit.client, parse_body(ReceiptQuery, {"limit": 1, "deliveries": 0}))).data:
        return False
    if progress.endpoint and (progress.endpoint.state, progress.endpoint.health) != ("active", "unknown"):
        return False
    return not (visit.is_operator and visit.selected_tenant is None and await _sees_others(visit.client))


async def _sees_others(client: Client) -> bool:
    """Return whether the client can list any tenant besides its own."""
    return len((await list_tenants(client, parse_body(TenantQuery, _TWO))).data) > 1
