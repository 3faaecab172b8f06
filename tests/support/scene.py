"""A running Relay that has deliveries in every state: delivered, waiting, blocked and dead, for various reasons.

Real processes and a real receiver produce the states. Setup waits until all of them have been reached.
"""

from __future__ import annotations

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
    TRUSTING_NOBODY,
    Installation,
    Service,
    eventually,
    free_port,
)
from tests.support.postgres import throwaway_server
from tests.support.receiver import Receiver

SEEN_SECONDS = 120.0
ORDER = {
    "order": "o-7",
    "total": 49.90,
    "lines": [{"sku": "tea", "count": 2}, {"sku": "caf\N{LATIN SMALL LETTER E WITH ACUTE}", "count": 1}],
}

STAYS = {
    "RELAY_BREAKER_THRESHOLD": "3",
    "RELAY_BREAKER_COOLDOWN_SECS": "3000",
    "RELAY_BREAKER_MAX_COOLDOWN_SECS": "3000",
    "RELAY_RECEIPT_DEADLINE_SECS": "3000",
}
"""Settings that keep the states from changing during a test."""

OFTEN = {"max_attempts": 50, "base_seconds": 0.05, "max_seconds": 0.1, "window_seconds": 3600}
THRICE = {"max_attempts": 3, "base_seconds": 0.05, "max_seconds": 0.1, "window_seconds": 3600}
LATER = {"max_attempts": 50, "base_seconds": 3000, "max_seconds": 6000, "window_seconds": 86_400}

PLENTY = {"rate_per_second": 50, "burst": 100}

Delivery = Mapping[str, Any]


@dataclass(slots=True)
class Scene:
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
    looked_at: list[str] = field(default_factory=list)
    """The names of a representative subset of the endpoints."""
    schemas: list[str] = field(default_factory=list)
    """Schema names with versions, such as `order.paid/v1`."""
    nowhere: str = f"http://{LOOPBACK}:9/"
    """A URL for endpoints that should receive nothing. `populate` points it at the showcase's own receiver."""

    @contextmanager
    def api(self) -> Iterator[httpx.Client]:
        """Yield an API client that uses the admin key."""
        headers = {"authorization": f"Bearer {self.admin}"}
        with httpx.Client(
            base_url=self.gateway.url, headers=headers, timeout=SEEN_SECONDS, trust_env=False, verify=TRUSTING_NOBODY
        ) as client:
            yield client

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Make an API call that must succeed, and return its JSON."""
        with self.api() as client:
            answer = client.request(method, path, json=body)
        assert answer.is_success, f"{method} {path}: {answer.text}"
        return answer.json() if answer.content else None

    def new_tenant(self) -> Scene:
        """Create a tenant on the same processes, and return its empty showcase."""
        tenant = self._as_operator("/v1/tenants", {"name": "Another tenant"})["id"]
        key = self._as_operator("/v1/keys", {"name": "operations", "scopes": ["admin"], "tenant": tenant})
        return Scene(self.installation, self.gateway, key["secret"], operator=self.operator, nowhere=self.nowhere)

    def _as_operator(self, path: str, body: Any) -> Any:
        return replace(self, admin=self.operator).call("POST", path, body)

    def endpoint(self, name: str, url: str, **fields: Any) -> str:
        """Create an endpoint, by default with a high rate limit, and return its id."""
        made = self.call("POST", "/v1/endpoints", {"name": name, "url": url, **PLENTY, **fields})
        self.endpoints[name] = made["id"]
        return str(made["id"])

    def schema(self, name: str, document: Any) -> None:
        """Register a schema."""
        self.call("PUT", f"/v1/schemas/{name}", document)
        self.schemas.append(name)

    def send(self, kind: str, payload: Any = ORDER, **headers: str) -> str:
        """Post an event, and return its receipt id."""
        body = payload if isinstance(payload, bytes) else json.dumps({"type": kind, "data": payload}).encode()
        sent = {"content-type": "application/json"} | {name.replace("_", "-"): text for name, text in headers.items()}
        with self.api() as client:
            answer = client.post("/v1/events", content=body, headers=sent)
        assert answer.status_code == 202, answer.text
        return str(answer.json()["receipt_id"])

    async def until(self, receipt: str, holds: Callable[[Mapping[str, Delivery]], bool], what: str) -> None:
        """Wait until the condition holds for the receipt's deliveries, keyed by endpoint name. Raises `NotInTime`."""

        async def is_so() -> bool:
            shown = self.call("GET", f"/v1/receipts/{receipt}")
            return holds({each["consumer"]: each for each in shown["deliveries"]})

        await eventually(is_so, SEEN_SECONDS, what)


def _all(status: str) -> Callable[[Mapping[str, Delivery]], bool]:
    return lambda deliveries: bool(deliveries) and all(each["status"] == status for each in deliveries.values())


def started(installation: Installation, port: int) -> Scene:
    """Start a gateway with two workers and a dispatcher, and create operator, admin and read keys."""
    installation.environment |= STAYS
    made = installation.run("keys", "create", "operator", "--local", "--scope", "operator", "--json")
    assert made.returncode == 0, made.stderr
    operator = json.loads(made.stdout)["secret"]
    gateway = installation.gateway(bind=f"{LOOPBACK}:{port}", workers="2")
    installation.dispatcher()
    scene = Scene(installation, gateway, operator, operator=operator)
    scene.admin = scene.call("POST", "/v1/keys", {"name": "operations", "scopes": ["admin"]})["secret"]
    key = scene.call("POST", "/v1/keys", {"name": "looks-on", "scopes": ["read"]})
    scene.read, scene.read_id = key["secret"], key["id"]
    return scene


