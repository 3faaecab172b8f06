"""Connect the conformance suite to each transport and its test server.

To add a transport, subclass `Adapter` and list it in `ADAPTERS`.
"""

# ruff: noqa: ARG002 - all adapters share one constructor signature

import itertools
import json
from abc import ABC, abstractmethod
from base64 import b64decode
from contextlib import contextmanager
from typing import NamedTuple
from urllib.parse import urlsplit

import httpx

from relay.transports.registry import DRIVERS
from tests.support.installation import NO_CA_CONTEXT
from tests.support.servers import kafka, pubsub, rabbitmq
from tests.support.servers.tcp_proxy import TcpProxy

MIB = 1 << 20
SIGNING_SECRET = "conformance-signing-secret-0123456789"
RIGHT_SECRET = "RightRightRightRightRightRight0123"
WRONG_SECRET = "WrongWrongWrongWrongWrongWrong0123"


class Message(NamedTuple):
    """A payload as the destination's consumer gets it. Attribute names are lowercase."""

    body: bytes
    attributes: dict[str, str]


class Adapter(ABC):
    """A new queue, bucket, chat or path on a running server. Relay reaches the server through `proxy`.

    A subclass's constructor takes a function that returns a fixture by name, and an `ExitStack`.
    """

    transport: str
    is_slow = False
    """Whether only the slow tests use this adapter."""

    keeps_bytes = True
    """Whether the consumer gets the payload's bytes. Otherwise it gets an equal JSON value."""
    carries_binary = True
    max_bytes = None
    """A size above which the destination carries no payload, or None if it carries any that Relay accepts."""
    overwrites = False
    """Whether a delivery that is sent again replaces its first copy."""
    login_error: str | None
    """The server's code for wrong credentials, or None if it checks none."""

    proxy: TcpProxy
    fields: dict
    """The fields of a working endpoint."""
    secret = RIGHT_SECRET
    """The credential in those fields."""

    @property
    def driver(self):
        return DRIVERS[self.transport]

    @abstractmethod
    def read(self):
        """Return every message that the destination has stored, oldest first."""

    def values(self):
        return [json.loads(each.body) for each in self.read()]

    def wrong_credentials(self):
        """Return endpoint fields that the server rejects. They contain `WRONG_SECRET`."""
        (name,) = (each.name for each in self.driver.credentials if each.name in self.fields)
        return {name: {key: WRONG_SECRET if each == self.secret else each for key, each in self.fields[name].items()}}

    def fix_credentials(self, endpoint):
        endpoint.call("PATCH", endpoint.path, json={name: self.fields[name] for name in self.wrong_credentials()})

    def down(self):
        return self.proxy.down()

    def consume(self, endpoint):  # noqa: B027 - only a pull consumer has work to do
        """Do the consumer's work while a test waits."""


class Http(Adapter):
    transport = "http"
    login_error = "401"
    _numbers = itertools.count()

    def __init__(self, fixture, stack):
        self._receiver, self.proxy = fixture("testkit"), fixture("testkit_proxy")
        self._path = f"/verify/{next(self._numbers)}"
        url, headers = f"http://{self.proxy.address}{self._path}", {"Authorization": f"Bearer {self.secret}"}
        self.fields = {"url": url, "secret": SIGNING_SECRET, "headers": headers}

    def read(self):
        accepted = [each for each in self._receiver.received(self._path) if each.status == 200]
        return [Message(each.body, dict(each.headers)) for each in accepted]

    def wrong_credentials(self):
        return {"secret": WRONG_SECRET}

    def fix_credentials(self, endpoint):
        endpoint.act("rotate-secret", secret=SIGNING_SECRET)


