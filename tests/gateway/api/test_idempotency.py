"""`Idempotency-Key` on the POSTs that create or rotate. `scopes/test_every_operation.py` repeats each of them."""

import asyncio
import json
from base64 import urlsafe_b64decode
from contextlib import asynccontextmanager

import pytest

from tests.gateway.api.harness import ENDPOINTS, JSON, URL
from tests.support.asgi import call
from tests.support.credentials import bearer

NEW = {"url": URL}


async def post(harness, path, body, key="once"):
    headers = [*harness.default_headers, JSON, ("Idempotency-Key", key)]
    return await call(harness.app, "POST", path, headers=headers, body=json.dumps(body).encode())


async def rotation_path(harness):
    return f"{ENDPOINTS}/{(await harness.create())['id']}/rotate-secret"


async def count_rotations(harness):
    return len(await harness.sql("select from audit where action like '%rotate%'"))


@asynccontextmanager
async def failing_writes(harness, event, sqlstate):
    """Make the database fail each `event`, such as `insert on audit`, with an error code."""
    await harness.sql(
        f"create function fail() returns trigger language plpgsql as $$ begin raise sqlstate '{sqlstate}'; end $$"
    )
    await harness.sql(f"create trigger fail before {event} for each row execute function fail()")
    try:
        yield
    finally:
        await harness.sql("drop function fail cascade")


async def test_concurrent_repeats_share_one_rotation(harness):
    path = await rotation_path(harness)
    replies = await asyncio.gather(*(post(harness, path, {}) for _ in range(5)))
    assert {reply.status for reply in replies} == {200}
    assert len({reply.json()["secret"] for reply in replies}) == 1
    assert await count_rotations(harness) == 1


@pytest.mark.parametrize("rejected", [{"url": 5}, {"url": "http://127.0.0.1/hook"}])
async def test_rejected_request_frees_its_key(harness, rejected):
    assert (await post(harness, ENDPOINTS, rejected)).status == 422
    assert (await post(harness, ENDPOINTS, NEW)).status == 201


@pytest.mark.parametrize("key", ["", "two words", "x" * 256])
async def test_malformed_key_creates_nothing(harness, key):
    reply = await post(harness, ENDPOINTS, NEW, key)
    assert (reply.status, reply.json()["code"], await harness.count("endpoints")) == (400, "malformed", 0)


async def test_key_is_free_again_once_it_expires(harness):
    first = await post(harness, ENDPOINTS, NEW)
    await harness.sql("update request_keys set expires_at = now()")
    second = await post(harness, ENDPOINTS, NEW)
    assert second.json()["id"] != first.json()["id"]
    assert (await post(harness, ENDPOINTS, NEW)).body == second.body


async def test_another_credential_or_tenant_does_not_get_the_response(harness, organization):
    colleague = await harness.credentials.key("admin", tenant=organization.id)
    created = set()
    for headers in (organization.headers(), organization.headers("ada"), [bearer(colleague.secret)]):
        harness.default_headers[:] = headers
        created.add((await post(harness, ENDPOINTS, NEW)).json()["id"])
    assert len(created) == 3


async def test_space_after_the_token_does_not_hide_the_credential(harness, organization):
    own = await harness.credentials.key("admin", tenant=organization.id)
    other = (await harness.send("POST", "/v1/keys", {"name": "other", "scopes": ["admin"]})).json()
    created = []
    for token in (f"{own.secret} ", f"{other['secret']} ", own.secret):
        harness.default_headers[:] = [("Authorization", f"Bearer {token}")]
        created.append((await post(harness, ENDPOINTS, NEW)).json()["id"])
    first, by_other, repeat = created
    assert by_other != first
    assert repeat == first


async def test_revoked_key_does_not_get_the_response(harness, organization):
    leaked = (await harness.send("POST", "/v1/keys", {"name": "leaked", "scopes": ["admin"]})).json()
    harness.default_headers[:] = [bearer(leaked["secret"])]
    assert (await post(harness, ENDPOINTS, NEW)).status == 201
    harness.default_headers[:] = organization.headers()
    assert (await harness.send("DELETE", f"/v1/keys/{leaked['id']}")).status == 204
    harness.default_headers[:] = [bearer(leaked["secret"])]
    assert (await post(harness, ENDPOINTS, NEW)).status == 401


@pytest.mark.usefixtures("organization")
async def test_database_reveals_neither_the_response_nor_the_key(harness):
    session = (await post(harness, "/v1/tenants/ada/portal-sessions", {}, "ada@example.com")).json()
    ((key, answer),) = await harness.sql("select key, answer from request_keys")
    assert "ada@example.com" not in key
    assert session["token"].encode() not in answer + urlsafe_b64decode(answer)


@pytest.mark.parametrize("failure", ["57P01", "XX000"], ids=["outage", "bug"])
async def test_failure_that_may_follow_the_change_never_runs_it_again(harness, failure):
    path = await rotation_path(harness)
    async with failing_writes(harness, "insert on audit", failure):
        assert (await post(harness, path, {})).status >= 500
    repeat = await post(harness, path, {})
    assert (repeat.status, repeat.json()["code"]) == (409, "outcome_unknown")
    assert (await post(harness, path, {}, "new")).status == 200


@pytest.mark.parametrize("failure", ["55P03", "53100"], ids=["locked", "disk full"])
async def test_write_that_the_database_refused_can_be_retried(harness, failure):
    path = await rotation_path(harness)
    async with failing_writes(harness, "insert on audit", failure):
        assert (await post(harness, path, {})).status == 503
    assert (await post(harness, path, {})).status == 200
    assert await count_rotations(harness) == 1


async def test_crash_between_the_change_and_its_stored_response_rotates_once(harness):
    path = await rotation_path(harness)
    async with failing_writes(harness, "update on request_keys", "57P01"):
        assert (await post(harness, path, {})).status == 200
    await harness.sql("update request_keys set running_until = now()")

    repeat = await post(harness, path, {})

    assert (repeat.status, repeat.json()["code"]) == (409, "outcome_unknown")
    assert await count_rotations(harness) == 1
