"""Append records to one topic.

A broker handles a connection's requests one at a time, so records that arrive in the same iteration of the event loop
share a request. No record waits for others, and each gets its own result.
"""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Sequence

from aiokafka.protocol.produce import ProduceRequest
from aiokafka.record.default_records import DefaultRecordBatchBuilder

from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import SendFailed
from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import BrokerError, check_code, reading
from relay.transports.message import Message

ACKS_ALL = -1

MAX_SHARED_BYTES = 256 * 1024
"""The payload bytes that can share a request. A larger payload is sent alone, and the topic's own limit applies."""

_BATCH_OPTIONS = {"magic": 2, "compression_type": 0, "batch_size": 2**31 - 1}
_NO_IDEMPOTENCE = {"is_transactional": 0, "producer_id": -1, "producer_epoch": -1, "base_sequence": -1}


class Appender:
    """Groups concurrent records by connection."""

    def __init__(self, topic: str) -> None:
        self._topic = topic
        self._unsent: dict[Connection, _Request] = {}

    async def append(self, connection: Connection, partition: int, message: Message, seconds: float) -> int:
        """Append a record and return its offset. The leader waits up to `seconds` for every in-sync replica."""
        request = self._unsent.get(connection)
        if request is None or request.size + len(message.body) > MAX_SHARED_BYTES:
            # This is scheduled first, so that no record can join a request that has been sent.
            asyncio.get_running_loop().call_soon(self._unsent.pop, connection, None)
            request = self._unsent[connection] = _Request(connection, self._topic, seconds)
        try:
            return await request.add(partition, message)
        except BrokerError as error:
            if error.result.error_class is not ErrorClass.MESSAGE_REJECTED or len(request.batches[partition]) == 1:
                raise
        # Kafka rejects a partition's whole batch, so this record may not be the cause.
        return await _Request(connection, self._topic, seconds).add(partition, message)


class _Request:
    """A produce request that is sent in the next iteration of the event loop."""

    def __init__(self, connection: Connection, topic: str, seconds: float) -> None:
        self.batches: defaultdict[int, list[Message]] = defaultdict(list)
        self.size = 0
        self._finished = asyncio.Event()
        self._task = asyncio.create_task(self._send(connection, topic, seconds))

    async def add(self, partition: int, message: Message) -> int:
        index = len(self.batches[partition])
        self.batches[partition].append(message)
        self.size += len(message.body)
        await self._finished.wait()
        if isinstance(outcome := self._task.result(), SendResult):
            raise SendFailed(outcome)
        code, first_offset = outcome[partition]
        check_code(code)
        return first_offset + index

    async def _send(
        self, connection: Connection, topic: str, seconds: float
    ) -> dict[int, tuple[int, int]] | SendResult:
        """Return each partition's error code and first offset, or the failure of the whole request."""
        try:
            records = [(topic, [(partition, _encode(batch)) for partition, batch in self.batches.items()])]
            response = await connection.request(ProduceRequest(None, ACKS_ALL, max(int(seconds * 1000), 1), records))
            with reading("the confirmation"):
                [(_, partitions)] = response.topics
                outcomes = {partition: (code, offset) for partition, code, offset, *_ in partitions}
                return {partition: outcomes[partition] for partition in self.batches}
        except SendFailed as error:
            return error.result
        finally:
            self._finished.set()


def _encode(messages: Sequence[Message]) -> bytes:
    batch = DefaultRecordBatchBuilder(**_BATCH_OPTIONS, **_NO_IDEMPOTENCE)
    for index, message in enumerate(messages):
        headers = [(name, value.encode()) for name, value in message.attributes.items()]
        added = batch.append(index, timestamp=None, key=message.group_key.encode(), value=message.body, headers=headers)
        assert added is not None, "the builder's size limit is out of reach"
    return bytes(batch.build())
