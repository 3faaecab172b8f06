"""A running Relay that has deliveries in every state: delivered, waiting, blocked and dead, for various reasons.

Real processes and a real receiver produce the states. Setup waits until all of them have been reached.
"""

import asyncio
import json
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import httpx

from tests.support.installation import (
    LOOPBACK,
    NO_CA_CONTEXT,
    Installation,
    Service,
    eventually,
    free_port,
)
from tests.support.servers.postgres import throwaway_server
from tests.support.servers.receiver import Receiver

WAIT_SECONDS = 120.0
ORDER = {
    "order": "o-7",
    "total": 49.90,
    "lines": [{"sku": "tea", "count": 2}, {"sku": "caf\N{LATIN SMALL LETTER E WITH ACUTE}", "count": 1}],
}

STABLE_SETTINGS = {
    "RELAY_BREAKER_THRESHOLD": "3",
    "RELAY_BREAKER_COOLDOWN_SECS": "3000",
    "RELAY_BREAKER_MAX_COOLDOWN_SECS": "3000",
    "RELAY_RECEIPT_DEADLINE_SECS": "3000",
}
"""Settings that keep the states from changing during a test."""

RETRY_OFTEN = {"max_attempts": 50, "base_seconds": 0.05, "max_seconds": 0.1, "window_seconds": 3600}
RETRY_THREE_TIMES = {"max_attempts": 3, "base_seconds": 0.05, "max_seconds": 0.1, "window_seconds": 3600}
RETRY_LATER = {"max_attempts": 50, "base_seconds": 3000, "max_seconds": 6000, "window_seconds": 86_400}

HIGH_RATE_LIMIT = {"rate_per_second": 50, "burst": 100}

Delivery = Mapping[str, Any]


@dataclass(slots=True)
class Showcase:
    """A populated Relay. `receipts` and `endpoints` map names to ids. `admin` and `read` are API key secrets."""

    installation: Installation
    gateway: Service
    admin: str
    read: str = ""
    read_id: str = ""
    operator: str = ""
    """The secret of an operator key."""
    receipts: dict[str, str] = field(default_factory=dict)
    endpoints: dict[str, str] = field(default_factory=dict)
    sample_endpoints: list[str] = field(default_factory=list)
    """The names of a representative subset of the endpoints."""
    schemas: list[str] = field(default_factory=list)
    """Schema names with versions, such as `order.paid/v1`."""
    unused_url: str = f"http://{LOOPBACK}:9/"
    """A URL for endpoints that should receive nothing. `populate` points it at the showcase's own receiver."""

    @contextmanager
    def api(self) -> Iterator[httpx.Client]:
        """Yield an API client that uses the admin key."""
        headers = {"authorization": f"Bearer {self.admin}"}
        with httpx.Client(
            base_url=self.gateway.url, headers=headers, timeout=WAIT_SECONDS, trust_env=False, verify=NO_CA_CONTEXT
        ) as client:
            yield client

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Make an API call that must succeed, and return its JSON."""
        with self.api() as client:
            response = client.request(method, path, json=body)
        assert response.is_success, f"{method} {path}: {response.text}"
        return response.json() if response.content else None

    def new_tenant(self, **fields: Any) -> Showcase:
        """Create a tenant on the same processes, and return its empty showcase."""
        tenant = self._as_operator("/v1/tenants", {"name": "Another tenant", **fields})["id"]
        key = self._as_operator("/v1/keys", {"name": "operations", "scopes": ["admin"], "tenant": tenant})
        return Showcase(
            self.installation, self.gateway, key["secret"], operator=self.operator, unused_url=self.unused_url
        )

    def new_customer(self, name: str, uid: str) -> Showcase:
        """Create a customer of this organization, and return its empty showcase."""
        tenant = self.call("POST", "/v1/tenants", {"name": name, "uid": uid})["id"]
        key = self.call("POST", "/v1/keys", {"name": "operations", "scopes": ["admin"], "tenant": tenant})
        return Showcase(self.installation, self.gateway, key["secret"], unused_url=self.unused_url)

    def _as_operator(self, path: str, body: Any) -> Any:
        return replace(self, admin=self.operator).call("POST", path, body)

    def endpoint(self, name: str, url: str, **fields: Any) -> str:
        """Create an endpoint, by default with a high rate limit, and return its id."""
        created = self.call("POST", "/v1/endpoints", {"name": name, "url": url, **HIGH_RATE_LIMIT, **fields})
        self.endpoints[name] = created["id"]
        return str(created["id"])

    def schema(self, name: str, document: Any) -> None:
        """Register a schema."""
        self.call("PUT", f"/v1/schemas/{name}", document)
        self.schemas.append(name)

    def send(self, event_type: str, payload: Any = ORDER, **headers: str) -> str:
        """Post an event, and return its receipt id."""
        body = payload if isinstance(payload, bytes) else json.dumps({"type": event_type, "data": payload}).encode()
        sent = {"content-type": "application/json"} | {name.replace("_", "-"): text for name, text in headers.items()}
        with self.api() as client:
            response = client.post("/v1/events", content=body, headers=sent)
        assert response.status_code == 202, response.text
        return str(response.json()["receipt_id"])

    async def until(self, receipt: str, condition: Callable[[Mapping[str, Delivery]], bool], description: str) -> None:
        """Wait until the condition holds for the receipt's deliveries, keyed by endpoint name. Raises `WaitTimeout`."""

        async def check() -> bool:
            view = self.call("GET", f"/v1/receipts/{receipt}")
            return condition({each["consumer"]: each for each in view["deliveries"]})

        await eventually(check, WAIT_SECONDS, description)


