"""Append records to the partitions that one broker leads.

A broker handles a connection's requests one at a time, so records that arrive in the same iteration of the event loop
share a request. No record waits for others, and each gets its own result.

A broker enforces a quota by confirming a request and then ignoring the connection for the time that it names. Relay
waits for that time, and sends one request at a time until a minute has passed without throttling.
"""

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import NamedTuple

from aiokafka.protocol.produce import ProduceRequest
from aiokafka.record.default_records import DefaultRecordBatchBuilder

from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import SendFailed
from relay.transports.kafka.cluster import Cluster
from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import BrokerError, PartitionFailed, partition_error, reading
from relay.transports.kafka.url import Broker
from relay.transports.message import Message

ACKS_ALL = -1

MAX_SHARED_BYTES = 256 * 1024
"""The payload bytes that can share a request. A larger payload is sent alone, and the topic's own limit applies."""

CONFIRMATION_SHARE = 0.2
"""The share of an attempt's timeout that is kept for the broker's confirmation. A wait for a quota cannot use it."""

QUOTA_MEMORY_SECONDS = 60.0
"""Requests are sent one at a time until this long after a throttle ends."""

MAX_THROTTLE_SECONDS = 300.0

FIRST_VERSION_WITH_CLIENT_THROTTLING = 6
"""In older versions, the broker has already waited before it responds."""

_BATCH_OPTIONS = {"magic": 2, "compression_type": 0, "batch_size": 2**31 - 1}
_NO_IDEMPOTENCE = {"is_transactional": 0, "producer_id": -1, "producer_epoch": -1, "base_sequence": -1}


class _Response(NamedTuple):
    # Each partition's error code and first offset.
    partitions: dict[int, tuple[int, int]]
    # The error for each code. The records that got the same code share it, so that it counts as one failure.
    errors: dict[int, SendFailed]
    throttle_ms: int


@dataclass(slots=True, eq=False)
class _Request:
    """A produce request that is sent in the next iteration of the event loop."""

    # The records, by partition.
    batches: defaultdict[int, list[Message]] = field(default_factory=lambda: defaultdict(list))
    size: int = 0
    # The earliest deadline of any record.
    deadline: float = math.inf
    # The latest time to send that leaves `CONFIRMATION_SHARE` of every record's attempt.
    send_by: float = math.inf
    finished: asyncio.Event = field(default_factory=asyncio.Event)
    task: asyncio.Task[_Response | SendFailed] = field(init=False)

    async def add(self, partition: int, message: Message, deadline: float) -> str:
        """Add a record, wait for the request's response, and describe the record's position."""
        index = len(self.batches[partition])
        self.batches[partition].append(message)
        self.size += len(message.body)
        self.deadline = min(self.deadline, deadline)
        self.send_by = min(self.send_by, deadline - message.timeout_seconds * CONFIRMATION_SHARE)
        await self.finished.wait()
        if isinstance(response := self.task.result(), SendFailed):
            raise response
        code, first_offset = response.partitions[partition]
        if code:
            raise response.errors[code]
        throttling = f", throttled for {response.throttle_ms} ms by a quota" if response.throttle_ms > 0 else ""
        return f"partition {partition}, offset {first_offset + index}{throttling}"