class Pull(Adapter):
    """A consumer that rejects its deliveries while it is down."""

    transport = "pull"
    login_error = None

    def __init__(self, fixture, stack):
        self.fields = {"transport": "pull"}
        self._messages = []
        self._is_down = False

    def read(self):
        return list(self._messages)

    @contextmanager
    def down(self):
        self._is_down = True
        yield
        self._is_down = False

    def consume(self, endpoint):
        for item in endpoint.act("receive", max=10)["data"]:
            endpoint.act("nack" if self._is_down else "ack", leases=[item["lease"]])
            if not self._is_down:
                attributes = {"relay-delivery-id": item["delivery_id"], "relay-event-type": item["type"]}
                attributes["content-type"] = item["content_type"]
                self._messages.append(Message(b64decode(item["payload_base64"]), attributes))


class Chat(Adapter):
    """A chat on the testkit's fake platform, which rejects a token only when it is configured to."""

    keeps_bytes = False
    url = "{transport}://{chat}"
    chat_prefix = token_prefix = ""
    scripted_error = "invalid_token"
    login_error = "401"
    _numbers = itertools.count(1)

    def __init__(self, fixture, stack):
        self.proxy = fixture("testkit_proxy")
        chat = f"{self.chat_prefix}{next(self._numbers)}"
        self._control_url = fixture("testkit").url(f"/{self.transport}/{chat}")
        self._control("POST", limit=0)
        url = self.url.format(transport=self.transport, chat=chat)
        self.fields = {"url": url, "secret": self.token_prefix + self.secret}

    def read(self):
        # The first line is the event type.
        texts = [each["text"].partition("\n")[2] for each in self._control("GET").json()["data"]]
        return [Message(text.removeprefix("```json").removesuffix("```").encode(), {}) for text in texts]

    def wrong_credentials(self):
        self._control("POST", error=self.scripted_error, times=1)
        return {"secret": self.token_prefix + WRONG_SECRET}

    def fix_credentials(self, endpoint):
        endpoint.wait_for(endpoint.path, lambda found: found["state"] == "disabled")
        endpoint.act("rotate-secret", secret=self.fields["secret"])
        endpoint.act("resume")

    def _control(self, method, **options):
        client_options = {"trust_env": False, "verify": NO_CA_CONTEXT, "timeout": 60}
        return httpx.request(method, self._control_url, params=options, **client_options).raise_for_status()


class Telegram(Chat):
    transport = "telegram"
    token_prefix = "110201543:"
    scripted_error = "unauthorized"


class Discord(Chat):
    transport = "discord"


class Slack(Chat):
    transport = "slack"
    url = "slack://T1/{chat}"
    chat_prefix = "B"
    login_error = "403"


class Aws(Adapter):
    """A resource that boto3 creates and reads."""

    server = "moto"
    fifo = False
    carries_binary = False
    max_bytes = MIB
    login_error = "SignatureDoesNotMatch"

    def __init__(self, fixture, stack):
        account = fixture(self.server)
        self._resource = account.create(self.transport, fifo=self.fifo)
        self.proxy = stack.enter_context(TcpProxy(urlsplit(account.url).port))
        self.secret = account.credentials["secret_access_key"]
        aws = account.credentials | {"endpoint_url": f"http://{self.proxy.address}"}
        self.fields = {"url": self._resource.url, "secret": SIGNING_SECRET, "aws": aws}

    def read(self):
        return self._resource.read()


class Sqs(Aws):
    transport = "sqs"


class SqsFifo(Sqs):
    fifo = True


class ElasticMq(Sqs):
    server = "elasticmq"
    is_slow = True
    login_error = None
    max_bytes = MIB // 4


class ElasticMqFifo(ElasticMq):
    fifo = True


class Sns(Aws):
    transport = "sns"


class SnsFifo(Sns):
    fifo = is_slow = True


class Kinesis(Aws):
    transport = "kinesis"
    max_bytes = 10 * MIB

    def read(self):
        return [_unwrap(each.body) for each in super().read()]


class EventBridge(Kinesis):
    transport = "eventbridge"
    max_bytes = MIB
    keeps_bytes = False  # The service parses the JSON.


