"""Test the console's authentication, sessions and CSRF protection."""

import pytest

from tests.extras.console.harness import HOST, Browser, ConsoleHarness
from tests.support.credentials import IssuedCredential
from tests.support.organizations import create_organization

HOME = "/console/"
SIGN_IN = "/console/sign-in"


@pytest.fixture
async def admin(harness: ConsoleHarness) -> IssuedCredential:
    """The first key, which ends anonymous access."""
    return await harness.relay.credentials.key("admin", name="ada")


async def signed_in(harness: ConsoleHarness, key: IssuedCredential) -> Browser:
    browser = harness.browser()
    page = await browser.sign_in(key.secret)
    assert (page.status, page.location) == (303, f"{HOME}?said=signed_in")
    return browser


async def test_portal_token_opens_no_page(harness: ConsoleHarness, browser: Browser) -> None:
    await create_organization(harness.relay, uids=("ada",))
    session = (await harness.relay.send("POST", "/v1/tenants/ada/portal-sessions")).json()
    for secret in (session["token"], session["url"].partition("#")[2]):
        assert (await browser.sign_in(secret)).status == 401
    browser.headers = [("Authorization", f"Bearer {session['token']}")]
    assert (await browser.get(HOME)).location.startswith(SIGN_IN)


async def test_local_access_needs_no_sign_in_without_keys(browser: Browser) -> None:
    page = await browser.get(HOME)
    assert page.status == 200
    assert page.texts('class="open"')
    assert "/console/sign-out" not in page.values("action")
    assert (await browser.get(SIGN_IN)).location == HOME


@pytest.mark.parametrize("host", ["localhost:8080", "[::1]:8080", "127.0.0.1", "relay.localhost"])
async def test_anonymous_access_accepts_loopback_hostnames(browser: Browser, host: str) -> None:
    browser.host = host
    assert (await browser.get(HOME)).status == 200


@pytest.mark.parametrize("host", ["evil.example", "127.0.0.1.evil.example", "localhost.evil.example", ""])
async def test_anonymous_access_rejects_dns_rebinding(browser: Browser, host: str) -> None:
    browser.host = host
    page = await browser.get(HOME)
    assert page.status == 401
    assert page.alert


async def test_page_redirects_to_sign_in_with_return_url(admin: IssuedCredential, browser: Browser) -> None:
    page = await browser.get("/console/?type=invoice.paid")
    assert (page.status, page.location) == (303, f"{SIGN_IN}?next=%2Fconsole%2F%3Ftype%3Dinvoice.paid")
    assert 'value="/console/?type=invoice.paid"' in (await browser.get(page.location)).markup


async def test_htmx_request_redirects_whole_page_to_sign_in(admin: IssuedCredential, browser: Browser) -> None:
    browser.headers = [("HX-Request", "true")]
    page = await browser.get(HOME)
    assert (page.status, page.reply.headers["hx-redirect"]) == (200, f"{SIGN_IN}?next=%2Fconsole%2F")


async def test_stream_without_session_sends_end_event(admin: IssuedCredential, browser: Browser) -> None:
    browser.headers = [("Accept", "text/event-stream")]
    page = await browser.get(HOME)
    assert (page.status, page.markup) == (200, "event: over\ndata: \n\n")