class Appender:
    """Groups concurrent records into requests on one connection."""

    def __init__(
        self, connection: Connection, topic: str, broker: Broker, cluster: Cluster, clock: Callable[[], float]
    ) -> None:
        self.connection = connection
        self._topic = topic
        self._broker = broker
        self._cluster = cluster
        self._clock = clock
        # The request that new records can still join.
        self._collecting: _Request | None = None
        # The requests that were sent and have no response yet.
        self._unconfirmed: set[_Request] = set()
        self._one_at_a_time = asyncio.Lock()

    async def append(self, partition: int, message: Message, deadline: float) -> str:
        """Append a record and describe its position. The leader waits until `deadline` for every in-sync replica."""
        request = self._collecting
        if request is None or request.size + len(message.body) > MAX_SHARED_BYTES:
            request = self._collecting = self._start_request()
        try:
            return await request.add(partition, message, deadline)
        except BrokerError as error:
            if error.result.error_class is not ErrorClass.MESSAGE_REJECTED or len(request.batches[partition]) == 1:
                raise
        # Kafka rejects a partition's whole batch, so this record may not be the cause. Send it again, alone.
        return await self._start_request().add(partition, message, deadline)

    @property
    def _throttled_until(self) -> float:
        return self._cluster.throttled_until.get(self._broker, -math.inf)

    def _start_request(self) -> _Request:
        request = _Request()
        request.task = asyncio.create_task(self._run(request))
        return request

    async def _run(self, request: _Request) -> _Response | SendFailed:
        """Close the request to new records and send it. Return a failure, which each record's caller then raises."""
        if self._collecting is request:
            self._collecting = None
        try:
            was_throttled = self._clock() < self._throttled_until + QUOTA_MEMORY_SECONDS
            async with self._one_at_a_time if was_throttled else nullcontext():
                if was_throttled:
                    await self._wait_for_quota(request)
                return await self._send(request)
        except SendFailed as error:
            return error
        finally:
            request.finished.set()

    async def _wait_for_quota(self, request: _Request) -> None:
        """Wait until the broker's throttle ends. Raise `SendFailed` if that is too late for the request."""
        while self._throttled_until <= request.send_by:
            if (seconds := self._throttled_until - self._clock()) <= 0:
                return
            await asyncio.sleep(seconds)  # noqa: TID251 - the broker chose the time
        raise SendFailed(self._throttled_result())

    async def _send(self, request: _Request) -> _Response:
        if not self.connection.is_usable:
            raise PartitionFailed(results.failed(ErrorClass.RESET, "the connection closed before the record was sent"))
        records = [(self._topic, [(partition, _encode(batch)) for partition, batch in request.batches.items()])]
        timeout_ms = max(int((request.deadline - self._clock()) * 1000), 1)
        self._unconfirmed.add(request)
        try:
            response = await self.connection.request(ProduceRequest(None, ACKS_ALL, timeout_ms, records))
        finally:
            self._unconfirmed.remove(request)
        if response.throttle_time_ms > 0 and response.API_VERSION >= FIRST_VERSION_WITH_CLIENT_THROTTLING:
            self._throttle(min(response.throttle_time_ms / 1000, MAX_THROTTLE_SECONDS))
        with reading("the confirmation"):
            [(_, partitions)] = response.topics
            reported = {partition: (code, offset) for partition, code, offset, *_ in partitions}
            # This raises `KeyError` if the response omits a partition.
            outcomes = {partition: reported[partition] for partition in request.batches}
        errors = {code: partition_error(code) for code, _ in outcomes.values() if code}
        return _Response(outcomes, errors, response.throttle_time_ms)

    def _throttle(self, seconds: float) -> None:
        """Record that the broker asked for a pause of `seconds`."""
        until = max(self._throttled_until, self._clock() + seconds)
        self._cluster.throttled_until[self._broker] = until
        # A request that was already sent may time out during the pause, which looks like an outage. Closing the
        # connection fails it as throttled instead.
        if any(request.send_by < until for request in self._unconfirmed):
            self.connection.close(self._throttled_result())

    def _throttled_result(self) -> SendResult:
        seconds = max(1, math.ceil(self._throttled_until - self._clock()))
        result = results.throttled(
            f"the client has exceeded its quota, and {self._broker} asked for a {seconds} s pause"
        )
        return result._replace(headers=(("retry-after", str(seconds)),))


def _encode(messages: Sequence[Message]) -> bytes:
    batch = DefaultRecordBatchBuilder(**_BATCH_OPTIONS, **_NO_IDEMPOTENCE)
    for index, message in enumerate(messages):
        headers = [(name, value.encode()) for name, value in message.attributes.items()]
        added = batch.append(index, timestamp=None, key=message.group_key.encode(), value=message.body, headers=headers)
        assert added is not None, "the builder's size limit is out of reach"
    return bytes(batch.build())
