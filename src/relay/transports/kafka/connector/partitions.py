"""Find the partition for a key, and the broker that leads it."""

from __future__ import annotations

from aiokafka.partitioner import murmur2
from aiokafka.protocol.metadata import MetadataRequest

from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import LEADER_NOT_AVAILABLE, BrokerError, check_code, reading
from relay.transports.kafka.url import Broker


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
