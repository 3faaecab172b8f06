"""Follow the tutorial's own blocks, from a clone to a verified delivery and an embedded portal in Chromium.

PostgreSQL, nginx, TLS and Prometheus are real. The paths and ports are replaced, and `Machine` stands in for systemd.
"""

import asyncio
import json
import os
import re
import shlex
import shutil
import ssl
import sys
from contextlib import AsyncExitStack, asynccontextmanager, closing, suppress
from pathlib import Path

import asyncpg
import httpx
import pytest

from relay.embedded.programs import find_programs
from tests.docs.tree import ROOT
from tests.support import systemd_units
from tests.support.browser import TIMEOUT_MS, find_browser, running_browser
from tests.support.certificates import issue
from tests.support.doc_blocks import RUN, SHELL, block, blocks
from tests.support.installation import START_SECONDS, Service, eventually, free_port
from tests.support.packaging import create_repository
from tests.support.servers.mail import Inbox
from tests.support.servers.nginx import running_nginx, wait_for_port
from tests.support.servers.prometheus import alerts
from tests.support.tools import downloaded, find_program

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("bash", "curl", "git", "jq", "openssl")]

PAGE = "docs/tutorials/send-webhooks.md"
BLOCK_SECONDS = 300

# A block's output goes to a file, so `systemctl` talks to the test on descriptors of its own.
PRELUDE = b"""
set -euo pipefail
exec 3>&1 4<&0
trap 'echo failed >&3; jobs -p | xargs -r kill' EXIT
systemctl() { echo "$*" >&3; read -r <&4; }
"""


class Machine:
    """The tutorial's server: one shell, a directory in place of `/`, and the services that the shell starts."""

    def __init__(self, installation, superuser_dsn, dsn, stack):
        self.root = installation.directory
        self.ports = {each: free_port() for each in (443, 8080, 9090, 9091, 9093, 9099)}
        self._installation = installation
        self._stack = stack
        self._relay = {}
        self._shell = None
        self._replacements = {
            "/etc/": f"{self.root}/etc/",
            "/opt/": f"{self.root}/opt/",
            "listen 443": f"listen 127.0.0.1:{self.ports[443]}",
            "runuser -u postgres -- psql": shlex.join([find_programs().path("psql"), superuser_dsn]),
            "@localhost/relay": f"@{dsn.partition('@')[2]}",
        }
        self._environment = {
            "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(self.root),
            "PIP_NO_INDEX": "1",
            "PIP_COMPILE": "0",
            "PIP_FIND_LINKS": str(downloaded("wheels")),
            "RELAY_URL": f"http://127.0.0.1:{self.ports[8080]}",
            "RELAY_BIND": f"127.0.0.1:{self.ports[8080]}",
            "RELAY_TESTKIT_BIND": f"127.0.0.1:{self.ports[9099]}",
        }

    async def boot(self):
        for directory in ("systemd/system", "nginx/conf.d", "prometheus"):
            (self.root / "etc" / directory).mkdir(parents=True)
        self._shell = await self._spawn("bash", stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE)
        self._shell.stdin.write(PRELUDE)

    async def run(self, script):
        """Run a block in the shell, and return its output."""
        script = re.sub(r"(?<=[:=])(8080|909\d)\b", lambda port: str(self.ports[int(port[0])]), script)
        for old, new in self._replacements.items():
            script = script.replace(old, new)
        (self.root / "block.sh").write_text(f"{script}\n")
        self._shell.stdin.write(b". ./block.sh < /dev/null > output; echo done\n")
        async with asyncio.timeout(BLOCK_SECONDS):
            while (words := (await self._shell.stdout.readline()).decode().split()) != ["done"]:
                assert words not in ([], ["failed"]), script
                for name in (each for each in words[1:] if each != "--now"):
                    await self._start(name)
                self._shell.stdin.write(b"\n")
        return (self.root / "output").read_text().strip()

    async def _start(self, name):
        if name == "nginx":
            await self._stack.enter_async_context(running_nginx(self.root / "etc/nginx", self.ports[443]))
        elif name == "prometheus":
            address = f"--web.listen-address=127.0.0.1:{self.ports[9090]}"
            await self._spawn(find_program(name).path, "--config.file=etc/prometheus/prometheus.yml", address)
            await wait_for_port(self.ports[9090])
        else:
            if name in self._relay:
                assert self._relay[name].stop() == 0
            assert self._start_unit("relay-migrate").wait() == 0
            assert self._start_unit(name).started

    def _start_unit(self, name):
        assert (self.root / f"etc/systemd/system/{name}.service").is_file()
        settings = dict(line.split("=", 1) for line in (self.root / "etc/relay/relay.env").read_text().splitlines())
        environment = self._environment | systemd_units.environment(name, self.root / "etc/relay") | settings
        log, program = self.root / f"{name}.log", self.root / "opt/relay/bin/relay"
        service = self._relay[name] = Service(name, systemd_units.command(name), environment, log, program=program)
        self._installation.services.append(service)
        service.start()
        return service

    async def _spawn(self, *command, **pipes):
        process = await asyncio.create_subprocess_exec(*command, cwd=self.root, env=self._environment, **pipes)

        async def stop():
            if process.returncode is None:
                process.terminate()
            await asyncio.wait_for(process.wait(), START_SECONDS)

        self._stack.push_async_callback(stop)
        return process


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    return create_repository(tmp_path_factory.mktemp("repository"))


