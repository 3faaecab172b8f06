"""Follow the sending path's production steps, up to a verified delivery and an embedded portal in Chromium.

They run on both kinds of server: one service behind Caddy, and separate services behind nginx. The steps on the
reader's own machine are in `tests/system/test_paths.py`.
"""

import asyncio
import json
import re
import shlex
import socket
import ssl
from contextlib import asynccontextmanager, closing, suppress

import asyncpg
import httpx
import pytest

from relay.embedded.programs import find_programs
from relay.portability.tls import client_context
from tests.support.browser import TIMEOUT_MS, find_browser, running_browser
from tests.support.certificates import issue
from tests.support.doc_blocks import block
from tests.support.installation import START_SECONDS, eventually
from tests.support.machine import INSTALLER, OUTSIDER, TEAM, new_machine, shell_blocks
from tests.support.packaging import create_repository
from tests.support.servers.mail import Inbox
from tests.support.servers.prometheus import alerts

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("bash", "curl", "git", "jq", "openssl")]

PAGE = "docs/tutorials/send-webhooks.md"
SEPARATE_PAGE = "docs/operations/separate-services.md"
ON_CALL = "oncall@example.com"
CREATE_ORGANIZATION = block(PAGE, "relay admin tenants create").text
REGISTER = block(PAGE, "curl -sS -X PUT").text
PUBLISH = "\n".join(block(PAGE, prefix).text for prefix in ("RESPONSE=", 'echo "$RESPONSE"'))
CREATE_SESSION = block(PAGE, "curl -sS http://127.0.0.1:8080/v1/tenants/cus_42/portal-sessions").text
ADD_RECIPIENT = block(PAGE, "relay notices add https:").text
APPLY = block(PAGE, "relay apply").text
CREATE_KEYS = block(PAGE, "relay keys create events").text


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
                body = await machine.run(CREATE_SESSION.replace("$RELAY_API_KEY", "$PORTAL_KEY"))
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


async def add_verifying_receiver(machine):
    """Give the customer an endpoint. The test has no public address, so it must first allow private ones."""
    add_endpoint = "relay endpoints create http://127.0.0.1:9099/verify --name shop --tenant cus_42"
    assert await machine.run(f"{add_endpoint} > /dev/null || echo $?") == "1"
    await machine.run(f"echo RELAY_ALLOW_PRIVATE_ENDPOINTS=true >> /etc/relay/relay.env; {INSTALLER}")
    secret = json.loads(await machine.run(add_endpoint))["secret"]
    await machine.run(f"RELAY_TESTKIT_SECRET={secret} relay admin testkit > testkit.log 2>&1 &")
    await machine.run("curl -fs --retry 8 --retry-all-errors http://127.0.0.1:9099/ok")


async def publish(machine, key):
    """Publish the tutorial's event, wait for its delivery, and return its receipt's ID."""
    receipt = json.loads(await machine.run(PUBLISH.replace("$RELAY_API_KEY", key)))["receipt_id"]
    await machine.run(f"relay events show {receipt} --watch --tenant cus_42")
    assert json.loads(await machine.run(f"relay events show {receipt} --tenant cus_42"))["outcome"] == "delivered"
    return receipt


async def follow_tutorial(machine, prefix, inbox, browser_home):
    url = f"https://{machine.host}{prefix}"
    machine.replacements[f"http://127.0.0.1:{machine.ports[8080]}/v1/"] = f"{url}/v1/"
    async with product(machine) as origin:
        configuration = block(PAGE, "settings:").text.replace("https://app.example.com", origin)
        (machine.root / "relay.yaml").write_text(configuration)
        for step in (CREATE_ORGANIZATION, re.sub(r"https://\S+", ON_CALL, ADD_RECIPIENT), APPLY):
            await machine.run(step)
        assert [message["To"] for message in inbox.messages] == [ON_CALL, ON_CALL]
        assert json.loads(await machine.run("relay admin tenants show acct_acme"))["restrict_customer_keys"]
        for variable, command in zip(("EVENTS_KEY", "PORTAL_KEY"), CREATE_KEYS.splitlines(), strict=True):
            await machine.run(f"{variable}=$({command} | jq -r .secret)")
        await machine.run(REGISTER.replace("$RELAY_API_KEY", "$PORTAL_KEY"))
        await add_verifying_receiver(machine)
        receipt = await publish(machine, "$EVENTS_KEY")
        replacement = json.loads(await machine.run("relay keys create next --scope ingest --source backend"))
        assert await publish(machine, replacement["secret"]) == receipt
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


async def check_senders_that_hang_up(machine):
    source = json.loads(await machine.run("relay sources create device --provider token"))
    url = httpx.URL(source["ingest_url"])
    trust = client_context(cafile=machine.ca_file)
    trust.maximum_version = ssl.TLSVersion.TLSv1_2  # With TLS 1.3's unread tickets, closing would reset the connection.
    head = f"POST {url.path} HTTP/1.1\r\nHost: {machine.host}\r\nContent-Type: application/json\r\nContent-Length: 7"
    for number in range(10):
        connection = socket.create_connection((url.host, url.port), START_SECONDS)
        with trust.wrap_socket(connection, server_hostname=url.host) as sender:
            sender.sendall(f'{head}\r\n\r\n{{"n":{number}}}'.encode())

    async def stored_all():
        return len(json.loads(await machine.run("relay events list --source device"))) == 10

    await eventually(stored_all, START_SECONDS, "every request is stored")


async def test_tutorial_on_one_service_behind_caddy(machine, inbox, tmp_path_factory):
    machine.settings |= {"RELAY_SMTP_URL": inbox.url(), "RELAY_EMAIL_FROM": "webhooks@example.com"}
    await machine.set_up(ON_CALL)

    async def has_backup():
        return list(machine.root.glob("var/backups/relay/relay-*.dump"))

    await eventually(has_backup, START_SECONDS, "the service has written a backup")
    await follow_tutorial(machine, "", inbox, tmp_path_factory.mktemp("chromium"))


async def test_tutorial_on_separate_services_behind_nginx(
    server, superuser_dsn, machine, inbox, tmp_path_factory, capfd
):
    tls = issue(machine.root, "127.0.0.1")
    machine.ca_file = tls.ca_file
    machine.replacements |= {
        "runuser -u postgres -- psql": shlex.join([find_programs().path("psql"), superuser_dsn]),
        "@localhost/relay": f"@{server.dsn.partition('@')[2]}",
        INSTALLER: "systemctl restart relay-gateway relay-dispatcher",
    }
    values, *steps = shell_blocks(SEPARATE_PAGE)
    await machine.run(values)
    await machine.run(f"HOST={machine.host} TEAM_NETWORK={TEAM} SMTP_URL={inbox.url()} CURL_CA_BUNDLE={tls.ca_file}")
    await machine.run(f"CERTIFICATE={tls.certificate} CERTIFICATE_KEY={tls.key}")
    for step in steps:
        await machine.run(step)
    await follow_tutorial(machine, "/webhooks", inbox, tmp_path_factory.mktemp("chromium"))
    await check_prometheus(machine)
    await check_senders_that_hang_up(machine)

    await machine.run("systemctl stop relay-gateway")
    async with machine.client(OUTSIDER, "/webhooks") as client:
        for path in ("in/hidden-path", "portal/logged-path"):
            assert (await client.post(path)).status_code == 502
    log = capfd.readouterr().err
    assert ("logged-path" in log, "hidden-path" in log) == (True, False)
