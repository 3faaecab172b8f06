"""A source's new secret retries its kept requests, however it is set."""

from dataclasses import replace

import pytest

from relay.domain.vendors.options import SCHEME_OPTIONS
from tests.gateway.api.harness import DEADLINE
from tests.services.endpoints.editing import destination
from tests.services.sources.management import SOURCES, authenticate, create_source
from tests.services.sources.rejections import mistyped, retry, send, shown_once
from tests.services.sources.vendor_sources import rotate, secrets, sql
from tests.support.installation import eventually
from tests.support.vendor_requests import HMAC_OPTIONS, source_fields, vendor_secret

URL = "https://example.com/hooks"
RIGHT, WRONG, OTHER = vendor_secret("github"), vendor_secret("github", "wrong"), vendor_secret("github", "other")


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def by_update(harness, source, secret, **fields):
    return await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"secret": secret, **fields})


async def by_rotation(harness, source, secret):
    return await rotate(harness, source, secret=secret)


async def by_apply(harness, source, secret, **fields):
    config = {"sources": {source["name"]: {"secret": secret, **fields}}}
    return await harness.send("POST", "/v1/config/apply", {"config": config})


async def payloads(harness):
    return await sql(harness, "select coalesce(array_agg(payload order by number), '{}') from journal")


@pytest.mark.parametrize("set_secret", [by_update, by_rotation, by_apply])
async def test_the_right_secret_accepts_the_authentic_requests_and_ends_the_wrong_one(harness, set_secret):
    source = await mistyped(harness, forward_to=URL)
    assert await send(harness, source, b"[0]", secret=OTHER) == 401
    for body in (b"[1]", b"[2]"):
        assert await send(harness, source, body) == 401

    reply = await set_secret(harness, source, RIGHT)

    assert reply.status == 200
    assert "--retry" not in str(reply.json()["warnings"])
    assert await payloads(harness) == [b"[1]", b"[2]"]
    assert await harness.count("deliveries") == 2
    assert await harness.count("rejections") == 1
    assert await secrets(harness, source) == [RIGHT]
    handler = await destination(harness, source["endpoint"])
    assert (handler.secret.expose(), handler.previous_secret) == (RIGHT, None)


@pytest.mark.parametrize("set_secret", [by_update, by_apply])
async def test_a_handler_that_comes_with_the_first_secret_gets_the_kept_requests(harness, set_secret):
    source = await create_source(harness, provider="github")
    assert await send(harness, source) == 503
    assert (await set_secret(harness, source, RIGHT, forward_to=URL)).status == 200
    assert await sql(harness, "select count(*) from deliveries where endpoint_id is not null") == 1


@pytest.mark.parametrize("set_secret", [by_rotation, by_apply])
async def test_a_secret_that_has_accepted_a_request_keeps_its_overlap(harness, set_secret):
    source = await mistyped(harness)
    assert await send(harness, source, b"[1]", secret=WRONG) == 200
    await shown_once(harness, source, "last_event")
    assert await send(harness, source, b"[2]") == 401
    await set_secret(harness, source, RIGHT)
    assert await payloads(harness) == [b"[1]", b"[2]"]
    assert await secrets(harness, source) == [RIGHT, WRONG]


@pytest.mark.parametrize("set_secret", [by_rotation, by_apply])
async def test_a_secret_keeps_its_overlap_if_the_new_one_verifies_nothing(harness, set_secret):
    source = await mistyped(harness)
    assert await send(harness, source) == 401
    await set_secret(harness, source, OTHER)
    assert await payloads(harness) == []
    assert await secrets(harness, source) == [OTHER, WRONG]


