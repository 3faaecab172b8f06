"""A restricted key's vendor sources stay within the tenant's rate limit and the operator's size limit."""

import gzip
from dataclasses import replace
from importlib.resources import files
from urllib.parse import urlsplit

import pytest

from tests.services.customers.access import restrict, use_own_key
from tests.support.asgi import call

SOURCES = "/v1/sources"
LARGE = 2 * 1024 * 1024
LIMITED, EXEMPT = [413, 413, 200, 429], [200] * 4


async def create(harness, name="shop", **fields):
    reply = await harness.send("POST", SOURCES, {"name": name, "provider": "token", **fields})
    assert reply.status == 201, reply
    return reply.json()


async def statuses(harness, source):
    """Send a large body, plain and compressed, and then two small ones to a tenant that may post one event."""
    await harness.sql("update tenants set events_per_second = 0.001 where id = $1", source["tenant"])
    path, large = urlsplit(source["ingest_url"]).path, b"x" * LARGE
    requests = [([], large), ([("Content-Encoding", "gzip")], gzip.compress(large)), ([], b"1"), ([], b"2")]
    return [(await call(harness.app, "POST", path, headers=headers, body=body)).status for headers, body in requests]


async def test_limits_follow_the_setting(harness, organization):
    await use_own_key(harness, organization)
    source = await create(harness, max_payload_bytes=LARGE)
    assert source["by_customer"] is True
    organization.act_in()
    for is_restricted in (True, False):
        await restrict(harness, organization.id, is_restricted)
        assert await statuses(harness, source) == (LIMITED if is_restricted else EXEMPT)
        shown = await harness.get(f"{SOURCES}/{source['id']}")
        assert shown.json()["size_limit_bytes"] == (2**20 if is_restricted else LARGE)


@pytest.mark.parametrize(
    ("method", "suffix", "body", "expected"),
    [
        ("POST", "/rejections/retry", {}, EXEMPT),
        ("POST", "/rotate", {}, LIMITED),
        ("PATCH", "", {"type_prefix": "mine", "max_payload_bytes": LARGE}, LIMITED),
    ],
)
async def test_organizations_source_is_exempt_until_the_key_changes_it(
    harness, organization, method, suffix, body, expected
):
    await restrict(harness, organization.id)
    source = await create(harness, tenant="ada", max_payload_bytes=LARGE)
    await use_own_key(harness, organization)
    assert (await harness.send(method, f"{SOURCES}/{source['id']}{suffix}", body)).status == 200
    assert await statuses(harness, source) == expected


@pytest.mark.parametrize("provider", ["token", "github"])
async def test_restricted_key_sees_a_url_only_once_the_limits_apply_to_it(harness, organization, provider):
    await restrict(harness, organization.id)
    source = await create(harness, tenant="ada", provider=provider)
    await use_own_key(harness, organization)
    path = f"{SOURCES}/{source['id']}"
    assert (await harness.get(path)).json()["ingest_url"] is None
    for change in ({}, {"type_prefix": "mine"}):
        shown = (await harness.send("PATCH", path, change)).json()
        assert shown["ingest_url"] == (source["ingest_url"] if shown["by_customer"] else None)
    assert shown["by_customer"]


async def test_key_cannot_borrow_the_name_of_an_exempt_source(harness, organization):
    await restrict(harness, organization.id)
    await create(harness, tenant="ada")
    await use_own_key(harness, organization)
    reply = await harness.send("POST", "/v1/keys", {"name": "own", "source": "shop", "scopes": ["ingest"]})
    assert [each["pointer"] for each in reply.json()["errors"]] == ["/source"]


async def test_rate_limited_events_are_kept_and_a_retry_waits_for_the_limit(harness, organization):
    await restrict(harness, organization.id)
    await use_own_key(harness, organization)
    source = await create(harness)
    assert await statuses(harness, source) == LIMITED
    path, deps = f"{SOURCES}/{source['id']}/rejections", harness.api.state.deps
    assert [each["cause"] for each in (await harness.get(path)).json()["data"]] == ["rate_limited"]

    harness.api.state.deps = replace(deps, rejection_retry_seconds=0)
    waiting = (await harness.send("POST", f"{path}/retry")).json()
    assert (waiting["accepted"], waiting["rejected"]) == (0, 0)
    await harness.sql("update event_buckets set tokens = 1")
    assert (await harness.send("POST", f"{path}/retry?cursor={waiting['next_cursor']}")).json()["accepted"] == 1
    payloads = await harness.sql("select payload from journal where source = 'shop' order by number")
    assert [row["payload"] for row in payloads] == [b"1", b"2"]


async def test_restricted_key_can_only_lower_the_size_limit(harness, organization):
    await restrict(harness, organization.id)
    await use_own_key(harness, organization)
    source = await create(harness, max_payload_bytes=1)
    created = await harness.send("POST", SOURCES, {"name": "large", "provider": "token", "max_payload_bytes": LARGE})
    changed = await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"max_payload_bytes": LARGE})
    assert (created.code, changed.code) == ("invalid", "invalid")
    assert (await call(harness.app, "POST", urlsplit(source["ingest_url"]).path, body=b"12")).status == 413
    assert await statuses(harness, source) == LIMITED


async def test_upgrade_finds_the_sources_that_a_key_configured(harness, organization):
    await create(harness, "organizations")
    await create(harness, "given", tenant="ada")
    changed = await create(harness, "changed", tenant="ada")
    await use_own_key(harness, organization)
    await create(harness, "own")
    await harness.send("PATCH", f"{SOURCES}/{changed['id']}", {"max_payload_bytes": LARGE})
    await harness.sql("update sources set by_customer = false")
    (backfill,) = files("relay.store").joinpath("migrations").glob("*_mark_customer_sources.backfill.sql")
    await harness.sql(backfill.read_text(), None)
    assert {row["name"] for row in await harness.sql("select name from sources where by_customer")} == {
        "own",
        "changed",
    }