@pytest.fixture
async def machine(clone, server, embedded_installation):
    """A server that has only a clone, and a PostgreSQL without Relay's role and database."""
    superuser = server.superuser_dsn.replace("/relay?", "/postgres?")
    connection = await asyncpg.connect(superuser)
    for statement in ("drop database relay", "drop owned by relay", "drop role relay"):
        await connection.execute(statement)
    await connection.close()
    async with AsyncExitStack() as stack:
        created = Machine(embedded_installation, superuser, server.dsn, stack)
        shutil.copytree(clone, created.root, symlinks=True, dirs_exist_ok=True)
        await created.boot()
        yield created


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


async def check_public_paths(url, ca_file):
    outsider = httpx.AsyncHTTPTransport(verify=ssl.create_default_context(cafile=ca_file), local_address="127.0.0.2")
    async with httpx.AsyncClient(base_url=url, transport=outsider, timeout=START_SECONDS) as client:
        responses = [await client.get(path) for path in ("portal/acct_acme", "metrics", "console/", "v1/tenants")]
        assert (await client.get("readyz")).json()["ready"]
        from_vendor = await client.post("in/unknown")
    assert [each.status_code for each in responses] == [200, 403, 403, 403]
    assert from_vendor.json()["code"] == "not_found"


async def check_prometheus(machine):
    async def get(path):
        return json.loads(await machine.run(f"curl -fs --retry 8 http://127.0.0.1:9090/api/v1/{path}"))["data"]

    async def scrapes_both():
        return [each["health"] for each in (await get("targets"))["activeTargets"]] == ["up", "up"]

    await eventually(scrapes_both, START_SECONDS, "Prometheus has scraped the gateway and the dispatcher")
    assert {rule["name"] for group in (await get("rules"))["groups"] for rule in group["rules"]} >= set(alerts())


@pytest.mark.parametrize("prefix", ["/webhooks", ""], ids=["prefix", "root"])
async def test_tutorial_ends_with_a_verified_delivery_and_a_working_portal(machine, prefix, tmp_path_factory):
    values, *steps, go_live = (each.text for each in blocks(ROOT / PAGE) if (each.language, each.mark) == (SHELL, RUN))
    tls, host = issue(machine.root, "127.0.0.1"), f"127.0.0.1:{machine.ports[443]}"
    async with product(machine) as origin:
        await machine.run(values)
        await machine.run(f"HOST={host} PREFIX={prefix} APP_ORIGIN={origin} TEAM_NETWORK=127.0.0.1")
        await machine.run(f"CERTIFICATE={tls.certificate} CERTIFICATE_KEY={tls.key}")
        with Inbox().serving() as inbox:
            await machine.run(f"SMTP_URL={inbox.url()}")
            for step in steps:
                await machine.run(step)
        assert [each["To"] for each in inbox.messages] == ["oncall@example.com"]
        assert json.loads(await machine.run("relay receipt $RECEIPT --tenant cus_42"))["outcome"] == "delivered"
        tenants = json.loads(await machine.run("relay admin tenants list"))
        assert [len(each["notification_emails"]) for each in tenants] == [1, 1]
        await check_in_chromium(machine, f"https://{host}{prefix}", origin, tmp_path_factory.mktemp("chromium"))

    async def verified_both():
        received = json.loads(await machine.run("curl -fsS 'http://127.0.0.1:9099/received?path=/verify'"))
        return [each["status"] for each in received["data"]] == [200, 200]

    await eventually(verified_both, START_SECONDS, "the receiver has verified the event and the portal's test event")
    await check_public_paths(f"https://{host}{prefix}", tls.ca_file)
    await check_prometheus(machine)
    await machine.run(go_live)
    assert await machine.run("relay endpoints add http://127.0.0.1:9099/ok > /dev/null || echo $?") == "1"
