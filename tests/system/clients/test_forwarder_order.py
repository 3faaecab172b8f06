"""Under rejections, outages and kills, neither forwarder lets an event pass an earlier one of its ordering key."""

import asyncio
import io
import json
import random
from collections import defaultdict
from contextlib import suppress
from types import SimpleNamespace
from uuid import uuid4

import httpx
import pytest

from relay.api_client import ApiClient
from relay.cli.output.streams import Streams
from relay.extras.forwarder import forwarder
from relay.extras.forwarder.broker import Message
from relay.extras.forwarder.items import MessageFormat
from relay.extras.forwarder.progress import Progress
from relay.extras.forwarder.window import MIB, Capacity
from relay_client import Relay, RelayError, outbox
from tests.support.outbox import count_rows, released_tables
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.system.conftest import LONG_TIMEOUTS, shared_installation

EVENTS, BATCH, MAX_RUNS = 80, 25, 200
# The fields that make Relay reject an event: while it parses, validates or writes it.
FLAWS = ({"type": "not a type"}, {"type": "impossible"}, {"tenant": "unknown"}, {"event_id": "taken"})


class Killed(Exception):
    """The forwarder died before it saw a response."""


class Network(httpx.HTTPTransport):
    """Sends each request to a random gateway, causes failures, and records the events that pass an unsettled one."""

    def __init__(self, fleet, seed, *, fault_rate=0.1):
        super().__init__()
        self._fleet, self._random, self._fault_rate = fleet, random.Random(seed), fault_rate
        self.events, self.flawed, self.dead_lettered, self.overtakers = [], set(), set(), []
        self.positions = {}  # In the journal, by event number.
        self.requests = 0

    def add_events(self, keys):
        for number in range(EVENTS):
            key = self._random.choice(keys)
            event = {"type": "a", "event_id": uuid4().hex, "ordering_key": key, "payload": number}
            if self._random.random() < self._fault_rate:
                event |= self._random.choice(FLAWS)
                self.flawed.add(number)
            self.events.append(event)

    def client(self):
        headers = {"Authorization": f"Bearer {self._fleet.key}"}
        return httpx.Client(base_url=self._fleet.urls[0], headers=headers, transport=self, timeout=60)

    def handle_request(self, request):
        self.requests += 1
        if self._random.random() < self._fault_rate:
            return httpx.Response(self._random.choice([502, 503]))
        request.url = request.url.copy_with(port=httpx.URL(self._random.choice(self._fleet.urls)).port)
        response = super().handle_request(request)
        if response.status_code == 202:
            for event, result in zip(json.loads(request.content), json.loads(response.read())["data"], strict=True):
                if "error" not in result:
                    self._record(event["payload"], result["journal_pos"])
        if self._random.random() < self._fault_rate:
            response.close()
            raise Killed
        return response

    def _record(self, number, position):
        self.positions[number] = int(position.rpartition(":")[2])
        sequence = self._sequence(number)
        earlier = {each for each in range(number) if sequence and self._sequence(each) == sequence}
        if earlier - self.positions.keys() - self.dead_lettered:
            self.overtakers.append(number)

    def _sequence(self, number):
        event = self.events[number]
        return event["ordering_key"] and (event.get("tenant"), event["ordering_key"])

    def check(self):
        assert self.overtakers == []
        assert self.dead_lettered == self.flawed
        assert self.positions.keys() == set(range(EVENTS)) - self.flawed
        stored = defaultdict(list)
        for number in sorted(self.positions, key=self.positions.get):
            if sequence := self._sequence(number):
                stored[sequence].append(number)
        assert all(numbers == sorted(numbers) for numbers in stored.values())


@pytest.fixture(scope="module", params=["current", pytest.param("mixed", marks=pytest.mark.slow)])
def fleet(request, tmp_path_factory):
    for installation in shared_installation(request, LONG_TIMEOUTS):
        urls = [installation.gateway().url]
        with Relay(urls[0]) as anonymous:
            key = anonymous.request("POST", "/v1/keys", json={"name": "a", "scopes": ["admin"]})["secret"]
        with Relay(urls[0], key) as relay:
            relay.request("PUT", "/v1/schemas/impossible/v1", json={"type": "null"})
            relay.send("a", "first", idempotency_key="taken")
        if request.param == "mixed":
            with ReleasedCode(PREVIOUS, tmp_path_factory.mktemp("release")).running_in(installation):
                urls.append(installation.gateway().url)
        yield SimpleNamespace(urls=urls, key=key)


@pytest.fixture(autouse=True)
def short_waits(monkeypatch):
    monkeypatch.setattr(forwarder, "MIN_RETRY_SECONDS", 0)


def forward_outbox(network, dsn):
    """Forward the events, and discard the rejected rows between runs."""
    insert = """insert into relay_outbox (type, payload, idempotency_key, ordering_key, tenant)
        values (%(type)s, %(payload)s, %(event_id)s, %(ordering_key)s, %(tenant)s)"""
    with released_tables(dsn) as db, network.client() as http:
        db.execute("truncate relay_outbox")
        for event in network.events:
            db.execute(insert, {"tenant": None, **event, "payload": b"%d" % event["payload"]})
        for _ in range(MAX_RUNS):
            with suppress(Killed, RelayError):
                outbox.forward(dsn, Relay(str(http.base_url), http_client=http), once=True, batch_size=BATCH)
            discarded = db.execute("delete from relay_outbox where rejected_at is not null returning payload")
            network.dead_lettered.update(int(payload) for (payload,) in discarded)
            if not count_rows(db):
                return


def forward_queue(network, _):
    unacknowledged = {str(event["payload"]): json.dumps(event).encode() for event in network.events}

    async def run(http):
        stop = asyncio.Event()

        async def receive(*, wait):
            if not unacknowledged:
                stop.set()
                await asyncio.Event().wait()
            return [Message(*each) for each in unacknowledged.items()][:BATCH]

        async def acknowledge(messages):
            for message in messages:
                del unacknowledged[message.id]

        async def send(message, reason):
            network.dead_lettered.add(int(message.id))

        async def connect(*_):
            return SimpleNamespace(limit=None, receive=receive, acknowledge=acknowledge, send=send)

        queue = SimpleNamespace(url="queue", open_reader=connect, open_writer=connect)
        progress = Progress(Streams(io.StringIO(), io.StringIO()), "queue")
        capacity = Capacity.of(64 * MIB)
        await forwarder.Forwarder(
            queue, queue, ApiClient(http, any_version=True), MessageFormat(), progress, capacity=capacity
        ).run(stop)

    with network.client() as http:
        for _ in range(MAX_RUNS):
            with suppress(Killed):
                asyncio.run(asyncio.wait_for(run(http), 60))
                return


@pytest.mark.parametrize("forward", [forward_outbox, forward_queue])
@pytest.mark.parametrize("seed", range(4))
def test_no_event_passes_an_unsettled_one_of_its_key(fleet, shared_dsn, forward, seed):
    network = Network(fleet, seed)
    network.add_events(["a", "a", "a", "b", None])
    forward(network, shared_dsn)
    network.check()


@pytest.mark.parametrize("fleet", ["current"], indirect=True)
@pytest.mark.parametrize("forward", [forward_outbox, forward_queue])
def test_a_shared_key_takes_no_more_requests_than_no_key(fleet, shared_dsn, forward):
    requests = []
    for key in (None, "shared"):
        network = Network(fleet, 0, fault_rate=0)
        network.add_events([key])
        forward(network, shared_dsn)
        network.check()
        requests.append(network.requests)
    assert requests[0] == requests[1]
