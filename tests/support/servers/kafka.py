"""Run a one-node Apache Kafka on loopback, and read its topics with Confluent's client.

A start costs about ten seconds of CPU time, so tests share the `kafka` fixture and each creates its own topic. The
server creates a missing topic for any client that allows it, as Kafka does by default.
"""

import json
import shutil
import signal
import subprocess
import time
import uuid
from contextlib import closing, contextmanager
from typing import NamedTuple
from urllib.parse import parse_qsl

import pytest

from tests.support.certificates import ClientCA, issue
from tests.support.installation import LOOPBACK, WaitTimeout, free_port
from tests.support.servers.scripted_server import ScriptedServer
from tests.support.tools import downloaded

WAIT_SECONDS = 300
USERNAME, PASSWORD = "relay", "kafka-p@ss:w/rd%7"
LOGIN = {"username": USERNAME, "password": PASSWORD}
SCRAM_MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512")

LISTENERS = {
    "open": "PLAINTEXT",
    "login": "SASL_PLAINTEXT",
    "tls": "SASL_SSL",
    "mtls": "SSL",
    # This one takes unsigned JSON Web Tokens that have the scope `produce`. A session ends when its token expires.
    "oauth": "SASL_PLAINTEXT",
    # This one advertises `proxy_port`, where a test can run a proxy that fails or hangs.
    "proxied": "SASL_PLAINTEXT",
    "controller": "PLAINTEXT",
}

_JAAS = f"""KafkaServer {{
    org.apache.kafka.common.security.plain.PlainLoginModule required user_{USERNAME}="{PASSWORD}";
    org.apache.kafka.common.security.scram.ScramLoginModule required;
}};
"""
_OAUTH_JAAS = (
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
    'unsecuredLoginStringClaim_sub="broker" unsecuredValidatorRequiredScope="produce";'
)


class Record(NamedTuple):
    """A message as Confluent's client read it. Attribute names are lowercase."""

    body: bytes
    attributes: dict[str, str]
    key: str
    partition: int
    offset: int


