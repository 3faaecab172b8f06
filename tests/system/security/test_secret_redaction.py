"""No secret appears in debug logs, attempt records, API responses, metrics, CLI output or spans.

One installation with every kind of secret hits every kind of send failure, including a receiver that echoes the
request. The test then searches all of these outputs.
"""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from html import unescape
from typing import Any
from urllib.parse import urlsplit

import httpx
import pytest

from tests.support.installation import (
    UNLIMITED,
    UNRESOLVABLE_HOST,
    Installation,
    Service,
    api,
    eventually,
    free_port,
    metrics,
    post,
)
from tests.support.servers.collector import Collector
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_server import Peer, ScriptedServer
from tests.system.conftest import LONG_TIMEOUTS

DEADLINE = 60.0

SIGNING = "whsec_c2lnbmluZy1zZWNyZXQtb2YtdGhlLXRlc3RzLTEyMzQ1Ng=="
BOT_TOKEN = "1234567890:AAfakeFAKEfakeFAKEfakeFAKEfakeFAKE12"
WEBHOOK_TOKEN = "discordDISCORDdiscordDISCORDdiscordDISCORDdiscordDISCORDdiscordDISCO"
BEARER = "bearer-of-the-header"
URL_TOKEN = "token-of-the-url"
PATH_TOKEN = "k4n8x2q9wz7rb5tm3jd6yc1fhs"
USERINFO = "password-before-the-at"
SECRET_HEADERS = {"Authorization": f"Bearer {BEARER}", "X-Api-Key": f"{BEARER}-too"}


def echo(peer: Peer) -> None:
    """Respond with an error page that contains the request."""
    while (received := peer.read_request()) is not None:
        request_text = "\n".join([received.line, *(f"{name}: {value}" for name, value in received.headers)])
        peer.respond(500, request_text.encode())


def not_tls(peer: Peer) -> None:
    peer.socket.recv(100)
    peer.send(b"HTTP/1.1 400 Bad Request\r\n\r\n")


class RecordingClient:
    """An API client that records every response, except for a new secret in the response that issues it."""

    def __init__(self, client: httpx.Client) -> None:
        self.responses: list[str] = []
        self.shown_once: list[str] = []
        self.client = client

    def call(self, method: str, path: str, body: Any = None, expect: int = 200) -> Any:
        response = self.client.request(method, path, json=body)
        assert response.status_code == expect, response.text
        text = response.text
        if expect in (200, 201) and method == "POST" and isinstance(secret := response.json().get("secret"), str):
            self.shown_once.append(secret)
            text = text.replace(secret, "")
        self.responses.append(f"{method} {path}: {response.headers} {text}")
        return response.json() if "json" in response.headers.get("content-type", "") else response.text

    def pages(self, path: str) -> list[Any]:
        return list(self.call("GET", path)["data"])


@contextmanager
def recording_client(gateway: Service) -> Iterator[RecordingClient]:
    with api(gateway) as client:
        yield RecordingClient(client)


@pytest.fixture
def collector() -> Iterator[Collector]:
    with Collector() as running:
        yield running


@pytest.fixture
def echoing() -> Iterator[ScriptedServer]:
    with ScriptedServer(echo) as running:
        yield running


