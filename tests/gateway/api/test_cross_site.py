"""Tests for CSRF and DNS rebinding protection while Relay has no API key."""

import pytest

from tests.gateway.api.harness import JSON, Harness
from tests.support.asgi import call
from tests.support.credentials import bearer

REBOUND = [("Host", "evil.example"), ("Accept-Language", "en")]
CROSS_SITE = [("Host", "127.0.0.1:8080"), ("Origin", "http://evil.example"), ("Sec-Fetch-Site", "cross-site")]


@pytest.mark.parametrize("headers", [REBOUND, CROSS_SITE], ids=["rebound", "cross-site"])
@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("GET", "/v1/receipts", b""),
        ("POST", "/v1/keys", b'{"name": "x", "scopes": ["admin"]}'),
        ("POST", "/v1/dead-letters/discard", b"{}"),
        ("POST", "/v1/events", b'{"type": "order.paid"}'),
        ("POST", "/v1/events/batch", b'[{"type": "order.paid", "payload": 1}]'),
    ],
)
async def test_anonymous_cross_site_request_is_rejected(
    harness: Harness, headers: list[tuple[str, str]], method: str, path: str, body: bytes
) -> None:
    reply = await call(harness.app, method, path, headers=[*headers, JSON], body=body)
    assert (reply.status, reply.code) == (401, "credential_missing")


async def test_cross_site_form_cannot_pause_endpoint(harness: Harness) -> None:
    endpoint = await harness.create()
    reply = await call(harness.app, "POST", f"/v1/endpoints/{endpoint['id']}/pause", headers=CROSS_SITE)
    assert reply.status == 401
    assert (await harness.get(f"/v1/endpoints/{endpoint['id']}")).json()["state"] == "active"


@pytest.mark.parametrize("headers", [REBOUND, CROSS_SITE], ids=["rebound", "cross-site"])
async def test_cross_site_request_with_key_is_accepted(harness: Harness, headers: list[tuple[str, str]]) -> None:
    key = await harness.credentials.key()
    reply = await call(harness.app, "GET", "/v1/receipts", headers=[*headers, bearer(key.secret)])
    assert reply.status == 200
