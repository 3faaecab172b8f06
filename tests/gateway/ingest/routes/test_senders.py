"""Tests for ingest authentication: bearer tokens, signatures, scopes, tenants and revocation."""

import asyncio
import json
import time
from dataclasses import replace

import pytest

from relay.domain.telemetry.events import RejectReason, RequestRefused
from tests.gateway.ingest.harness import Harness, element, event
from tests.support.asgi import Reply
from tests.support.credentials import IssuedCredential, bearer, signature_headers
from tests.support.installation import eventually
from tests.support.runtime import real_runtime

A, B = "acct_default", "acct_b"
TYPE_HEADER = ("Relay-Event-Type", "form.sent")


async def create_admin_key(harness: Harness) -> IssuedCredential:
    """Create an admin key, which ends anonymous access."""
    return await harness.credentials.key("admin")


async def stored_senders(harness: Harness) -> list[tuple[str, str]]:
    """Return the tenant and source of every stored event, in order."""
    return [
        (row["tenant"], row["source"])
        for row in await harness.sql("select tenant, source from journal order by number")
    ]


async def post_signed(
    harness: Harness,
    source: IssuedCredential,
    body: bytes,
    *headers: tuple[str, str],
    secret: str | None = None,
    at: float | None = None,
) -> Reply:
    return await harness.post(body, *signature_headers(source.name, secret or source.secret, body, at=at), *headers)


def status_and_code(reply: Reply) -> tuple[int, str]:
    return reply.status, reply.code


async def test_requests_are_anonymous_without_credentials(harness: Harness) -> None:
    assert (await harness.post()).status == 202
    assert (await harness.post(event(), bearer("whatever"))).status == 202
    assert await stored_senders(harness) == [(A, "anonymous")] * 2


async def test_public_gateway_rejects_anonymous_requests(harness: Harness) -> None:
    async with Harness.start(harness.dsn, is_private=False) as public:
        assert status_and_code(await public.post()) == (401, "credential_missing")
        assert await public.stored_nothing()


async def test_first_key_ends_anonymous_access_in_every_gateway(harness: Harness) -> None:
    await harness.gateway.start()
    async with Harness.start(harness.dsn) as other:
        await create_admin_key(other)
        assert status_and_code(await harness.post()) == (401, "credential_missing")
        assert status_and_code(await harness.post_batch(b"[]")) == (401, "credential_missing")
    assert await harness.stored_nothing()


async def test_gateway_with_empty_cache_accepts_first_credentials(harness: Harness) -> None:
    """The gateway must not treat their holders as anonymous and then reject them when its cache refreshes."""
    async with (
        Harness.start(harness.dsn, vault=harness.vault) as by_bearer,
        Harness.start(harness.dsn, vault=harness.vault) as by_hmac,
    ):
        for gateway in (by_bearer, by_hmac):
            await gateway.gateway.start()
        key, source = await create_admin_key(harness), await harness.credentials.source("hmac")
        assert (await by_bearer.post(event(), bearer(key.secret))).status == 202
        assert (await post_signed(by_hmac, source, event())).status == 202


async def test_event_source_reflects_key_or_source(harness: Harness) -> None:
    key = await harness.credentials.key("admin", name="ops")
    source = await harness.credentials.source("bearer", name="billing")
    source_key = await harness.credentials.key("ingest", source="billing")
    for secret in (key.secret, source.secret, source_key.secret):
        assert (await harness.post(event(), bearer(secret))).status == 202
    assert await stored_senders(harness) == [(A, "key:ops"), (A, "billing"), (A, "billing")]


async def test_new_key_works_in_every_gateway_immediately(harness: Harness) -> None:
    await create_admin_key(harness)
    async with Harness.start(harness.dsn) as other:
        await other.gateway.start()
        for _ in range(5):
            key = await harness.credentials.key("ingest")
            assert (await other.post(event(), bearer(key.secret))).status == 202


