"""Follow the sending tutorial's own blocks, from a clone to a verified delivery and an embedded portal in Chromium.

It runs on both kinds of server: one service behind Caddy, and separate services behind nginx.
"""

import asyncio
import json
import shlex
from contextlib import asynccontextmanager, closing, suppress

import asyncpg
import httpx
import pytest

from relay.embedded.programs import find_programs
from tests.support.browser import TIMEOUT_MS, find_browser, running_browser
from tests.support.certificates import issue
from tests.support.doc_blocks import block
from tests.support.installation import START_SECONDS, eventually
from tests.support.machine import OUTSIDER, TEAM, new_machine, shell_blocks
from tests.support.packaging import create_repository
from tests.support.servers import caddy
from tests.support.servers.mail import Inbox
from tests.support.servers.prometheus import alerts

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("bash", "curl", "git", "jq", "openssl")]

PAGE = "docs/tutorials/send-webhooks.md"
SEPARATE_PAGE = "docs/operations/separate-services.md"
ON_CALL = "oncall@example.com"


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    return create_repository(tmp_path_factory.mktemp("repository"))


@pytest.fixture
async def machine(clone, embedded_installation):
    async with new_machine(embedded_installation, clone) as created:
        yield created


@pytest.fixture
def inbox():
    with Inbox().serving() as serving:
        yield serving


@pytest.fixture
async def superuser_dsn(server):
    """A PostgreSQL without Relay's role and database."""
    dsn = server.superuser_dsn.replace("/relay?", "/postgres?")
    connection = await asyncpg.connect(dsn)
    for statement in ("drop database relay", "drop owned by relay", "drop role relay"):
        await connection.execute(statement)
    await connection.close()
    return dsn


@asynccontextmanager
async def product(machine):
    """Serve the reader's product, with the tutorial's page and backend route, on another site. Yield its origin."""

    async def respond(reader, writer):
        with closing(writer), suppress(asyncio.IncompleteReadError):  # Chromium opens spare connections.
            body = block(PAGE, "<iframe").text
            if (await reader.readuntil(b"\r\n\r\n")).startswith(b"POST /api/webhook-portal "):
                body = await machine.run(block(PAGE, "curl -fsS http://127.0.0.1:8080/v1/tenants/cus_42/portal").text)
            writer.write(f"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n{body}".encode())

    async with await asyncio.start_server(respond, "127.0.0.1") as server:
        yield f"http://localhost:{server.sockets[0].getsockname()[1]}"


async def use_portal(page, origin):
    """Use the keyboard, because a click can miss while the host page resizes the frame."""
    await page.goto(origin)
    portal = page.frame_locator("#webhooks")
    await portal.get_by_role("link", name="Event catalog").press("Enter")
    await portal.get_by_text("An invoice was paid in full.").wait_for()
    await portal.get_by_role("link", name="Deliveries").press("Enter")
    await portal.get_by_text("in_1042").first.wait_for()
    await portal.get_by_role("link", name="Endpoints").press("Enter")
    await portal.get_by_role("heading", name="Endpoints").wait_for()
    await portal.get_by_role("link", name="/verify").press("Enter")
    await portal.get_by_role("button", name="Send test event").press("Enter")
    await portal.get_by_role("button", name="Resend").wait_for()


async def use_console_and_docs(page, url, key):
    await page.goto(f"{url}/")
    await page.get_by_label("API key").fill(key)
    await page.get_by_role("button", name="Sign in").click()
    await page.locator(".live-part[data-state=live]").wait_for()
    (cookie,) = await page.context.cookies()
    assert (cookie["secure"], cookie["path"]) == (True, httpx.URL(f"{url}/console").path)
    await page.goto(f"{url}/docs#list_tenants")
    await page.get_by_label("API key").fill(key)
    await page.get_by_role("button", name="Send request").click()
    await page.get_by_role("status").get_by_text("Corner Bakery").wait_for()


async def check_in_chromium(machine, url, origin, home):
    responses = []
    async with running_browser(find_browser(home), home) as browser:
        page = await browser.new_page(ignore_https_errors=True)
        page.set_default_timeout(TIMEOUT_MS)
        page.on("response", lambda response: responses.append((response.url, response.status)))
        await use_portal(page, origin)
        await use_console_and_docs(page, url, await machine.run("echo $RELAY_API_KEY"))
    assert [each for each, status in responses if status >= 400 or not each.startswith((f"{url}/", origin))] == []


async def check_public_paths(machine, prefix):
    async with machine.client(OUTSIDER, prefix) as client:
        client.headers["X-Forwarded-For"] = TEAM
        assert (await client.get("portal/acct_acme")).status_code == 200
        assert (await client.get("readyz")).json()["ready"]
        assert (await client.post("in/unknown")).json()["code"] == "not_found"
        for path in ("metrics", "console/", "docs", "v1/tenants", "api/v1/app", "portal/%2e%2e/metrics"):
            assert (await client.get(path)).status_code == 403, path
    async with machine.client(TEAM, prefix) as client:
        assert (await client.get("v1/tenants")).status_code == 401


