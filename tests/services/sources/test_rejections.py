"""A vendor source keeps the requests that fail verification, and a retry turns the authentic ones into events."""

import asyncio
import gzip
import json
import time
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain import ids
from relay.domain.auth.vendor_sources import NotKept
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.vendors.rejections import MAX_COUNT, MAX_DAYS
from relay.store.encryption.vault import Vault, new_key
from relay.store.erasure.expiry import PayloadExpiry
from relay.store.maintenance.retention import Retention
from relay.store.sources.rejections import START, RejectionStore
from tests.gateway.api.harness import DEADLINE
from tests.services.sources.management import SOURCES, authenticate, create_source, patch
from tests.services.sources.rejections import NO_RESULTS, fix, mistyped, retry, send, shown_once
from tests.services.sources.vendor_sources import get, rotate, sql
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.installation import eventually
from tests.support.latest_only import LatestOnly
from tests.support.vendor_requests import SAMPLE_TYPES, source_fields, vendor_secret

TENANT = "/v1/tenants/acct_default"


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def listed(harness, source):
    return (await harness.get(f"{SOURCES}/{source['id']}/rejections")).json()


async def payloads(harness):
    return await sql(harness, "select coalesce(array_agg(payload order by number), '{}') from journal")


async def stored(harness):
    """Return the number of rejections, after checking that each has one key."""
    count = await sql(harness, "select count(*) from rejections")
    keys = (
        "select count(*) from secrets"
        " where created_at = 'infinity' and id not in (select revocations_id(id) from sources)"
    )
    assert await sql(harness, keys) == count
    return count


@pytest.mark.parametrize("provider", sorted(SAMPLE_TYPES.keys() - {"token"}))
async def test_a_retry_accepts_every_providers_event_after_the_fix(harness, provider):
    source = await mistyped(harness, provider)
    assert await send(harness, source, query="?order=7") == 401
    assert await retry(harness, source) == {"rejected": 1}
    await fix(harness, source)
    assert await retry(harness, source) == {"accepted": 1}
    assert await sql(harness, "select type from journal") == SAMPLE_TYPES[provider]
    assert "order=7" in await sql(harness, "select forwarded::text from journal")
    assert await stored(harness) == 0


async def test_a_request_before_the_secret_is_verified_as_of_its_arrival(harness):
    source = await create_source(harness, provider="stripe")
    assert await send(harness, source, b"[1]", timestamp=time.time() - 3600) == 503
    await sql(harness, "update rejections set received_at = received_at - interval '1 hour'")
    assert await send(harness, source, b"[2]", timestamp=time.time() - 3600) == 503
    await rotate(harness, source, secret=vendor_secret("stripe"))
    assert await payloads(harness) == [b"[1]"]
    assert [each["cause"] for each in (await listed(harness, source))["data"]] == ["timestamp_stale"]


async def test_a_retried_request_replaces_no_newer_event(harness):
    latest = await LatestOnly.create(harness, event_types=["github.*"])
    source = await mistyped(harness, ordering_key_from="body:id")
    assert await send(harness, source, b'{"id": "k", "n": 1}', event_id="old") == 401
    await fix(harness, source)
    for name in ("newer", "newest"):
        assert await send(harness, source, b'{"id": "k", "n": "%s"}' % name.encode(), event_id=name) == 200
    assert await retry(harness, source) == {"accepted": 1}
    assert await latest.drain() == ["newest"]


async def test_redeliveries_and_handshakes_add_no_event(harness):
    source = await mistyped(harness, "slack")
    handshake = json.dumps({"type": "url_verification", "challenge": "a"}).encode()
    for body, event_id in ((handshake, None), (None, "a"), (None, "a"), (None, "b")):
        assert await send(harness, source, body, event_id=event_id) == 401
    await fix(harness, source)
    assert await send(harness, source, event_id="b") == 200
    assert await retry(harness, source) == {"accepted": 1, "duplicates": 1, "handshakes": 1}
    assert await send(harness, source, event_id="a") == 200
    assert len(await payloads(harness)) == 2


async def test_events_without_ids_arrive_once_and_in_order_despite_a_crash_and_concurrent_retries(harness):
    source, bodies = await mistyped(harness, "stripe"), [b"[%d]" % each for each in range(8)]
    for body in bodies:
        await send(harness, source, body)
    await fix(harness, source)
    deps, source_id = harness.api.state.deps, ids.parse(ids.SOURCE, source["id"])
    verify = await deps.retrier.for_source(source_id, "")

    async def crash(*arguments):
        await verify(*arguments)
        raise RuntimeError("crash")

    with pytest.raises(RuntimeError, match="crash"):
        await deps.rejections.retry_next(
            await harness.credentials.sources.source("acct_default", source_id), START, crash
        )
    results = await asyncio.gather(retry(harness, source), retry(harness, source))
    assert [sum(each.get(name, 0) for each in results) for name in NO_RESULTS] == [7, 1, 0, 0]
    assert await payloads(harness) == bodies