async def test_revoked_key_fails_in_every_gateway_immediately(harness: Harness) -> None:
    await create_admin_key(harness)
    async with Harness.start(harness.dsn) as other:
        for gateway in (harness, other):
            for body in (event(), b"not json"):
                key = await harness.credentials.key("ingest")
                assert (await gateway.post(event(), bearer(key.secret))).status == 202
                stored = await harness.count("journal")
                await harness.credentials.revoke(key)
                assert (await gateway.post(body, bearer(key.secret))).status >= 400
                assert status_and_code(await gateway.post(event(), bearer(key.secret))) == (401, "credential_invalid")
                assert await harness.count("journal") == stored


async def test_revoked_key_is_rejected_for_empty_batch(harness: Harness) -> None:
    await create_admin_key(harness)
    async with Harness.start(harness.dsn) as other:
        key = await harness.credentials.key("ingest")
        assert (await other.post_batch(b"[]", bearer(key.secret))).status == 202
        await harness.credentials.revoke(key)
        assert status_and_code(await other.post_batch(b"[]", bearer(key.secret))) == (401, "credential_invalid")


async def test_queued_event_is_dropped_when_key_is_revoked(harness: Harness) -> None:
    await create_admin_key(harness)
    keys = [await harness.credentials.key("ingest") for _ in range(2)]
    for key in keys:
        assert (await harness.post(event(), bearer(key.secret))).status == 202
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post(event(), bearer(keys[0].secret)))
        await harness.until_append_blocks()
        second = asyncio.create_task(harness.post(event(), bearer(keys[1].secret)))
        await harness.until_queued(1)
        await harness.credentials.revoke(keys[1])
    assert (await first).status == 202
    assert status_and_code(await second) == (401, "credential_invalid")
    assert await harness.count("journal") == 3


@pytest.mark.parametrize("with_invalid_event", [False, True])
async def test_queued_batch_is_rejected_whole_when_key_is_revoked(harness: Harness, with_invalid_event: bool) -> None:
    """The response is a single 401, with no per-event results."""
    await create_admin_key(harness)
    stays, gone = [await harness.credentials.key("ingest") for _ in range(2)]
    for key in (stays, gone):
        assert (await harness.post(event(), bearer(key.secret))).status == 202
    batch = [element(), element(), *([b"{}"] if with_invalid_event else [])]
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post(event(), bearer(stays.secret)))
        await harness.until_append_blocks()
        second = asyncio.create_task(harness.post_batch(batch, bearer(gone.secret)))
        await harness.until_queued(2)
        await harness.credentials.revoke(gone)
    assert (await first).status == 202
    assert status_and_code(await second) == (401, "credential_invalid")
    assert await harness.count("journal") == 3


async def test_credential_changes_do_not_affect_other_keys(harness: Harness) -> None:
    await create_admin_key(harness)
    gone, stays = [await harness.credentials.key("ingest") for _ in range(2)]
    replies = []
    for _ in range(3):
        posts = [asyncio.create_task(harness.post(event(), bearer(stays.secret))) for _ in range(20)]
        await harness.credentials.key("read")
        replies += await asyncio.gather(*posts)
    await harness.credentials.revoke(gone)
    assert {reply.status for reply in replies} == {202}


@pytest.mark.parametrize("scope", ["read"])
async def test_key_without_ingest_scope_is_rejected(harness: Harness, scope: str) -> None:
    await create_admin_key(harness)
    key = await harness.credentials.key(scope)
    reply = await harness.post(event(), bearer(key.secret))
    assert status_and_code(reply) == (403, "scope_missing")
    assert reply.headers["www-authenticate"] == 'Bearer realm="relay", error="insufficient_scope", scope="ingest"'
    assert await harness.stored_nothing()


async def test_rejections_are_counted_by_reason(harness: Harness) -> None:
    await create_admin_key(harness)
    source, reader = await harness.credentials.source("hmac"), await harness.credentials.key("read")
    await harness.post()
    await harness.post(event(), bearer("unknown-token"))
    await post_signed(harness, source, event(), secret="wrong" * 8)
    await harness.post(event(), bearer(reader.secret))
    assert [each.reason for each in harness.recorder.events if isinstance(each, RequestRefused)] == [
        *(RejectReason.CREDENTIAL, RejectReason.CREDENTIAL),
        *(RejectReason.SIGNATURE, RejectReason.SCOPE),
    ]