def _all(status: str) -> Callable[[Mapping[str, Delivery]], bool]:
    return lambda deliveries: bool(deliveries) and all(each["status"] == status for each in deliveries.values())


def start_services(installation: Installation, port: int) -> Showcase:
    """Start a gateway with two workers and a dispatcher, and create operator, admin and read keys."""
    installation.environment |= STABLE_SETTINGS
    created = installation.run("keys", "create", "operator", "--local", "--scope", "operator", "--json")
    assert created.returncode == 0, created.stderr
    operator = json.loads(created.stdout)["secret"]
    gateway = installation.gateway(bind=f"{LOOPBACK}:{port}", workers="2")
    installation.dispatcher()
    showcase = Showcase(installation, gateway, operator, operator=operator)
    showcase.admin = showcase.call("POST", "/v1/keys", {"name": "operations", "scopes": ["admin"]})["secret"]
    key = showcase.call("POST", "/v1/keys", {"name": "looks-on", "scopes": ["read"]})
    showcase.read, showcase.read_id = key["secret"], key["id"]
    return showcase


async def populate(showcase: Showcase, receiver: Receiver) -> None:
    """Create the endpoints and events, and wait until every state is reached."""
    at, receipts = receiver.url, showcase.receipts
    showcase.unused_url = at("/ok/nowhere")
    for name, path in (
        ("ledger-writer", "/ok/ledger"),
        ("mailer", "/slow/mailer?ms=120"),
        ("search-index", "/ok/search"),
    ):
        showcase.endpoint(name, at(path), event_types=["order.paid"])
    showcase.endpoint("warehouse", at("/status/422"), event_types=["order.shipped"])
    showcase.endpoint("label-printer", at("/ok/labels"), event_types=["order.shipped"])
    showcase.endpoint("tracking", at("/slow/tracking?ms=60"), event_types=["order.shipped"])
    showcase.endpoint("crm", at("/always500/crm"), event_types=["customer.*"], retry=RETRY_OFTEN)
    showcase.endpoint("accounting", at("/status/503"), event_types=["invoice.sent"], retry=RETRY_THREE_TIMES)
    showcase.endpoint("forecast", at("/always500/forecast"), event_types=["stock.counted"], retry=RETRY_LATER)
    showcase.endpoint("partner", at("/ok/partner"), event_types=["price.changed"], rate_per_second=0.01, burst=1)
    showcase.endpoint("archive", at("/ok/archive"), event_types=["order.archived"])
    showcase.endpoint("payouts", at("/ok/payouts"), event_types=["payout.made"], ack="explicit")
    showcase.endpoint("bookkeeper", at("/status/202"), event_types=["payout.booked"], ack="explicit")
    showcase.sample_endpoints = ["ledger-writer", "crm", "archive"]
    showcase.call("POST", f"/v1/endpoints/{showcase.endpoints['archive']}/pause")
    showcase.schema("stock.counted/v1", {"type": "object", "required": ["data"]})
    for name, description in (
        ("order.paid", "A customer paid for an order."),
        ("order.shipped", "A parcel is on its way."),
    ):
        showcase.call("PUT", f"/v1/event-types/{name}", {"description": description, "example": {"order": "o-7"}})
    showcase.call("POST", "/v1/sources", {"name": "billing", "auth": ["bearer"]})
    for source in (
        {"name": "payments", "provider": "stripe", "secret": "whsec_example"},
        {"name": "whatsapp", "provider": "meta"},
    ):
        showcase.call("POST", "/v1/sources", source)

    receipts["delivered"] = showcase.send("order.paid")
    receipts["dead"] = showcase.send("order.shipped")
    receipts["exhausted"] = showcase.send("invoice.sent")
    receipts["retried"] = showcase.send("stock.counted")
    receipts["opened"] = showcase.send("customer.moved")
    receipts["behind"] = [showcase.send("price.changed") for _ in range(6)][-1]
    receipts["paused"] = showcase.send("order.archived")
    receipts["unacked"] = showcase.send("payout.made")
    receipts["acked"] = showcase.send("payout.booked")
    receipts["unrouted"] = showcase.send("unmatched.event")
    receipts["redriven"] = showcase.send("order.paid")
    receipts["binary"] = showcase.send(
        "order.paid", bytes(range(256)), content_type="application/octet-stream", relay_event_type="order.paid"
    )
    for name in ("delivered", "redriven", "binary"):
        await showcase.until(receipts[name], _all("delivered"), name)
    showcase.call("POST", f"/v1/receipts/{receipts['redriven']}/redrive", {"consumer": "mailer"})
    await _wait_for_states(showcase)


