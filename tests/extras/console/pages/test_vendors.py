"""Test the forms of vendor sources, and who can see their pages."""

import json
import re
from uuid import uuid4

import pytest

from relay.domain.vendors.providers import PROVIDERS
from relay.services.sources.forwarding import FORMER_HANDLER
from tests.gateway.api.harness import URL
from tests.support.asgi import call
from tests.support.vendor_requests import signed_request

SOURCES = "/console/settings/sources"


@pytest.fixture
async def browser(harness):
    admin = harness.browser()
    await admin.sign_in((await harness.relay.credentials.key("admin")).secret)
    return admin


async def create(browser, provider, **fields):
    path = f"{SOURCES}/new/{provider}"
    assert (await browser.get(path)).status == 200
    created = await browser.post(path, {"name": provider, **fields})
    assert created.status == 303, created.text
    return created.location.removesuffix("/setup")


async def test_every_provider_explains_its_url_and_is_flagged_until_it_has_a_secret(browser):
    for name, provider in PROVIDERS.items():
        page = await browser.get(await create(browser, name, hmac_header="X-Signature") + "/setup")
        assert provider.url_help in page.text
        assert ("verify-token" in page.values("id")) == (name == "meta")
    statuses = (await browser.get(SOURCES)).values("data-status")
    assert sorted(statuses) == ["incomplete"] * (len(PROVIDERS) - 1) + ["unsubscribed"]


async def test_a_rejected_secret_is_not_shown_again(browser):
    source = await create(browser, "stripe")
    for path in (f"{source}/secret", f"{source}/setup"):
        page = await browser.post(path, {"step": "secret", "secret": "sk_live_mistake"})
        assert (page.status, "secret-error" in page.values("id")) == (422, True)
        assert "sk_live_mistake" not in page.markup


async def test_secret_that_never_verified_a_request_is_revoked_by_default(harness, browser):
    path = await create(browser, "github", secret="wrong")
    assert 'name="revoke" checked' in (await browser.get(path)).markup
    await harness.relay.sql(
        "update sources set last_event = jsonb_build_object('at', now(), 'type', 'push', 'receipt_id', $1::uuid)",
        uuid4(),
    )
    assert 'name="revoke">' in (await browser.get(path)).markup


async def test_only_a_rotation_without_revoking_keeps_the_previous_secret(browser):
    path = await create(browser, "github")
    for fields, overlaps in (
        ({"secret": "a"}, False),
        ({"secret": "b"}, True),
        ({"secret": "c", "revoke": "on"}, False),
    ):
        assert (await browser.post(f"{path}/secret", fields)).status == 303
        assert ("overlap" in (await browser.get(path)).values("data-fact")) == overlaps


@pytest.mark.parametrize(
    ("provider", "first", "second"),
    [
        ("token", {}, {}),
        ("github", {"secret": "a"}, {"secret": "b"}),
        ("github", {"secret": "a", "revoke": "on"}, {"secret": "b", "revoke": "on"}),
    ],
)
async def test_a_stale_form_does_not_replace_the_secret(browser, provider, first, second):
    path = await create(browser, provider)
    seen = (await browser.get(path if provider == "token" else f"{path}/setup")).seen
    assert (await browser.post(f"{path}/secret", {"seen": seen, **first})).status == 303
    current = (await browser.get(path)).seen
    assert (await browser.post(f"{path}/secret", {"seen": seen, **second})).status == 412
    assert (await browser.get(path)).seen == current


@pytest.fixture
async def handled(browser):
    """The page of a GitLab source that has a handler."""
    path = await create(browser, "gitlab")
    await browser.post(f"{path}/secret", {"secret": "test"})
    assert (await browser.post(f"{path}/setup", {"url": URL, "past": "on"})).status == 200
    return path


async def test_each_form_for_a_new_secret_counts_the_waiting_events(harness, browser, handled):
    ((token,),) = await harness.relay.sql("select url_token from sources where provider = 'gitlab'")
    sent = await call(harness.relay.app, "POST", f"/in/{token}", headers=[("x-gitlab-token", "test")], body=b"{}")
    assert sent.status == 200
    for form, fields in (("secret", {}), ("secret", {"revoke": "on"}), ("setup", {"step": "secret"})):
        assert "1 waiting" in (await browser.post(f"{handled}/{form}", {"secret": uuid4().hex, **fields})).text


