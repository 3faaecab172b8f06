"""List the endpoints whose due deliveries are blocked, by reason. No other page has exactly these."""

from collections.abc import Mapping

from relay.domain.plurals import inflect
from relay.extras.console.links import tenant_url
from relay.extras.console.pages.overview.view import ENDPOINTS, Hold, Link
from relay.services.signals.service import SignalsShown
from relay.store.receipts.lookup import TenantLabel
from relay.wording.endpoints import Named, endpoint_label
from relay.wording.limits import DISABLED, PAUSED
from relay.wording.signals import format_count

MAX_HELD = 10

_BLOCKED_ADJECTIVES = {
    PAUSED: "paused",
    DISABLED: "disabled",
    "breaker": "failing",
    "rate_limit": "rate-limited",
    "shared_limit": "rate-limited",
    "retry_after": "throttled",
}
"""An adjective for the endpoints that each limit blocks. For any other limit, it is "busy"."""


def held_endpoints(signals: SignalsShown) -> list[str]:
    """Return the IDs of the blocked endpoints that get a link."""
    return [each.endpoint_id for blocked in signals.blocked_endpoints.values() for each in blocked.first[:MAX_HELD]]


def list_holds(
    tenant: str, signals: SignalsShown, names: Mapping[str, Named], customers: Mapping[str, TenantLabel]
) -> list[Hold]:
    """Return a hold for each reason. `names` has the `held_endpoints`, and `customers` their owners, by ID."""
    holds = []
    for limit, blocked in sorted(signals.blocked_endpoints.items()):
        links = []
        for each in blocked.first[:MAX_HELD]:
            label = endpoint_label(names[each.endpoint_id]) if each.endpoint_id in names else each.consumer
            customer = None if each.tenant == tenant else each.tenant
            url = tenant_url(f"{ENDPOINTS}/{each.endpoint_id}", customer)
            if owner := customers.get(each.tenant):
                label = f"{owner.name} ({owner.uid or owner.id}) / {label}"
            links.append(Link(label, url))
        adjective = _BLOCKED_ADJECTIVES.get(limit, "busy")
        name = f"{format_count(blocked.total)} {adjective} {inflect(blocked.total, 'endpoint')}"
        holds.append(Hold(name, links, blocked.total - len(links)))
    return holds
