"""A scripted Kafka broker for responses that are hard to get from a real one, and a harness for Relay's producer."""

import asyncio
import struct
import time
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from functools import partial

from aiokafka.protocol import admin, metadata, produce
from aiokafka.record.memory_records import MemoryRecords

from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.config import TlsOptions
from relay.net.dialer import Dialer, Target
from relay.net.limits import SendLimits
from relay.transports.kafka.cluster import Cluster
from relay.transports.kafka.connector.producer import Producer
from relay.transports.kafka.connector.sasl import log_in_with_password
from relay.transports.kafka.url import parse_kafka_url
from relay.transports.message import Message
from tests.support.installation import LOOPBACK

PRODUCE, METADATA, HANDSHAKE, VERSIONS, AUTHENTICATE = 0, 3, 17, 18, 36
INVALID_RECORD = 87
WAIT_SECONDS = 120
LOCAL_POLICY = EgressPolicy(allow_private=True, require_https=False, allowed_ports=None)

_REQUESTS = {
    PRODUCE: produce.ProduceRequest_v7,
    METADATA: metadata.MetadataRequest_v5,
    HANDSHAKE: admin.SaslHandShakeRequest_v1,
    VERSIONS: admin.ApiVersionRequest_v0,
    AUTHENTICATE: admin.SaslAuthenticateRequest_v1,
}


class StubBroker:
    """A broker with the topic `orders`. `leaders` has each partition's `(host, port)`, or None if it is offline.

    A function in `handlers` takes a request. It returns the response's fields, or raw bytes to write instead.
    The broker rejects a batch that contains the payload `invalid`.
    """

    def __init__(self, host=LOOPBACK):
        self.host = host
        self.records = []
        self.requests = {key: [] for key in _REQUESTS}
        self.writers = []
        self.error_code = self.throttle_ms = 0
        self.cluster_id = "stub"
        self.versions = {key: request.API_VERSION for key, request in _REQUESTS.items()}
        self.handlers = {
            PRODUCE: self._produce,
            METADATA: self._metadata,
            HANDSHAKE: lambda request: (0, [request.mechanism]),
            VERSIONS: lambda _: (0, [(key, version, version) for key, version in self.versions.items()]),
            AUTHENTICATE: lambda _: (0, None, b"", 0),
        }
        self._tasks = []

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._serve, self.host, 0)
        self.port = self._server.sockets[0].getsockname()[1]
        self.leaders = [(self.host, self.port)]
        self.url = f"kafka://{self.host}:{self.port}/orders"
        return self

    async def __aexit__(self, *_):
        self._server.close()
        self.disconnect()
        await self.wait_until_disconnected()

    def disconnect(self):
        for writer in self.writers:
            writer.close()

    async def wait_until_disconnected(self):
        await asyncio.wait_for(asyncio.gather(*self._tasks), WAIT_SECONDS)

    async def _serve(self, reader, writer):
        self.writers.append(writer)
        self._tasks.append(asyncio.current_task())
        with suppress(asyncio.IncompleteReadError, ConnectionError):
            while True:
                size = int.from_bytes(await reader.readexactly(4))
                writer.write(self._respond(await reader.readexactly(size)))
        writer.close()

    def _respond(self, frame):
        key, _, correlation_id, client_id_length = struct.unpack_from(">hhih", frame)
        request = _REQUESTS[key].decode(frame[10 + client_id_length :])
        self.requests[key].append(request)
        fields = self.handlers[key](request)
        if isinstance(fields, bytes):
            return fields
        body = request.RESPONSE_TYPE(*fields).encode()
        return struct.pack(">ii", len(body) + 4, correlation_id) + body

    def _metadata(self, _):
        brokers = [(node, *leader, None) for node, leader in enumerate(self.leaders) if leader]
        partitions = [(0, node, node if leader else -1, [], [], []) for node, leader in enumerate(self.leaders)]
        return 0, brokers, self.cluster_id, 0, [(0, "orders", False, partitions[::-1])]

    def _produce(self, request):
        [(topic, batches)] = request.topics
        return [(topic, [self._append(*each) for each in reversed(batches)])], self.throttle_ms

    def _append(self, partition, batch):
        offset, records = len(self.records), list(MemoryRecords(batch).next_batch())
        code = INVALID_RECORD if any(each.value == b"invalid" for each in records) else self.error_code
        if not code:
            self.records += records
        return partition, code, offset, -1, 0


class ProducerHarness:
    """Relay's producer on the real dialer. Add to `skipped_seconds` to move its clock forward."""

    def __init__(self, url, login=None, tls=None, policy=LOCAL_POLICY):
        self.skipped_seconds = 0
        self.errors = []
        limits = SendLimits(connect_seconds=WAIT_SECONDS)
        self.dialer = Dialer(policy=policy, limits=limits, clock=self.clock, on_error=self.errors.append)
        parsed, log_in = parse_kafka_url(url), login and partial(log_in_with_password, login)
        self.create = partial(Producer, self, parsed, Cluster(parsed.brokers))
        self.producer = self.create(log_in)
        self._tls = tls or TlsOptions()

    async def replace_producer(self, log_in=None):
        """Do what the dispatcher does after a timeout."""
        await self.producer.close()
        self.producer = self.create(log_in)

    def clock(self):
        return time.monotonic() + self.skipped_seconds

    async def connect(self, protocol, host, port, *, tls, standard_ports):
        return await self.dialer.connect(protocol, Target(host, port, self._tls if tls else None, standard_ports))

    async def send(self, body=b"{}", *, key="dlv_1", seconds=WAIT_SECONDS, is_ordered=True):
        message = Message(
            body=body,
            attributes={"Relay-Delivery-Id": "dlv_1"},
            delivery_id="dlv_0" if is_ordered else key,
            deduplication_id="dlv_1-0",
            group_key=key,
            event_type="order.paid",
            received_at=datetime.now(UTC),
            timestamp=int(time.time()),
            timeout_seconds=seconds,
        )
        return await asyncio.wait_for(self.producer.send(message, deadline=self.clock() + seconds), WAIT_SECONDS)


@asynccontextmanager
async def producing(url, **options):
    harness = ProducerHarness(url, **options)
    try:
        yield harness
    finally:
        await harness.producer.close()
        harness.dialer.close()
    assert harness.errors == []


async def send_one(url, **options):
    async with producing(url, **options) as producer:
        return await producer.send()
