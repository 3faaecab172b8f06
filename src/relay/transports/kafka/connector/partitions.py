"""Find the partition for a message, and the broker that leads it."""

import math
from dataclasses import dataclass, field

from aiokafka.partitioner import murmur2
from aiokafka.protocol.metadata import MetadataRequest

from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import (
    LEADER_NOT_AVAILABLE,
    BrokerError,
    PartitionFailed,
    check_code,
    reading,
)
from relay.transports.kafka.url import Broker
from relay.transports.message import Message


@dataclass(slots=True)
class Metadata:
    """One broker's view of a topic, and the partitions that have failed since it was fetched.

    `leaders` is indexed by partition. An offline partition's leader is None.
    """

    cluster_id: str | None
    brokers: list[Broker]
    leaders: list[Broker | None]
    failures: dict[int, PartitionFailed] = field(default_factory=dict)
    # When to look up the leaders of the failed partitions again.
    retry_at: float = math.inf

    def partition_of_key(self, message: Message) -> int:
        """Return the partition that Kafka's Java client chooses for the message's key."""
        return _hash(message) % len(self.leaders)

    def choose_partition(self, message: Message) -> int:
        """Return the key's partition. If that has failed, a message without an ordering key takes a live one."""
        partition = self.partition_of_key(message)
        if partition in self.failures and not message.has_ordering_key and (live := self.live_partitions()):
            # The hash's remainder chose the failed partition, so use its quotient to spread these messages.
            return live[_hash(message) // len(self.leaders) % len(live)]
        return partition

    def live_partitions(self) -> list[int]:
        online = [partition for partition, leader in enumerate(self.leaders) if leader]
        return [partition for partition in online if partition not in self.failures]


async def fetch_metadata(connection: Connection, topic: str) -> Metadata:
    response = await connection.request(MetadataRequest([topic], allow_auto_topic_creation=False))
    with reading("the topic's metadata"):
        [(code, _, _, partitions)] = response.topics
        check_code(code)
        if not partitions:
            raise BrokerError(LEADER_NOT_AVAILABLE, "the topic has no partitions yet")
        brokers = {node: Broker(host, port) for node, host, port, _ in response.brokers if host}
        leaders = {partition: brokers.get(node) for _, partition, node, *_ in partitions}
        in_order = [leaders[partition] for partition in range(len(leaders))]
        return Metadata(response.cluster_id, [brokers[node] for node in sorted(brokers)], in_order)


def _hash(message: Message) -> int:
    """Hash the message's ordering key, or else its delivery ID, to a non-negative number."""
    return int(murmur2(message.group_key.encode()) & 0x7FFFFFFF)
