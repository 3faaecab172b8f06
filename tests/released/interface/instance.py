"""The running Relay that all collectors share."""

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import httpx

from tests.released.interface import program
from tests.released.interface.receiver import Receiver, running_receiver

_SETTINGS = {
    "RELAY_BIND": "127.0.0.1:0",
    "RELAY_METRICS_BIND": "127.0.0.1:0",
    "RELAY_TESTKIT_BIND": "127.0.0.1:0",
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    # A busy machine must not cause a timeout, and no retry may come due during the run.
    "RELAY_JOURNAL_TIMEOUT_MS": "60000",
    "RELAY_CONNECT_TIMEOUT_SECS": "50",
    "RELAY_READ_TIMEOUT_SECS": "50",
    "RELAY_TOTAL_TIMEOUT_SECS": "50",
    "RELAY_RETRY_BASE_SECS": "1200",
    "RELAY_RETRY_MAX_SECS": "1200",
    "RELAY_RECEIPT_DEADLINE_SECS": "1200",
}


@dataclass
class Relay:
    """A running `relay up --dev --demo`, an HTTP client for its gateway, and a receiver for its deliveries."""

    service: program.Service
    ready_line: dict[str, Any]
    settings: dict[str, str]
    http: httpx.Client
    receiver: Receiver
    directory: Path

    @property
    def dispatcher_url(self) -> str:
        return self.ready_line["metrics"][1].removesuffix("/metrics")

    @cached_property
    def openapi(self) -> dict[str, Any]:
        return self.call("GET", "/openapi.json")

    def call(self, method: str, path: str, **options: Any) -> Any:
        """Send a request that must succeed, and return its JSON body."""
        response = self.http.request(method, path, **options)
        assert response.is_success, f"{method} {path} returned {response.status_code}: {response.text}"
        return response.json() if response.content else None

    def add_endpoint(self, name: str, path: str, **fields: Any) -> dict[str, Any]:
        """Create an endpoint at a path of the receiver. It subscribes to the event type `name`."""
        endpoint = {"name": name, "url": self.receiver.url + path, "event_types": [name]}
        return self.call("POST", "/v1/endpoints", json=endpoint | fields)

    def add_organization(self, tenant: str) -> str:
        """Create an organization and return an admin key for it."""
        self.require_credentials()
        self.call("POST", "/v1/tenants", json={"id": tenant, "name": tenant, "kind": "organization"})
        return self.call("POST", "/v1/keys", json={"name": "admin", "scopes": ["admin"], "tenant": tenant})["secret"]

    def wait_for_status(self, delivery_id: str, status: str) -> None:
        program.wait_for(
            f"the delivery status '{status}'",
            lambda: self.call("GET", f"/v1/deliveries/{delivery_id}")["status"] == status,
        )

    def require_credentials(self) -> None:
        """End anonymous access. Later requests and commands use an operator key."""
        if "RELAY_API_KEY" not in self.settings:
            secret = self.call("POST", "/v1/keys", json={"name": "operator", "scopes": ["operator"]})["secret"]
            self.settings["RELAY_API_KEY"] = secret
            self.http.headers["authorization"] = f"Bearer {secret}"

    def write_file(self, name: str, text: str) -> str:
        (self.directory / name).write_text(text)
        return str(self.directory / name)


@contextmanager
def running_relay() -> Iterator[Relay]:
    with tempfile.TemporaryDirectory(prefix="relay-interface-") as name, running_receiver() as receiver:
        directory = Path(name)
        directory.chmod(0o711)  # When root starts Relay, PostgreSQL runs as another user.
        settings = _SETTINGS | {
            "RELAY_DATA_DIR": str(directory / "data"),
            "RELAY_TELEGRAM_URL": f"{receiver.url}/telegram",
            "RELAY_DISCORD_URL": f"{receiver.url}/discord",
            "RELAY_SLACK_URL": f"{receiver.url}/slack",
        }
        with program.start(["up", "--dev", "--demo"], settings | {"RELAY_LOG_LEVEL": "debug"}, directory) as service:
            ready_line = service.wait_for_record("running")
            service.wait_for_record("demonstration")
            with httpx.Client(
                base_url=ready_line["api"],
                timeout=program.TIMEOUT_SECONDS,
                trust_env=False,
                limits=httpx.Limits(max_keepalive_connections=0),  # Reuse could race with the server's idle timeout.
            ) as http:
                relay = Relay(
                    service, ready_line, settings | {"RELAY_URL": ready_line["api"]}, http, receiver, directory
                )
                # The demo endpoint subscribes to every event type.
                for endpoint in relay.call("GET", "/v1/endpoints")["data"]:
                    relay.call("DELETE", f"/v1/endpoints/{endpoint['id']}")
                yield relay
