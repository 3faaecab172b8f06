"""A chat token appears only in the path of the outgoing request, however that request fails.

The platform is down, does not support TLS, never responds, or returns a 404 page that echoes the path. The test then
searches debug logs, attempt records, API responses, metrics, CLI output and spans for the token.
"""

import json
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import Any

import httpx
import pytest

from tests.support.installation import UNLIMITED, Installation, Service, api, eventually, free_port, metrics, post
from tests.support.servers.collector import Collector
from tests.support.servers.scripted_server import Peer, ScriptedServer
from tests.system.conftest import LONG_TIMEOUTS

DEADLINE = 60.0
BOT_TOKEN = "123456:AAtesttesttesttesttesttesttesttest"
WEBHOOK_TOKEN = "tokenTOKENtokenTOKENtokenTOKENtokenTOKENtokenTOKENtokenTOKENtokenTOKEN"
SECRETS = (BOT_TOKEN.partition(":")[2], WEBHOOK_TOKEN, "s3cret", "hunter2")
BOTFATHER = (
    "Done! Congratulations on your new bot. You will find it at t.me/relay_bot.\n\nUse this token to access the HTTP"
    f" API:\n{BOT_TOKEN}\nKeep your token secure and store it safely, it can be used by anyone to control your bot."
)
EXPECTED_ERRORS = {"dead": "connect_refused", "no tls": "tls_failed", "silent": "total_timeout", "404": "404"}


def silent(peer: Peer) -> None:
    peer.wait_for_close()


def not_tls(peer: Peer) -> None:
    peer.socket.recv(100)
    peer.send(b"HTTP/1.1 400 Bad Request\r\n\r\n")


def not_found(peer: Peer) -> None:
    while (received := peer.read_request()) is not None:
        peer.respond(404, f"not found: {received.line}".encode())


@contextmanager
def dead() -> Iterator[str]:
    yield f"http://127.0.0.1:{free_port()}"


@contextmanager
def serving(script: Callable[[Peer], None], scheme: str = "http") -> Iterator[str]:
    with ScriptedServer(script) as server:
        yield f"{scheme}://127.0.0.1:{server.port}"


PLATFORMS: dict[str, Callable[[], AbstractContextManager[str]]] = {
    "dead": dead,
    "no tls": partial(serving, not_tls, "https"),
    "silent": partial(serving, silent),
    "404": partial(serving, not_found),
}


class RecordingClient:
    """An API client that records every response."""

    def __init__(self, gateway: Service, timeout_seconds: float) -> None:
        self.gateway = gateway
        self.timeout_seconds = timeout_seconds
        self.responses: list[str] = []

    def call(self, method: str, path: str, body: Any = None) -> httpx.Response:
        with api(self.gateway) as client:
            response = client.request(method, path, json=body)
        shown_once = str(response.json().get("secret")) if response.status_code == 201 else "-"
        self.responses.append(f"{response.status_code} {response.headers} {response.text.replace(shown_once, '')}")
        return response

    def create_endpoint(self, url: str, secret: str) -> httpx.Response:
        transport = url.partition(":")[0]
        fields = {
            "url": url,
            "secret": secret,
            "event_types": ["secret.used"],
            "timeout_seconds": self.timeout_seconds,
            "retry": {"max_attempts": 1},
        }
        return self.call("POST", "/v1/endpoints", {**fields, **UNLIMITED, "transport": transport})


# test_secret_redaction.py searches the same outputs for chat tokens in CI.
@pytest.mark.slow
@pytest.mark.parametrize("failure", PLATFORMS)
async def test_chat_token_never_leaks_when_a_send_fails(installation: Installation, failure: str) -> None:
    with PLATFORMS[failure]() as platform, Collector() as collector:
        installation.environment |= LONG_TIMEOUTS | {
            "RELAY_OTLP_ENDPOINT": collector.url,
            "RELAY_LOG_LEVEL": "debug",
            "RELAY_TELEGRAM_URL": platform,
            "RELAY_DISCORD_URL": f"{platform}/api",
        }
        gateway = installation.gateway()
        recorder = RecordingClient(gateway, timeout_seconds=1.0 if failure == "silent" else 30.0)
        endpoints = [
            recorder.create_endpoint("telegram://42", BOT_TOKEN).json(),
            recorder.create_endpoint("discord://123456789012345678", WEBHOOK_TOKEN).json(),
        ]
        submit_misplaced_tokens(recorder)
        # Start it only now: the URLs above name real hosts, and their rejection shows that none was stored.
        dispatcher = installation.dispatcher()
        receipt = post(gateway, b'{"a": 1}', relay_event_type="secret.used").json()
        await wait_until_dead(installation, len(receipt["deliveries"]))
        read_everything(recorder, receipt, endpoints)
        installation.environment["RELAY_URL"] = gateway.url
        printed = [installation.run(*args) for args in (("dlq", "list"), ("endpoints", "list"), ("config",))]
        metrics_text = f"{metrics(gateway)} {metrics(dispatcher)}"
        assert gateway.stop() == dispatcher.stop() == 0
        everything = {
            "streams": "".join(each.log.read_text() + json.dumps(each.started) for each in installation.services),
            "rows": str(await installation.fetch("select t::text from all_attempts t")),
            "responses": "\n".join(recorder.responses),
            "commands": "".join(done.stdout + done.stderr for done in printed),
            "metrics": metrics_text,
            "spans": b"".join(collector.bodies).decode(errors="replace"),
        }
    assert {where: [each for each in SECRETS if each in text] for where, text in everything.items()} == {
        where: [] for where in everything
    }
    searched = {
        where: EXPECTED_ERRORS[failure] in everything[where] for where in ("streams", "rows", "responses", "spans")
    }
    assert searched == dict.fromkeys(searched, True)


def submit_misplaced_tokens(recorder: RecordingClient) -> None:
    """Assert that common copy-and-paste mistakes in the token or URL field are rejected."""
    urls = [
        f"https://api.telegram.org/bot{BOT_TOKEN}/sendMessage",
        f"https://discord.com/api/webhooks/123456789012345678/{WEBHOOK_TOKEN}",
        "https://user:hunter2@localhost/?token=s3cret",
    ]
    rejected = [
        recorder.create_endpoint("telegram://42", BOTFATHER),
        recorder.create_endpoint("discord://123456789012345678", urls[1]),
    ]
    rejected += [recorder.call("POST", "/v1/endpoints", {"url": url}) for url in urls]
    assert [response.status_code for response in rejected] == [422] * len(rejected)


async def wait_until_dead(installation: Installation, deliveries: int) -> None:
    async def done() -> bool:
        return bool(await installation.value("select count(*) from deliveries where status = 'dead'") == deliveries)

    await eventually(done, DEADLINE, "every delivery is dead")


def read_everything(recorder: RecordingClient, receipt: Any, endpoints: list[Any]) -> None:
    for path in (f"/v1/receipts/{receipt['receipt_id']}", "/v1/endpoints", "/v1/dead-letters", "/v1/audit", "/metrics"):
        recorder.call("GET", path)
    for each in receipt["deliveries"]:
        recorder.call("GET", f"/v1/deliveries/{each['id']}")
    for endpoint in endpoints:
        recorder.call("GET", f"/v1/endpoints/{endpoint['id']}")
