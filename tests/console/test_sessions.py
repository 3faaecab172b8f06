"""Test the console's authentication, sessions and CSRF protection."""

from __future__ import annotations

import pytest

from tests.api.database import async_fixture
from tests.console.world import HOST, Browser, ConsoleWorld
from tests.support.administration import Made

HOME = "/console/"
SIGN_IN = "/console/sign-in"


@async_fixture
async def admin(world: ConsoleWorld) -> Made:
    """The first key, which ends anonymous access."""
    return await world.relay.credentials.key("admin", name="ada")


async def signed_in(world: ConsoleWorld, key: Made) -> Browser:
    browser = world.browser()
    page = await browser.sign_in(key.secret)
    assert (page.status, page.location) == (303, f"{HOME}?said=signed_in")
    return browser


async def test_without_any_key_this_machine_sees_the_console_without_signing_in(browser: Browser) -> None:
    page = await browser.get(HOME)
    assert page.status == 200
    assert page.texts('class="open"')
    assert "/console/sign-out" not in page.values("action")
    assert (await browser.get(SIGN_IN)).location == HOME


@pytest.mark.parametrize("host", ["localhost:8080", "[::1]:8080", "127.0.0.1", "relay.localhost"])
async def test_without_any_key_this_machine_is_known_by_its_own_names(browser: Browser, host: str) -> None:
    browser.host = host
    assert (await browser.get(HOME)).status == 200


@pytest.mark.parametrize("host", ["evil.example", "127.0.0.1.evil.example", "localhost.evil.example", ""])
async def test_without_any_key_no_name_that_somebody_led_here_is_answered(browser: Browser, host: str) -> None:
    browser.host = host
    page = await browser.get(HOME)
    assert page.status == 401
    assert page.alert


async def test_where_keys_exist_a_page_leads_to_signing_in_and_back(admin: Made, browser: Browser) -> None:
    page = await browser.get("/console/?type=invoice.paid")
    assert (page.status, page.location) == (303, f"{SIGN_IN}?next=%2Fconsole%2F%3Ftype%3Dinvoice.paid")
    assert 'value="/console/?type=invoice.paid"' in (await browser.get(page.location)).markup


async def test_a_part_of_a_page_leads_the_whole_page_to_signing_in(admin: Made, browser: Browser) -> None:
    browser.headers = [("HX-Request", "true")]
    page = await browser.get(HOME)
    assert (page.status, page.reply.headers["hx-redirect"]) == (200, f"{SIGN_IN}?next=%2Fconsole%2F")


async def test_the_way_back_from_signing_in_names_no_tenant(admin: Made, browser: Browser) -> None:
    """A new session starts in its key's tenant, regardless of the tenant that the old session had selected."""
    browser.headers = [("HX-Request", "true")]
    page = await browser.get("/console/tail?type=a.b&tenant=acct_acme")
    assert page.reply.headers["hx-redirect"] == f"{SIGN_IN}?next=%2Fconsole%2Ftail%3Ftype%3Da.b"


async def test_a_stream_without_a_session_says_that_it_is_over(admin: Made, browser: Browser) -> None:
    browser.headers = [("Accept", "text/event-stream")]
    page = await browser.get(HOME)
    assert (page.status, page.markup) == (200, "event: over\ndata: \n\n")


async def test_a_key_with_scope_read_signs_in(world: ConsoleWorld, admin: Made) -> None:
    reader = await world.relay.credentials.key("read", name="rita")
    page = await (await signed_in(world, reader)).get(HOME)
    assert "key:rita" in page.text


async def test_a_key_that_may_only_send_does_not_sign_in(world: ConsoleWorld, admin: Made, browser: Browser) -> None:
    sender = await world.relay.credentials.key("ingest")
    page = await browser.sign_in(sender.secret)
    assert page.status == 403
    assert "read" in page.alert
    assert (await browser.get(HOME)).status == 303


@pytest.mark.parametrize("wrong", ["", "rlk_none", "wrong with spaces", "ключ", "a\r\nX: y", "x" * 9000])
async def test_what_is_no_key_does_not_sign_in_and_is_not_shown_again(
    admin: Made, browser: Browser, wrong: str
) -> None:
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
async def test_signing_in_leads_to_pages_of_the_console_alone(admin: Made, browser: Browser, elsewhere: str) -> None:
    await browser.get(SIGN_IN)
    page = await browser.post(SIGN_IN, {"key": admin.secret, "next": elsewhere})
    assert page.location == f"{HOME}?said=signed_in"