async def stage(scene: Scene, receiver: Receiver) -> None:
    """Create the endpoints and events, and wait until every state is reached."""
    at, receipts = receiver.url, scene.receipts
    scene.nowhere = at("/ok/nowhere")
    for name, path in (
        ("ledger-writer", "/ok/ledger"),
        ("mailer", "/slow/mailer?ms=120"),
        ("search-index", "/ok/search"),
    ):
        scene.endpoint(name, at(path), event_types=["order.paid"])
    scene.endpoint("warehouse", at("/status/422"), event_types=["order.shipped"])
    scene.endpoint("label-printer", at("/ok/labels"), event_types=["order.shipped"])
    scene.endpoint("tracking", at("/slow/tracking?ms=60"), event_types=["order.shipped"])
    scene.endpoint("crm", at("/always500/crm"), event_types=["customer.*"], retry=OFTEN)
    scene.endpoint("accounting", at("/status/503"), event_types=["invoice.sent"], retry=THRICE)
    scene.endpoint("forecast", at("/always500/forecast"), event_types=["stock.counted"], retry=LATER)
    scene.endpoint("partner", at("/ok/partner"), event_types=["price.changed"], rate_per_second=0.01, burst=1)
    scene.endpoint("archive", at("/ok/archive"), event_types=["order.archived"])
    scene.endpoint("payouts", at("/ok/payouts"), event_types=["payout.made"], ack="explicit")
    scene.endpoint("bookkeeper", at("/status/202"), event_types=["payout.booked"], ack="explicit")
    scene.looked_at = ["ledger-writer", "crm", "archive"]
    scene.call("POST", f"/v1/endpoints/{scene.endpoints['archive']}/pause")
    scene.schema("stock.counted/v1", {"type": "object", "required": ["data"]})
    scene.call("POST", "/v1/sources", {"name": "billing", "auth": ["bearer"]})

    receipts["delivered"] = scene.send("order.paid")
    receipts["dead"] = scene.send("order.shipped")
    receipts["exhausted"] = scene.send("invoice.sent")
    receipts["retried"] = scene.send("stock.counted")
    receipts["opened"] = scene.send("customer.moved")
    receipts["behind"] = [scene.send("price.changed") for _ in range(6)][-1]
    receipts["paused"] = scene.send("order.archived")
    receipts["unacked"] = scene.send("payout.made")
    receipts["acked"] = scene.send("payout.booked")
    receipts["unwanted"] = scene.send("nobody.wants.this")
    receipts["redriven"] = scene.send("order.paid")
    receipts["binary"] = scene.send(
        "order.paid", bytes(range(256)), content_type="application/octet-stream", relay_event_type="order.paid"
    )
    for name in ("delivered", "redriven", "binary"):
        await scene.until(receipts[name], _all("delivered"), name)
    scene.call("POST", f"/v1/receipts/{receipts['redriven']}/redrive", {"consumer": "mailer"})
    await _come_about(scene)


async def _come_about(scene: Scene) -> None:
    receipts = scene.receipts
    await scene.until(receipts["acked"], lambda each: each["bookkeeper"]["attempts"] > 0, "sent to bookkeeper")
    scene.call("POST", f"/v1/receipts/{receipts['acked']}/acks", {"consumer": "bookkeeper"})
    await scene.until(receipts["dead"], lambda each: each["warehouse"]["status"] == "dead", "the dead letter")
    await scene.until(receipts["exhausted"], _all("dead"), "attempts used up")
    await scene.until(receipts["retried"], lambda each: each["forecast"]["waiting_for"] == "retry", "a retry")
    await scene.until(receipts["opened"], lambda each: each["crm"]["waiting_for"] == "breaker", "an open breaker")
    await scene.until(receipts["behind"], lambda each: each["partner"]["waiting_for"] == "rate_limit", "a rate limit")
    await scene.until(receipts["paused"], lambda each: each["archive"]["waiting_for"] == "paused", "a pause")
    await scene.until(
        receipts["unacked"], lambda each: each["payouts"]["waiting_for"] == "ack", "an awaited acknowledgment"
    )
    await scene.until(receipts["redriven"], _all("delivered"), "the re-driven delivery")


@contextmanager
def scene(installation: Installation) -> Iterator[Scene]:
    """Yield a showcase on the installation. The caller closes the installation."""
    port = free_port()
    with Receiver(relay_url=f"http://{LOOPBACK}:{port}") as receiver:
        made = started(installation, port)
        asyncio.run(stage(made, receiver))
        yield made


@contextmanager
def scene_of_its_own(settings: Mapping[str, str] | None = None) -> Iterator[Scene]:
    """Yield a showcase with its own temporary database server and directory, for scripts that run outside pytest."""
    with throwaway_server({}) as server, tempfile.TemporaryDirectory(prefix="relay-scene-") as folder:
        installation = Installation(Path(folder), server.dsn, settings)
        migrated = installation.run("migrate")
        assert migrated.returncode == 0, migrated.stderr
        try:
            with scene(installation) as made:
                yield made
        finally:
            installation.close()