async def test_no_secret_appears_in_any_output(
    installation: Installation, receiver: Receiver, echoing: ScriptedServer, collector: Collector
) -> None:
    installation.environment |= LONG_TIMEOUTS | {
        "RELAY_OTLP_ENDPOINT": collector.url,
        "RELAY_LOG_LEVEL": "debug",
        "RELAY_RETRY_MAX_ATTEMPTS": "2",
        "RELAY_TELEGRAM_URL": echoing.url(""),
        "RELAY_DISCORD_URL": echoing.url("/api"),
        "RELAY_API_KEY": "key-of-a-client",
    }
    gateway = installation.gateway()
    dispatcher = installation.dispatcher()
    with recording_client(gateway) as recorder, ScriptedServer(not_tls) as plain:
        endpoints = [create_endpoint(recorder, url) for url in urls(receiver, echoing, plain)]
        endpoints += create_chats(recorder)
        forbidden = create_endpoint(recorder, receiver.url(f"/ok?token={URL_TOKEN}"))
        await installation.fetch(
            "update endpoints set url = $2 where id = $1::uuid",
            forbidden["id"].removeprefix("ep_"),
            # The unspecified address means this machine. It is forbidden even where private endpoints are allowed.
            f"http://0.0.0.0:{receiver.port}/ok?token={URL_TOKEN}",
        )
        send_invalid_requests(recorder, endpoints[0])
        recorder.call("POST", f"/v1/endpoints/{endpoints[0]['id']}/rotate-secret")

        receipt = post(gateway, b"{}", relay_event_type="secret.used").json()
        await settled(installation, len(endpoints) + 1)
        read_everything(recorder, receipt, [*endpoints, forbidden])
    installation.environment["RELAY_URL"] = gateway.url
    printed = [
        installation.run(*terms) for terms in [*COMMANDS, ("deliveries", "list", "--endpoint", endpoints[0]["name"])]
    ]
    assert [done.stderr for done in printed if done.returncode] == []
    metrics_text = f"{metrics(gateway)} {metrics(dispatcher)}"
    assert gateway.stop() == dispatcher.stop() == 0

    everything = {
        "logs": "".join(service.log.read_text() + json.dumps(service.started) for service in installation.services),
        "responses": without_configured_urls("\n".join(recorder.responses)),
        "commands": without_configured_urls("\n".join(done.stdout + done.stderr for done in printed)),
        "metrics": metrics_text,
        "spans": b"".join(collector.bodies).decode(errors="replace"),
        "rows": await rows(installation),
    }
    found = {where: secrets_in(text, installation, recorder) for where, text in everything.items()}
    assert found == {where: [] for where in everything}
    missed = {where: [each for each in terms if each not in everything[where]] for where, terms in EVIDENCE.items()}
    assert missed == {where: [] for where in EVIDENCE}


SETTLED = "select count(*) from deliveries where status in ('dead', 'delivered')"

ROWS = [
    "select t::text from all_attempts t",
    "select t::text from deliveries t",
    "select t::text from receipts t",
    "select t::text from secrets t",
    "select t::text from endpoint_state t",
]

COMMANDS = [("admin", "config"), ("endpoints", "list"), ("dlq", "list")]

EVIDENCE = {
    "logs": [
        "delivery_acked",
        "delivery_dead",
        "dns_failed",
        "connect_refused",
        "tls_failed",
        "refused_address",
        "reset",
    ],
    "responses": ["token=***", "Relay-Delivery-Id", '"***"', "telegram"],
    "commands": ["RELAY_SECRET_KEYS", '"***"', "token=***", "Authorization", "dns_failed"],
    "metrics": ["relay_delivery_attempts_total"],
    "spans": ["token=***", "dns_failed", "tls_failed", "refused_address", "/bot***/sendMessage", "/webhooks/"],
    "rows": ["token=***", "Relay-Delivery-Id", "refused_address"],
}
"""Strings that prove that the search was not vacuous: each failure occurred, and the receiver echoed the request."""


def urls(receiver: Receiver, echoing: ScriptedServer, plain: ScriptedServer) -> list[str]:
    """Return URLs that succeed or fail in every possible way."""
    token = f"token={URL_TOKEN}"
    return [
        echoing.url(f"/hook?{token}"),
        echoing.url(f"/hooks/{PATH_TOKEN}"),
        receiver.url(f"/ok?{token}"),
        receiver.url(f"/hang?{token}"),
        receiver.url(f"/reset?at=start&{token}"),
        receiver.url(f"/redirect?{token}"),
        f"http://127.0.0.1:{free_port()}/hook?{token}",
        f"http://{UNRESOLVABLE_HOST}/hook?{token}",
        f"https://127.0.0.1:{plain.port}/hook?{token}",
    ]


def create_endpoint(recorder: RecordingClient, url: str) -> dict[str, Any]:
    fields = {
        "url": url,
        "secret": SIGNING,
        "headers": SECRET_HEADERS,
        "event_types": ["secret.used"],
    }
    if "/hang" in url:
        fields["timeout_seconds"] = 0.3
    return dict(recorder.call("POST", "/v1/endpoints", fields | UNLIMITED, expect=201))


def create_chats(recorder: RecordingClient) -> list[dict[str, Any]]:
    chats = {"telegram://-1001234567890": BOT_TOKEN, "discord://123456789012345678": WEBHOOK_TOKEN}
    fields = {"event_types": ["secret.used"], "retry": {"max_attempts": 2}}
    return [
        dict(
            recorder.call(
                "POST",
                "/v1/endpoints",
                {"url": url, "transport": url.partition(":")[0], "secret": token, **fields},
                expect=201,
            )
        )
        for url, token in chats.items()
    ]


