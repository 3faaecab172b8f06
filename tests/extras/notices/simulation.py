"""A team's installation on an advanced clock. The gateway, queue, retry rules and notifier are real."""

import json
import mmap
from collections import Counter, defaultdict
from contextlib import AsyncExitStack, contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import count
from typing import NamedTuple
from unittest import mock
from urllib.parse import urlsplit

import pytest

from relay.domain import ids
from relay.embedded import account
from relay.store.stats.attempts import AttemptStatsStore
from tests.gateway.api import harness as harness_module
from tests.gateway.api.harness import DEADLINE, JSON, Harness, Resources, new_id, open_sandboxes
from tests.support.asgi import call
from tests.support.claiming import claim_due
from tests.support.credentials import bearer
from tests.support.database import Server
from tests.support.failing import sweep
from tests.support.notices import Disk, create_notifier
from tests.support.runtime import real_runtime
from tests.support.servers.postgres import throwaway_directory, throwaway_server
from tests.support.simulated_endpoint import SimulatedEndpoint
from tests.support.vendor_requests import signed_request, vendor_secret


class Clock:
    """The seconds by which PostgreSQL and the gateway are ahead."""

    def __init__(self, offset):
        self.offset = offset

    def runtime(self):
        real = real_runtime()
        return replace(real, now=lambda: datetime.now(UTC) + timedelta(seconds=self.offset[0]))


@contextmanager
def advancing_server(clock_library):
    with throwaway_directory() as root:
        root.chmod(0o755)
        path = root / "clock"
        path.write_bytes(bytes(8))
        preload = {"LD_PRELOAD": str(clock_library), "CLOCK_OFFSET_FILE": str(path)}
        with (
            path.open("r+b") as file,
            mock.patch.object(account, "allocator_environment", return_value=preload),
            throwaway_server() as server,
        ):
            yield Server(server.superuser_dsn), Clock(memoryview(mmap.mmap(file.fileno(), 0)).cast("q"))


class Heard(NamedTuple):
    hour: float
    kind: str
    text: str


class Simulation:
    """`app` is the endpoint for events. `heard` has the notices that reached each recipient, by its name."""

    def __init__(self, harness, clock, cleanup):
        self.harness, self.clock, self.cleanup, self.disk = harness, clock, cleanup, Disk()
        self.notifier = create_notifier(harness, disk=self.disk)
        self.heard, self.app, self.chat = defaultdict(list), None, None
        self._endpoints, self._numbers, self._ingest_url = {}, count(), None

    @property
    def hour(self):
        return self.clock.offset[0] / 3600

    def skip_to(self, hour):
        self.clock.offset[0] = round(hour * 3600)

    async def call(self, method, path, body=None):
        reply = await self.harness.send(method, path, body)
        assert reply.status < 300, reply
        return reply.json()

    async def sign_in(self, *scopes):
        self.harness.default_headers[:] = [bearer((await self.harness.credentials.key(*scopes)).secret)]

    async def start(self):
        await self.sign_in("admin", "ingest")
        self.chat = await self.add_recipient("team")

    async def add_recipient(self, name):
        return await self._add(name=name, event_types=["relay.notice"])

    async def add_app(self, name="app", **fields):
        self.app = await self._add(name=name, **fields)
        return self.app

    async def _add(self, **fields):
        created = await self.harness.create(**fields)
        endpoint = SimulatedEndpoint(self.harness, created, None)
        self._endpoints[created["id"]] = created["name"], endpoint
        return endpoint

    async def add_vendor(self, **handler):
        source = {"name": "shop", "provider": "github", "secret": vendor_secret("github")}
        self._ingest_url = (await self.call("POST", "/v1/sources", source))["ingest_url"]
        await self.add_app(source="shop", **handler)

    async def post(self, name="good", status=202, **fields):
        """Send an event from the vendor, if there is one. Receivers fail the name `bad`."""
        if self._ingest_url:
            await self.post_to_source(name, 200)
            return
        headers = [JSON, *self.harness.default_headers, ("Relay-Ordering-Key", "one")]
        body = json.dumps({"type": f"order.{name}", **fields}).encode()
        reply = await call(self.harness.app, "POST", "/v1/events", headers=headers, body=body)
        assert reply.status == status, reply
        await self.harness.producers.flush()

    async def post_to_source(self, name="good", status=401, *, is_signed=True, **options):
        number = str(next(self._numbers))
        body = json.dumps({"number": number}).encode()
        signed = signed_request("github", self._ingest_url, body, **options).headers if is_signed else {}
        headers = {name.lower(): value for name, value in (JSON, *signed.items())}
        headers |= {"x-github-event": name, "x-github-delivery": number}
        reply = await call(
            self.harness.app, "POST", urlsplit(self._ingest_url).path, headers=headers.items(), body=body
        )
        assert reply.status == status, reply
        await self.harness.activity.finish(DEADLINE)

    async def wait(self, *steps):
        """Dispatch what is due now, and after each of these numbers of minutes."""
        await self._dispatch()
        for minutes in steps:
            self.clock.offset[0] += round(minutes * 60)
            await sweep(self.harness)
            await self._dispatch()
            while (await self.notifier.step()).has_more:
                await self._dispatch()

    async def _dispatch(self):
        while True:
            await self.harness.sql("select from advance_order_keys(100, '')")
            claim = await claim_due(self.harness.queue, batch=20, token=new_id(), lease_seconds=60.0)
            if not claim.deliveries:
                return
            records = [self._attempt(each) for each in claim.deliveries]
            await self.harness.queue.record(records)
            results = ((each.endpoint_id, each.status_code == 200) for each in records)
            counts = Counter(("acct_default", endpoint, 1, not is_ok, is_ok) for endpoint, is_ok in results)
            await AttemptStatsStore(self.harness.database).add(counts)

    def _attempt(self, claimed):
        name, endpoint = self._endpoints[ids.write(ids.ENDPOINT, claimed.endpoint_id)]
        if claimed.type == "relay.notice" and not endpoint.outage:
            notice = json.loads(claimed.payload)
            self.heard[name].append(Heard(self.hour, notice["kind"], notice["text"]))
        record = endpoint.attempt(claimed)
        return record if record.status_code in (200, 429) else record._replace(reason="failed")


@pytest.fixture(scope="module")
def advancing(clock_library):
    with advancing_server(clock_library) as started:
        yield started


@pytest.fixture
async def sim(advancing, monkeypatch):
    server, clock = advancing
    clock.offset[0] = 0
    monkeypatch.setattr(harness_module, "real_runtime", clock.runtime)
    async with (
        server.migrated_database() as pools,
        open_sandboxes() as sandboxes,
        Resources.borrow(pools, sandboxes) as resources,
        Harness.using(resources) as harness,
        AsyncExitStack() as cleanup,
    ):
        simulation = Simulation(harness, clock, cleanup)
        await simulation.start()
        yield simulation
