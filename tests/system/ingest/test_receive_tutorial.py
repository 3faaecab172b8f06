"""Connect real handlers as the receiving path says. They verify as they would without Relay.

`tests/system/test_paths.py` follows the path with its example handler.
"""

import hmac
import json
import os
import re
import signal
import ssl
import subprocess
import sys
from urllib.parse import urlsplit

import httpx
import pytest
import stripe

from tests.support.doc_blocks import block
from tests.support.installation import START_SECONDS, Service, eventually, free_port
from tests.support.machine import INSTALLER, OUTSIDER, new_machine
from tests.support.packaging import create_repository, install, run_offline
from tests.support.servers.github import REPO, TOKEN, GitHubStub
from tests.support.servers.scripted_server import ScriptedServer
from tests.support.vendor_requests import signed_request, vendor_secret

pytestmark = pytest.mark.requires_tool("bash", "jq")

PAGE = "docs/tutorials/receive-webhooks.md"
GUIDE = "docs/guides/vendor-webhooks.md"
SECRETS = {"github": "short", "stripe": vendor_secret("stripe")}


class Application:
    """Handlers that were written for the vendors. `failures` has the statuses of the next responses."""

    def __init__(self):
        self.handled = []
        self.failures = []
        self.github_secret = SECRETS["github"]
        self.server = ScriptedServer(self.serve)

    def serve(self, peer):
        while request := peer.read_request():
            status = self.failures.pop(0) if self.failures else self._handle(request)
            peer.send(b"HTTP/1.1 %d Done\r\nContent-Length: 0\r\n\r\n" % status)

    def _handle(self, request):
        path = request.line.split()[1]
        if path == "/github":
            expected = "sha256=" + hmac.digest(self.github_secret.encode(), request.body, "sha256").hex()
            assert request.values("x-hub-signature-256") == [expected]
            (name,) = request.values("x-github-event")
        elif path == "/chat":
            name = json.loads(request.body)["kind"]
        else:
            (header,) = request.values("stripe-signature")
            stripe.WebhookSignature.verify_header(request.body.decode(), header, SECRETS["stripe"], 300)
            name = json.loads(request.body)["id"]
        with self.server.changed:
            self.handled.append(f"{path} {name}")
            self.server.changed.notify_all()
        return 200

    def expect(self, *handled):
        """Wait until exactly these events have been handled since the last call."""
        self.server.wait_until(lambda: len(self.handled) >= len(handled))
        assert sorted(self.handled) == sorted(handled)
        self.handled.clear()


def create_sources(github_secret):
    """Return the path's commands that create the real sources, with the handlers' secrets."""
    commands = block(PAGE, "relay sources create payments").text
    return commands.replace("whsec_YOURS", SECRETS["stripe"]).replace("YOURS", github_secret)


