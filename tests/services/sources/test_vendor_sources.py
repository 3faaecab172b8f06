"""Tests for managing vendor sources, and for what a gateway then holds in memory."""

from datetime import UTC, datetime, timedelta
from uuid import uuid4

import pytest

from relay.domain import ids
from relay.domain.auth.credentials import PresentedCredentials
from relay.domain.auth.vendor_sources import MAX_VENDOR_SOURCES, LastEvent, LastRejection
from tests.services.sources.management import (
    SOURCES,
    authenticate,
    create_source,
    error_summary,
    patch,
    post,
    try_patch,
)
from tests.services.sources.vendor_sources import cache, get, loaded, rotate, secrets, sql, token
from tests.support.credentials import bearer

SECRET, NEW_SECRET = ("whsec_" + letter * 32 for letter in "AB")
STRIPE = {"provider": "stripe", "secret": SECRET}
AFTER_OVERLAP = 10**8


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def test_source_is_created_shown_and_removed(harness):
    source = await create_source(harness, **STRIPE)
    assert source.pop("secret") is None
    assert (source["auth"], source["type_prefix"], source["has_secret"]) == ([], "stripe", True)
    assert [await get(harness, source)] == (await harness.send("GET", SOURCES)).json()["data"] == [source]
    assert await secrets(harness, source) == [SECRET]
    assert (await harness.send("DELETE", f"{SOURCES}/{source['id']}")).status == 204
    assert await loaded(harness, source) is None
    assert (await get(harness, source))["code"] == "not_found"


@pytest.mark.parametrize("fields", [STRIPE, {"provider": "token"}])
async def test_secret_and_token_authenticate_nothing_else(harness, fields):
    source = await create_source(harness, **fields)
    assert error_summary(await try_patch(harness, source, auth=["hmac"])) == (422, "invalid", ["/auth"])
    key = await harness.send("POST", "/v1/keys", {"name": "k", "scopes": ["ingest"], "source": "billing"})
    assert error_summary(key) == (422, "invalid", ["/source"])
    for secret in (SECRET, token(source)):
        assert await post(harness, by=secret) == await post(harness, signed_by=secret) == 401


async def test_invalid_fields_are_named(harness):
    await create_source(harness, "taken", auth=["bearer"])
    for fields, pointer in [
        ({}, "/auth"),
        ({**STRIPE, "auth": ["hmac"]}, "/auth"),
        ({**STRIPE, "certificate_subject": "example.com"}, "/certificate_subject"),
        ({**STRIPE, "name": "taken"}, "/name"),
        ({**STRIPE, "secret": "sk_live"}, "/secret"),
        ({**STRIPE, "type_prefix": "relay"}, "/type_prefix"),
        ({**STRIPE, "id_from": "body:\0"}, "/id_from"),
        ({**STRIPE, "forward_headers": ["Cookie"]}, "/forward_headers"),
        ({"provider": "strip"}, "/provider"),
        ({"provider": "token", "secret": SECRET}, "/secret"),
        ({"provider": "hmac"}, "/hmac"),
        ({"provider": "hmac", "hmac": {"header": "X-Mac", "algorithm": "md5"}}, "/hmac/algorithm"),
        ({"auth": ["hmac"], "secret": SECRET}, "/secret"),
        ({"auth": ["hmac"], "type_prefix": "a"}, "/type_prefix"),
    ]:
        reply = await harness.send("POST", SOURCES, {"name": "billing", **fields})
        assert error_summary(reply) == (422, "invalid", [pointer]), fields


async def test_options_change_and_reset_while_the_url_and_secret_stay(harness):
    source = await create_source(harness, provider="hmac", secret=SECRET, hmac={"header": "X-Mac"})
    options = {"type_from": "body:kind", "id_from": "header:X-Id", "forward_headers": ["X-Shop"], "type_prefix": "a"}
    assert await patch(harness, source, **options) == source | options
    assert (await loaded(harness, source)).options.type_prefix == "a"
    assert await patch(harness, source, **dict.fromkeys(options)) == source
    assert error_summary(await try_patch(harness, source, hmac=None)) == (422, "invalid", ["/hmac"])
    assert await secrets(harness, source) == [SECRET]