class KafkaTopics:
    """The topics of the server or cluster that `client_options` names."""

    client_options: dict

    def create_topic(self, name=None, *, partitions=1, config=None, replicas=None):
        """Create a topic, wait until its partitions have a leader, and return its name.

        `replicas` lists the node IDs of each partition, with its leader first. It replaces `partitions`.
        """
        from confluent_kafka.admin import NewTopic  # noqa: PLC0415 - most test runs do not need it

        name = name or f"test-{uuid.uuid4().hex[:12]}"
        layout = {"num_partitions": len(replicas), "replica_assignment": replicas} if replicas else {}
        topic, admin = NewTopic(name, **{"num_partitions": partitions, **layout}, config=config or {}), self.admin()
        admin.create_topics([topic])[name].result(WAIT_SECONDS)
        self.read(name)
        return name

    def admin(self):
        """Return an admin client. Keep a reference to it until its futures are done."""
        from confluent_kafka.admin import AdminClient  # noqa: PLC0415 - most test runs do not need it

        return AdminClient(self.client_options)

    def topics(self):
        with self._consumer() as consumer:
            return set(consumer.list_topics(timeout=WAIT_SECONDS).topics)

    def read(self, topic):
        """Return all of a topic's records so far, in order within each partition."""
        from confluent_kafka import KafkaError, KafkaException, TopicPartition  # noqa: PLC0415 - loaded on first use

        records, deadline = [], time.monotonic() + WAIT_SECONDS
        with self._consumer() as consumer:
            while not (unread := set(consumer.list_topics(topic, WAIT_SECONDS).topics[topic].partitions)):
                if time.monotonic() > deadline:
                    raise WaitTimeout(f"{topic} does not exist")
                time.sleep(0.05)
            consumer.assign([TopicPartition(topic, partition, 0) for partition in unread])
            while unread:
                if (message := consumer.poll(WAIT_SECONDS)) is None:
                    raise WaitTimeout(f"could not read {topic} to its end")
                if (error := message.error()) is None:
                    records.append(_record(message))
                elif error.code() == KafkaError._PARTITION_EOF:
                    unread.discard(message.partition())
                else:
                    raise KafkaException(error)
        return records

    def _consumer(self):
        from confluent_kafka import Consumer  # noqa: PLC0415 - loaded on first use

        options = {"group.id": "tests", "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True}
        return closing(Consumer({**self.client_options, **options, "fetch.wait.max.ms": 10}))


class KafkaServer(KafkaTopics):
    """A Kafka server that keeps its ports and data when it is killed and started again.

    `settings` override its properties. Call `format` before the first start.
    """

    def __init__(self, directory, heap="512m"):
        if shutil.which("java") is None:
            pytest.skip("missing tool: install Java 25 or newer")
        self.ports = {name: free_port() for name in LISTENERS}
        self.proxy_port = free_port()
        self.certificate = issue(directory, LOOPBACK)
        self.client_ca = ClientCA(directory)
        self._directory = directory
        self._process = None
        self.settings = {}
        self.client_options = {"bootstrap.servers": f"{LOOPBACK}:{self.ports['open']}", "log_level": 0}
        self._java = [
            *("java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"),
            *("-Djava.security.auth.login.config=jaas.conf", "-cp", f"{downloaded('kafka')}/*"),
        ]

    def url(self, topic, listener="open"):
        scheme = "kafkas" if LISTENERS[listener].endswith("SSL") else "kafka"
        return f"{scheme}://{LOOPBACK}:{self._advertised_port(listener)}/{topic}"

    def start(self):
        self.launch()
        self.wait_until_started()

    def launch(self):
        with (self._directory / "kafka.log").open("wb") as output:
            command = [*self._java, "kafka.Kafka", "server.properties"]
            self._process = subprocess.Popen(
                command, cwd=self._directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )

    def wait_until_started(self):
        log, deadline = self._directory / "kafka.log", time.monotonic() + WAIT_SECONDS
        while b"Kafka Server started" not in log.read_bytes():
            if self._process.poll() is not None or time.monotonic() > deadline:
                raise WaitTimeout(f"Kafka did not start: {log.read_text()[-4000:]}")
            time.sleep(0.2)

    def stop(self):
        """Shut down cleanly, which hands the node's partitions to other leaders first."""
        self._process.terminate()
        self._process.wait(WAIT_SECONDS)

    def kill(self):
        if self._process is not None:
            self._process.kill()
            self._process.wait(WAIT_SECONDS)

    @contextmanager
    def frozen(self):
        self._process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    def _advertised_port(self, listener):
        return self.proxy_port if listener == "proxied" else self.ports[listener]

    def format(self):
        directory = self._directory
        (directory / "jaas.conf").write_text(_JAAS)
        (directory / "keys.pem").write_text(self.certificate.key.read_text() + self.certificate.certificate.read_text())
        (directory / "server.properties").write_text("".join(f"{k}={v}\n" for k, v in self._properties().items()))
        users = [f"--add-scram={each}=[name={USERNAME},password={PASSWORD}]" for each in SCRAM_MECHANISMS]
        self.run_java("kafka.tools.StorageTool", "format", "-t", "relay", "-c", "server.properties", *users)

    def run_java(self, *arguments):
        """Run a class or a source file with Kafka's libraries."""
        command, directory = [*self._java, *arguments], self._directory
        done = subprocess.run(command, cwd=directory, timeout=WAIT_SECONDS, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    def _properties(self):
        advertised = {name: self._advertised_port(name) for name in LISTENERS}
        return {
            "process.roles": "broker,controller",
            "node.id": 1,
            "log.dirs": self._directory / "data",
            "listeners": ",".join(f"{name.upper()}://{LOOPBACK}:{port}" for name, port in self.ports.items()),
            "advertised.listeners": ",".join(
                f"{name.upper()}://{LOOPBACK}:{port}" for name, port in advertised.items()
            ),
            "listener.security.protocol.map": ",".join(f"{name.upper()}:{kind}" for name, kind in LISTENERS.items()),
            "inter.broker.listener.name": "OPEN",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{LOOPBACK}:{self.ports['controller']}",
            "offsets.topic.replication.factor": 1,
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "transaction.state.log.num.partitions": 1,
            "group.initial.rebalance.delay.ms": 0,
            "num.network.threads": 1,
            "log.cleaner.dedupe.buffer.size": 2**21,
            "sasl.enabled.mechanisms": ",".join(("PLAIN", *SCRAM_MECHANISMS)),
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": "keys.pem",
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.client_ca.path,
            "listener.name.mtls.ssl.client.auth": "required",
            "listener.name.oauth.sasl.enabled.mechanisms": "OAUTHBEARER",
            "listener.name.oauth.oauthbearer.connections.max.reauth.ms": 3_600_000,
            "listener.name.oauth.oauthbearer.sasl.jaas.config": _OAUTH_JAAS,
            **self.settings,
        }


def _record(message):
    attributes = {name.lower(): value.decode() for name, value in message.headers() or ()}
    return Record(message.value(), attributes, (message.key() or b"").decode(), message.partition(), message.offset())


@contextmanager
def token_server(issue_token):
    """Yield an endpoint's `oauth2` object. `issue_token` maps a request's form to a token and its lifetime."""

    def respond(peer):
        while request := peer.read_request():
            token, seconds = issue_token(dict(parse_qsl(request.body.decode())))
            peer.respond(200, json.dumps({"access_token": token, "expires_in": seconds}).encode())

    with ScriptedServer(respond) as server:
        yield {"token_url": server.url("/token"), "client_id": "relay", "client_secret": PASSWORD}


@contextmanager
def run_kafka(directory):
    server = KafkaServer(directory)
    try:
        server.format()
        server.start()
        yield server
    finally:
        server.kill()


@pytest.fixture(scope="session")
def kafka(tmp_path_factory):
    with run_kafka(tmp_path_factory.mktemp("kafka")) as server:
        yield server
