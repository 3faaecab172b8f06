"""Run a one-node Apache Kafka on loopback. `make .tools/kafka` downloads it."""

from __future__ import annotations

import asyncio
import shutil
import subprocess

from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.versions import ROOT
from relay.tools.loadtest.scenarios.steady import free_port

JARS = ROOT / ".tools" / "kafka"
JAVA = ("java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", f"{JARS}/*")
TOPIC = "events"
_PROPERTIES = """
process.roles=broker,controller
node.id=1
log.dirs={data}
listeners=PLAINTEXT://{broker},CONTROLLER://{controller}
controller.listener.names=CONTROLLER
controller.quorum.voters=1@{controller}
"""


async def start_kafka(relay: Deployment) -> str:
    """Start a server that stops with the deployment, and return the endpoint URL of its only topic."""
    if not JARS.is_dir() or shutil.which("java") is None:
        raise RuntimeError("Kafka is not installed. Install Java 17 and Maven, and run `make .tools/kafka`.")
    directory = relay.env.directory
    broker, controller = (f"127.0.0.1:{free_port()}" for _ in range(2))
    properties, log = directory / "kafka.properties", directory / "kafka.log"
    properties.write_text(_PROPERTIES.format(data=directory / "kafka", broker=broker, controller=controller))
    output = relay.stack.enter_context(log.open("ab"))

    def java(*arguments: str) -> subprocess.Popen[bytes]:
        process = relay.stack.enter_context(subprocess.Popen([*JAVA, *arguments], stdout=output, stderr=output))
        relay.stack.callback(process.kill)
        return process

    async with asyncio.timeout(TIMEOUT_SECONDS):
        formatting = java("kafka.tools.StorageTool", "format", "-t", "bench", "-c", str(properties))
        if await asyncio.to_thread(formatting.wait):
            raise RuntimeError("Kafka could not format its storage")
        server = java("kafka.Kafka", str(properties))
        while b"Kafka Server started" not in log.read_bytes():
            if server.poll() is not None:
                raise RuntimeError("Kafka did not start")
            await asyncio.sleep(0.2)
        await _create_topic(broker)
    return f"kafka://{broker}/{TOPIC}"


async def _create_topic(broker: str) -> None:
    from confluent_kafka.admin import AdminClient, NewTopic  # noqa: PLC0415 - no other scenario needs it

    admin = AdminClient({"bootstrap.servers": broker})
    await asyncio.wrap_future(admin.create_topics([NewTopic(TOPIC, 1, 1)])[TOPIC])