@pytest.mark.parametrize("authentic", range(3))
async def test_repeats_are_stored_once_and_forged_copies_hide_nothing(harness, authentic):
    source, body = await mistyped(harness, "stripe"), b'{"id": "1"}'
    await send(harness, source, body, secret="whsec_early")
    await sql(harness, "update rejections set received_at = received_at - interval '8 days'")
    for copy in range(3):
        secret = None if copy == authentic else "whsec_forged"
        assert await send(harness, source, body, secret=secret, timestamp=time.time() - copy) == 401
    assert await Retention(harness.database).prune_rejections(MAX_DAYS, batch=10) == 0
    assert [each["cause"] for each in (await listed(harness, source))["data"]] == ["signature_mismatch"]
    assert await retry(harness, source) == {"rejected": 1}
    await fix(harness, source)
    assert await retry(harness, source) == {"accepted": 1}
    assert (await payloads(harness), await stored(harness)) == ([body], 0)


async def test_forged_copies_that_fill_a_rejection_leave_room_for_the_authentic_one(harness):
    source = await mistyped(harness, "stripe", max_payload_bytes=25 * 2**20)
    for secret in ("whsec_a", "whsec_b", "whsec_c", None):
        await send(harness, source, gzip.compress(b"[]", mtime=0), secret=secret, headers={"content-encoding": "gzip"})
    await fix(harness, source)
    assert await retry(harness, source) == {"accepted": 1, "rejected": 1}


async def send_as_postmark(harness, source, query="", serial="1"):
    """Send a message that has no ID, with the credentials `a:b`."""
    path = source["ingest_url"][source["ingest_url"].index("/in/") :] + query
    await call(harness.app, "POST", path, headers=[("authorization", "Basic YTpi"), ("x-serial", serial)], body=b"{}")


async def test_copies_without_an_id_become_one_event_even_if_an_older_release_stored_some(harness):
    source = await create_source(harness, provider="postmark", secret="a:wrong")
    for _ in range(2):
        await send_as_postmark(harness, source)
        await sql(harness, "update rejections set fingerprint = null")
    await asyncio.gather(*[send_as_postmark(harness, source) for _ in range(4)])
    await patch(harness, source, secret="a:b")
    assert (await payloads(harness), await stored(harness)) == ([b"{}"], 0)


async def test_identical_copies_rewrite_their_row_once_a_minute(harness):
    source = await create_source(harness, provider="postmark", secret="a:wrong")
    for _ in range(2):
        await send_as_postmark(harness, source)
    for age, is_rewritten in ((timedelta(), False), (timedelta(minutes=2), True)):
        ((version,),) = await harness.sql(
            "update rejections set repeated_at = now() - $1::interval returning xmin", age
        )
        await send_as_postmark(harness, source)
        assert (await sql(harness, "select xmin from rejections") != version) is is_rewritten


async def test_events_with_the_same_body_stay_apart(harness):
    source = await create_source(harness, provider="postmark", secret="a:wrong")
    for query, serial in (("", "1"), ("", "2"), ("", "1"), ("?a", "3")):
        await send_as_postmark(harness, source, query, serial)
    assert await stored(harness) == 2
    await patch(harness, source, id_from="header:x-serial")
    await patch(harness, source, secret="a:b")
    assert await payloads(harness) == [b"{}"] * 3


async def test_an_erasure_finds_the_repeats_of_a_request_that_had_no_subject(harness):
    source, body = await mistyped(harness, "stripe"), b'{"user": "ada"}'
    await send(harness, source, body, secret="whsec_forged")
    await patch(harness, source, subject_from="body:user")
    for _ in range(2):
        await send(harness, source, body)
    await harness.send("POST", "/v1/erasures", {"subject": "ada"})
    await fix(harness, source)
    assert await retry(harness, source) == {"rejected": 1}


async def test_a_retry_reports_the_requests_that_were_not_kept(harness):
    source, now = await mistyped(harness), datetime.now(UTC)
    await harness.credentials.sources.record_activity([(ids.parse(ids.SOURCE, source["id"]), NotKept(38, now, now))])
    assert (await harness.send("POST", f"{SOURCES}/{source['id']}/rejections/retry")).json()["not_kept"]["count"] == 38