async def test_a_key_with_scope_read_signs_in(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    reader = await harness.relay.credentials.key("read", name="rita")
    page = await (await signed_in(harness, reader)).get(HOME)
    assert "API key rita" in page.text


async def test_ingest_key_cannot_sign_in(harness: ConsoleHarness, admin: IssuedCredential, browser: Browser) -> None:
    sender = await harness.relay.credentials.key("ingest")
    page = await browser.sign_in(sender.secret)
    assert page.status == 403
    assert "read" in page.alert
    assert (await browser.get(HOME)).status == 303


@pytest.mark.parametrize("wrong", ["", "rlk_none", "wrong with spaces", "ключ", "a\r\nX: y", "x" * 9000])
async def test_invalid_key_is_rejected_and_not_echoed(admin: IssuedCredential, browser: Browser, wrong: str) -> None:
    page = await browser.sign_in(wrong)
    assert page.status == 401
    assert "Authorization" not in page.text
    assert not wrong or wrong not in page.markup


@pytest.mark.parametrize(
    "elsewhere",
    [
        *("https://evil.example/console/", "//evil.example/", "/console", "/v1/keys", "javascript:alert(1)"),
        *("/console/\\evil", "/console/\r\nSet-Cookie: x=y", "/console/../../evil", "/console/sign-out"),
        *("//[", "http://[/console/", SIGN_IN, "/console/%2e%2e/evil", "http:/console/"),
    ],
)
async def test_sign_in_redirects_only_to_console_pages(
    admin: IssuedCredential, browser: Browser, elsewhere: str
) -> None:
    await browser.get(SIGN_IN)
    page = await browser.post(SIGN_IN, {"key": admin.secret, "next": elsewhere})
    assert page.location == f"{HOME}?said=signed_in"


async def test_sign_in_redirect_drops_fragment(admin: IssuedCredential, browser: Browser) -> None:
    await browser.get(SIGN_IN)
    page = await browser.post(SIGN_IN, {"key": admin.secret, "next": "/console/events?q=a#b"})
    assert page.location == "/console/events?q=a&said=signed_in"


async def test_sign_in_issues_new_session_token(admin: IssuedCredential, browser: Browser) -> None:
    await browser.get(SIGN_IN)
    before = browser.cookie
    await browser.post(SIGN_IN, {"key": admin.secret})
    assert browser.cookie not in {before, None}


async def test_cookie_is_httponly_samesite_and_scoped_to_console(admin: IssuedCredential, browser: Browser) -> None:
    page = await browser.get(SIGN_IN)
    set_cookie = page.reply.headers["set-cookie"].lower()
    assert {"httponly", "samesite=lax", "path=/console"} <= set(set_cookie.split("; "))
    assert "secure" not in set_cookie


async def test_cookie_is_secure_over_tls(admin: IssuedCredential, browser: Browser) -> None:
    browser.headers = [("X-Forwarded-Proto", "https")]
    assert "secure" in (await browser.get(SIGN_IN)).reply.headers["set-cookie"].lower()


async def test_sign_out_invalidates_copied_cookie(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    copy = harness.browser()
    copy.cookie = browser.cookie
    assert (await copy.get(HOME)).status == 200
    page = await browser.post("/console/sign-out")
    assert page.location == f"{SIGN_IN}?said=signed_out"
    assert browser.cookie is None
    assert (await copy.get(HOME)).status == 303


async def test_a_revoked_key_ends_its_sessions(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    other = await harness.relay.credentials.key("admin")
    browser = await signed_in(harness, other)
    await harness.relay.credentials.revoke(other)
    assert (await browser.get(HOME)).status == 303


async def test_session_expires(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await harness.relay.sql("update console_sessions set expires_at = now()")
    assert (await browser.get(HOME)).status == 303


async def test_expired_sessions_are_deleted(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    await signed_in(harness, admin)
    await harness.relay.sql("update console_sessions set expires_at = now()")
    await signed_in(harness, admin)
    (row,) = await harness.relay.sql("select count(*) from console_sessions")
    assert row["count"] == 1


async def test_token_and_key_are_not_stored_in_plaintext(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    (row,) = await harness.relay.sql("select * from console_sessions")
    stored = repr(tuple(row))
    assert browser.cookie is not None
    assert browser.cookie not in stored
    assert admin.secret not in stored


@pytest.mark.parametrize("csrf", ["", "0" * 64, "é"])
async def test_invalid_csrf_token_is_rejected(harness: ConsoleHarness, admin: IssuedCredential, csrf: str) -> None:
    browser = await signed_in(harness, admin)
    page = await browser.post("/console/sign-out", csrf=csrf)
    assert page.status == 403
    assert page.alert
    assert (await browser.get(HOME)).status == 200


async def test_other_sessions_csrf_token_is_rejected(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    mine, other = await signed_in(harness, admin), await signed_in(harness, admin)
    assert (await mine.post("/console/sign-out", csrf=other.csrf)).status == 403


@pytest.mark.parametrize(
    "header",
    [
        *(("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Site", "same-site")),
        *(("Origin", "https://evil.example"), ("Origin", "null")),
    ],
)
async def test_cross_site_form_is_rejected(
    harness: ConsoleHarness, admin: IssuedCredential, header: tuple[str, str]
) -> None:
    browser = await signed_in(harness, admin)
    browser.headers = [header]
    assert (await browser.post("/console/sign-out")).status == 403


@pytest.mark.parametrize(
    "headers",
    [
        [("Sec-Fetch-Site", "same-origin"), ("Origin", f"http://{HOST}")],
        # A proxy rewrites the Host header.
        [("Sec-Fetch-Site", "same-origin"), ("Origin", "https://relay.example")],
        # Browsers omit Sec-Fetch-Site on plain HTTP to a remote host.
        [("Origin", f"http://{HOST}")],
    ],
)
async def test_same_origin_form_is_accepted(
    harness: ConsoleHarness, admin: IssuedCredential, headers: list[tuple[str, str]]
) -> None:
    browser = await signed_in(harness, admin)
    browser.headers = headers
    assert (await browser.post("/console/sign-out")).status == 303


async def test_anonymous_forms_require_csrf_token(browser: Browser) -> None:
    await browser.get(HOME)
    assert (await browser.post("/console/sign-out", csrf="")).status == 403


async def test_non_form_content_type_is_rejected(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    browser.headers = [("Content-Type", "application/json")]
    assert (await browser.post("/console/sign-out")).status == 415


async def test_session_ends_when_the_key_expires(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    async def expire_in(seconds):
        await harness.relay.sql("update keys set expires_at = now() + $1 * interval '1 second'", seconds)
        await harness.relay.sql("update versions set credentials = credentials + 1")

    browser = await signed_in(harness, admin)
    await expire_in(3600)
    assert (await browser.get(HOME)).status == 200
    await expire_in(0)
    assert (await browser.get(HOME)).status == 303
