"""Run Apache Kafka on loopback. `make .tools/kafka` downloads it."""

import asyncio
import shutil
import subprocess
from collections.abc import Mapping

from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.versions import ROOT
from relay.extras.loadtest.scenarios.steady import free_port

JARS = ROOT / ".tools" / "kafka"
JAVA = ("java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", f"{JARS}/*")
TOPIC = "events"
_PROPERTIES = """
process.roles=broker,controller
node.id={number}
log.dirs={data}
listeners=PLAINTEXT://{broker},CONTROLLER://{controller}
controller.listener.names=CONTROLLER
controller.quorum.voters={voters}
"""


class Node:
    """A broker that is also a controller. It stops with the deployment."""

    process: subprocess.Popen[bytes]

    def __init__(self, relay: Deployment, number: int) -> None:
        self.number = number
        self.broker, self.controller = (f"127.0.0.1:{free_port()}" for _ in range(2))
        self._relay = relay
        self._data = relay.env.directory / f"kafka-{number}"
        self._properties, self._log = self._data.with_suffix(".properties"), self._data.with_suffix(".log")

    async def format(self, voters: str) -> None:
        addresses = {"broker": self.broker, "controller": self.controller, "voters": voters}
        self._properties.write_text(_PROPERTIES.format(number=self.number, data=self._data, **addresses))
        self._run("kafka.tools.StorageTool", "format", "-t", "bench", "-c", str(self._properties))
        if await asyncio.to_thread(self.process.wait, TIMEOUT_SECONDS):
            raise RuntimeError("Kafka could not format its storage")

    async def start(self) -> None:
        self._run("kafka.Kafka", str(self._properties))
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while b"Kafka Server started" not in self._log.read_bytes():
                if self.process.poll() is not None:
                    raise RuntimeError("Kafka did not start")
                await asyncio.sleep(0.2)

    def _run(self, *arguments: str) -> None:
        with self._log.open("wb") as output:
            self.process = subprocess.Popen([*JAVA, *arguments], stdout=output, stderr=output)
        self._relay.stack.enter_context(self.process)
        self._relay.stack.callback(self.process.kill)


async def start_cluster(relay: Deployment, size: int) -> list[Node]:
    if not JARS.is_dir() or shutil.which("java") is None:
        raise RuntimeError("Kafka is not installed. Install Java 25 and Maven, and run `make .tools/kafka`.")
    nodes = [Node(relay, number + 1) for number in range(size)]
    voters = ",".join(f"{each.number}@{each.controller}" for each in nodes)
    await asyncio.gather(*(each.format(voters) for each in nodes))
    await asyncio.gather(*(each.start() for each in nodes))
    return nodes


async def create_topic(nodes: list[Node], name: str, config: Mapping[str, str]) -> None:
    """Create a topic with one partition per node, and a replica of each on every node."""
    from confluent_kafka.admin import AdminClient, NewTopic  # noqa: PLC0415 - most scenarios do not need it

    admin, ids = AdminClient({"bootstrap.servers": nodes[0].broker}), [each.number for each in nodes]
    replicas = [ids[first:] + ids[:first] for first in range(len(ids))]
    topic = NewTopic(name, len(ids), replica_assignment=replicas, config=dict(config))
    await asyncio.wait_for(asyncio.wrap_future(admin.create_topics([topic])[name]), TIMEOUT_SECONDS)


async def start_kafka(relay: Deployment) -> str:
    """Start one node, and return the endpoint URL of its only topic."""
    nodes = await start_cluster(relay, 1)
    await create_topic(nodes, TOPIC, {})
    return f"kafka://{nodes[0].broker}/{TOPIC}"
