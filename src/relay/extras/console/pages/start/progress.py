"""Work out how far a new tenant has come in the setup guide, or "first run".

The guide creates at most one endpoint and one vendor source. Its progress is derived from those, and is not stored.
"""

from dataclasses import dataclass

from relay.domain.endpoints.operational import wants_only_notices
from relay.domain.vendors.providers import PROVIDERS
from relay.extras.console.requests import PageVisit
from relay.services.auth.tenant_models import TenantQuery
from relay.services.auth.tenants import list_tenants
from relay.services.context import Client
from relay.services.endpoints.responses import EndpointShown
from relay.services.endpoints.service import EndpointListQuery, list_endpoints
from relay.services.fields import ScopedPageQuery
from relay.services.parsing import parse_body
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.services.sources.models import SourceShown
from relay.services.sources.sources import list_sources
from relay.web.public_url import base_url

_PAGE_OF_TWO = {"limit": 2}
"""A page that is large enough to tell one item from several."""
_PAGE_OF_TEN = {"limit": 10}
"""A larger page for endpoints, because those that get only notices do not count."""


@dataclass(frozen=True, slots=True)
class Progress:
    """The tenant's only endpoint and its only source."""

    endpoint: EndpointShown | None
    source: SourceShown | None


async def load_progress(visit: PageVisit) -> Progress | None:
    """Return the guide's progress, or None if the tenant is a customer or has anything the guide does not create."""
    if visit.caller.customer:
        return None
    if visit.caller.is_organization and await _sees_other_tenants(visit.client):  # It has customers.
        return None
    endpoint_page = await list_endpoints(visit.client, parse_body(EndpointListQuery, _PAGE_OF_TEN))
    endpoints = [endpoint for endpoint in endpoint_page.data if not wants_only_notices(endpoint.event_types)]
    source_page = await list_sources(
        visit.client, parse_body(ScopedPageQuery, _PAGE_OF_TWO), base_url(visit.request.scope)
    )
    sources = source_page.data
    if endpoint_page.next_cursor or len(endpoints) > 1 or len(sources) > 1:
        return None
    if any(source.provider not in PROVIDERS for source in sources):  # The guide creates only vendor sources.
        return None
    endpoint, source = next(iter(endpoints), None), next(iter(sources), None)
    if endpoint and source and endpoint.source != source.name:  # The endpoint is not the source's handler.
        return None
    return Progress(endpoint, source)


async def is_first_run(visit: PageVisit) -> bool:
    """Return whether the tenant was never used."""
    progress = await load_progress(visit)
    if progress is None or (progress.source and progress.source.last_event):
        return False
    receipts = await list_receipts(visit.client, parse_body(ReceiptQuery, {"limit": 1, "deliveries": 0}))
    if receipts.data:
        return False
    # An unused endpoint is active, and its health is still unknown.
    if progress.endpoint and (progress.endpoint.state, progress.endpoint.health) != ("active", "unknown"):
        return False
    if visit.is_operator and visit.selected_tenant is None:
        # An operator's own tenant may be empty in a busy installation.
        return not await _sees_other_tenants(visit.client)
    return True


async def _sees_other_tenants(client: Client) -> bool:
    """Return whether the client can list any tenant besides its own."""
    return len((await list_tenants(client, parse_body(TenantQuery, _PAGE_OF_TWO))).data) > 1