class Reader:
    """Runs blocks in a shell. Only the ports are replaced."""

    def __init__(self, installation, application, programs):
        self._installation = installation
        self._port = str(application.server.port)
        self.url = f"http://127.0.0.1:{free_port()}"
        self._environment = {
            "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
            **{name: installation.environment[name] for name in ("HOME", "TMPDIR", "RELAY_DATA_DIR")},
            "RELAY_URL": self.url,
            "RELAY_BIND": urlsplit(self.url).netloc,
            "RELAY_METRICS_BIND": "127.0.0.1:0",
            "RELAY_TESTKIT_BIND": "127.0.0.1:0",
            "RELAY_RETRY_BASE_SECS": "0.1",
        }

    def run(self, script):
        """Run a script, keep the API key that it sets, and return its output."""
        keep = 'printf "\\n%s" "$RELAY_API_KEY"'
        command = ["bash", "-euo", "pipefail", "-c", f"{self._localize(script)}\n{keep}"]
        done = subprocess.run(command, env=self._environment, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stderr
        output, _, kept = done.stdout.rpartition("\n")
        self._environment["RELAY_API_KEY"] = kept
        return output

    def start(self, command):
        """Start a `relay` command that keeps running."""
        script = re.sub(r"(\.venv/bin/)?relay ", "exec relay ", self._localize(command))
        log = self._installation.directory / f"block-{len(self._installation.services)}.log"
        service = Service("block", (), self._environment, log, wrapper=("bash", "-c", script))
        self._installation.services.append(service)
        service.start()
        return service

    def send(self, provider, ingest_url, event_id, secret=None):
        url = self.url + urlsplit(ingest_url).path
        request = signed_request(provider, url, secret=secret or SECRETS[provider], event_id=event_id)
        return httpx.post(url, content=request.body, headers=request.headers, trust_env=False, timeout=60).status_code

    def _localize(self, script):
        return re.sub(r"\b3000\b", self._port, script)


@pytest.fixture
def application():
    application = Application()
    with application.server:
        yield application


@pytest.mark.slow
@pytest.mark.requires_tool("git")
def test_real_handlers_from_a_wheel(embedded_installation, application, tmp_path):
    repository = create_repository(tmp_path / "repository")
    run_offline(sys.executable, "-m", "pip", "wheel", "--no-deps", repository, cwd=tmp_path)
    programs = install(tmp_path / "venv", *tmp_path.glob("relay_webhooks-*.whl"))
    reader = Reader(embedded_installation, application, programs)
    first_run = reader.start("relay up --dev")
    assert first_run.started
    reader.run(block(PAGE, "export RELAY_API_KEY").text.splitlines()[0])
    assert first_run.stop() == 0

    assert reader.start(block(PAGE, "RELAY_PUBLIC_URL").text).started
    for host, status in (("localhost", 200), ("hooks.example.com", 404)):
        response = httpx.get(f"{reader.url}/metrics", headers={"host": host}, trust_env=False, timeout=60)
        assert response.status_code == status
    created = reader.run(create_sources(SECRETS["github"]))
    payments, code = re.findall(r'"(https://hooks\.example\.com/in/\w+)"', created)
    reader.run("relay sources test code")
    application.expect("/github ping")
    other = "relay sources create other --provider stripe --secret-file - --forward-to http://127.0.0.1:3000/other"
    reader.run(f"{other} <<< {SECRETS['stripe']}")
    application.failures = [404, 400, 500]
    assert reader.send("stripe", payments, "evt_1") == 200
    application.expect("/stripe evt_1")

    listener = reader.start(block(GUIDE, "relay listen").text)
    listener.wait_for(lambda line: line.get("status") == 200, START_SECONDS, "forwards the stored event")
    listener.signal(signal.SIGINT)
    listener.wait()
    application.expect("/stripe evt_1")

    reader.run(block(GUIDE, "relay events resend").text)
    application.expect("/stripe evt_1")

    reader.run("relay sources update code --secret-file - <<< mistyped")
    assert [reader.send("github", code, "one"), reader.send("github", code, "two", "forged")] == [401, 401]
    reader.run(f"relay sources update code --secret-file - <<< {SECRETS['github']}")
    application.expect("/github issues")


@pytest.mark.parametrize(
    ("earlier", "expected"),
    [
        ("# RELAY_EGRESS_ALLOW_HOSTS=old:1", "127.0.0.1:3000"),
        ("RELAY_EGRESS_ALLOW_HOSTS=old:1\nRELAY_EGRESS_ALLOW_HOSTS=a:80,[::1]:81", "a:80,[::1]:81,127.0.0.1:3000"),
        ("  RELAY_EGRESS_ALLOW_HOSTS = a:80", "a:80,127.0.0.1:3000"),
    ],
)
def test_allowing_the_handlers_keeps_the_allowed_hosts(tmp_path, earlier, expected):
    settings = tmp_path / "relay.env"
    settings.write_text(f"{earlier}\n")
    script = block(PAGE, "allowed=").text.replace("/etc/relay/relay.env", str(settings)).replace(INSTALLER, "")

    subprocess.run(["bash", "-eu", "-o", "pipefail", "-c", script], check=True, timeout=60)

    assert settings.read_text().splitlines()[-1] == f"RELAY_EGRESS_ALLOW_HOSTS={expected}"


@pytest.mark.slow
@pytest.mark.requires_tool("curl", "git")
async def test_production_steps_behind_caddy(embedded_installation, application, tmp_path_factory):
    allow_handlers = block(PAGE, "allowed=").text
    install_timer = block(PAGE, "systemctl enable").text
    clone = create_repository(tmp_path_factory.mktemp("repository"))
    handlers = f"127.0.0.1:{application.server.port}"
    async with new_machine(embedded_installation, clone) as machine:
        with ScriptedServer(application.serve) as chat:
            machine.settings["RELAY_EGRESS_ALLOW_HOSTS"] = f"127.0.0.1:{chat.port}"
            await machine.set_up(chat.url("/chat"))
            application.expect("/chat test")

        machine.replacements["127.0.0.1:3000"] = handlers
        await machine.run(allow_handlers)
        created = await machine.run(create_sources(vendor_secret("github")))
        payments, code = re.findall(r'"(https://[\d.:]+/in/\w+)"', created)
        async with machine.client(OUTSIDER) as vendor:
            request = signed_request("stripe", payments, event_id="evt_1")
            assert (await vendor.post(payments, content=request.body, headers=request.headers)).status_code == 200
        application.expect("/stripe evt_1")

        application.github_secret = vendor_secret("github")
        with GitHubStub(verify=ssl.create_default_context(cafile=machine.ca_file)) as github:
            github.hooks[REPO] = code
            await machine.run("systemctl stop relay")
            github.send()
            await machine.run(f"systemctl start relay; echo {TOKEN} > github-token")
            await machine.run(install_timer.replace("acme/shop", f"acme/shop --api-url {github.api_url}"))
        application.expect("/github push")

        async def last_heartbeat():
            return json.loads(await machine.run("relay sources show catch-up-shop"))["last_event"]

        # The gateway stores a source's activity shortly after the event.
        await eventually(last_heartbeat, 30, "the catch-up timer has sent its heartbeat")
