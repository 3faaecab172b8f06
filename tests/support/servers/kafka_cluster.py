"""Run three Kafka nodes on loopback. Each is a broker and a controller, so only one may be down at a time.

A start costs about 20 seconds of CPU time. A topic has three replicas, unless `create_topic` gets `replicas`. To take
one partition offline, create a topic with `replicas=[[1], [2], [3]]` and stop a node.
"""

import time
from contextlib import ExitStack, contextmanager

import pytest

from tests.support.installation import LOOPBACK, WaitTimeout
from tests.support.servers.kafka import WAIT_SECONDS, KafkaServer, KafkaTopics

NODE_IDS = (1, 2, 3)


class KafkaCluster(KafkaTopics):
    """`nodes` maps each ID to a server, which has `start`, `stop`, `kill` and `frozen`."""

    def __init__(self, directory, settings):
        for node_id in NODE_IDS:
            (directory / str(node_id)).mkdir()
        self.nodes = {node_id: KafkaServer(directory / str(node_id), heap="256m") for node_id in NODE_IDS}
        voters = ",".join(f"{node_id}@{LOOPBACK}:{node.ports['controller']}" for node_id, node in self.nodes.items())
        for node_id, node in self.nodes.items():
            node.settings = {
                "node.id": node_id,
                "controller.quorum.voters": voters,
                "default.replication.factor": len(NODE_IDS),
                "offsets.topic.replication.factor": len(NODE_IDS),
                **settings,
            }
        self.brokers = ",".join(f"{LOOPBACK}:{node.ports['open']}" for node in self.nodes.values())
        self.client_options = {"bootstrap.servers": self.brokers, "log_level": 0}

    def url(self, topic):
        """Return a URL that lists every node. A node's own `url` lists only that node."""
        return f"kafka://{self.brokers}/{topic}"

    def leaders(self, topic):
        """Return the node ID of each partition's leader, or -1 for an offline partition."""
        return [each.leader for each in self._partitions(topic)]

    def wait_until_in_sync(self, topic):
        """Wait until every replica has caught up, as an operator does between two restarts."""
        deadline = time.monotonic() + WAIT_SECONDS
        while any(each.leader < 0 or len(each.isrs) < len(each.replicas) for each in self._partitions(topic)):
            if time.monotonic() > deadline:
                raise WaitTimeout(f"the replicas of {topic} are not in sync")
            time.sleep(0.2)

    def _partitions(self, topic):
        partitions = self.admin().list_topics(topic, WAIT_SECONDS).topics[topic].partitions
        return [partitions[number] for number in sorted(partitions)]


@contextmanager
def run_kafka_cluster(directory, settings=None):
    """Yield a started cluster. `settings` override every node's properties."""
    cluster = KafkaCluster(directory, settings or {})
    with ExitStack() as stack:
        for node in cluster.nodes.values():
            stack.callback(node.kill)
            node.format()
        for node in cluster.nodes.values():
            node.launch()
        for node in cluster.nodes.values():
            node.wait_until_started()
        yield cluster


@pytest.fixture
def kafka_cluster(tmp_path_factory):
    with run_kafka_cluster(tmp_path_factory.mktemp("kafka-cluster")) as cluster:
        yield cluster
