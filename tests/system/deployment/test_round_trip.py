"""An upgrade, a rollback and a second upgrade, while producers, a vendor and an operator keep working."""

import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext

import httpx
import pytest

from tests.released.database.vendors import ingest_path, sign
from tests.support.installation import UNLIMITED, api
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]

TIMEOUT_SECONDS, PAUSE_SECONDS = 120.0, 0.05
EVENTS_PER_STEP = 12
VENDOR_SECRET = "vendor-secret"

ENDPOINTS = {
    "all": ({}, lambda _: True),
    "paid": ({"event_types": ["order.paid"]}, lambda event: event["type"] == "order.paid"),
    "large": ({"filter": {"data": {"size": "large"}}}, lambda event: event["size"] == "large"),
    "ordered": ({"ordering": "endpoint"}, lambda _: True),
}
"""Each customer's endpoints: their options, and which events they must get."""


class Users:
    """An organization's backend and a vendor. They call the newest gateway, and repeat a request that fails."""

    def __init__(self, gateway, receiver):
        self.gateway, self.receiver = gateway, receiver
        self.customers, self.expected, self.accepted = [], [], 0
        self.headers = {}
        self.headers = self._key({"name": "operator", "scopes": ["operator"]})
        self._create("/v1/tenants", {"id": "acct_saas", "name": "SaaS", "kind": "organization"})
        source = {"name": "github", "provider": "github", "secret": VENDOR_SECRET}
        self.source = self._create("/v1/sources", source | {"forward_to": receiver.url("/github")})
        self.headers = self._key({"name": "backend", "scopes": ["admin"]}, {"Relay-Tenant": "acct_saas"})

    def add_customer(self):
        uid = f"customer-{len(self.customers)}"
        self._create("/v1/tenants", {"name": uid, "uid": uid})
        for name, (options, _) in ENDPOINTS.items():
            fields = {"name": name, "url": self.receiver.url(f"/{uid}/{name}"), **UNLIMITED, **options}
            self._create("/v1/endpoints", fields, {"Relay-Tenant": uid})
        self.customers.append(uid)

    def publish(self, number):
        for uid in list(self.customers):
            kind, size = ("order.paid", "order.sent")[number % 2], ("large", "small", "small")[number % 3]
            event = {"type": kind, "size": size, "customer": uid, "number": number}
            body = json.dumps(event).encode()
            self._post("/v1/events", body, self.headers | {"Relay-Tenant": uid, "Idempotency-Key": str(number)})
            self.expected += [(f"/{uid}/{name}", body) for name, (_, wants) in ENDPOINTS.items() if wants(event)]
        body = json.dumps({"push": number}).encode()
        headers = {"X-GitHub-Event": "push", "X-Hub-Signature-256": f"sha256={sign(VENDOR_SECRET, body)}"}
        self._post(ingest_path(self.source), body, headers | {"X-GitHub-Delivery": f"push-{number}"})
        self.expected.append(("/github", body))
        self.accepted += 1

    @contextmanager
    def publishing(self):
        """Publish during the block, and yield a function that waits for more accepted events."""
        stopped = threading.Event()

        def produce():
            for number in itertools.takewhile(lambda _: not stopped.wait(PAUSE_SECONDS), itertools.count()):
                self.publish(number)

        def wait_for_events():
            target = self.accepted + EVENTS_PER_STEP
            while self.accepted < target:
                assert not producer.done(), producer.exception()
                time.sleep(PAUSE_SECONDS)

        with ThreadPoolExecutor(1) as pool:
            producer = pool.submit(produce)
            try:
                yield wait_for_events
            finally:
                stopped.set()
        producer.result()

    def _key(self, fields, headers=None):
        return {"Authorization": f"Bearer {self._create('/v1/keys', fields, headers)['secret']}"}

    def _create(self, path, fields, headers=None):
        return self._post(path, json.dumps(fields).encode(), self.headers | (headers or {})).json()

    def _post(self, path, body, headers):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            try:
                with api(self.gateway) as client:
                    response = client.post(path, content=body, headers={"Content-Type": "application/json"} | headers)
            except httpx.TransportError:  # The gateway is being replaced.
                continue
            if response.status_code != 503:
                assert response.is_success, response.text
                return response
        raise AssertionError(f"no gateway accepted POST {path}")


async def test_nothing_is_lost_or_misrouted(installation, tmp_path):
    old = ReleasedCode(PREVIOUS, tmp_path / "release")
    await installation.fetch("drop schema public cascade")
    await installation.fetch("create schema public")

    def start(release):
        with release.running_in(installation) if release else nullcontext():
            assert installation.run("migrate", timeout=TIMEOUT_SECONDS).returncode == 0
            services = installation.gateway(), installation.dispatcher()
        assert all(each.started for each in services)
        return services

    gateway, dispatcher = start(old)
    with ScriptedServer(responding(OK)) as receiver:
        users = Users(gateway, receiver)
        users.add_customer()
        with users.publishing() as wait_for_events:
            for release in (None, old, None):
                wait_for_events()
                next_gateway, next_dispatcher = start(release)
                wait_for_events()
                assert dispatcher.stop() == 0
                wait_for_events()
                users.gateway = next_gateway
                assert gateway.stop() == 0
                gateway, dispatcher = next_gateway, next_dispatcher
                users.add_customer()
            wait_for_events()
        await installation.wait_until_delivered(len({body for _, body in users.expected}), TIMEOUT_SECONDS)

    arrivals = [(each.line.split()[1], each.body) for each in receiver.requests]
    assert sorted(arrivals) == sorted(users.expected)
    for uid in users.customers:
        numbers = [json.loads(body)["number"] for path, body in arrivals if path == f"/{uid}/ordered"]
        assert numbers == sorted(numbers)
    for request in receiver.requests:
        if request.line.split()[1] == "/github":
            assert request.values("X-Hub-Signature-256") == [f"sha256={sign(VENDOR_SECRET, request.body)}"]
    assert not [each for each in installation.services if "loop_crashed" in each.log.read_text()]
