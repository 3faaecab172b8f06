"""The menus of the event list's filters. Each offers a few choices, and most also accept typed text."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from relay.extras.console.catalog import event_type_names
from relay.extras.console.lists import ListRequest
from relay.extras.console.pages.events.rows import EventRow
from relay.extras.console.requests import SCOPE, PageVisit
from relay.extras.ui import wording
from relay.services.endpoints.service import EndpointListQuery, list_endpoints
from relay.services.fields import PageQuery
from relay.services.sources.sources import list_sources
from relay.web.public_url import base_url

MAX_CHOICES = 12

_STATES = {
    "failed": "Failed",
    "open": "Not yet delivered",
    "not_sent": "Not sent to any endpoint",
    "closed": "Finished",
}
_PERIODS = {"Last hour": timedelta(hours=1), "Last 24 hours": timedelta(days=1), "Last 7 days": timedelta(days=7)}


@dataclass(frozen=True, slots=True)
class FilterMenu:
    """A filter. `value` describes its current value, and `choices` are links as (URL, label)."""

    name: str
    label: str
    value: str
    clear_url: str
    choices: Sequence[tuple[str, str]]
    suggestions: Sequence[str] = ()


async def filter_menus(visit: PageVisit, listing: ListRequest, rows: Sequence[EventRow]) -> list[FilterMenu]:
    """Return the filters. Their choices start with the values in `rows`, so their cost does not grow with the data."""

    def menu(name: str, label: str, choices: Mapping[str, str], suggestions: Sequence[str] = ()) -> FilterMenu:
        links = [(listing.url((), path=None, **{name: value}), text) for value, text in choices.items()]
        value, clear_url = listing.fields[name], listing.url((), path=None, **{name: ""})
        return FilterMenu(name, label, choices.get(value, value), clear_url, links[:MAX_CHOICES], suggestions)

    sources = await list_sources(visit.client, PageQuery(limit=MAX_CHOICES), base_url(visit.request.scope))
    source_names = [*(each.name for each in sources.data), *sorted({row.source for row in rows})]
    now = visit.deps.runtime.now()
    periods = [(listing.url(since=f"{now - ago:%Y-%m-%dT%H:%M}:00Z", until=""), text) for text, ago in _PERIODS.items()]
    return [
        _status_menu(listing),
        menu(
            "type", "Type", {each: each for each in sorted({row.type for row in rows})}, await event_type_names(visit)
        ),
        *([_customer_menu(listing, rows)] if visit.caller.is_organization or listing.fields["customer"] else []),
        menu("source", "Source", {name: wording.source_label(name) for name in source_names}),
        menu("consumer", "Endpoint", await _endpoints(visit, listing, rows)),
        *([menu("event_id", "Event ID", {})] if listing.fields["event_id"] else []),
        FilterMenu("time", "Time", "", listing.url(since="", until=""), periods),
    ]


def _status_menu(listing: ListRequest) -> FilterMenu:
    """Offer the event's states, and then those of a delivery. Choosing one replaces the other."""
    labels = {"state": _STATES, "delivery_state": dict(wording.STATE_CHOICES)}
    cleared = dict.fromkeys(labels, "")
    choices = [
        (listing.url((), path=None, **cleared | {name: value}), text)
        for name, states in labels.items()
        for value, text in states.items()
    ]
    chosen = [labels[name].get(value, value) for name, value in listing.given.items() if name in labels]
    return FilterMenu("state", "Status", " · ".join(chosen), listing.url((), path=None, **cleared), choices)


def _customer_menu(listing: ListRequest, rows: Sequence[EventRow]) -> FilterMenu:
    customers = sorted({row.customer for row in rows if row.customer}, key=lambda each: (each.name, each.id))
    choices = [(listing.url(customer=each.id, scope=""), each.name) for each in customers[:MAX_CHOICES]]
    own, given = "Organization only", listing.fields["customer"]
    value = (customers[0].name if customers else given) if given else own if listing.fields[SCOPE] else ""
    choices.append((listing.url(customer="", scope="own"), own))
    return FilterMenu("customer", "Customer", value, listing.url(customer="", scope=""), choices)


async def _endpoints(visit: PageVisit, listing: ListRequest, rows: Sequence[EventRow]) -> dict[str, str]:
    """Return the labels, by name, of some endpoints of the tenant or of the selected customer."""
    customer = rows[0].customer if rows and listing.fields["customer"] else None
    query = EndpointListQuery(limit=MAX_CHOICES, tenant=customer.id if customer else None)
    page = await list_endpoints(visit.organization_client, query)
    return {each.name: wording.endpoint_label(each) for each in sorted(page.data, key=wording.endpoint_label)}
