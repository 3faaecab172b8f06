"""Follow docs/guides/change-a-payload.md under traffic, with receivers that reject an unexpected shape."""

import json
import re
import shlex
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest

from tests.cli.conftest import Shell
from tests.support.doc_blocks import all_blocks
from tests.support.installation import START_SECONDS
from tests.system.guide_environment import environment, until

__all__ = ["environment"]

pytestmark = pytest.mark.requires_tool("jq")

GUIDE = "docs/guides/change-a-payload.md"
STEPS = ("label", "pin", "document", "both", "unchanged", "default", "join", "leave", "list", "forgotten")
OLD_CHANNEL, NEW_CHANNEL = "2026-03-01", "2027-01-15"
FILES = {"old.json": "amount", "new.json": "total", "sent.json": "email"}
OLD, NEW = {"amount", "email"}, {"total", "email"}
PAID = 'relay send invoice.paid old.json --customer "$CUSTOMER" --key "$ID"'
SENT = 'relay send invoice.sent sent.json --customer "$CUSTOMER" --key "$ID"'
MOVER, BROKEN, NEWCOMER = "cus_0", "cus_1", "cus_new"
PORTAL_PATHS = ("event-types/invoice.paid", "openapi.json")
EXPECTED_WARNINGS = {
    "pin": "To apply the new default, run",
    "default": "Keep publishing to those channels",
    "leave": "main would no longer get|will still get",  # The second appears if an old event is on its way.
}
"""The guide follows or explains the first two. The reader ignores only the last."""


class StrictReceiver(BaseHTTPRequestHandler):
    def do_POST(self):
        acme, customer = self.server, self.path[1:]
        event = json.loads(self.rfile.read(int(self.headers["content-length"])))
        (shape,) = event.keys() - {"id"}
        if shape not in acme.shapes[customer]:
            status = 400
            acme.rejected.append((customer, event))
        elif not (status := acme.outages.get(customer)):
            status = 204
            acme.accepted.append((customer, event["id"], shape))
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Acme(ThreadingHTTPServer):
    """A product that publishes as its `producer` commands say, and the server of its customers' receivers."""

    request_queue_size = 128

    def __init__(self, http, directory, environment):
        super().__init__(("127.0.0.1", 0), StrictReceiver)
        self.http, self.directory, self.environment = http, directory, environment
        self.steps = dict(zip(STEPS, (each.text for each in all_blocks() if each.page == GUIDE), strict=True))
        self.producer, self.rounds, self.traffic = (PAID, SENT), 0, None
        self.shapes, self.endpoints, self.outages = {}, {}, {}
        self.sent, self.accepted, self.rejected = [], [], []
        self.stopped, self.warnings = threading.Event(), {}

    def call(self, method, path, tenant="acct_acme", /, **body):
        response = self.http.request(method, path, json=body or None, headers={"relay-tenant": tenant})
        assert response.is_success, response.text
        return response.json()

    def sign_up(self, customer, shapes):
        self.call("PUT", f"tenants/{customer}", name=customer)
        url = f"http://127.0.0.1:{self.server_port}/{customer}"
        self.endpoints[customer] = self.call("POST", "endpoints", customer, name="main", url=url, rate_per_second=500)
        self.shapes[customer] = shapes

    def endpoint(self, customer, method="GET", **body):
        return self.call(method, f"endpoints/{self.endpoints[customer]['id']}", customer, **body)

    def run(self, step):
        variables = self.environment | {"CUSTOMER": MOVER, "ID": step}
        command = ["bash", "-euo", "pipefail", "-c", self.steps[step]]
        done = subprocess.run(
            command, env=variables, cwd=self.directory, timeout=3 * START_SECONDS, capture_output=True, check=False
        )
        assert done.returncode == 0, done.stderr
        if warnings := re.findall(r"Warning: (.*)", done.stderr.decode()):
            self.warnings[step] = warnings
        return done.stdout

    def describe(self, file, field):
        schema = {"required": ["id", field], "properties": {"id": {"type": "string"}, field: {"type": "integer"}}}
        body = {"content": {"application/json": {"schema": schema, "example": {"id": "example", field: 1}}}}
        document = {"openapi": "3.1.0", "webhooks": {"invoice.paid": {"post": {"requestBody": body}}}}
        (self.directory / file).write_text(json.dumps(document))

    def documented_shapes(self, customer):
        """Return the shapes in the customer's catalog page and in its download."""
        token = self.call("POST", f"tenants/{customer}/portal-sessions")["token"]
        portal, headers = f"{self.environment['RELAY_URL']}/portal/acct_acme", {"authorization": f"Bearer {token}"}
        texts = (self.http.get(f"{portal}/{path}", headers=headers).text for path in PORTAL_PATHS)
        return [set(re.findall(r"\b(amount|total)\b", text)) for text in texts]

    def run_send(self, step):
        for name, shape in FILES.items():
            (self.directory / name).write_text(json.dumps({"id": step, shape: 1}))
        self.run(step)
        self.sent.append((MOVER, step))
        return self.steps[step]

    def publish(self, command, customer, business_id):
        """Make the request of a `relay send` command, without the cost of a process."""
        _, _, event_type, file, *words = shlex.split(command.replace("$ID", business_id))
        flags = dict(zip(words[::2], words[1::2], strict=True))
        headers = {"relay-tenant": customer, "relay-event-type": event_type, "idempotency-key": flags["--key"]}
        if "--channel" in flags:
            headers["relay-channels"] = ",".join(re.findall(r"--channel (\S+)", command))
        payload = {"id": business_id, FILES[file]: 1}
        self.http.post("events", json=payload, headers=headers).raise_for_status()

    def send_events(self):
        while not self.stopped.wait(0.2):
            for customer in list(self.shapes):
                for commands in self.producer:
                    business_id = f"evt_{len(self.sent)}"
                    for command in commands.splitlines():
                        self.publish(command, customer, business_id)
                    self.sent.append((customer, business_id))
            self.rounds += 1

    async def whole_round(self):
        goal = self.rounds + 2
        await until(lambda: self.rounds >= goal or (self.traffic.done() and self.traffic.result()), "more events")

    def received(self):
        return {each[:2] for each in self.accepted.copy()}

    async def caught_up(self):
        sent = set(self.sent)
        await until(lambda: self.rejected or self.received() >= sent, "every event")

    async def has_no_old_deliveries(self, customer):
        def is_drained():
            found = self.call("GET", "receipts?state=open&limit=100", customer)
            return not found["next_cursor"] and all(each["channels"] != [OLD_CHANNEL] for each in found["data"])

        await self.whole_round()
        await until(is_drained, "the last delivery of the old version")

    def still_on_old(self):
        return {json.loads(line)["customer"] for line in self.run("list").splitlines()}


