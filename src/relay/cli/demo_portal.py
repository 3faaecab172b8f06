"""Create the sample organization of `relay up --demo-portal`: event types, three customers and a portal link.

Running it again reuses the organization and sends more events.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from relay.api_client import ApiClient, connect
from relay.app.up import LocalStack
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.settings import Settings

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, PortalSessionCreated, TenantShown

ORGANIZATION = "acct_demo"
SESSION_SECONDS = 24 * 3600

CATALOG = {
    "invoice.sent": ("An invoice was sent to the buyer.", {"invoice": "in_1042", "amount": 4999, "currency": "EUR"}),
    "invoice.paid": ("An invoice was paid in full.", {"invoice": "in_1042", "amount": 4999, "currency": "EUR"}),
    "subscription.canceled": ("A subscription has ended.", {"subscription": "sub_77", "plan": "pro"}),
}
"""The description and sample data of each event type."""

CUSTOMERS = {
    "cus_bakery": ("Corner Bakery", {"shop": "/ok", "accounting": "/always500"}),
    "cus_books": ("Harbor Books", {"orders": "/ok"}),
    "cus_cycles": ("Summit Cycles", {"billing": "/ok"}),
}
"""Each customer's name, and the test receiver's path for each of its endpoints."""


def show_sample_organization(stack: LocalStack, settings: Settings, streams: Streams) -> None:
    """Create the organization and print its links. If that fails, print the error."""
    try:
        portal = _populate(replace(settings, url=stack.gateway, tenant=None), stack)
    except CommandFailed as error:
        reason = f"Could not create the sample organization, which needs an operator key once any key exists: {error}"
        streams.status({"sample_organization": None, "fault": reason}, reason)
        return
    console = f"{settings.public_url or stack.gateway}/console/customers?tenant={ORGANIZATION}"
    if streams.json:
        streams.record({"sample_organization": ORGANIZATION, "console": console, "portal": portal})
    else:
        streams.line(f"The sample organization's customers:\n{console}\n")
        streams.line(f"One customer's portal, with an endpoint that fails on purpose:\n{portal}\n")
        streams.line(f"That link works once. For another, run: relay portal session cus_bakery --tenant {ORGANIZATION}")


def _populate(settings: Settings, stack: LocalStack) -> str:
    """Create everything that is missing, send the events, and return a portal link."""
    with connect(settings) as relay:
        tenants: Iterator[TenantShown] = relay.pages("/v1/tenants")
        if all(tenant["id"] != ORGANIZATION for tenant in tenants):
            relay.call("POST", "/v1/tenants", body={"id": ORGANIZATION, "name": "Acme", "kind": "organization"})
    with connect(replace(settings, tenant=ORGANIZATION)) as relay:
        for event_type, (description, data) in CATALOG.items():
            entry = {"description": description, "example": {"type": event_type, "data": data}}
            relay.call("PUT", f"/v1/event-types/{event_type}", body=entry)
        for uid, (name, endpoints) in CUSTOMERS.items():
            created: TenantShown = relay.call("PUT", f"/v1/tenants/{uid}", body={"name": name})
            with connect(replace(settings, tenant=created["id"])) as customer:
                urls = {endpoint: f"{stack.receiver}{path}/{endpoint}" for endpoint, path in endpoints.items()}
                _subscribe(customer, urls)
                for event_type, (_, data) in CATALOG.items():
                    customer.call("POST", "/v1/events", body={"type": event_type, "data": data})
        body = {"expires_in_seconds": SESSION_SECONDS}
        session: PortalSessionCreated = relay.call("POST", "/v1/tenants/cus_bakery/portal-sessions", body=body)
        return session["url"]


def _subscribe(customer: ApiClient, urls: dict[str, str]) -> None:
    """Create the named endpoints, or update them, because the test receiver's port may have changed."""
    endpoints: Iterator[EndpointShown] = customer.pages("/v1/endpoints")
    existing = {endpoint["name"]: endpoint["id"] for endpoint in endpoints}
    for name, url in urls.items():
        if name in existing:
            customer.call("PATCH", f"/v1/endpoints/{existing[name]}", body={"url": url})
        else:
            customer.call("POST", "/v1/endpoints", body={"name": name, "url": url, "description": name.capitalize()})