async def test_a_retry_that_runs_out_of_time_continues_at_its_cursor(harness):
    source = await mistyped(harness)
    for secret in ("forged", None):
        await send(harness, source, secret=secret)
    await fix(harness, source)
    harness.api.state.deps = replace(harness.api.state.deps, rejection_retry_seconds=0)
    path = f"{SOURCES}/{source['id']}/rejections/retry"
    first = (await harness.send("POST", path)).json()
    second = (await harness.send("POST", f"{path}?cursor={first['next_cursor']}")).json()
    assert [(each["rejected"], each["accepted"]) for each in (first, second)] == [(1, 0), (0, 1)]


async def test_only_sources_with_the_option_keep_requests_and_it_is_no_stored_option(harness):
    source = await mistyped(harness)
    assert source["keep_rejected"] is True
    assert (await patch(harness, source, keep_rejected=False))["keep_rejected"] is False
    assert (await patch(harness, source, type_prefix=None))["keep_rejected"] is False
    assert (await send(harness, source), await stored(harness)) == (401, 0)
    assert (await patch(harness, source, keep_rejected=None))["keep_rejected"] is True
    assert (await send(harness, source), await stored(harness)) == (401, 1)
    assert await sql(harness, "select options::text from sources where provider is not null") == "{}"


async def test_a_request_is_encrypted_and_needs_the_right_scope(harness):
    source = await mistyped(harness)
    await send(harness, source, b'{"card": "4242-4242"}', "?4242-4242", headers={"x-note": "4242-4242"})
    assert b"4242-4242" not in await sql(harness, "select request from rejections")
    path = f"{SOURCES}/{source['id']}/rejections"
    for scope, statuses in (("read", [200, 403, 403]), ("support", [200, 200, 403]), ("admin", [200, 200, 204])):
        harness.default_headers[:] = [bearer((await harness.credentials.key(scope)).secret)]
        replies = [await harness.send(*each) for each in (("GET", path), ("POST", f"{path}/retry"), ("DELETE", path))]
        assert [each.status for each in replies] == statuses
        assert b"4242-4242" not in replies[0].body
    assert await stored(harness) == 0


async def test_a_request_whose_key_is_missing_stays(harness):
    source = await mistyped(harness)
    await send(harness, source)
    await fix(harness, source)
    other = RejectionStore(harness.database, Vault([new_key()]))
    harness.api.state.deps = replace(harness.api.state.deps, rejections=other)
    assert (await retry(harness, source), await stored(harness)) == ({"rejected": 1}, 1)


async def test_an_erasure_deletes_its_subjects_rejections_and_so_does_the_sources_removal(harness):
    source = await mistyped(harness, subject_from="body:user")
    await send(harness, source, b'{"user": "ada"}')
    await send(harness, source, gzip.compress(b'{"user": "ada"}'), headers={"content-encoding": "gzip"})
    await send(harness, source, b'{"user": "bob"}')
    await send(harness, source, b'{"user": "cyd"}')
    await harness.send("POST", "/v1/erasures", {"subject": "ada"})
    assert await stored(harness) == 2
    await harness.send("POST", "/v1/erasures?tenant=*", {"subject": "bob"})
    assert await stored(harness) == 1
    await harness.send("DELETE", f"{SOURCES}/{source['id']}")
    assert await stored(harness) == 0


async def test_a_kept_request_counts_as_a_match_for_an_operators_erasure(harness):
    await send(harness, await mistyped(harness, subject_from="body:user"), b'{"user": "ada"}')
    await harness.send("POST", "/v1/tenants", {"id": "acct_other", "name": "Other"})
    for tenant, status, left in (("acct_other", 400, 1), ("acct_default", 202, 0)):
        harness.default_headers[:] = [bearer((await harness.credentials.key("operator", tenant=tenant)).secret)]
        reply = await harness.send("POST", "/v1/erasures", {"subject": "ada"})
        assert (reply.status, await stored(harness)) == (status, left)


async def test_rejections_expire_by_age_and_by_payload_retention(harness):
    source, retention = await mistyped(harness), Retention(harness.database)
    for _ in range(3):
        await send(harness, source)
        await sql(harness, "update rejections set received_at = received_at - interval '3 days'")
    await retention.prune_secrets(grace_seconds=0, batch=10)
    assert ((await listed(harness, source))["total"], await retention.prune_rejections(MAX_DAYS, batch=10)) == (2, 1)
    await harness.send("PATCH", TENANT, {"payload_retention_seconds": 4 * 86_400})
    assert (await retry(harness, source), await retention.prune_rejections(MAX_DAYS, batch=10)) == ({"rejected": 1}, 1)
    await sql(harness, "update sources set removed_at = now() where provider is not null")
    assert (await retention.prune_rejections(MAX_DAYS, batch=10), await stored(harness)) == (1, 0)


