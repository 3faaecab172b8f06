"""Chromium signs in at a real provider. Each login starts on one gateway and ends on another, under a path prefix."""

from types import SimpleNamespace

import pytest

from tests.support.browser import find_browser, next_page, running_browser
from tests.support.installation import LOOPBACK, api, free_port
from tests.support.servers.oidc_provider import CLIENT_SECRET, oidc_provider

ADMINS = "groups=admin:acct_default:admin"
ROLES = f"{ADMINS},email=helpdesk@example.com:acct_default:support,groups=lost:acct_gone:read"


@pytest.fixture
async def site(installation, tmp_path):
    first, second = (f"{LOOPBACK}:{free_port()}" for _ in range(2))
    public_url = f"http://{second}/webhooks"
    with oidc_provider(tmp_path, f"{public_url}/console/oidc/callback") as issuer:
        settings = {"oidc_issuer": issuer, "oidc_client_id": "relay", "oidc_client_secret": CLIENT_SECRET}
        gateways = [
            installation.gateway(bind=bind, public_url=public_url, oidc_roles=roles, **settings)
            for bind, roles in ((first, ADMINS), (second, ROLES))
        ]
        async with running_browser(find_browser(tmp_path), tmp_path) as browser:
            assert all(gateway.started for gateway in gateways)
            page = await browser.new_page()
            await page.route("https://**/*", lambda route: route.abort())  # The provider's pages link to a font.
            yield SimpleNamespace(
                page=page, first=f"http://{first}/webhooks/console", second=f"{public_url}/console", gateway=gateways[0]
            )


async def sign_in(site, user):
    """Return the callback's response, and the cookies that the browser had before it."""
    page = site.page
    await page.context.clear_cookies()
    await page.goto(f"{site.first}/endpoints")
    await page.click("a[href*='/oidc/login']")
    await page.fill("[name=login]", user)
    await page.fill("[name=password]", "any")
    await page.click("[type=submit]")
    cookies = await page.context.cookies()
    async with page.expect_response(lambda response: "/oidc/callback?" in response.url) as callback:
        await page.get_by_role("button", name="Continue").click()
    await page.wait_for_url(f"{site.second}/**")
    return await callback.value, cookies


async def status(site, url):
    return (await site.page.request.get(url, max_redirects=0)).status


async def submit(site, url, **fields):
    csrf = await site.page.locator("[name=csrf]").first.input_value()
    return await site.page.request.post(url, form={"csrf": csrf, **fields})


async def test_users_act_with_their_role_until_it_is_removed(site, installation):
    with api(site.gateway) as anonymous:
        assert anonymous.get("/v1/endpoints").status_code == 401
    await sign_in(site, "admin")
    assert site.page.url.startswith(f"{site.second}/endpoints")
    await site.page.goto(f"{site.first}/endpoints/new")
    await site.page.fill("[name=description]", "ledger")
    await site.page.fill("[name=url]", f"http://{LOOPBACK}:{free_port()}/")
    async with next_page(site.page):
        await site.page.press("[name=url]", "Enter")
    await site.page.goto(f"{site.second}/settings/audit")
    assert {"user:admin", "admin@example.com"} <= set((await site.page.inner_text("tbody")).split())

    await sign_in(site, "helpdesk")
    endpoint = (await site.page.get_attribute("tbody a", "href")).rpartition("/")[2]
    assert (await submit(site, f"{site.second}/endpoints/{endpoint}/test")).status == 200
    assert await installation.value("select count(*) from receipts") == 1
    assert (await submit(site, f"{site.second}/endpoints/new")).status == 403
    assert await status(site, f"{site.second}/events?tenant=acct_other") == 403
    # The first gateway does not have this role.
    assert [await status(site, f"{each}/events") for each in (site.second, site.first, site.second)] == [200, 303, 303]


@pytest.mark.slow
async def test_invalid_logins_open_no_session(site, installation):
    causes = {
        "expired": "expired_token",
        "wrong-audience": "'aud'",
        "wrong-issuer": "'iss'",
        "wrong-nonce": "'nonce'",
        "stranger": "stranger@example.com",
        "lost": "acct_gone",
    }
    for user, cause in causes.items():
        callback, _ = await sign_in(site, user)
        assert callback.status == 403
        assert cause in await site.page.inner_text("#error")
    assert await installation.value("select count(*) from console_sessions") == 0

    callback, cookies = await sign_in(site, "admin")
    for saved, state, is_redeemed in (([], "", False), (cookies, "other", False), (cookies, "", True)):
        await site.page.context.clear_cookies()
        await site.page.context.add_cookies(saved)
        assert (await site.page.goto(callback.url.replace("state=", f"state={state}"))).status == 403
        assert ("invalid_grant" in await site.page.inner_text("#error")) is is_redeemed
    assert await installation.value("select count(*) from console_sessions") == 1