@pytest.mark.parametrize("fields", [{"auth": "bearer"}, {"auth": "mtls", "certificate_subject": "CN=shop"}])
async def test_application_that_takes_a_vendors_name_reports_the_paused_handler(browser, handled, fields):
    await browser.post(f"{handled}/remove")
    assert FORMER_HANDLER in (await browser.post(SOURCES, {"name": "gitlab", **fields})).text


async def test_rotating_a_token_source_shows_a_new_url(browser):
    path = await create(browser, "token")
    before = (await browser.get(path)).texts('id="ingest-url"')
    await browser.post(f"{path}/secret")
    assert (await browser.get(path)).texts('id="ingest-url"') != before


async def test_options_keep_their_spaces_and_line_breaks(harness, browser):
    path = await create(browser, "hmac", hmac_header="X-Signature", id_from="body:id")
    fields = {"hmac_header": "X-Mac", "hmac_prefix": "HMAC ", "hmac_signed_text": r"v1\n{body}"}
    fields |= {"hmac_separator": "|", "hmac_key_encoding": "hex", "challenge": "query:c"}
    rejected = await browser.post(f"{path}/options", fields | {"hmac_header": "X Mac"})
    assert "hmac_header-error" in rejected.values("id")
    await browser.post(f"{path}/options", fields)
    (row,) = await harness.relay.sql("select options::text from sources where provider = 'hmac'")
    scheme = {
        "header": "X-Mac",
        "prefix": "HMAC ",
        "signed_text": "v1\n{body}",
        "separator": "|",
        "key_encoding": "hex",
    }
    assert json.loads(row[0]) == {"hmac": scheme, "challenge": "query:c"}
    assert set(fields.values()) <= set((await browser.get(path)).values("value"))


async def test_a_number_and_a_switch_are_saved_with_their_types(harness, browser):
    path = await create(browser, "github", max_payload_bytes="2000000", keep_rejected="false", subject_from="body:a")
    (row,) = await harness.relay.sql("select options, keep_rejected from sources where provider = 'github'")
    assert row["keep_rejected"] is False
    saved = {"max_payload_bytes": 2_000_000, "subject_from": "body:a"}
    assert json.loads(row[0]).items() >= saved.items()
    assert "2000000" in (await browser.get(path)).values("value")
    assert "max_payload_bytes-error" in (await browser.post(f"{path}/options", {"max_payload_bytes": "x"})).values("id")


async def test_expect_every_is_a_duration_with_a_unit(harness, browser):
    path = await create(browser, "github", expect_every_seconds="6h")
    stored = "select expect_every_seconds from sources where provider = 'github'"
    assert (await harness.relay.sql(stored))[0][0] == 21_600
    assert "6 hours" in (await browser.get(path)).values("value")
    for text in ("6", "91 days", "1.5s"):
        rejected = await browser.post(f"{path}/options", {"expect_every_seconds": text})
        assert "expect_every_seconds-error" in rejected.values("id")
    await browser.post(f"{path}/options", {"expect_every_seconds": ""})
    assert (await harness.relay.sql(stored))[0][0] is None


async def test_saving_unedited_options_changes_none(harness, browser):
    path = await create(browser, "github")
    options = json.dumps({"forward_headers": PROVIDERS["github"].forward_headers})
    await harness.relay.sql("update sources set options = $1::text::jsonb where provider = 'github'", options)
    assert (await browser.post(f"{path}/options", (await browser.get(path)).form("forward_headers"))).status == 303
    assert (await harness.relay.sql("select options::text from sources where provider = 'github'"))[0][0] == options


async def test_a_reader_sees_no_credential_and_changes_nothing(harness, browser):
    hidden = {await create(browser, "token"): "ingest-url", await create(browser, "meta"): "verify-token"}
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    for path, credential in hidden.items():
        page = await browser.get(path)
        assert (page.status, credential in page.values("id")) == (200, False)
        assert (await browser.post(f"{path}/secret")).status == 403


