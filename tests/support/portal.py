"""An organization with a populated portal on a running Relay, for browser tests and screenshots."""

import base64
from dataclasses import dataclass, field, replace
from typing import Any

from playwright.async_api import Frame, Page, expect

from tests.support.servers.receiver import Receiver
from tests.support.showcase import RETRY_LATER, RETRY_THREE_TIMES, Showcase

_LOGO = (
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><rect width="32" height="32" rx="7" fill="#0f766e"/>'
    '<path d="M8 24 16 7l8 17h-4.500L16 16l-3.500 8z" fill="#fff"/></svg>'
)
BRAND = {
    "name": "Acme",
    "color": "#0f766e",
    "logo": f"data:image/svg+xml;base64,{base64.b64encode(_LOGO.encode()).decode()}",
}
INVOICE = {"invoice": "in_1042", "amount": 12900, "currency": "EUR"}
CATALOG = {
    "customer.updated": "A customer's name or address changed.",
    "invoice.paid": "An invoice was paid **in full**.\n\nMatch `invoice` to your [orders](https://example.com/orders).",
    "invoice.sent": "An invoice was emailed to a customer.",
    "refund.created": "A payment was refunded.",
}


@dataclass
class Portal:
    """An organization and one of its customers. `api` has the organization's key. `pages` maps names to paths."""

    api: Showcase
    base: str
    customer: Showcase
    pages: dict[str, str] = field(default_factory=dict)

    @classmethod
    def create(cls, relay: Showcase, customer_name: str = "Ada's Bakery", **settings: Any) -> Portal:
        """Create an organization with the portal `settings`, and its customer `ada`."""
        operator = replace(relay, admin=relay.operator)
        new = {"name": "Acme", "kind": "organization", "portal": {"transformations": True, **settings}}
        new["restrict_customer_keys"] = False  # Tests use the customer's key to set options beyond the portal's caps.
        tenant = operator.call("POST", "/v1/tenants", new)["id"]
        key = operator.call("POST", "/v1/keys", {"name": "backend", "scopes": ["admin"], "tenant": tenant})
        api = replace(relay, admin=key["secret"], schemas=[])
        ada = api.call("POST", "/v1/tenants", {"name": customer_name, "uid": "ada"})["id"]
        key = operator.call("POST", "/v1/keys", {"name": "ada", "scopes": ["admin"], "tenant": ada})
        return cls(api, f"/portal/{tenant}", replace(relay, admin=key["secret"], endpoints={}, receipts={}))

    def link(self, uid: str = "ada", **fields: Any) -> str:
        """Create a session and return its URL."""
        return str(self.api.call("POST", f"/v1/tenants/{uid}/portal-sessions", fields)["url"])

    async def populate(self, receiver: Receiver, text: str = "") -> None:
        """Create a catalog, endpoints and deliveries in each state. `text` is added to descriptions and payloads."""
        customer, payload = self.customer, {**INVOICE, "note": text} if text else INVOICE
        for name, description in CATALOG.items():
            example = {"type": name, "data": payload}
            self.api.call("PUT", f"/v1/event-types/{name}", {"description": description + text, "example": example})
        self.api.schema("invoice.paid/v1", _invoice_schema(text))
        unsent = customer.send("customer.updated", payload)
        for name, path, options in (
            ("Order system", "/ok/orders", {"event_types": ["invoice.*", "refund.created"]}),
            ("Accounting", "/status/503", {"event_types": ["invoice.paid"], "retry": RETRY_THREE_TIMES}),
            ("Support desk", "/always500/support", {"event_types": ["refund.created"], "retry": RETRY_LATER}),
            ("Staging", "/ok/staging", {"filter": {"type": "invoice.sent"}, "headers": {"X-Api-Key": "staging"}}),
        ):
            customer.endpoint(name, receiver.url(path), description=name + text, **options)
        customer.call("POST", f"/v1/endpoints/{customer.endpoints['Staging']}/pause")
        _, refund, paid = (customer.send(each, payload) for each in ("invoice.sent", "refund.created", "invoice.paid"))
        await customer.until(refund, lambda each: each["Support desk"]["waiting_for"] == "retry", "a retry")
        await customer.until(paid, lambda each: each["Accounting"]["status"] == "dead", "a failure")
        endpoint = f"/endpoints/{customer.endpoints['Accounting']}"
        deliveries = customer.call("GET", f"/v1{endpoint}/deliveries")["data"]
        replay = customer.call("POST", f"/v1{endpoint}/replays", {"since": "2026-01-01", "mode": "missing"})
        wanted = {"since": "2026-01-01", "endpoint": endpoint.rpartition("/")[2], "dry_run": True}
        recovery = customer.call("POST", "/v1/recoveries", wanted)
        paths = {
            "endpoints": "",
            "endpoint-new": "/endpoints/new",
            "endpoint": endpoint,
            "endpoint-failing": f"/endpoints/{customer.endpoints['Support desk']}",
            "endpoint-added": f"/endpoints/{customer.endpoints['Order system']}?notice=added",
            "endpoint-paused": f"/endpoints/{customer.endpoints['Staging']}",
            "endpoint-edit": f"/endpoints/{customer.endpoints['Staging']}/edit",
            **{
                each: f"{endpoint}/{each}"
                for each in ("rotate-secret", "delete", "recover", "replay", "transformation", "test")
            },
            "replay-progress": f"/replays/{replay['id']}",
            "recovery-progress": f"/recoveries/{recovery['id']}",
            "deliveries": "/deliveries",
            "deliveries-empty": "/deliveries?search=nothing",
            "export": "/export",
            "delivery": f"/deliveries/{deliveries[0]['id']}",
            "event": f"/events/{unsent}",
            "catalog": "/event-types",
            "event-type": "/event-types/invoice.paid",
        }
        self.pages = {name: self.base + path for name, path in paths.items()}


def _invoice_schema(text: str) -> dict[str, Any]:
    invoice = {
        "invoice": {"type": "string", "description": f"The invoice's ID, which starts with `in_`.{text}"},
        "amount": {"type": "integer", "description": "The total, in **cents**."},
        "currency": {"type": "string", "enum": ["EUR", f"USD{text}"]},
        f"paid_at{text}": {"type": ["string", "null"], "format": "date-time"},
        "replaces": {"type": "array", "items": {"$ref": "#/$defs/invoice"}},
    }
    definition = {"type": "object", "properties": invoice, "required": ["invoice", "amount"]}
    return {"properties": {"data": {"$ref": "#/$defs/invoice"}}, "$defs": {"invoice": definition}}


async def open_page(page: Page, url: str) -> None:
    """Load a portal URL, and wait until the script has shown its page."""
    await page.goto(url)
    await expect(page.locator("main h1")).to_be_visible()


async def expect_heading(frame: Page | Frame, text: str) -> None:
    await expect(frame.locator("main h1")).to_have_text(text)