async def test_secret_is_set_later_rotated_with_an_overlap_and_replaced_without_one(harness):
    source = await create_source(harness, provider="stripe")
    assert (source["has_secret"], await secrets(harness, source)) == (False, [])
    assert error_summary(await rotate(harness, source)) == (422, "invalid", ["/secret"])
    assert error_summary(await rotate(harness, source, secert=SECRET)) == (422, "invalid", ["/secert"])
    assert (await rotate(harness, source, secret=SECRET)).json()["previous_secret_expires_at"] is None
    for _ in range(2):
        rotated = (await rotate(harness, source, secret=NEW_SECRET)).json()
        assert (rotated["ingest_url"], rotated["secret"]) == (source["ingest_url"], "")
    await patch(harness, source, type_prefix="a")
    assert await secrets(harness, source) == [NEW_SECRET, SECRET]
    assert await secrets(harness, source, AFTER_OVERLAP) == [NEW_SECRET]
    await patch(harness, source, secret=NEW_SECRET)
    assert await secrets(harness, source) == [NEW_SECRET]


async def test_rotating_another_source_generates_the_secret(harness):
    path = f"{SOURCES}/{(await create_source(harness, auth=['bearer']))['id']}/rotate"
    assert (await harness.send("POST", path, {"reason": 1})).status == 422
    assert (await harness.send("POST", path, {"secret": "mine"})).json()["secret"].startswith("whsec_")


async def test_token_source_rotates_its_url_with_an_overlap(harness):
    old = await create_source(harness, provider="token")
    new = (await rotate(harness, old)).json()
    assert (await get(harness, old))["ingest_url"] == new["ingest_url"]
    assert (await loaded(harness, old)).name == (await loaded(harness, new, AFTER_OVERLAP)).name == "billing"
    assert await loaded(harness, old, AFTER_OVERLAP) is None


async def test_credentials_stay_out_of_tables_the_audit_log_and_readers_responses(harness):
    by_url = await create_source(harness, provider="token")
    meta = await create_source(harness, "meta", provider="meta", secret=SECRET)
    await patch(harness, meta, secret=NEW_SECRET, type_prefix="a")
    hidden = [SECRET, NEW_SECRET, token(by_url), token((await rotate(harness, by_url)).json())]
    stored = await sql(harness, "select json_agg(s)::text from sources s")
    assert [each for each in hidden if each in stored] == []

    audit = (await harness.send("GET", "/v1/audit")).json()["data"]
    assert [each["action"] for each in audit[:3]] == ["source.rotate", "source.change", "source.create"]
    assert token(meta) not in str(audit)
    harness.default_headers[:] = [bearer((await harness.credentials.key("support")).secret)]
    shown = [*(await harness.send("GET", SOURCES)).json()["data"], await get(harness, by_url)]
    assert [each["ingest_url"] for each in shown] == [meta["ingest_url"], None, None]
    assert [each for each in (*hidden, meta["verify_token"]) if each in str([audit, shown])] == []


async def test_activity_keeps_the_latest_records_and_the_cached_credentials(harness):
    source = await create_source(harness, **STRIPE)
    source_id, receipt_id, at = ids.parse(ids.SOURCE, source["id"]), uuid4(), datetime(2026, 1, 1, tzinfo=UTC)
    record, before = harness.credentials.sources.record_activity, await cache(harness).latest()
    for name, seconds in (("first", -2), ("last", 0), ("late", -1)):
        await record([(source_id, LastEvent(at + timedelta(seconds=seconds), name, receipt_id))])
        await record([(source_id, LastRejection(at + timedelta(seconds=seconds), name, "Why."))])
    shown, time = await get(harness, source), "2026-01-01T00:00:00.000Z"
    assert shown["last_event"] == {"at": time, "type": "last", "receipt_id": ids.write(ids.RECEIPT, receipt_id)}
    assert shown["last_rejection"] == {"at": time, "cause": "last", "detail": "Why."}
    assert await cache(harness).latest() is before


