"""A vendor's token header reaches only handlers, and outlasts changes of secrets and encryption keys."""

import re

import httpx
import pytest

from relay.store.encryption.vault import new_key
from tests.cli.conftest import Shell
from tests.support.installation import UNLIMITED, api, eventually
from tests.system.ingest.echo_handler import DEADLINE, call, connect, echo, resend

__all__ = ["call", "echo"]

NAME, TOKEN = "X-Goog-Channel-Token", "channel-7-password"


def send(source, **headers):
    headers |= {NAME: TOKEN, "X-Goog-Resource-ID": "7", "X-Request-Id": "1"}
    return httpx.post(source["ingest_url"], headers=headers, json={}).status_code


async def test_only_a_handler_gets_the_token(installation, call, echo, receiver):
    call("POST", "endpoints", url=receiver.url(), event_types=["token.*"], timeout_seconds=30, **UNLIMITED)
    source = connect(call, "token", echo.url)
    assert send(source) == 200
    (before,) = await echo.take(1)
    delivery = call("GET", f"deliveries/{before.headers['relay-delivery-id']}")
    assert delivery["withheld_headers"] == [NAME.lower(), "x-request-id"]

    call("PATCH", f"sources/{source['id']}", forward_headers=[NAME])
    assert send(source) == 200
    (after,) = await echo.take(1)
    assert after.headers[NAME.lower()] == TOKEN
    assert {NAME, "X-Goog-Resource-ID"} <= echo.names
    await installation.wait_until_delivered(2, DEADLINE)
    receipt, delivery = (
        after.headers["relay-receipt-id"],
        call("GET", f"deliveries/{after.headers['relay-delivery-id']}"),
    )
    assert delivery["withheld_headers"] == ["x-request-id"]
    assert NAME in delivery["attempts"][0]["request"]["headers"]
    stored = [row[0] for row in await installation.fetch("select forwarded::text from journal")]
    others = [each.headers for each in receiver.received()]
    assert TOKEN not in str([delivery, stored, others, installation.log_tails()])

    for scope, expected in (("admin", TOKEN), ("read", None)):
        key = call("POST", "keys", name=f"cli-{scope}", scopes=[scope])["secret"]
        shell = Shell(RELAY_URL=source["ingest_url"].partition("/in/")[0], RELAY_API_KEY=key)
        assert shell.run("listen", echo.url, "token", "--receipt", receipt).returncode == 0
        assert (await echo.take(1))[0].headers.get(NAME.lower()) == expected
        assert "X-Goog-Resource-ID" in echo.names
    assert len(call("GET", "audit?action=source.read_secret")["data"]) == 1


async def test_a_retried_rejection_keeps_its_token_in_a_recreated_source(installation, call, echo):
    source = connect(call, "api_key", echo.url, forward_headers=[NAME], secret="mistyped")
    assert send(source, authorization="the-right-key") == 401
    assert TOKEN not in str(call("GET", f"sources/{source['id']}/rejections"))
    call("PATCH", f"sources/{source['id']}", secret="the-right-key")
    assert (await echo.take(1))[0].headers[NAME.lower()] == TOKEN
    assert "X-Goog-Resource-ID" in echo.names
    await installation.wait_until_delivered(1, DEADLINE)

    call("DELETE", f"sources/{source['id']}")
    call("POST", "sources", name="api_key", provider="api_key", secret="the-right-key")
    resend(call, source)
    assert (await echo.take(1))[0].headers[NAME.lower()] == TOKEN


@pytest.mark.slow
async def test_a_waiting_token_survives_reencryption(installation, echo):
    gateway = installation.gateway()
    with api(gateway) as client:
        key = client.post("/v1/keys", json={"name": "admin", "scopes": ["admin"]}).json()["secret"]
        body = {"name": "calendar", "provider": "token", "forward_to": echo.url, "forward_headers": [NAME]}
        assert send(client.post("/v1/sources", json=body, headers={"authorization": f"Bearer {key}"}).json()) == 200
    gateway.stop()
    environment, newest = installation.environment, new_key().expose()
    environment["RELAY_SECRET_KEYS"] = f"{newest},{environment['RELAY_SECRET_KEYS']}"
    assert installation.run("admin", "reencrypt").returncode == 0
    environment["RELAY_SECRET_KEYS"] = newest
    assert installation.dispatcher().started
    assert (await echo.take(1))[0].headers[NAME.lower()] == TOKEN


@pytest.mark.slow
async def test_events_are_kept_until_a_lost_token_key_is_replaced(installation, call, echo):
    source = connect(call, "api_key", echo.url, forward_headers=[NAME], secret="the-right-key")
    await installation.fetch("update secrets set ciphertext = 'lost' where id in (select id from sources)")
    call("POST", "keys", name="reloads-credentials", scopes=["read"])
    assert send(source, authorization="the-right-key") == 503
    call("PATCH", f"sources/{source['id']}", secret="the-right-key")
    assert (await echo.take(1))[0].headers[NAME.lower()] == TOKEN


@pytest.mark.slow
async def test_scripts_pulls_and_exports_lack_the_token_and_erasure_removes_it(installation, call, echo):
    source = connect(call, "token", echo.url, forward_headers=[NAME])
    code = "function handler(w) { w.payload = JSON.parse(JSON.stringify(w)); return w; }"
    call("PATCH", f"endpoints/{source['endpoint']['id']}", transformation={"code": code}, sign_as_vendor=True)
    queue = call("POST", "endpoints", transport="pull", source="token")
    assert send(source) == 200
    (request,) = await echo.take(1)
    assert request.headers[NAME.lower()] == TOKEN
    receipt = request.headers["relay-receipt-id"]
    is_delivered = "select exists (select from deliveries where status = 'delivered')"
    await eventually(lambda: installation.value(is_delivered), DEADLINE, "the attempt is stored")
    for shown in (
        call("POST", f"endpoints/{queue['id']}/receive", wait_seconds=20),
        call("POST", f"endpoints/{source['endpoint']['id']}/transformation/test", receipt_id=receipt),
        call("POST", "listen", receipt_id=receipt),
        call("GET", f"receipts/{receipt}"),
        call("GET", "attempts/export?format=jsonl"),
    ):
        assert receipt in str(shown)
        assert not re.search(f"{TOKEN}|encrypted_tokens", str([shown, request.body]))
    is_stored = "select count(*) = 1 from journal where forwarded::text like '%encrypted_tokens%'"
    assert await installation.value(is_stored)
    call("DELETE", f"receipts/{receipt}/payload")
    assert not await installation.value(is_stored)
