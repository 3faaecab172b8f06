"""Run the guide's recipe for Azure Service Bus against a stub. This checks Relay's requests, not Azure's behavior."""

import json
import re
import shlex
from urllib.parse import parse_qs

import pytest

from tests.support.doc_blocks import block
from tests.support.installation import LOOPBACK, post
from tests.support.servers.scripted_server import ScriptedServer

GUIDE = "docs/guides/queues-and-buckets.md"
PAYLOAD = b'{"total" : 1.10}\n'


@pytest.mark.slow
async def test_recipe_sends_exact_bytes_and_outlasts_a_full_or_missing_queue(installation):
    statuses = iter((403, 410))

    def serve(peer):
        if request := peer.read_request():
            token = b'{"token_type": "Bearer", "expires_in": 3599, "access_token": "entra-token"}'
            response = (200, token) if "/oauth2/" in request.line else (next(statuses, 201), b"")
            peer.respond(*response, b"Connection: close")

    gateway = installation.gateway()
    installation.dispatcher()
    installation.environment["RELAY_URL"] = gateway.url
    (installation.directory / "secret.txt").write_text("client-secret\n")
    (installation.directory / "script.js").write_text(block(GUIDE, "function handler").text)
    command = block(GUIDE, "relay endpoints create https://NAMESPACE").text.replace("\\\n", "")
    with ScriptedServer(serve) as server:
        command, hosts = re.subn(r"(create|token-url) https://[^/]+", rf"\1 http://{LOOPBACK}:{server.port}", command)
        assert hosts == 2
        created = installation.run(*shlex.split(command)[1:], "--transformation-file", "script.js")
        assert created.returncode == 0, created.stderr
        post(gateway, PAYLOAD, relay_event_type="order.paid", idempotency_key="order-1042").raise_for_status()
        await installation.wait_until_delivered(1, 60)

    login, *_, sent = server.requests
    assert parse_qs(login.body.decode())["scope"] == ["https://servicebus.azure.net/.default"]
    assert (sent.line, sent.body) == ("POST /QUEUE/messages HTTP/1.1", PAYLOAD)
    assert sent.values("authorization") == ["Bearer entra-token"]
    assert json.loads(*sent.values("brokerproperties")) == {"MessageId": "order-1042", "Label": "order.paid"}
