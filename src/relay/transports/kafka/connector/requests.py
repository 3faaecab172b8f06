"""The two requests that a delivery needs: find a topic's leaders, and append a record."""

from __future__ import annotations

from aiokafka.partitioner import murmur2
from aiokafka.protocol.metadata import MetadataRequest
from aiokafka.protocol.produce import ProduceRequest
from aiokafka.record.default_records import DefaultRecordBatchBuilder

from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import LEADER_NOT_AVAILABLE, BrokerError, check_code, reading
from relay.transports.kafka.url import Broker
from relay.transports.message import Message

ACKS_ALL = -1


async def fetch_leaders(connection: Connection, topic: str) -> list[Broker | None]:
    """Return the leader of each partition, or None for a partition that is offline."""
    response = await connection.request(MetadataRequest([topic], allow_auto_topic_creation=False))
    with reading("the topic's metadata"):
        [(code, _, _, partitions)] = response.topics
        check_code(code)
        if not partitions:
            raise BrokerError(LEADER_NOT_AVAILABLE, "the topic has no partitions yet")
        brokers = {node: Broker(host, port) for node, host, port, _ in response.brokers if host}
        leaders = {partition: brokers.get(node) for _, partition, node, *_ in partitions}
        return [leaders[partition] for partition in range(len(leaders))]


def choose_partition(key: str, partitions: int) -> int:
    """Return the partition that Kafka's Java client chooses for a key."""
    return int(murmur2(key.encode()) & 0x7FFFFFFF) % partitions


async def produce(connection: Connection, topic: str, partition: int, message: Message, seconds: float) -> int:
    """Append a record and return its offset. The leader waits up to `seconds` for every in-sync replica."""
    records = [(topic, [(partition, _encode(message))])]
    response = await connection.request(ProduceRequest(None, ACKS_ALL, max(int(seconds * 1000), 1), records))
    with reading("the confirmation"):
        [(_, [(_, code, offset, *_)])] = response.topics
    check_code(code)
    return int(offset)


def _encode(message: Message) -> bytes:
    # The builder accepts the first record of a batch at any size, so the topic's own limit decides.
    batch = DefaultRecordBatchBuilder(
        magic=2,
        compression_type=0,
        is_transactional=0,
        producer_id=-1,
        producer_epoch=-1,
        base_sequence=-1,
        batch_size=0,
    )
    headers = [(name, value.encode()) for name, value in message.attributes.items()]
    batch.append(0, timestamp=None, key=message.group_key.encode(), value=message.body, headers=headers)
    return bytes(batch.build())