BODIES = {
    "trailing newline": event() + b"\n",
    "spaces": b' { "type" :  "a" } ',
    "duplicate keys": b'{"type":"a","n":1,"n":2}',
    "large numbers": b'{"type":"a","n":1e400}',
    "escapes": rb'{"type":"a","t":"\u00e9\ud800"}',
}


async def test_signature_covers_raw_bytes(harness: Harness) -> None:
    """The body is never re-serialized, whether or not it is chunked. One flipped byte returns 401."""
    await create_admin_key(harness)
    for content_type in ("application/json", "Application/JSON", "application/json; charset=utf-8"):
        source = await harness.credentials.source("hmac")
        for name, body in BODIES.items():
            headers = [("Content-Type", content_type), *signature_headers(source.name, source.secret, body)]
            pieces = [body[at : at + 3] for at in range(0, len(body), 3)]
            assert (await harness.request(headers=headers, body=body)).status == 202, (content_type, name)
            again = await harness.request(headers=headers, body=pieces, declared=False)
            assert (again.status, again.headers["relay-idempotent-replay"]) == (202, "true"), (content_type, name)
            for index in (0, len(body) // 2, len(body) - 1):
                flipped = body[:index] + bytes([body[index] ^ 1]) + body[index + 1 :]
                assert status_and_code(await harness.request(headers=headers, body=flipped)) == (
                    401,
                    "signature_invalid",
                ), name
    rows = await harness.sql("select payload from journal order by number")
    assert [row["payload"] for row in rows] == [*BODIES.values()] * 3


@pytest.mark.parametrize("body", [b"", b"a=1&b=2", bytes(range(256))])
async def test_any_body_can_be_signed(harness: Harness, body: bytes) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    headers = [
        TYPE_HEADER,
        ("Content-Type", "application/x-www-form-urlencoded"),
        *signature_headers(source.name, source.secret, body),
    ]
    assert (await harness.request(headers=headers, body=body)).status == 202
    assert status_and_code(await harness.request(headers=headers, body=body + b"\n")) == (401, "signature_invalid")


@pytest.mark.parametrize("path", ["/v1/events", "/v1/events/batch"])
async def test_signed_body_must_match_its_digest(harness: Harness, path: str) -> None:
    await create_admin_key(harness)
    source, digest = await harness.credentials.source("hmac"), ("Relay-Content-Digest", f"sha-256=:{'A' * 43}=:")
    headers = [("Content-Type", "application/json"), digest, *signature_headers(source.name, source.secret, event())]
    assert status_and_code(await harness.request(path=path, headers=headers, body=event())) == (400, "digest_mismatch")


async def test_signed_body_obeys_size_limit(harness: Harness) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    body = b'{"type":"a"}' + b" " * 100_000
    assert status_and_code(await post_signed(harness, source, body)) == (413, "payload_too_large")


async def test_signed_request_is_stored_once(harness: Harness) -> None:
    await create_admin_key(harness)
    source, body, at = await harness.credentials.source("hmac"), event(), time.time()
    first = await post_signed(harness, source, body, at=at)
    async with Harness.start(harness.dsn, vault=harness.vault) as other:
        for gateway in (harness, other):
            again = await post_signed(gateway, source, body, at=at)
            assert (again.status, again.body) == (202, first.body)
            for headers in ([("Idempotency-Key", "k")], [("Relay-Event-Type", "other")]):
                reply = await gateway.post(body, *signature_headers(source.name, source.secret, body, at=at), *headers)
                assert status_and_code(reply) == (401, "signature_invalid")
            batched = await gateway.post_batch(body, *signature_headers(source.name, source.secret, body, at=at))
            assert batched.status >= 400
    assert await harness.count("journal") == 1


async def test_signed_request_is_bound_to_its_idempotency_key(harness: Harness) -> None:
    await create_admin_key(harness)
    source, body, at = await harness.credentials.source("hmac"), event(), time.time()
    first = await post_signed(harness, source, body, ("Idempotency-Key", "k"), at=at)
    assert (await post_signed(harness, source, body, ("Idempotency-Key", "k"), at=at)).body == first.body
    assert status_and_code(await post_signed(harness, source, body, ("Idempotency-Key", "l"), at=at)) == (
        401,
        "signature_invalid",
    )
    assert status_and_code(await post_signed(harness, source, body, at=at)) == (401, "signature_invalid")
    assert await harness.count("journal") == 1


async def test_identical_requests_from_different_sources_are_distinct(harness: Harness) -> None:
    await create_admin_key(harness)
    await harness.credentials.tenant(B)
    at = time.time()
    sources = [await harness.credentials.source("hmac", tenant=tenant) for tenant in (A, A, B)]
    replies = [await post_signed(harness, source, event(), at=at) for source in sources]
    assert [reply.status for reply in replies] == [202] * 3
    assert await harness.count("journal") == 3


async def test_signed_batch_is_stored_once(harness: Harness) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    body = b'[{"type":"a","payload":1},{"type":"a","payload":1},{"type":"b","event_id":"k","payload":2}]'
    headers = signature_headers(source.name, source.secret, body)
    first, again = [await harness.post_batch(body, *headers) for _ in range(2)]
    assert first.body == again.body
    assert await harness.count("journal") == 3


async def advance_time(harness: Harness, seconds: float) -> None:
    """Age all idempotency keys and signed requests by `seconds`, and prune the expired ones."""
    for table in ("idempotency_keys", "signed_requests"):
        await harness.sql(f"update {table} set expires_at = expires_at - make_interval(secs => $1)", seconds)  # noqa: S608 - constant table names
        await harness.sql(f"delete from {table} where expires_at <= now()")  # noqa: S608 - constant table names


SIGNED_REQUESTS = {
    "an event": (event(), False, []),
    "an event with a key": (event(), False, [("Idempotency-Key", "k")]),
    "a batch": (b'[{"type":"a","payload":1},{"type":"a","payload":1}]', True, []),
    "a batch with keys": (
        b'[{"type":"a","event_id":"j","payload":1},{"type":"b","event_id":"k","payload":2}]',
        True,
        [],
    ),
}


@pytest.mark.parametrize("kind", SIGNED_REQUESTS)
async def test_replay_protection_outlasts_key_retention(harness: Harness, kind: str) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    body, is_batch, named = SIGNED_REQUESTS[kind]
    # A timestamp may be 300 s in the future, and stays valid until it is 300 s in the past.
    headers = [*signature_headers(source.name, source.secret, body, at=time.time() + 295), *named]
    async with Harness.start(harness.dsn, vault=harness.vault, key_retention_seconds=60.0) as short_retention:
        post = short_retention.post_batch if is_batch else short_retention.post
        first = await post(body, *headers)
        assert first.status == 202
        stored = await harness.count("journal")
        for _ in range(2):
            await advance_time(harness, 298.0)
            assert (await post(body, *headers)).body == first.body
    assert await harness.count("journal") == stored


@pytest.mark.parametrize("kind", [kind for kind in SIGNED_REQUESTS if "key" in kind])
async def test_new_signature_extends_key_retention(harness: Harness, kind: str) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    body, is_batch, named = SIGNED_REQUESTS[kind]
    post = harness.post_batch if is_batch else harness.post
    first = await post(body, *signature_headers(source.name, source.secret, body, at=time.time() - 250), *named)
    stored = await harness.count("journal")
    await advance_time(harness, 86_400.0 - 30)
    resigned = [*signature_headers(source.name, source.secret, body, at=time.time() + 295), *named]
    assert (await post(body, *resigned)).body == first.body
    await advance_time(harness, 590.0)
    assert (await post(body, *resigned)).body == first.body
    assert await harness.count("journal") == stored


async def test_unsigned_keys_expire_after_retention(harness: Harness) -> None:
    key = await create_admin_key(harness)
    async with Harness.start(harness.dsn, vault=harness.vault, key_retention_seconds=60.0) as short_retention:
        for _ in range(2):
            reply = await short_retention.post(event(), bearer(key.secret), ("Idempotency-Key", "k"))
            assert reply.status == 202
            await advance_time(harness, 61.0)
    assert await harness.count("journal") == 2


async def test_concurrent_signed_duplicates_store_one_event(harness: Harness) -> None:
    await create_admin_key(harness)
    source, body, at = await harness.credentials.source("hmac"), event(), time.time()
    async with Harness.start(harness.dsn, vault=harness.vault) as other:
        posts = [post_signed(gateway, source, body, at=at) for gateway in (harness, other) for _ in range(30)]
        named = [post_signed(gateway, source, body, ("Idempotency-Key", "k"), at=at) for gateway in (harness, other)]
        replies = await asyncio.gather(*posts, *named)
    assert await harness.count("journal") == 1
    assert len({reply.body for reply in replies if reply.status == 202}) == 1


async def test_rejected_signed_request_stores_nothing(harness: Harness) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    assert status_and_code(await post_signed(harness, source, b"{}")) == (400, "type_missing")
    assert await harness.stored_nothing()
    assert await harness.count("signed_requests") == 0


async def test_previous_secret_works_until_overlap_ends(harness: Harness) -> None:
    await create_admin_key(harness)
    first = await harness.credentials.source("hmac", name="billing")
    async with Harness.start(harness.dsn, vault=harness.vault) as other:
        assert (await post_signed(other, first, event(n=1))).status == 202
        second = await harness.credentials.rotate(first)
        for number, secret in enumerate([first, second]):
            assert (await post_signed(other, secret, event(n=f"both {number}"))).status == 202
        third = await harness.credentials.rotate(second, overlap_seconds=0.0)
        assert status_and_code(await post_signed(other, first, event(n=2))) == (401, "signature_invalid")
        assert status_and_code(await post_signed(other, second, event(n=3))) == (401, "signature_invalid")
        assert (await post_signed(other, third, event(n=4))).status == 202


@pytest.mark.parametrize(("method", "code"), [("bearer", "credential_invalid"), ("hmac", "signature_invalid")])
async def test_expired_secret_is_rejected_despite_cache(harness: Harness, method: str, code: str) -> None:
    """Expiry changes nothing in the database, so no version change invalidates the gateway's cache."""
    ahead = [0.0]
    runtime = replace(real_runtime(), monotonic=lambda: time.monotonic() + ahead[0])
    await create_admin_key(harness)
    first = await harness.credentials.source(method, name="billing")
    await harness.credentials.rotate(first, overlap_seconds=3600.0)

    async def post(number: int) -> Reply:
        auth_headers = (
            [bearer(first.secret)]
            if method == "bearer"
            else signature_headers("billing", first.secret, event(n=number))
        )
        return await gateway.post(event(n=number), *auth_headers)

    async with Harness.start(harness.dsn, vault=harness.vault, runtime=runtime) as gateway:
        assert [(await post(number)).status for number in range(2)] == [202, 202]
        ahead[0] = 3601.0
        assert status_and_code(await post(2)) == (401, code)


async def test_rotation_under_load_rejects_no_valid_secret(harness: Harness) -> None:
    """Half of the senders switch immediately, and the others just before the next rotation."""
    await create_admin_key(harness)
    source = await harness.credentials.source("bearer", name="billing")
    stop, secrets, done = asyncio.Event(), [source.secret] * 4, [0] * 4

    async def load(gateway: Harness, number: int) -> set[int]:
        statuses = set()
        while not stop.is_set():
            statuses.add((await gateway.post(event(n=number), bearer(secrets[number]))).status)
            done[number] += 1
        return statuses

    async def until_progress() -> None:
        before = list(done)

        async def all_progressed() -> bool:
            return all(now >= then + 3 for now, then in zip(done, before, strict=True))

        await eventually(all_progressed, 30.0, "every sender got several responses")

    async with Harness.start(harness.dsn, vault=harness.vault) as other:
        senders = [asyncio.create_task(load(gateway, n)) for n, gateway in enumerate([harness, other] * 2)]
        for _ in range(2):
            source = await harness.credentials.rotate(source)
            secrets[:2] = [source.secret] * 2
            await until_progress()
            secrets[2:] = [source.secret] * 2
            await until_progress()
        stop.set()
        assert await asyncio.gather(*senders) == [{202}] * 4


async def test_source_with_two_methods_requires_both(harness: Harness) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("bearer", "hmac", name="billing")
    key = await harness.credentials.key("ingest", source="billing")
    body = event()
    signature = signature_headers("billing", source.secret, body)
    for headers in ([bearer(key.secret)], signature, []):
        assert status_and_code(await harness.post(body, *headers)) == (401, "credential_missing")
    other = await harness.credentials.key("ingest")
    for secret in (source.secret, other.secret, "unknown-token"):
        assert status_and_code(await harness.post(body, bearer(secret), *signature)) == (401, "credential_invalid")
    assert await harness.stored_nothing()
    assert (await harness.post(body, bearer(key.secret), *signature)).status == 202


async def test_idempotency_keys_are_per_tenant(harness: Harness) -> None:
    """Another tenant's key is independent, whether or not the body is the same."""
    await create_admin_key(harness)
    await harness.credentials.tenant(B)
    ours, theirs = await harness.credentials.key("ingest"), await harness.credentials.key("ingest", tenant=B)
    named = ("Idempotency-Key", "K")
    first = await harness.post(event(n=1), named, bearer(ours.secret))
    second = await harness.post(event(n=1), named, bearer(theirs.secret))
    assert first.json()["receipt_id"] != second.json()["receipt_id"]
    assert status_and_code(await harness.post(event(n=2), named, bearer(ours.secret))) == (
        409,
        "idempotency_key_reused",
    )
    assert (await harness.post(event(n=1), named, bearer(theirs.secret))).body == second.body
    assert {tenant for tenant, _ in await stored_senders(harness)} == {A, B}


async def test_only_operator_can_send_for_another_tenant(harness: Harness) -> None:
    operator, admin = await harness.credentials.key("operator"), await create_admin_key(harness)
    await harness.credentials.tenant(B)
    for_b = ("Relay-Tenant", B)
    assert (await harness.post(event(), bearer(operator.secret), for_b)).status == 202
    assert (await harness.post(event(), bearer(admin.secret), ("Relay-Tenant", A))).status == 202
    assert status_and_code(await harness.post(event(), bearer(admin.secret), for_b)) == (403, "scope_missing")
    unknown_tenant = ("Relay-Tenant", "acct_missing")
    assert status_and_code(await harness.post(event(), bearer(operator.secret), unknown_tenant)) == (
        403,
        "scope_missing",
    )
    assert sorted(tenant for tenant, _ in await stored_senders(harness)) == [B, A]


async def test_operator_and_tenant_key_with_same_name_are_distinct(harness: Harness) -> None:
    operator, name = await harness.credentials.key("operator", name="ops"), ("Idempotency-Key", "k")
    await harness.credentials.tenant(B)
    namesake = await harness.credentials.key("ingest", tenant=B, name="ops")
    theirs = await harness.post(event(n=1), bearer(namesake.secret), name)
    ours = await harness.post(event(n=2), bearer(operator.secret), ("Relay-Tenant", B), name)
    assert (theirs.status, ours.status) == (202, 202)
    assert await stored_senders(harness) == [(B, "key:ops"), (B, "operator:ops")]
    # The same holds with a stale credential cache. In its own tenant, the operator sends as an ordinary key.
    await harness.credentials.key("read")
    again = await harness.post(event(n=2), bearer(operator.secret), ("Relay-Tenant", B), name)
    assert again.body == ours.body
    assert (await harness.post(event(n=3), bearer(operator.secret))).status == 202
    assert set(await stored_senders(harness)) == {(B, "key:ops"), (B, "operator:ops"), (A, "key:ops")}


async def test_operator_can_send_for_new_tenant_despite_stale_cache(
    harness: Harness,
) -> None:
    operator = await harness.credentials.key("operator")
    assert (await harness.post(event(), bearer(operator.secret))).status == 202
    await harness.credentials.tenant(B)
    assert (await harness.post(event(), bearer(operator.secret), ("Relay-Tenant", B))).status == 202
    assert [tenant for tenant, _ in await stored_senders(harness)] == [A, B]


async def test_removed_tenant_is_rejected_despite_stale_cache(harness: Harness) -> None:
    operator = await harness.credentials.key("operator")
    await harness.credentials.tenant(B)
    for_b = ("Relay-Tenant", B)
    assert (await harness.post(event(), bearer(operator.secret), for_b)).status == 202
    await harness.credentials.issuer.remove_tenant(B, credentials_version=await harness.credentials.version())
    assert status_and_code(await harness.post(event(), bearer(operator.secret), for_b)) == (401, "credential_invalid")
    assert status_and_code(await harness.post(event(), bearer(operator.secret), for_b)) == (403, "scope_missing")
    assert await harness.count("journal") == 1


async def test_events_route_only_to_own_tenants_endpoints(harness: Harness) -> None:
    await harness.subscribe("*")
    await create_admin_key(harness)
    await harness.credentials.tenant(B)
    theirs = await harness.credentials.key("ingest", tenant=B)
    assert (await harness.post(event(), bearer(theirs.secret))).json()["deliveries"] == []


async def test_malformed_bearer_token_is_invalid(harness: Harness) -> None:
    await create_admin_key(harness)
    headers = [
        "Bearer",
        "Bearer ",
        "Bearer a b",
        "Bearer a, Bearer b",
        "bearer é",
        "Bearer " + "x" * 10_000,
        "Bearer unknown-token",
    ]
    for header in headers:
        reply = await harness.post(event(), ("Authorization", header))
        assert status_and_code(reply) == (401, "credential_invalid"), header[:40]
        assert reply.headers["www-authenticate"] == 'Bearer realm="relay", error="invalid_token"'


async def test_other_auth_scheme_counts_as_missing(harness: Harness) -> None:
    await create_admin_key(harness)
    headers = ["Basic YTpi", "Digest x", ""]
    for header in headers:
        reply = await harness.post(event(), ("Authorization", header))
        assert status_and_code(reply) == (401, "credential_missing"), header[:40]
        assert reply.headers["www-authenticate"] == 'Bearer realm="relay"'


async def test_unknown_source_and_bad_signature_get_same_error(harness: Harness) -> None:
    await create_admin_key(harness)
    source = await harness.credentials.source("hmac")
    by_bearer = await harness.credentials.source("bearer")
    unknown = IssuedCredential(source.id, "unknown", "x" * 48)
    replies = [await post_signed(harness, signer, event(), secret="y" * 48) for signer in (source, by_bearer, unknown)]
    assert len({reply.body for reply in replies}) == 1
    assert status_and_code(replies[0]) == (401, "signature_invalid")


async def test_database_outage_returns_503(harness: Harness) -> None:
    key = await create_admin_key(harness)
    assert (await harness.post(event(), bearer(key.secret))).status == 202
    await harness.database.close()
    assert status_and_code(await harness.post(event(), bearer("unknown"))) == (503, "database_unavailable")


async def test_flood_of_bad_keys_causes_few_queries(harness: Harness) -> None:
    """Only one credential query runs at a time, however many bad keys arrive."""
    await create_admin_key(harness)
    reads = 0
    cache = harness.gateway.credential_cache
    read = cache._load

    async def counted() -> object:
        nonlocal reads
        reads += 1
        return await read()

    cache._load = counted  # type: ignore[assignment] # wraps the loader to count its calls
    replies = await asyncio.gather(*(harness.post(event(), bearer(f"forged-{n}")) for n in range(300)))
    assert {status_and_code(reply) for reply in replies} == {(401, "credential_invalid")}
    assert reads < 30
    assert json.loads(replies[0].body)["detail"]