async def check_prometheus(machine):
    async def get(path):
        return json.loads(await machine.run(f"curl -fs --retry 8 http://127.0.0.1:9090/api/v1/{path}"))["data"]

    async def scrapes_both():
        return [each["health"] for each in (await get("targets"))["activeTargets"]] == ["up", "up"]

    await eventually(scrapes_both, START_SECONDS, "Prometheus has scraped the gateway and the dispatcher")
    assert {rule["name"] for group in (await get("rules"))["groups"] for rule in group["rules"]} >= set(alerts())


async def follow_tutorial(machine, prefix, inbox, browser_home):
    url = f"https://{machine.host}{prefix}"
    *steps, go_live = shell_blocks(PAGE)
    async with product(machine) as origin:
        machine.replacements["https://app.example.com"] = origin
        machine.replacements[f"http://127.0.0.1:{machine.ports[8080]}/v1/"] = f"{url}/v1/"
        for step in steps:
            await machine.run(step)
        assert [message["To"] for message in inbox.messages] == [ON_CALL, ON_CALL]
        assert json.loads(await machine.run("relay events show $RECEIPT --tenant cus_42"))["outcome"] == "delivered"
        await check_in_chromium(machine, url, origin, browser_home)

    async def verified_both():
        received = json.loads(await machine.run("curl -fsS 'http://127.0.0.1:9099/received?path=/verify'"))
        return [request["status"] for request in received["data"]] == [200, 200]

    await eventually(verified_both, START_SECONDS, "the receiver has verified the event and the portal's test event")
    await check_public_paths(machine, prefix)
    async with machine.client(TEAM, prefix) as backend:
        for variable in ("$EVENTS_KEY", "$PORTAL_KEY"):
            key = await machine.run(f"echo {variable}")
            assert (await backend.get("v1/keys", headers={"Authorization": f"Bearer {key}"})).status_code == 403
    await machine.run(go_live)
    assert await machine.run("relay endpoints create http://127.0.0.1:9099/ok > /dev/null || echo $?") == "1"


async def check_caddy_logs_no_credentials(machine):
    await machine.run("systemctl stop relay")
    async with machine.client(OUTSIDER) as vendor:
        assert (await vendor.post("in/hidden-path", headers={"X-Gitlab-Token": "hidden-header"})).status_code == 502
        assert (await vendor.get("v1/%2e%2e/readyz")).status_code == 403
    log = (machine.root / "etc/caddy" / caddy.LOG).read_text()
    assert '"status":502' in log
    assert "hidden" not in log


async def check_upgrade_and_restore(machine):
    """Restore the backup that an upgrade writes, with the secret key that the reader has saved."""
    await machine.run("cp /var/lib/relay/secret-keys .")
    await machine.run(block("docs/operations/upgrading.md", "systemctl daemon-reload").text)
    await machine.run("relay keys create later --scope read")
    (backup,) = machine.root.glob("var/backups/relay/upgrade-*.dump")
    await machine.run(block("docs/operations/backup.md", "mv /var/lib/relay").text.replace("FILE", backup.name))
    assert {key["name"] for key in json.loads(await machine.run("relay keys list"))} == {"admin", "events", "web"}


async def test_tutorial_on_one_service_behind_caddy(machine, inbox, tmp_path_factory):
    machine.settings |= {"RELAY_SMTP_URL": inbox.url(), "RELAY_EMAIL_FROM": "webhooks@example.com"}
    await machine.set_up(ON_CALL)

    async def has_backup():
        return list(machine.root.glob("var/backups/relay/relay-*.dump"))

    await eventually(has_backup, START_SECONDS, "the service has written a backup")
    await follow_tutorial(machine, "", inbox, tmp_path_factory.mktemp("chromium"))
    await check_upgrade_and_restore(machine)
    await check_caddy_logs_no_credentials(machine)


async def test_tutorial_on_separate_services_behind_nginx(
    server, superuser_dsn, machine, inbox, tmp_path_factory, capfd
):
    tls = issue(machine.root, "127.0.0.1")
    machine.ca_file = tls.ca_file
    machine.replacements |= {
        "runuser -u postgres -- psql": shlex.join([find_programs().path("psql"), superuser_dsn]),
        "@localhost/relay": f"@{server.dsn.partition('@')[2]}",
        "systemctl restart relay\n": "systemctl restart relay-gateway relay-dispatcher\n",
    }
    values, *steps = shell_blocks(SEPARATE_PAGE)
    await machine.run(values)
    await machine.run(f"HOST={machine.host} TEAM_NETWORK={TEAM} SMTP_URL={inbox.url()} CURL_CA_BUNDLE={tls.ca_file}")
    await machine.run(f"CERTIFICATE={tls.certificate} CERTIFICATE_KEY={tls.key}")
    for step in steps:
        await machine.run(step)
    await follow_tutorial(machine, "/webhooks", inbox, tmp_path_factory.mktemp("chromium"))
    await check_prometheus(machine)

    await machine.run("systemctl stop relay-gateway")
    async with machine.client(OUTSIDER, "/webhooks") as client:
        for path in ("in/hidden-path", "portal/logged-path"):
            assert (await client.post(path)).status_code == 502
    log = capfd.readouterr().err
    assert ("logged-path" in log, "hidden-path" in log) == (True, False)
