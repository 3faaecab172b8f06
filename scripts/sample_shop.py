"""Fill a Relay with a small shop's webhooks for the docs' screenshots.

Stripe, GitHub and the shop's checkout send events to a few services on loopback, two of which have trouble.
"""

import hmac
import json
import threading
import time
import uuid
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from tests.support.installation import LOOPBACK
from tests.support.showcase import RETRY_LATER, Showcase

SECRET = "whsec_example"  # noqa: S105 - the sample vendors' secret
REJECTED_INVOICE = "in_1QbX7mKd2LpR9vTa"
SCRIPT = """\
function handler(webhook) {
  const order = webhook.payload.data;
  webhook.payload = {
    reference: order.id,
    country: order.country,
    parcels: order.items.map((item) => ({
      sku: item.sku,
      count: item.quantity,
    })),
  };
  return webhook;
}
"""
_ENDPOINTS: Mapping[str, Mapping[str, Any]] = {
    "billing": {
        "description": "Billing service",
        "source": "stripe",
        "sign_as_vendor": True,
    },
    "analytics": {"description": "Analytics", "event_types": ["stripe.*", "order.*"]},
    "deploys": {"description": "Deploy bot", "source": "github", "sign_as_vendor": True},
    "warehouse": {"description": "Warehouse", "event_types": ["order.paid"], "transformation": {"code": SCRIPT}},
    "crm": {"description": "CRM sync", "event_types": ["stripe.customer.*", "customer.*"], "retry": RETRY_LATER},
}
_CUSTOMER = {"id": "cus_R4n8WqZ1", "email": "maya@example.com", "plan": "team"}
_INVOICE = {"id": "in_1QbX2cKd2LpR4hNe", "customer": "cus_R4n8WqZ1", "amount_paid": 4900, "currency": "eur"}
_PAYMENT = {"id": "pi_3QbX5tKd2LpR0sYw", "amount": 12850, "currency": "eur"}
_REPOSITORY = {"full_name": "acme/storefront"}


def _order(number: int) -> dict[str, Any]:
    return {"id": f"ord_{number}", "total": 128.5, "country": "DE", "items": [{"sku": "kettle-02", "quantity": 1}]}


_EVENTS: tuple[tuple[str, str, Mapping[str, Any]], ...] = (
    ("checkout", "order.created", _order(10481)),
    ("stripe", "payment_intent.succeeded", _PAYMENT),
    ("checkout", "order.paid", _order(10481)),
    ("github", "pull_request", {"action": "opened", "number": 812, "repository": _REPOSITORY}),
    ("checkout", "customer.created", _CUSTOMER),
    ("stripe", "invoice.finalized", _INVOICE),
    ("stripe", "invoice.paid", _INVOICE),
    ("checkout", "order.shipped", _order(10476)),
    ("github", "push", {"ref": "refs/heads/main", "repository": _REPOSITORY}),
    ("stripe", "charge.refunded", {"id": "ch_3QbW9aKd2LpR1uGc", "amount_refunded": 1900, "currency": "eur"}),
    ("checkout", "customer.updated", _CUSTOMER),
    ("checkout", "order.created", _order(10482)),
    ("stripe", "payment_intent.succeeded", {**_PAYMENT, "id": "pi_3QbX6vKd2LpR7kBd"}),
    ("checkout", "order.paid", _order(10482)),
    ("stripe", "invoice.paid", {**_INVOICE, "id": REJECTED_INVOICE, "customer": "cus_R7k2MfT9"}),
    ("github", "release", {"action": "published", "release": {"tag_name": "v4.12.0"}, "repository": _REPOSITORY}),
    ("stripe", "payout.paid", {"id": "po_1QbX8eKd2LpR3jVx", "amount": 482100, "currency": "eur"}),
    ("checkout", "order.shipped", _order(10481)),
)
"""Each event's source, type and data, oldest first."""


class _Services(BaseHTTPRequestHandler):
    """The shop's services. The CRM is down, and the billing service rejects one invoice."""

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["content-length"]))
        status, response = 200, {"status": "ok"}
        if self.path.endswith("/crm"):
            status, response = 503, {"error": "Down for maintenance"}
        elif self.path.endswith("/billing") and REJECTED_INVOICE.encode() in request:
            status, response = 422, {"error": "unknown_customer", "message": "No account matches cus_R7k2MfT9"}
        body = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any, **__: Any) -> None:
        pass


@contextmanager
def running_services() -> Iterator[str]:
    """Run the shop's services and yield their URL."""
    with ThreadingHTTPServer((LOOPBACK, 0), _Services) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://{LOOPBACK}:{server.server_port}/webhooks"
        finally:
            server.shutdown()


def _sign(text: str) -> str:
    return hmac.new(SECRET.encode(), text.encode(), "sha256").hexdigest()


def _vendor_request(vendor: str, event_type: str, data: Mapping[str, Any]) -> tuple[str, dict[str, str]]:
    """Return the body and headers that the vendor would send."""
    if vendor == "github":
        body = json.dumps(data)
        headers = {"x-github-event": event_type, "x-github-delivery": str(uuid.uuid4())}
        return body, {**headers, "x-hub-signature-256": f"sha256={_sign(body)}"}
    body = json.dumps({"id": f"evt_1Qb{uuid.uuid4().hex[:13]}", "type": event_type, "data": {"object": data}})
    now = int(time.time())
    return body, {"stripe-signature": f"t={now},v1={_sign(f'{now}.{body}')}"}


async def populate_shop(scene: Showcase, services_url: str) -> None:
    """Create the sources, endpoints and events. `scene.receipts["failed"]` is the rejected invoice."""
    checkout = scene.call("POST", "/v1/keys", {"name": "checkout", "scopes": ["ingest"]})["secret"]
    urls = {
        name: scene.call("POST", "/v1/sources", {"name": name, "provider": name, "secret": SECRET})["ingest_url"]
        for name in ("stripe", "github", "shopify")
    }
    for name, fields in _ENDPOINTS.items():
        scene.endpoint(name, f"{services_url}/{name}", **fields)
    with scene.api() as client:
        for source, event_type, data in _EVENTS:
            if source in urls:
                body, headers = _vendor_request(source, event_type, data)
                headers["content-type"] = "application/json"
                client.post(urls[source], content=body, headers=headers).raise_for_status()
            else:
                scene.send(event_type, data, authorization=f"Bearer {checkout}")
    for receipt in scene.call("GET", "/v1/receipts")["data"]:
        await scene.until(receipt["receipt_id"], _are_attempted, "the first attempts")
    (failed,) = scene.call("GET", f"/v1/receipts?search={REJECTED_INVOICE}")["data"]
    scene.receipts["failed"] = failed["receipt_id"]


def _are_attempted(deliveries: Mapping[str, Mapping[str, Any]]) -> bool:
    return bool(deliveries) and all(each["attempts"] and each["status"] != "in_flight" for each in deliveries.values())