async def introduce_new(acme):
    await acme.whole_round()
    acme.describe("openapi.json", "amount")
    acme.describe("openapi-2027-01-15.json", "total")
    assert acme.still_on_old() == set(acme.shapes)
    acme.producer = acme.run_send("label").splitlines()[1], f"{SENT} --channel {OLD_CHANNEL}"
    await acme.whole_round()
    acme.run("pin")
    acme.outages[BROKEN] = 503
    acme.run("document")
    acme.producer = acme.run_send("both"), acme.run_send("unchanged")
    await acme.whole_round()
    acme.outages[BROKEN] = 410
    acme.run("default")
    acme.sign_up(NEWCOMER, NEW)


async def read_documentation(acme):
    for customer, shape in ((MOVER, "amount"), (NEWCOMER, "total")):
        assert acme.documented_shapes(customer) == [{shape}] * len(PORTAL_PATHS)
        acme.call("POST", f"endpoints/{acme.endpoints[customer]['id']}/test", customer, type="invoice.paid")
        acme.sent.append((customer, "example"))
        await until(lambda test=(customer, "example", shape): acme.rejected or test in acme.accepted, "the test event")


async def move_and_recover(acme):
    acme.shapes[MOVER] = OLD | NEW
    acme.run("join")
    assert acme.still_on_old() == set(acme.shapes) - {NEWCOMER}
    await acme.whole_round()
    acme.run("leave")
    await acme.has_no_old_deliveries(MOVER)
    acme.shapes[MOVER] = NEW
    await until(lambda: acme.endpoint(BROKEN)["state"] == "disabled", "the outage to disable the endpoint")
    await acme.whole_round()
    acme.outages.clear()
    Shell(**acme.environment).run_json("recover", "--since", "2h", "--endpoint", acme.endpoints[BROKEN]["id"])
    await acme.caught_up()


async def retire_old(acme):
    remaining = acme.still_on_old()
    assert remaining == set(acme.shapes) - {NEWCOMER, MOVER}
    assert {customer for customer, _, shape in acme.accepted if shape == "total"} == {NEWCOMER, MOVER}
    acme.shapes |= dict.fromkeys(remaining, OLD | NEW)
    for channels in ([OLD_CHANNEL, NEW_CHANNEL], [NEW_CHANNEL]):
        for customer in remaining:
            acme.endpoint(customer, "PATCH", channels=channels)
        await acme.whole_round()
    assert not acme.still_on_old()
    acme.producer = acme.steps["both"].splitlines()[1], f"{SENT} --channel {NEW_CHANNEL}"
    await acme.whole_round()


def repair_forgotten_label(acme):
    acme.publish(SENT, MOVER, "forgotten")
    assert json.loads(acme.run("forgotten"))["event_id"] == "forgotten"
    acme.publish(SENT.replace("$ID", "$ID-again") + f" --channel {NEW_CHANNEL}", MOVER, "forgotten")
    acme.sent.append((MOVER, "forgotten"))


@pytest.mark.parametrize("count", [3, pytest.param(20, marks=pytest.mark.slow)])
async def test_nobody_misses_an_event_or_gets_another_version(count, tmp_path, environment):
    url, key = f"{environment['RELAY_URL']}/v1", {"authorization": f"Bearer {environment['RELAY_API_KEY']}"}
    with (
        httpx.Client(base_url=url, headers=key, trust_env=False, timeout=START_SECONDS) as http,
        Acme(http, tmp_path, environment) as acme,
        ThreadPoolExecutor() as threads,
    ):
        for number in range(count):
            acme.sign_up(f"cus_{number}", OLD)
        threads.submit(acme.serve_forever, 0.05)
        acme.traffic = threads.submit(acme.send_events)
        try:
            await introduce_new(acme)
            await read_documentation(acme)
            await move_and_recover(acme)
            await retire_old(acme)
            acme.stopped.set()
            acme.traffic.result()
            repair_forgotten_label(acme)
            await acme.caught_up()
        finally:
            acme.stopped.set()
            acme.shutdown()
    assert acme.rejected == []
    assert acme.received() == set(acme.sent)
    assert acme.warnings.keys() == EXPECTED_WARNINGS.keys(), acme.warnings
    for step, warnings in acme.warnings.items():
        for warning in warnings:
            assert re.search(EXPECTED_WARNINGS[step], warning), step