async def test_what_is_said_after_signing_in_stands_before_no_fragment(admin: Made, browser: Browser) -> None:
    await browser.get(SIGN_IN)
    page = await browser.post(SIGN_IN, {"key": admin.secret, "next": "/console/events?q=a#b"})
    assert page.location == "/console/events?q=a&said=signed_in"


async def test_signing_in_gives_a_token_that_nobody_had_before(admin: Made, browser: Browser) -> None:
    await browser.get(SIGN_IN)
    before = browser.cookie
    await browser.post(SIGN_IN, {"key": admin.secret})
    assert browser.cookie not in {before, None}


async def test_the_cookie_is_for_no_script_no_other_site_and_no_other_path(admin: Made, browser: Browser) -> None:
    page = await browser.get(SIGN_IN)
    told = page.reply.headers["set-cookie"].lower()
    assert {"httponly", "samesite=lax", "path=/console"} <= set(told.split("; "))
    assert "secure" not in told


async def test_a_cookie_that_came_over_tls_goes_over_tls_alone(admin: Made, browser: Browser) -> None:
    browser.headers = [("X-Forwarded-Proto", "https")]
    assert "secure" in (await browser.get(SIGN_IN)).reply.headers["set-cookie"].lower()


async def test_signing_out_ends_the_session_for_whoever_copied_its_cookie(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    copy = world.browser()
    copy.cookie = browser.cookie
    assert (await copy.get(HOME)).status == 200
    page = await browser.post("/console/sign-out")
    assert page.location == f"{SIGN_IN}?said=signed_out"
    assert browser.cookie is None
    assert (await copy.get(HOME)).status == 303


async def test_a_revoked_key_ends_its_sessions(world: ConsoleWorld, admin: Made) -> None:
    other = await world.relay.credentials.key("admin")
    browser = await signed_in(world, other)
    await world.relay.credentials.revoke(other)
    assert (await browser.get(HOME)).status == 303


async def test_a_session_ends_when_its_time_is_over(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    await world.relay.sql("update console_sessions set expires_at = now()")
    assert (await browser.get(HOME)).status == 303


async def test_sessions_whose_time_is_over_are_forgotten(world: ConsoleWorld, admin: Made) -> None:
    await signed_in(world, admin)
    await world.relay.sql("update console_sessions set expires_at = now()")
    await signed_in(world, admin)
    (row,) = await world.relay.sql("select count(*) from console_sessions")
    assert row["count"] == 1


async def test_no_token_and_no_key_is_stored_as_it_is(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    (row,) = await world.relay.sql("select * from console_sessions")
    told = repr(tuple(row))
    assert browser.cookie is not None
    assert browser.cookie not in told
    assert admin.secret not in told


@pytest.mark.parametrize("csrf", ["", "0" * 64, "é"])
async def test_a_form_without_this_browsers_token_does_nothing(world: ConsoleWorld, admin: Made, csrf: str) -> None:
    browser = await signed_in(world, admin)
    page = await browser.post("/console/sign-out", csrf=csrf)
    assert page.status == 403
    assert page.alert
    assert (await browser.get(HOME)).status == 200


async def test_a_form_with_another_sessions_token_does_nothing(world: ConsoleWorld, admin: Made) -> None:
    mine, other = await signed_in(world, admin), await signed_in(world, admin)
    assert (await mine.post("/console/sign-out", csrf=other.csrf)).status == 403


@pytest.mark.parametrize(
    "header",
    [
        *(("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Site", "same-site")),
        *(("Origin", "https://evil.example"), ("Origin", "null")),
    ],
)
async def test_a_form_from_another_site_does_nothing(world: ConsoleWorld, admin: Made, header: tuple[str, str]) -> None:
    browser = await signed_in(world, admin)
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
async def test_a_form_from_this_site_is_taken(world: ConsoleWorld, admin: Made, headers: list[tuple[str, str]]) -> None:
    browser = await signed_in(world, admin)
    browser.headers = headers
    assert (await browser.post("/console/sign-out")).status == 303


async def test_without_any_key_forms_need_their_token_all_the_same(browser: Browser) -> None:
    await browser.get(HOME)
    assert (await browser.post("/console/sign-out", csrf="")).status == 403


async def test_what_is_no_form_is_refused(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    browser.headers = [("Content-Type", "application/json")]
    assert (await browser.post("/console/sign-out")).status == 415