async def test_activity_links_to_the_receipt_and_escapes_the_rejection(harness, browser):
    path, receipt = await create(browser, "token"), uuid4()
    event = {"at": "2026-12-01T09:00:00Z", "type": "token.ping", "receipt_id": str(receipt)}
    rejection = {"at": "2026-12-01T09:05:00Z", "cause": "method_not_allowed", "detail": "<b>Use POST.</b>"}
    await harness.relay.sql(
        "update sources set last_event = $1::text::jsonb, last_rejection = $2::text::jsonb where provider = 'token'",
        json.dumps(event),
        json.dumps(rejection),
    )
    for url in (SOURCES, path):
        page = await browser.get(url)
        assert page.values("data-status") == ["rejecting"]
        assert f"/console/receipts/rcp_{receipt.hex}" in page.values("href")
    assert "&lt;b&gt;Use POST." in page.markup


async def test_rejections_are_shown_retried_and_discarded(harness, browser):
    path = await create(browser, "github", secret="wrong")
    (row,) = await harness.relay.sql("select url_token from sources where provider is not null")
    for secret in ("right", "forged"):
        request = signed_request("github", f"/in/{row[0]}", secret=secret)
        await call(harness.relay.app, "POST", request.url, headers=request.headers.items(), body=request.body)
    reader = harness.browser()
    await reader.sign_in((await harness.relay.credentials.key("read")).secret)
    for visitor, needs_admin in ((browser, False), (reader, True)):
        (advice,) = (await visitor.get(path)).texts('data-fact="kept"')
        assert ("admin" in advice) is needs_admin
    await browser.post(f"{path}/secret", {"secret": "right"})
    await harness.relay.sql(
        "update sources set not_kept = jsonb_build_object('count', 738, 'since', now(), 'until', now())"
    )
    retried = await browser.post(f"{path}/rejections/retry")
    assert {"retried", "kept"} <= set(retried.values("data-fact"))
    assert " 738," in retried.texts('data-fact="not-kept"')[0]
    assert len(await harness.relay.sql("select from receipts")) == 1
    shown = re.findall(r'name="kept" value="(\w+)"', retried.markup)[0]
    assert (await browser.post(f"{path}/rejections/discard", {"kept": shown})).status == 303
    assert "kept" not in (await browser.get(path)).values("data-fact")


async def test_requests_that_were_not_kept_stay_in_sight_until_dismissed(harness, browser):
    path = await create(browser, "github", secret="right")
    await harness.relay.sql(
        "update sources set not_kept = jsonb_build_object('count', 7, 'since', now(), 'until', now())"
    )
    page = await browser.get(path)
    assert "not-kept" in page.values("data-fact")
    assert f"{path}/rejections/discard" in page.values("action")
    await browser.post(f"{path}/rejections/discard")
    assert "not-kept" not in (await browser.get(path)).values("data-fact")


async def test_new_secret_is_blamed_only_after_it_has_failed(harness, browser):
    path = await create(browser, "github", secret="wrong")
    (row,) = await harness.relay.sql("select url_token from sources where provider is not null")
    request = signed_request("github", f"/in/{row[0]}", secret="right")
    await call(harness.relay.app, "POST", request.url, headers=request.headers.items(), body=request.body)
    await harness.relay.sql(
        "update sources set last_rejection ="
        " jsonb_build_object('at', now(), 'cause', 'signature_mismatch', 'detail', 'No match.')"
    )
    for secret, is_blamed in (("another", True), ("right", False)):
        assert "rejecting" in (await browser.get(path)).values("data-status")
        assert f"{int(not is_blamed)} accepted" in (await browser.post(f"{path}/secret", {"secret": secret})).text
        saved = await browser.get(path)
        assert ("rejecting" in saved.values("data-status")) == is_blamed
    assert await harness.relay.count("receipts") == 1


async def test_a_source_lists_only_its_own_events(harness, browser):
    path = await create(browser, "github", secret="right")
    (row,) = await harness.relay.sql("select url_token from sources where provider is not null")
    request = signed_request("github", f"/in/{row[0]}", secret="right")
    await call(harness.relay.app, "POST", request.url, headers=request.headers.items(), body=request.body)
    assert len((await browser.get(path)).values("data-receipt")) == 1
    await browser.post(SOURCES, {"name": "till", "auth": "bearer"})
    (other,) = await harness.relay.sql("select id from sources where name = 'till'")
    assert (await browser.get(f"{SOURCES}/src_{other[0].hex}")).is_empty