async def test_a_dry_run_retries_nothing(harness):
    source = await mistyped(harness)
    await send(harness, source)
    config = {"sources": {source["name"]: {"secret": RIGHT}}}
    assert (await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run": True})).status == 200
    assert await sql(harness, "select count(*) from rejections where retried_at is null") == 1


async def test_a_retry_that_runs_out_of_time_names_the_command(harness):
    source = await mistyped(harness)
    for body in (b"[1]", b"[2]", b"[3]"):
        await send(harness, source, body)
    harness.api.state.deps = replace(harness.api.state.deps, rejection_retry_seconds=0)
    reply = await by_update(harness, source, RIGHT)
    assert f"relay sources rejections {source['name']} --retry" in str(reply.json()["warnings"])
    assert await retry(harness, source) == {"accepted": 1}


@pytest.mark.parametrize("set_secret", [by_update, by_rotation])
async def test_the_response_counts_the_retried_requests(harness, set_secret):
    source = await mistyped(harness)
    for body, secret in ((b"[0]", OTHER), (b"[1]", RIGHT), (b"[2]", RIGHT)):
        assert await send(harness, source, body, secret=secret) == 401
    retried = (await set_secret(harness, source, RIGHT)).json()["retried"]
    assert (retried["accepted"], retried["rejected"]) == (2, 1)


@pytest.mark.parametrize("applies", [False, True])
@pytest.mark.parametrize(("option", "provider"), SCHEME_OPTIONS.items())
async def test_a_corrected_scheme_retries_the_kept_requests(harness, option, provider, applies):
    fields = source_fields(provider)
    right = {"hmac": HMAC_OPTIONS, "secret_header": "X-Key"}[option]
    wrong = {"hmac": HMAC_OPTIONS | {"header": "X-Typo"}, "secret_header": "X-Typo"}[option]
    source = await create_source(harness, **fields | {option: wrong})
    # The request has both a signature and the secret in a header.
    assert await send(harness, source | {"provider": "hmac"}, b"[1]", headers={"X-Key": fields["secret"]}) == 401
    assert await harness.count("rejections") == 1

    if applies:
        config = {"sources": {source["name"]: {option: right}}}
        assert len((await harness.send("POST", "/v1/config/apply", {"config": config})).json()["notes"]) == 1
    else:
        reply = await harness.send("PATCH", f"{SOURCES}/{source['id']}", {option: right})
        assert reply.json()["retried"]["accepted"] == 1
    assert await payloads(harness) == [b"[1]"]


@pytest.mark.parametrize("set_secret", [by_rotation, by_apply])
@pytest.mark.parametrize("used", [OTHER, WRONG], ids=["old", "new"])
async def test_a_second_rotation_keeps_the_secret_that_is_in_use(harness, set_secret, used):
    source = await mistyped(harness, secret=OTHER, forward_to=URL)
    await set_secret(harness, source, WRONG)
    assert await send(harness, source, b"[1]", secret=used) == 200
    await shown_once(harness, source, "last_event")

    await set_secret(harness, source, RIGHT)

    assert await secrets(harness, source) == [RIGHT, used]
    handler = await destination(harness, source["endpoint"])
    assert (handler.secret.expose(), handler.previous_secret.expose()) == (RIGHT, used)


async def test_a_secret_that_verified_a_handshake_is_in_use(harness):
    old, new, newest = (vendor_secret("slack", name) for name in ("old", "new", "newest"))
    source = await mistyped(harness, "slack", secret=old)
    await by_rotation(harness, source, new)
    assert await send(harness, source, b'{"type": "url_verification", "challenge": "c"}', secret=new) == 200
    await eventually(
        lambda: sql(harness, "select unused_secret_id is null from sources where provider = 'slack'"),
        DEADLINE,
        "its use",
    )
    await by_rotation(harness, source, newest)
    assert await secrets(harness, source) == [newest, new]


async def test_undoing_a_mistyped_rotation_drops_the_typo(harness):
    source = await mistyped(harness, secret=RIGHT)
    await by_rotation(harness, source, WRONG)
    await by_rotation(harness, source, RIGHT)
    assert await secrets(harness, source) == [RIGHT]