async def test_a_deleted_customers_rejections_are_purged(harness, organization):
    harness.default_headers.append(("relay-tenant", "ada"))
    source = await mistyped(harness)
    assert (await send(harness, source), await stored(harness)) == (401, 1)
    harness.default_headers.pop()
    await harness.send("DELETE", "/v1/tenants/ada")
    while not await sql(harness, "select purge_customer($1, 10)", source["tenant"]):
        pass
    assert await stored(harness) == 0


@pytest.mark.slow
async def test_a_flood_evicts_nothing_and_is_counted(harness):
    source, bodies = await mistyped(harness), [b"[%d]" % each for each in range(20)]
    for body in bodies:
        assert await send(harness, source, body) == 401
    unsigned = [send(harness, source, b"{}", headers={"x-hub-signature-256": ""}) for _ in range(MAX_COUNT // 2)]
    assert set(await asyncio.gather(*unsigned)) == {401}
    assert await send(harness, source, b"[20]") == 401

    async def counted():
        page = await listed(harness, source)
        return page if page["not_kept"] and page["total"] + page["not_kept"]["count"] == 21 + len(unsigned) else None

    assert (await eventually(counted, DEADLINE, "the counts"))["total"] == MAX_COUNT // 2 + 1
    await fix(harness, source)
    assert await retry(harness, source) == {"accepted": 21, "rejected": MAX_COUNT // 2 - 20}
    assert await payloads(harness) == [*bodies, b"[20]"]


async def test_a_redelivery_shows_as_a_duplicate(harness):
    source = await create_source(harness, **source_fields("stripe"))
    for event_type in (b"a", b"b"):
        assert await send(harness, source, b'{"id": "1", "type": "%b"}' % event_type) == 200
    duplicate, event = await shown_once(harness, source, "last_duplicate"), (await get(harness, source))["last_event"]
    assert (event["type"], duplicate["type"], duplicate["receipt_id"]) == ("stripe.a", "stripe.b", event["receipt_id"])
    assert duplicate["warning"] is None


@pytest.mark.parametrize(
    ("history", "is_accepted"),
    [
        ("expire", True),
        ("erase_other_tenant expire", True),
        ("", False),
        ("deliver expire", False),
        ("erase", False),
        ("expire erase", False),
        ("expire erase_subject", False),
    ],
)
async def test_a_redelivery_replaces_only_an_expired_event_that_reached_nobody(harness, history, is_accepted):
    source, body = await create_source(harness, **source_fields("github"), subject_from="body:u"), b'{"u": "ada"}'
    await harness.send("PATCH", TENANT, {"payload_retention_seconds": 60})
    if "deliver" in history:
        await harness.create(source=source["name"])
    await send(harness, source, body, event_id="1")
    receipt = ids.write(ids.RECEIPT, await sql(harness, "select id from receipts"))
    for step in history.split():
        if step == "expire":
            await sql(harness, "update journal set committed_at = committed_at - interval '1 hour'")
            expiry = PayloadExpiry(harness.database, 200)
            while await expiry.take_step():
                pass
            assert await payloads(harness) == [b""]
        elif step == "deliver":
            await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
        elif step == "erase":
            await harness.send("DELETE", f"/v1/receipts/{receipt}/payload")
        elif step == "erase_subject":
            await harness.send("POST", "/v1/erasures", {"subject": "ada"})
        else:
            await harness.send("POST", "/v1/tenants", {"id": "acct_other", "name": "Other"})
            await harness.send("POST", "/v1/erasures?tenant=acct_other", {"subject": "ada"})
    assert await asyncio.gather(*[send(harness, source, body, event_id="1") for _ in range(2)]) == [200, 200]
    assert (await payloads(harness))[1:] == [body] * is_accepted


@pytest.mark.parametrize("is_declared", [True, False])
async def test_a_sources_size_limit_applies_to_its_next_request(harness, is_declared):
    source = await create_source(harness, provider="token")
    path = source["ingest_url"][source["ingest_url"].index("/in/") :]
    for limit, status in ((None, 413), (100_000, 200), (99_999, 413)):
        await patch(harness, source, max_payload_bytes=limit)
        reply = await call(harness.app, "POST", path, body=[b"x" * 50_000] * 2, declared=is_declared)
        assert reply.status == status