def _unwrap(record):
    """Split `{"metadata": {...}, "data": PAYLOAD}` without parsing and formatting the payload."""
    attributes = {name.lower(): value for name, value in json.loads(record)["metadata"].items()}
    return Message(record.partition(b'"data":')[2].removesuffix(b"}"), attributes)


class S3(Aws):
    transport = "s3"
    carries_binary = overwrites = True
    max_bytes = None

    def read(self):
        # A bucket lists objects by name, so only the requests show the order of the writes.
        return sorted(super().read(), key=lambda each: self.proxy.forwarded.index(each.raw["Key"].encode()))


class Minio(S3):
    server = "minio"
    is_slow = True


class Kafka(Adapter):
    """A topic that Confluent's client creates and reads. The broker advertises the proxy's address."""

    transport = "kafka"
    is_slow = True
    max_bytes = MIB
    login_error = "Authentication"

    def __init__(self, fixture, stack):
        self._server = fixture("kafka")
        self._topic = self._server.create_topic(partitions=1)
        self.proxy = stack.enter_context(TcpProxy(self._server.ports["proxied"], self._server.proxy_port))
        self.secret = kafka.PASSWORD
        self.fields = {"url": self._server.url(self._topic, "proxied"), "secret": SIGNING_SECRET, "login": kafka.LOGIN}

    def read(self):
        return self._server.read(self._topic)


class RabbitMq(Adapter):
    """A durable queue that pika creates and reads."""

    transport = "rabbitmq"
    is_slow = True
    max_bytes = rabbitmq.MAX_MESSAGE_BYTES
    login_error = "ACCESS_REFUSED"

    def __init__(self, fixture, stack):
        self._server = fixture("rabbitmq")
        self._queue, self._messages = self._server.create_queue(), []
        self.proxy = stack.enter_context(TcpProxy(self._server.port))
        self.secret = rabbitmq.LOGIN["password"]
        url = f"amqp://{self.proxy.address}/?routing_key={self._queue}"
        self.fields = {"url": url, "secret": SIGNING_SECRET, "login": rabbitmq.LOGIN}

    def read(self):
        for properties, body in self._server.read(self._queue):
            attributes = {name.lower(): value for name, value in properties.headers.items()}
            self._messages.append(Message(body, attributes | {"content-type": properties.content_type}))
        return list(self._messages)


class PubSub(Adapter):
    """A topic on a stub that enforces Google's limits and verifies tokens with Google's library."""

    transport = "pubsub"
    server = "pubsub_stub"
    max_bytes = pubsub.MAX_DATA_BYTES
    login_error = "UNAUTHENTICATED"

    def __init__(self, fixture, stack):
        server = fixture(self.server)
        url, self._read = pubsub.new_topic(server)
        self.proxy = stack.enter_context(TcpProxy(server.port))
        self.secret = pubsub.key_fragment()
        gcp = {"service_account_key": pubsub.key_file(), "endpoint_url": f"http://{self.proxy.address}"}
        self.fields = {"url": url, "secret": SIGNING_SECRET, "gcp": gcp}

    def read(self):
        return [
            Message(b64decode(each["data"]), {name.lower(): value for name, value in each["attributes"].items()})
            for each in self._read()
        ]

    def wrong_credentials(self):
        return {"gcp": self.fields["gcp"] | {"service_account_key": pubsub.key_file(WRONG_SECRET)}}


class PubSubEmulator(PubSub):
    server = "pubsub_emulator"
    is_slow = True
    login_error = None


ADAPTERS = (
    *(Http, Pull, Telegram, Discord, Slack),
    *(Sqs, SqsFifo, ElasticMq, ElasticMqFifo, Sns, SnsFifo, EventBridge, Kinesis, S3, Minio),
    *(Kafka, RabbitMq, PubSub, PubSubEmulator),
)