async def _wait_for_states(showcase: Showcase) -> None:
    receipts = showcase.receipts
    await showcase.until(receipts["acked"], lambda each: each["bookkeeper"]["attempts"] > 0, "sent to bookkeeper")
    showcase.call("POST", f"/v1/receipts/{receipts['acked']}/acks", {"consumer": "bookkeeper"})
    await showcase.until(receipts["dead"], lambda each: each["warehouse"]["status"] == "dead", "the dead letter")
    await showcase.until(receipts["exhausted"], _all("dead"), "attempts used up")
    await showcase.until(receipts["retried"], lambda each: each["forecast"]["waiting_for"] == "retry", "a retry")
    await showcase.until(receipts["opened"], lambda each: each["crm"]["waiting_for"] == "breaker", "an open breaker")
    await showcase.until(
        receipts["behind"], lambda each: each["partner"]["waiting_for"] == "rate_limit", "a rate limit"
    )
    await showcase.until(receipts["paused"], lambda each: each["archive"]["waiting_for"] == "paused", "a pause")
    await showcase.until(
        receipts["unacked"], lambda each: each["payouts"]["waiting_for"] == "ack", "an awaited acknowledgment"
    )
    await showcase.until(receipts["redriven"], _all("delivered"), "the re-driven delivery")
    await age_failures(showcase)


async def age_failures(showcase: Showcase) -> None:
    """Make the failures old enough to be open problems."""
    await showcase.installation.fetch(
        "update endpoint_state s set first_failed_at = unhealthy_since(s) - interval '10 minutes'"
        " where unhealthy_since(s) is not null"
    )


@contextmanager
def showcase(installation: Installation) -> Iterator[Showcase]:
    """Yield a showcase on the installation. The caller closes the installation."""
    port = free_port()
    with Receiver(relay_url=f"http://{LOOPBACK}:{port}") as receiver:
        created = start_services(installation, port)
        asyncio.run(populate(created, receiver))
        yield created


@contextmanager
def standalone_installation(settings: Mapping[str, str] | None = None) -> Iterator[Installation]:
    """Yield a migrated installation with a temporary database server and directory, for scripts outside pytest."""
    with throwaway_server({}) as server, tempfile.TemporaryDirectory(prefix="relay-scene-") as directory:
        installation = Installation(Path(directory), server.dsn, settings)
        migrated = installation.run("migrate")
        assert migrated.returncode == 0, migrated.stderr
        try:
            yield installation
        finally:
            installation.close()


@contextmanager
def standalone_showcase(settings: Mapping[str, str] | None = None) -> Iterator[Showcase]:
    """Yield a showcase on a standalone installation."""
    with standalone_installation(settings) as installation, showcase(installation) as created:
        yield created