def send_invalid_requests(recorder: RecordingClient, endpoint: dict[str, Any]) -> None:
    """Send invalid requests that contain secrets."""
    url = endpoint["url"]
    invalid: list[dict[str, Any]] = [
        {"url": f"http://user:{USERINFO}@localhost/"},
        {"url": f"http://localhost/#{URL_TOKEN}"},
        {"url": url, "secret": "\x7f" + SIGNING},
        {"url": url, "secret": [SIGNING]},
        {"url": url, "signature": "standard", "secret": BEARER},
        {"url": url, "headers": {"Authorization": f"{BEARER}\r\nHost: x"}},
        {"url": url, "headers": {"Relay-Signature": BEARER}},
        {"url": url, "headers": {"X-Key": [BEARER]}},
        {"url": url, "headers": BEARER},
        {"url": "telegram://-1", "transport": "telegram", "secret": f"/{BOT_TOKEN}"},
    ]
    for body in invalid:
        recorder.call("POST", "/v1/endpoints", body, expect=422)
    recorder.call("PATCH", f"/v1/endpoints/{endpoint['id']}", invalid[0], expect=422)
    recorder.call("PATCH", f"/v1/endpoints/{endpoint['id']}", {"secret": SIGNING}, expect=422)


async def settled(installation: Installation, deliveries: int) -> None:
    """Wait until every delivery is delivered or dead."""

    async def done() -> bool:
        return bool(await installation.value(SETTLED) == deliveries)

    await eventually(done, DEADLINE, f"{deliveries} deliveries are delivered or dead")


def read_everything(recorder: RecordingClient, receipt: dict[str, Any], endpoints: list[dict[str, Any]]) -> None:
    for path in ("/healthz", "/readyz", "/openapi.json", "/docs", "/metrics", f"/v1/receipts/{receipt['receipt_id']}"):
        recorder.call("GET", path)
    for path in ("/v1/endpoints", "/v1/receipts", "/v1/dead-letters"):
        recorder.pages(path)
    for endpoint in endpoints:
        recorder.call("GET", f"/v1/endpoints/{endpoint['id']}")
        for delivery in recorder.pages(f"/v1/endpoints/{endpoint['id']}/deliveries"):
            recorder.call("GET", f"/v1/deliveries/{delivery['id']}")
    read_console(recorder, receipt, endpoints)


def read_console(recorder: RecordingClient, receipt: dict[str, Any], endpoints: list[dict[str, Any]]) -> None:
    """Fetch every console page about these resources, and unescape the HTML."""
    pages = ["", "events", "endpoints", "dead-letters", "tail", "settings/audit", "settings/keys", "settings/sources"]
    pages += [f"receipts/{receipt['receipt_id']}{part}" for part in ("", "/payload", "/redrive", "/discard")]
    for endpoint in endpoints:
        pages += [f"endpoints/{endpoint['id']}{part}" for part in ("", "/edit", "/rotate", "/test", "/remove")]
    for page in pages:
        recorder.call("GET", f"/console/{page}")
        recorder.responses[-1] = unescape(recorder.responses[-1])


async def rows(installation: Installation) -> str:
    """Return the history tables and stored secrets as text. `endpoints` is omitted: it holds user input."""
    return "\n".join([str(await installation.fetch(sql)) for sql in ROWS])


def without_configured_urls(text: str) -> str:
    """Remove the token from `url` fields, because users who may change an endpoint see its full URL."""
    return re.sub(rf'("url": ?"[^"]*)(?:{URL_TOKEN}|{PATH_TOKEN})"', r'\1"', text)


def secrets_in(text: str, installation: Installation, recorder: RecordingClient) -> list[str]:
    assert installation.dsn is not None
    secrets = [SIGNING, BEARER, URL_TOKEN, PATH_TOKEN, USERINFO, BOT_TOKEN, BOT_TOKEN.partition(":")[2], WEBHOOK_TOKEN]
    secrets += [*recorder.shown_once, installation.environment["RELAY_API_KEY"]]
    secrets += installation.environment["RELAY_SECRET_KEYS"].split(",")
    secrets += [urlsplit(installation.dsn).password or ""]
    assert all(secrets)
    return [secret for secret in secrets if secret in text]
