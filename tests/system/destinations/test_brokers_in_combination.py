"""The combination test, with endpoints on a real Kafka and a real RabbitMQ."""

import os

import pytest

from tests.support.servers.rabbitmq import LOGIN
from tests.system.chaos.runner import run
from tests.system.chaos.world import World

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("RELAY_CHAOS_SEED") or 1)


class KafkaTopic:
    def __init__(self, server):
        self._server, self._topic, self._offset = server, server.create_topic(), 0
        self.fields = {"url": server.url(self._topic)}

    def validate_new(self):
        records = self._server.read(self._topic)[self._offset :]
        self._offset += len(records)
        return [(each.attributes, each.body) for each in records]


class RabbitMqQueue:
    def __init__(self, server):
        self._server, self._queue = server, server.create_queue()
        self.fields = {"url": server.url(self._queue), "login": LOGIN}

    def validate_new(self):
        return [
            ({name.lower(): value for name, value in properties.headers.items()}, body)
            for properties, body in self._server.read(self._queue)
        ]


def test_brokers_in_combination(kafka, rabbitmq, installation):
    queues = {"kafka": lambda: KafkaTopic(kafka), "rabbitmq": lambda: RabbitMqQueue(rabbitmq)}
    world = World(installation, SEED, queues, queue_ports=(kafka.ports["open"], rabbitmq.port))
    run(world, repeat_with=f"RELAY_CHAOS_SEED={SEED} .venv/bin/pytest {__file__}")
    assert {each.consumer for each in world.queues if each.arrivals} == queues.keys()
