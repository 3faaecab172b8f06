"""Queues for `relay forward` to read. Tests fill and read them with boto3, Confluent's client and pika.

`send` takes pairs of a key and a body. `read` returns each message's body and its headers, with lowercase names.
"""

import json
import signal
from uuid import uuid4

import pika

from tests.support.installation import api, eventually
from tests.support.servers import kafka, rabbitmq
from tests.support.servers.aws import ACCOUNT, ISOLATED_ENVIRONMENT

DEADLINE = 180.0


class SqsQueue:
    def __init__(self, account, *, fifo=True):
        self._resource, self._sqs, self._fifo = account.create("sqs", fifo=fifo), account.client("sqs"), fifo
        self._address = {"QueueUrl": f"{account.url}/{ACCOUNT}/{self._resource.name}"}
        self._sqs.set_queue_attributes(**self._address, Attributes={"VisibilityTimeout": "3"})
        self.url, self.is_ordered = self._resource.url, fifo
        self.environment = ISOLATED_ENVIRONMENT | {f"AWS_{k.upper()}": v for k, v in account.credentials.items()}

    def send(self, messages):
        entries = [
            {"Id": uuid4().hex, "MessageBody": body.decode()}
            | {"MessageAttributes": {"Kind": {"DataType": "String", "StringValue": "order.paid"}}}
            | ({"MessageGroupId": key, "MessageDeduplicationId": uuid4().hex} if self._fifo else {})
            for key, body in messages
        ]
        for at in range(0, len(entries), 10):
            assert not self._sqs.send_message_batch(**self._address, Entries=entries[at : at + 10]).get("Failed")

    def redrive_to(self, other, max_receives):
        arn = self._sqs.get_queue_attributes(**other._address, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
        policy = json.dumps({"deadLetterTargetArn": arn, "maxReceiveCount": max_receives})
        self._sqs.set_queue_attributes(**self._address, Attributes={"RedrivePolicy": policy})

    def read(self):
        return [each[:2] for each in self._resource.read()]

    def backlog(self):
        names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
        counts = self._sqs.get_queue_attributes(**self._address, AttributeNames=names)["Attributes"]
        return sum(int(counts[name]) for name in names)


class KafkaTopic:
    is_ordered = True

    def __init__(self, server, *, partitions=3):
        self.server, self.name, self._partitions = server, server.create_topic(partitions=partitions), partitions
        self.url = server.url(self.name, "tls")
        self.environment = {
            "KAFKA_USERNAME": kafka.USERNAME,
            "KAFKA_PASSWORD": kafka.PASSWORD,
            "KAFKA_SASL_MECHANISM": "SCRAM-SHA-512",
            "SSL_CERT_FILE": str(server.certificate.ca_file),
        }

    def send(self, messages, compression="none"):
        from confluent_kafka import Producer  # noqa: PLC0415 - most test runs do not need it

        producer = Producer({**self.server.client_options, "compression.type": compression, "max.in.flight": 1})
        for key, body in messages:
            producer.produce(self.name, body, key, headers={"Kind": "order.paid"})
        assert producer.flush(DEADLINE) == 0

    def read(self):
        return [each[:2] for each in self.server.read(self.name)]

    def backlog(self):
        from confluent_kafka import Consumer, TopicPartition  # noqa: PLC0415 - most test runs do not need it

        with Consumer({**self.server.client_options, "group.id": f"relay-forward.{self.name}"}) as consumer:
            committed = consumer.committed([TopicPartition(self.name, n) for n in range(self._partitions)], DEADLINE)
            return sum(consumer.get_watermark_offsets(each, DEADLINE)[1] - max(each.offset, 0) for each in committed)


class RabbitMqQueue:
    is_ordered = True

    def __init__(self, server, arguments=None):
        self.server, self.name = server, server.create_queue(arguments)
        self.url = server.url(self.name)
        self.environment = {f"RABBITMQ_{name.upper()}": value for name, value in rabbitmq.LOGIN.items()}

    def send(self, messages):
        with self.server.channel() as channel:
            channel.tx_select()
            for key, body in messages:
                headers = {"Relay-Ordering-Key": key, "Kind": "order.paid"}
                properties = pika.BasicProperties(delivery_mode=2, message_id=uuid4().bytes, headers=headers)
                channel.basic_publish("", self.name, body, properties)
            channel.tx_commit()

    def read(self):
        return [(body, {k.lower(): v for k, v in each.headers.items()}) for each, body in self.server.read(self.name)]

    def backlog(self):
        """Count the messages that no consumer holds."""
        with self.server.channel() as channel:
            return channel.queue_declare(self.name, passive=True).method.message_count


def item(payload, **fields):
    return json.dumps({"type": "order.paid", "payload": payload, **fields}).encode()


def create_customers(installation, gateway):
    """Create globex, and acme, which may post only one event. Return a function that lifts acme's limit."""
    with api(gateway) as client:
        client.post("/v1/tenants", json={"id": "acct_org", "name": "Org", "kind": "organization"}).raise_for_status()
        operator = client.post("/v1/keys", json={"name": "ops", "scopes": ["operator"]}).json()["secret"]
        client.headers.update({"authorization": f"Bearer {operator}", "relay-tenant": "acct_org"})
        key = client.post("/v1/keys", json={"name": "forward", "scopes": ["admin"]}).json()["secret"]
    installation.environment["RELAY_API_KEY"] = key

    def limit(customer, rate):
        with api(gateway) as client:
            client.headers["authorization"] = f"Bearer {key}"
            body = {"name": customer, "limits": {"events_per_second": rate}}
            client.put(f"/v1/tenants/{customer}", json=body).raise_for_status()

    limit("acme", 0.001)
    limit("globex", None)
    return lambda: limit("acme", None)


def start(installation, gateway, queue, *options):
    installation.environment |= queue.environment | {"RELAY_URL": gateway.url}
    return installation.forward(queue.url, *options)


def wait_for(forwarder, **status):
    return forwarder.wait_for(lambda record: status.items() <= record.items(), DEADLINE, f"reports {status}")


def stop(forwarder):
    forwarder.signal(signal.SIGTERM)
    assert forwarder.wait() == 0, forwarder.log_tail()
    assert "Traceback" not in forwarder.log.read_text()


async def payloads(installation, at_least):
    """Wait for this many events, and return all payloads in journal order."""

    async def stored():
        return await installation.value("select count(*) from journal") >= at_least

    await eventually(stored, DEADLINE, f"{at_least} events are stored")
    return [row[0] for row in await installation.fetch("select payload from journal order by partition, number")]
