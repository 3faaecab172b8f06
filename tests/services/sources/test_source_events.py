"""Tests for how a source's events get their type and their idempotency scope."""

import pytest

from relay.store.db.errors import StoreUnavailable
from relay.web.auth.caller import CredentialCache
from tests.gateway.api.harness import JSON, Harness
from tests.services.sources.management import EVENTS, KEYS, authenticate, create_source, patch, try_patch
from tests.support.asgi import call
from tests.support.credentials import bearer, signature_headers


async def post(harness: Harness, secret: str, body: bytes, *headers, path: str = EVENTS):
    return await call(harness.app, "POST", path, headers=[bearer(secret), *(headers or [JSON])], body=body)


async def type_or_error(harness: Harness, reply) -> str:
    if reply.status != 202:
        return reply.code
    return (await harness.get(f"/v1/receipts/{reply.json()['receipt_id']}")).json()["type"]


async def change_at_another_gateway(harness: Harness, source, type_from: str) -> None:
    """Change `type_from` without updating this gateway's cache."""
    await harness.sql("update sources set type_from = $2 where name = $1", source["name"], type_from)
    await harness.sql("update versions set credentials = credentials + 1")


async def test_type_comes_from_body_field(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"], type_from="body:Records.0.name")
    expected = {
        b'{"type":"other","Records":[{"x":"\\ud800","n":1e999,"name":"s3:Put"}]}': "s3:Put",
        b'{"Records":{"0":{"name":1,"name":"last"}}}': "last",
        b'{"type":"other"}': "type_missing",
        b'{"Records":[]}': "type_missing",
        b'{"Records":7}': "type_missing",
        b'{"Records":[{"name":7}]}': "type_missing",
        b'{"Records":[{"name":"two words"}]}': "malformed",
        b'{"Records":[{"name":"a"}],}': "malformed",
        b"": "malformed",
    }
    assert {
        body: await type_or_error(harness, await post(harness, source["secret"], body)) for body in expected
    } == expected


async def test_type_comes_from_header(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"], type_from="header:X-Topic")
    key = (await harness.send("POST", KEYS, {"name": "shop", "scopes": ["ingest"], "source": "billing"})).json()
    topic = ("X-Topic", "orders/create")
    expected = {
        (topic, ("Content-Type", "text/xml")): "orders/create",
        (topic, ("Relay-Event-Type", "explicit")): "explicit",
        (topic, topic): "malformed",
        (JSON,): "type_missing",
    }
    for secret in (source["secret"], key["secret"]):
        for headers, result in expected.items():
            assert await type_or_error(harness, await post(harness, secret, b'{"type":"a"}', *headers)) == result


async def test_unsupported_type_from_affects_only_its_source(harness: Harness) -> None:
    await authenticate(harness)
    broken = await create_source(harness, auth=["bearer"], type_from="header:X-Topic")
    await harness.sql("update sources set type_from = 'header:ce-type'")
    other = await create_source(harness, name="other", auth=["bearer"])
    body = b'{"type":"a"}'

    assert await type_or_error(harness, await post(harness, other["secret"], body)) == "a"
    assert await type_or_error(harness, await post(harness, broken["secret"], body)) == "source_not_ready"
    assert await type_or_error(harness, await post(harness, broken["secret"], body, ("Relay-Event-Type", "b"))) == "b"
    await patch(harness, broken, type_from=None)
    assert await type_or_error(harness, await post(harness, broken["secret"], body)) == "a"


async def test_type_from_is_kept_validated_and_removed(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer", "hmac"], type_from="body:event")
    assert (await patch(harness, source, auth=["bearer"]))["type_from"] == "body:event"
    rejected = await try_patch(harness, source, type_from="event")
    assert (rejected.status, rejected.json()["errors"][0]["pointer"]) == (422, "/type_from")
    assert (await patch(harness, source, type_from=None))["type_from"] is None
    assert await type_or_error(harness, await post(harness, source["secret"], b'{"type":"a","event":"b"}')) == "a"


@pytest.mark.parametrize("body", [b'{"event":"new"}', b'{"type":"old","event":"new"}'])
@pytest.mark.parametrize("auth", ["bearer", "hmac"])
async def test_change_applies_to_next_event_at_every_gateway(harness: Harness, auth: str, body: bytes) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=[auth])

    async def send(content: bytes):
        proof = (
            signature_headers("billing", source["secret"], content) if auth == "hmac" else [bearer(source["secret"])]
        )
        return await call(harness.app, "POST", EVENTS, headers=[JSON, *proof], body=content)

    assert (await send(b'{"type":"before"}')).status == 202
    await change_at_another_gateway(harness, source, "body:event")
    assert await type_or_error(harness, await send(body)) == "new"
    assert len(await harness.sql("select from journal")) == 2


@pytest.mark.parametrize(("type_from", "status"), [(None, 400), ("body:type", 503)])
async def test_malformed_event_during_outage(harness: Harness, monkeypatch, type_from, status: int) -> None:
    async def unavailable(_):
        raise StoreUnavailable("the database is down")

    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"], type_from=type_from)
    assert (await post(harness, source["secret"], b'{"type":"before"}')).status == 202
    monkeypatch.setattr(CredentialCache, "latest", unavailable)
    assert (await post(harness, source["secret"], b'{"type":')).status == status


async def test_batch_ignores_type_from(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"])
    assert (await post(harness, source["secret"], b'{"type":"before"}')).status == 202
    await change_at_another_gateway(harness, source, "body:event")
    await post(harness, source["secret"], b'[{"type":"own","payload":{"event":"b"}}]', path=f"{EVENTS}/batch")
    assert {row["type"] for row in await harness.sql("select type from journal")} == {"before", "own"}


@pytest.mark.parametrize(
    ("new_name", "fields", "events"), [("new", {}, 2), ("old", {}, 1), ("new", {"source": "billing"}, 1)]
)
async def test_idempotency_scope_after_key_rotation(harness: Harness, new_name: str, fields, events: int) -> None:
    await authenticate(harness)
    await create_source(harness, auth=["bearer"])
    receipts = set()
    for name in ("old", new_name):
        key = (await harness.send("POST", KEYS, {"name": name, "scopes": ["ingest"], **fields})).json()
        reply = await post(harness, key["secret"], b'{"type":"a"}', JSON, ("Idempotency-Key", "order-1"))
        receipts.add(reply.json()["receipt_id"])
        await harness.send("DELETE", f"{KEYS}/{key['id']}")
    assert len(receipts) == events
