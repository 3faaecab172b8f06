"""Follow docs/guides/replace-your-sender.md under traffic. The old sender and its receivers use no Relay code."""

import base64
import hmac
import json
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import cycle

import httpx
import pytest

from tests.cli.conftest import Shell
from tests.support.doc_blocks import block
from tests.support.installation import START_SECONDS
from tests.system.guide_environment import environment, until

__all__ = ["environment"]


pytestmark = pytest.mark.requires_tool("curl")

GUIDE = "docs/guides/replace-your-sender.md"
TYPE = "invoice.paid"
TOLERATED = ("host", "accept", "connection", "content-length", "content-digest", "traceparent", "relay-")


def acme_headers(secret, event_id, body, timestamp):
    signature = hmac.digest(secret.encode(), b"%d.%s" % (timestamp, body), "sha256").hex()
    return {
        "content-type": "application/json; charset=utf-8",
        "user-agent": "Acme-Webhooks/1.0",
        "x-acme-signature": f"sha256={signature}",
        "x-acme-timestamp": str(timestamp),
        "x-acme-event-id": event_id,
        "x-acme-event": TYPE,
    }


def body_of(customer, event_id):
    return f'{{ "to":"{customer}",\t"id": "{event_id}", "total": 1.10, "note": "caf\\u00e9 é" }}\n'.encode()