@pytest.mark.parametrize("change", [{"secret": NEW_SECRET}, {"type_prefix": "a"}])
async def test_verified_request_is_outdated_only_by_a_change_to_its_own_source(harness, change):
    source, gateway = await create_source(harness, **STRIPE), cache(harness)
    presented = PresentedCredentials(vendor=(await loaded(harness, source)).revision)
    caller = gateway.identify(await gateway.latest(), presented)
    await create_source(harness, "other", **STRIPE)
    assert gateway.recheck(await gateway.latest(), caller) is None
    await patch(harness, source, **change)
    assert gateway.recheck(await gateway.latest(), caller) is not None


async def test_broken_sources_affect_no_other_and_a_rotation_repairs_a_lost_secret(harness):
    lost = await create_source(harness, "lost", **STRIPE)
    await sql(harness, "update secrets set ciphertext = ciphertext || 'x'::bytea")
    unknown = await create_source(harness, "unknown", **STRIPE)
    await sql(harness, "update sources set provider = 'future' where name = 'unknown'")
    healthy = await create_source(harness, **STRIPE)
    assert [each["has_secret"] for each in (await harness.send("GET", SOURCES)).json()["data"]] == [True, True, False]
    assert (await loaded(harness, unknown)).options is None
    assert (await secrets(harness, lost), await secrets(harness, healthy)) == ([], [SECRET])
    await rotate(harness, lost, secret=SECRET)
    assert await secrets(harness, lost) == [SECRET]


async def test_tenant_has_a_limit_of_vendor_sources(harness):
    await sql(
        harness,
        "insert into sources (id, tenant, name, provider, options, url_token) select gen_random_uuid(),"
        " 'acct_default', n, 'zoom', '{}', n from generate_series(2, $1) n",
        MAX_VENDOR_SOURCES,
    )
    last = await create_source(harness, **STRIPE)
    assert (await harness.send("POST", SOURCES, {"name": "more", **STRIPE})).code == "limit_reached"
    await harness.send("DELETE", f"{SOURCES}/{last['id']}")
    await create_source(harness, **STRIPE)


async def test_expect_every_is_set_kept_and_cleared_without_outdating_requests(harness):
    source = await create_source(harness, **STRIPE, expect_every_seconds=60)
    revision = (await loaded(harness, source)).revision
    assert source["expect_every_seconds"] == 60
    for change, expected in [({"expect_every_seconds": 90 * 86_400}, 90 * 86_400), ({"id_from": None}, 90 * 86_400)]:
        assert (await patch(harness, source, **change))["expect_every_seconds"] == expected
    await patch(harness, source, expect_every_seconds=None)
    assert (await get(harness, source))["expect_every_seconds"] is None
    assert (await loaded(harness, source)).revision == revision
    audited = "select count(*) from audit a where a::text like '%expect_every_seconds%'"
    assert await sql(harness, audited) == 3


async def test_expect_every_needs_a_value_in_range(harness):
    vendor, application = await create_source(harness, **STRIPE), await create_source(harness, "app", auth=["hmac"])
    replies = [await try_patch(harness, vendor, expect_every_seconds=each) for each in (0, 90 * 86_400 + 1, 1.5, "6h")]
    replies.append(await try_patch(harness, application, expect_every_seconds=0))
    replies.append(await harness.send("POST", SOURCES, {"name": "b", "auth": ["hmac"], "expect_every_seconds": 0}))
    assert [error_summary(each) for each in replies] == [(422, "invalid", ["/expect_every_seconds"])] * 6