class StrictReceiver(BaseHTTPRequestHandler):
    """Accepts only the old sender's exact request, apart from the extra headers that the guide names."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        customer, event_id = self.path.removeprefix("/hooks?to="), self.headers["x-acme-event-id"]
        timestamp = int(self.headers.get("x-acme-timestamp", 0))
        expected = acme_headers(self.server.secrets[customer], event_id, body, timestamp)
        given = [(name.lower(), text) for name, text in self.headers.items() if not name.lower().startswith(TOLERATED)]
        is_valid = Counter(given) == Counter(expected.items()) and body == body_of(customer, event_id)
        if is_valid := is_valid and abs(time.time() - timestamp) < 300:
            self.server.accepted.append((customer, event_id, "relay-attempt" in self.headers))
        else:
            self.server.rejected.append((given, body))
        self.send_response(204 if is_valid else 400)
        self.end_headers()

    def log_message(self, *_):
        pass


class Acme(ThreadingHTTPServer):
    """A product that sends events to its customers in turn, and the server of their receivers."""

    request_queue_size = 128

    def __init__(self, count, directory, environment):
        super().__init__(("127.0.0.1", 0), StrictReceiver)
        kinds = cycle(("k{}", "whsec_{:064x}", "pa$$ 'wörd\" {}", "{:025}"))
        self.secrets = {f"cus_{number}": next(kinds).format(number) for number in range(count)}
        self.directory, self.environment = directory, environment
        self.sent, self.accepted, self.rejected, self.switched = [], [], [], set()
        self.stopped = threading.Event()

    def url(self, customer):
        return f"http://127.0.0.1:{self.server_port}/hooks?to={customer}"

    def run(self, code, program="bash", **variables):
        options = {"env": self.environment | variables, "cwd": self.directory, "timeout": 3 * START_SECONDS}
        subprocess.run([program, "-c", code], stdout=subprocess.DEVNULL, check=True, **options)

    def send_events(self):
        publish = block(GUIDE, "curl").text
        with httpx.Client(trust_env=False, timeout=START_SECONDS) as http:
            for number, customer in enumerate(cycle(self.secrets)):
                if self.stopped.wait(0.02):
                    return
                event_id, is_switched = f"evt_{number}", customer in self.switched
                body = body_of(customer, event_id)
                if is_switched:
                    (self.directory / "body.json").write_bytes(body)
                    self.run(publish, CUSTOMER=customer, EVENT_ID=event_id, EVENT_TYPE=TYPE)
                else:
                    headers = acme_headers(self.secrets[customer], event_id, body, int(time.time()))
                    http.post(self.url(customer), content=body, headers=headers)
                self.sent.append((customer, event_id, is_switched))

    def check_last_months_request(self):
        body, secret = body_of("cus_0", "evt_old"), self.secrets["cus_0"]
        headers = acme_headers(secret, "evt_old", body, int(time.time()) - 35 * 86_400)
        head = "".join(f"{name}: {text}\r\n" for name, text in headers.items())
        (self.directory / "request.http").write_bytes(f"POST /hooks HTTP/1.1\r\n{head}\r\n".encode() + body)
        (self.directory / "secret.txt").write_text(secret + "\n")
        self.run(block(GUIDE, "relay endpoints test-format").text)

    def load(self, secrets, **fields):
        sample = json.loads(block(GUIDE, '{"customer"').text) | fields
        rows = (sample | {"customer": name, "url": self.url(name), "secret": text} for name, text in secrets.items())
        (self.directory / "endpoints.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
        self.run(block(GUIDE, "import httpx").text, sys.executable)


@pytest.mark.parametrize("count", [4, pytest.param(100, marks=pytest.mark.slow)])
async def test_customers_move_to_relay_without_noticing(count, tmp_path, environment):
    async def send_to_everyone():
        goal = len(acme.sent) + count + 1
        await until(lambda: traffic.done() or len(acme.sent) >= goal, "an event for each customer")

    with Acme(count, tmp_path, environment) as acme, ThreadPoolExecutor() as threads:
        threads.submit(acme.serve_forever, 0.05)
        traffic = threads.submit(acme.send_events)
        try:
            await send_to_everyone()
            (tmp_path / "format.json").write_text(block(GUIDE, '    "header": "X-Acme').text)
            acme.check_last_months_request()
            acme.run(block(GUIDE, "relay admin tenants update acct_acme --endpoint-defaults").text)
            first_half = dict(list(acme.secrets.items())[: count // 2])
            acme.load(first_half | {"cus_0": "an outdated secret"})
            acme.load(acme.secrets)
            for customers in (first_half, acme.secrets):
                acme.switched.update(customers)
                await send_to_everyone()
            acme.stopped.set()
            traffic.result()
            await until(lambda: acme.rejected or set(acme.accepted) >= set(acme.sent), "every event")
        finally:
            acme.stopped.set()
            acme.shutdown()
    assert acme.rejected == []
    assert sorted(acme.accepted) == sorted(acme.sent)
    assert len({(customer, by_relay) for customer, _, by_relay in acme.accepted}) == 2 * count


@pytest.mark.slow
@pytest.mark.requires_tool("jq")
def test_later_changes_keep_a_customers_own_header_and_secret(tmp_path, environment):
    shell = Shell(**environment, RELAY_TENANT="cus_0")
    with Acme(1, tmp_path, environment) as acme:
        (tmp_path / "format.json").write_text(block(GUIDE, '    "header": "X-Acme').text)
        acme.run(block(GUIDE, "relay admin tenants update acct_acme --endpoint-defaults").text)
        acme.load(acme.secrets, hmac={"header": "X-Other"})
        acme.run(block(GUIDE, "CHANGE=").text)
        assert shell.run_json("endpoints", "show", "main")["hmac"]["tolerance"] == "1h"
        acme.run(block(GUIDE, "relay endpoints rotate-secret").text, CUSTOMER="cus_0")
        shell.run_json("endpoints", "test", "main")
        acme.timeout, acme.daemon_threads = START_SECONDS, False
        acme.handle_request()
    [(given, body)] = acme.rejected  # The strict receiver knows neither signature.
    headers = dict(given)
    old = acme_headers(acme.secrets["cus_0"], "", body, int(headers["x-acme-timestamp"]))
    assert headers["x-other"] == old["x-acme-signature"]
    key = base64.b64decode(shell.run_json("endpoints", "secret", "main")["secret"].removeprefix("whsec_"))
    digest = hmac.digest(key, f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body, "sha256")
    assert f"v1,{base64.b64encode(digest).decode()}" in headers["webhook-signature"].split()
