"""`relay forward` against Kafka, RabbitMQ and ElasticMQ."""

import asyncio
import json
import random
import resource
from contextlib import AsyncExitStack, suppress
from functools import reduce
from uuid import uuid4

import pika
import pytest

from relay.extras.forwarder.broker import BrokerError, Standby, broker_call
from relay.extras.forwarder.queues import find_queue
from relay.extras.forwarder.rabbitmq import MAX_REDELIVERIES, PREFETCH_BYTES, PREFETCH_MESSAGES
from tests.support.forwarding import (
    DEADLINE,
    KafkaTopic,
    RabbitMqQueue,
    SqsQueue,
    create_customers,
    item,
    payloads,
    start,
    stop,
    wait_for,
)
from tests.support.installation import api, eventually

pytestmark = pytest.mark.slow

KEYS, PER_KEY = 4, 300
BACKLOG = 16_000
BROKERS = {
    "sqs": lambda fixture: SqsQueue(fixture("elasticmq")),
    "kafka": lambda fixture: KafkaTopic(fixture("kafka")),
    "classic": lambda fixture: RabbitMqQueue(fixture("rabbitmq")),
    "quorum": lambda fixture: RabbitMqQueue(fixture("rabbitmq"), {"x-queue-type": "quorum"}),
}


@pytest.fixture(params=BROKERS)
def new_queue(request):
    kinds = BROKERS | {"standard": lambda fixture: SqsQueue(fixture("elasticmq"), fifo=False)}
    return lambda: kinds[request.param](request.getfixturevalue)


async def wait_for_backlog(queue, size):
    await eventually(lambda: asyncio.to_thread(lambda: queue.backlog() == size), DEADLINE, f"the backlog is {size}")


async def test_random_kills_neither_lose_duplicate_nor_reorder(installation, new_queue):
    gateway, queue = installation.gateway(), new_queue()
    forwarders = [start(installation, gateway, queue) for _ in range(2)]
    victims = [*forwarders, *forwarders, gateway]
    random.shuffle(victims)
    if not isinstance(queue, SqsQueue):  # ElasticMQ keeps its messages in memory.
        victims.append(queue.server)  # It comes last, because a kill can cost RabbitMQ a new quorum queue.
    sent, stored, backlogs = [], [], []
    for turn, victim in enumerate(victims):
        # One forwarder can empty the queue while another restarts, so each kill gets a new backlog.
        added = [[f"key-{key}", turn, number] for number in range(PER_KEY) for key in range(KEYS)]
        queue.send((each[0], item(each)) for each in added)
        sent += added
        stored = await payloads(installation, len(stored) + random.randint(1, 100))
        victim.kill()
        backlogs.append(len(sent) - len(stored))
        victim.start()
    assert any(backlogs), "the queue ran empty before every kill"

    await payloads(installation, len(sent))
    await wait_for_backlog(queue, 0)
    for each in forwarders:
        wait_for(each)
        stop(each)
    stored = map(json.loads, await payloads(installation, len(sent)))
    assert sorted(stored, key=lambda each: each[0]) == sorted(sent)


async def test_a_rejected_message_stays_until_there_is_a_dead_letter_queue(installation, new_queue):
    gateway, queue, rejected = installation.gateway(), new_queue(), new_queue()
    injection = b'2, "tenant": "other"'
    queue.send(("key", body) for body in (b"1", injection, b"3"))
    assert start(installation, gateway, queue, "--type", "order.paid").wait(DEADLINE) == 1
    await wait_for_backlog(queue, 2)

    forwarder = start(installation, gateway, queue, "--type-from", "header:kind", "--dead-letter", rejected.url)
    assert await payloads(installation, 2) == [b"1", b"3"]
    stop(forwarder)
    ((body, headers),) = rejected.read()
    assert (body, headers["kind"], headers["relay-rejection"].split(":")[0]) == (injection, "order.paid", "malformed")
    await wait_for_backlog(queue, 0)


async def test_sigterm_during_an_outage_returns_the_messages(installation, new_queue):
    gateway, queue = installation.gateway(), new_queue()
    forwarder = start(installation, gateway, queue, "--dead-letter", new_queue().url)
    wait_for(forwarder, status="connected")
    gateway.kill()
    queue.send([("key", item(1))])
    wait_for(forwarder, status="retrying")
    stop(forwarder)
    await wait_for_backlog(queue, 1)


@pytest.mark.parametrize("new_queue", ["kafka", "classic"], indirect=True)
@pytest.mark.parametrize("mistake", ["password", "name"])
def test_a_mistake_is_reported_without_the_password(installation, new_queue, mistake):
    gateway, queue = installation.gateway(), new_queue()
    if mistake == "name":
        queue.url += "-missing"
    else:
        queue.environment |= dict.fromkeys(("KAFKA_PASSWORD", "RABBITMQ_PASSWORD"), "wrong-p@ss")
    forwarder = start(installation, gateway, queue)
    assert (wait_for(forwarder)["status"], forwarder.wait(DEADLINE)) == ("stopped", 1)
    assert not any(each in forwarder.log.read_text() for each in ("p@ss", "p%40ss"))


@pytest.mark.parametrize("mistake", ["key", "source", "dead-letter"])
def test_a_wrong_key_or_sqs_queue_fails_at_startup(installation, elasticmq, mistake):
    gateway, queue, rejected = installation.gateway(), SqsQueue(elasticmq, fifo=False), SqsQueue(elasticmq, fifo=False)
    if mistake == "key":
        with api(gateway) as client:
            key = client.post("/v1/keys", json={"name": "ops", "scopes": ["admin"]}).json()["secret"]
        installation.environment["RELAY_API_KEY"] = key[:-8] + "a" * 8
    else:
        (queue if mistake == "source" else rejected).url += "-missing"
    forwarder = start(installation, gateway, queue, "--dead-letter", rejected.url)
    assert (wait_for(forwarder)["status"], forwarder.wait(DEADLINE)) == ("stopped", 1)


async def test_automatic_restarts_do_not_use_up_the_delivery_limit(installation, rabbitmq):
    gateway, rejected = installation.gateway(), RabbitMqQueue(rabbitmq)
    queue = RabbitMqQueue(rabbitmq, {"x-queue-type": "quorum", "x-delivery-limit": 2})
    queue.send([("key", b"invalid"), ("key", item(1))])
    assert start(installation, gateway, queue).wait(DEADLINE) == 1
    await wait_for_backlog(queue, 2)
    restarted = start(installation, gateway, queue)
    wait_for(restarted, status="retrying")
    stop(restarted)
    start(installation, gateway, queue, "--dead-letter", rejected.url)
    assert await payloads(installation, 1) == [b"1"]
    assert [body for body, _ in rejected.read()] == [b"invalid"]


@pytest.mark.parametrize("new_queue", [*BROKERS, "standard"], indirect=True)
async def test_a_rate_limit_delays_only_its_customer(installation, new_queue):
    gateway, queue, rejected = installation.gateway(), new_queue(), new_queue()
    lift_limit = create_customers(installation, gateway)
    bad = [item(0, tenant="unknown"), b"invalid"]
    sent = [[f"acme-{key:02}", number] for number in range(40) for key in range(30)]
    queue.send((each[0], item(each, tenant="acme")) for each in sent)
    forwarder = start(installation, gateway, queue, "--dead-letter", rejected.url)
    await payloads(installation, 1)
    queue.send(("globex", body) for body in (*bad, item(["globex", 0], tenant="globex")))
    assert b'["globex", 0]' in await payloads(installation, 2)
    wait_for(forwarder, dead_lettered=len(bad))
    stop(forwarder)
    assert sorted(body for body, _ in rejected.read()) == sorted(bad)

    lift_limit()
    start(installation, gateway, queue, "--dead-letter", rejected.url)
    stored = map(json.loads, await payloads(installation, len(sent) + 1))
    by_key = (lambda each: each[0]) if queue.is_ordered else None
    assert sorted(stored, key=by_key) == [*sorted(sent), ["globex", 0]]
    await wait_for_backlog(queue, 0)


@pytest.mark.parametrize("arguments", [{}, {"x-queue-type": "quorum"}], ids=["classic", "quorum"])
async def test_rabbitmq_acknowledges_what_earlier_subscriptions_received(installation, rabbitmq, arguments):
    gateway, queue = installation.gateway(), RabbitMqQueue(rabbitmq, arguments)
    lift_limit = create_customers(installation, gateway)
    sent = [[f"acme-{key:02}", number] for number in range(40) for key in range(30)]
    queue.send([*((each[0], item(each, tenant="acme")) for each in sent), ("b", item(["globex", 0], tenant="globex"))])
    forwarder = start(installation, gateway, queue)
    await payloads(installation, 2)
    lift_limit()
    stored = map(json.loads, await payloads(installation, len(sent) + 1))
    stop(forwarder)
    wait_for(forwarder, status="stopped", forwarded=len(sent) + 1)
    assert (sorted(stored, key=lambda each: each[0]), queue.read()) == ([*sorted(sent), ["globex", 0]], [])


@pytest.mark.parametrize("new_queue", ["kafka", "classic", "quorum", "standard"], indirect=True)
async def test_a_backlog_beyond_memory_delays_no_other_customer_and_survives_a_kill(installation, new_queue):
    gateway, queue = installation.gateway(), new_queue()
    lift_limit = create_customers(installation, gateway)
    # SQS takes several calls for every ten messages, so it gets fewer and larger ones.
    count, padding = (BACKLOG // 8, "x" * 2500) if isinstance(queue, SqsQueue) else (BACKLOG, "")
    sent = [[f"acme-{key:03}", number, padding] for number in range(count // 400) for key in range(400)]
    queue.send((each[0], item(each, tenant="acme")) for each in sent)
    others = [[f"globex-{key}", 0] for key in range(9)]  # These reach every Kafka partition.
    queue.send((each[0], item(each, tenant="globex")) for each in others)
    forwarder = start(installation, gateway, queue, "--buffer-mib", "32")  # 2 MiB of it is memory.
    await payloads(installation, 1 + len(others))

    lift_limit()
    assert len(await payloads(installation, 100)) < len(sent), "the queue ran empty before the kill"
    forwarder.kill()
    forwarder.start()
    await payloads(installation, len(sent) + len(others))
    await wait_for_backlog(queue, 0)
    stop(forwarder)
    stored = map(json.loads, await payloads(installation, len(sent)))
    assert sorted(stored, key=(lambda each: each[0]) if queue.is_ordered else None) == sorted(sent) + others


async def test_a_full_disk_shrinks_the_buffer_and_loses_nothing(installation, rabbitmq):
    gateway, queue = installation.gateway(), RabbitMqQueue(rabbitmq)
    lift_limit = create_customers(installation, gateway)
    forwarder = start(installation, gateway, queue, "--buffer-mib", "256")  # 16 MiB of it is memory.
    wait_for(forwarder, status="connected")
    resource.prlimit(forwarder.pid, resource.RLIMIT_FSIZE, (2**20, 2**20))
    sent = [[f"key-{number % 50:02}", number, "x" * 20_000] for number in range(700)]
    queue.send((each[0], item(each, tenant="acme")) for each in sent)
    await eventually(lambda: asyncio.to_thread(lambda: "TMPDIR" in forwarder.log.read_text()), DEADLINE, "it warns")
    lift_limit()
    stored = map(json.loads, await payloads(installation, len(sent)))
    stop(forwarder)
    assert sorted(stored, key=lambda each: each[0]) == sorted(sent)


async def test_rabbitmq_prefetches_fewer_once_messages_outgrow_their_memory(rabbitmq):
    queue, small, body = RabbitMqQueue(rabbitmq), 2 * PREFETCH_MESSAGES + 1, b"1" * 190_000
    large = 2 * PREFETCH_BYTES // len(body) + 10
    source = find_queue(queue.url, queue.environment, is_source=True)
    queue.send([("key", b"1")] * small)
    async with AsyncExitStack() as stack, asyncio.timeout(DEADLINE):
        reader, held = await source.open_reader(stack, print), []
        while len(held) < small:
            held += await reader.receive(wait=True)
        await asyncio.to_thread(queue.send, [("key", body)] * large)

        async def has_given_up():
            try:
                await reader.acknowledge([])
            except BrokerError:
                return True
            return False

        await eventually(has_given_up, DEADLINE, "the reader gives up")
    await wait_for_backlog(queue, small + large)


async def take_over(source, stack):
    """Open a reader as a standby forwarder does. RabbitMQ releases a closed connection's lock a moment later."""

    async def try_to_open():
        with suppress(Standby):
            return await source.open_reader(stack, print)

    return await eventually(try_to_open, DEADLINE, "RabbitMQ releases the previous reader's lock")


async def test_rabbitmq_fills_the_window_while_old_messages_leave(rabbitmq):
    queue = RabbitMqQueue(rabbitmq, {"x-queue-type": "quorum"})
    with rabbitmq.channel() as channel:
        for number in range(BACKLOG + PREFETCH_MESSAGES):
            channel.basic_publish("", queue.name, b"%d" % number)
    source = find_queue(queue.url, queue.environment, is_source=True)
    # The second round shows the order after the first one's messages were requeued.
    for first in range(2):
        await wait_for_backlog(queue, BACKLOG + PREFETCH_MESSAGES - first)
        async with AsyncExitStack() as stack, asyncio.timeout(DEADLINE):
            reader, held = await take_over(source, stack), []
            while len(held) <= PREFETCH_MESSAGES:
                held += await reader.receive(wait=True)
            await reader.acknowledge(held[:1])
            while len(held) <= BACKLOG:
                held += await reader.receive(wait=True)
        assert [int(each.body) for each in held] == list(range(first, first + len(held)))


async def first_messages(source, stack):
    """Open a reader as soon as RabbitMQ listens, and return the numbers in its first subscription's messages."""
    while True:
        with suppress(BrokerError, Standby):
            async with AsyncExitStack() as attempt, broker_call(DEADLINE):
                reader, held = await source.open_reader(attempt, print), []
                while len(held) < PREFETCH_MESSAGES:
                    held += await reader.receive(wait=True)
                stack.push_async_exit(attempt.pop_all())
                return [int(each.body) for each in held]
        await asyncio.sleep(0.05)


async def test_a_quorum_queue_keeps_its_order_when_a_forwarder_connects_during_its_recovery(rabbitmq):
    queues = [RabbitMqQueue(rabbitmq, {"x-queue-type": "quorum"}) for _ in range(8)]
    sources = [find_queue(queue.url, queue.environment, is_source=True) for queue in queues]
    for queue in queues:
        queue.send(("key", b"%d" % number) for number in range(2 * PREFETCH_MESSAGES))
    async with asyncio.timeout(4 * DEADLINE), AsyncExitStack() as stack:
        await asyncio.gather(*(first_messages(source, stack) for source in sources))
        for _ in range(3):
            rabbitmq.kill()
            reading = (first_messages(source, stack) for source in sources)
            _, *received = await asyncio.gather(asyncio.to_thread(rabbitmq.start), *reading)
            assert received == [list(range(PREFETCH_MESSAGES))] * len(queues)


async def test_a_queue_that_stays_empty_gets_a_consumer(rabbitmq, monkeypatch):
    monkeypatch.setattr("relay.extras.forwarder.rabbitmq.RECOVERY_SECONDS", 0.5)
    queue = RabbitMqQueue(rabbitmq)
    async with AsyncExitStack() as stack:
        reader = await find_queue(queue.url, queue.environment, is_source=True).open_reader(stack, print)
        assert await reader.receive(wait=True) == []
        with rabbitmq.channel() as channel:
            assert channel.queue_declare(queue.name, passive=True).method.consumer_count == 1


async def test_reading_ahead_stops_near_a_quorum_queues_delivery_limit(rabbitmq):
    queue = RabbitMqQueue(rabbitmq, {"x-queue-type": "quorum"})
    queue.send([("key", item(1))] * (PREFETCH_MESSAGES + 1))
    source = find_queue(queue.url, queue.environment, is_source=True)
    for redeliveries in range(MAX_REDELIVERIES + 1):
        await wait_for_backlog(queue, PREFETCH_MESSAGES + 1)
        async with AsyncExitStack() as stack, asyncio.timeout(DEADLINE):
            reader, held = await take_over(source, stack), []
            while len(held) < PREFETCH_MESSAGES + (redeliveries < MAX_REDELIVERIES):
                held += await reader.receive(wait=True)
            assert await reader.receive(wait=redeliveries == MAX_REDELIVERIES) == []
            assert bool(reader.limit) == (redeliveries == MAX_REDELIVERIES)


@pytest.mark.parametrize("configure", [r"^relay-forward\.", "^$"])
def test_a_rabbitmq_stream_is_refused(installation, rabbitmq, configure):
    gateway, stream, user = installation.gateway(), RabbitMqQueue(rabbitmq, {"x-queue-type": "stream"}), uuid4().hex
    rabbitmq.control("add_user", user, "password")
    rabbitmq.control("set_permissions", user, configure, "^$", f"^{stream.name}$")
    stream.environment = {"RABBITMQ_USERNAME": user, "RABBITMQ_PASSWORD": "password"}
    stream.send([("key", item(1))])
    forwarder = start(installation, gateway, stream)
    assert (wait_for(forwarder)["status"], forwarder.wait(DEADLINE)) == ("stopped", 1)
    assert ("configure" if configure == "^$" else "quorum queue") in forwarder.log.read_text()


async def test_a_leaderless_partition_does_not_stop_the_others(installation, kafka_cluster):
    from confluent_kafka import Consumer, Producer, TopicPartition  # noqa: PLC0415 - most test runs do not need it

    gateway, producer = installation.gateway(), Producer(kafka_cluster.client_options)
    topic, rejected = (kafka_cluster.create_topic(replicas=[[1], [2], [3]]) for _ in range(2))

    def send(partition, *bodies):
        for number, body in enumerate(bodies):
            producer.produce(topic, body, f"key-{number}", partition)
        assert producer.flush(DEADLINE) == 0

    for partition in range(3):
        send(partition, item(partition))
    with Consumer({**kafka_cluster.client_options, "group.id": "creates-the-offsets-topic"}) as consumer:
        consumer.committed([TopicPartition(topic, 0)], DEADLINE)
    kafka_cluster.nodes[3].stop()
    forwarder = installation.forward(
        kafka_cluster.url(topic), "--dead-letter", kafka_cluster.url(rejected), url=gateway.url
    )
    assert sorted(await payloads(installation, 2)) == [b"0", b"1"]
    send(0, *[b"invalid"] * 12, item(3))
    assert sorted(await payloads(installation, 3)) == [b"0", b"1", b"3"]
    assert "Partition 2 " in forwarder.log.read_text()

    kafka_cluster.nodes[3].start()
    assert b"2" in await payloads(installation, 4)
    for node in kafka_cluster.nodes.values():
        node.kill()
    wait_for(forwarder, status="retrying", forwarded=4, dead_lettered=12)


async def test_kafka_commits_no_offset_past_a_rejected_record(installation, kafka):
    gateway, topic = installation.gateway(), KafkaTopic(kafka, partitions=1)
    topic.send([("a", item(1)), ("b", item(2, type="not valid")), ("c", item(3))])
    forwarder = start(installation, gateway, topic)
    assert (forwarder.wait(DEADLINE), topic.backlog()) == (1, 2)
    assert f"{topic.name}:0:1" in forwarder.log.read_text()


async def test_kafka_transactions_compression_and_tombstones(installation, kafka):
    from confluent_kafka import Producer  # noqa: PLC0415 - most test runs do not need it

    gateway, topic, rejected = installation.gateway(), KafkaTopic(kafka, partitions=1), KafkaTopic(kafka)
    producer = Producer({**kafka.client_options, "transactional.id": topic.name})
    producer.init_transactions(DEADLINE)
    for payload, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce(topic.name, item(payload), "key")
        producer.flush(DEADLINE)
        end(DEADLINE)
    topic.send([("key", None), ("key", b"\xff")])
    codecs = ("gzip", "snappy", "lz4", "zstd")
    for codec in codecs:
        topic.send([("key", item(codec * 500))], codec)

    forwarder = start(installation, gateway, topic, "--dead-letter", rejected.url)
    assert list(map(json.loads, await payloads(installation, 5))) == ["committed", *(each * 500 for each in codecs)]
    stop(forwarder)
    assert ([body for body, _ in rejected.read()], topic.backlog()) == ([None, b"\xff"], 0)


async def test_kafka_continues_after_deleted_offsets(installation, kafka):
    from confluent_kafka import TopicPartition, admin  # noqa: PLC0415 - most test runs do not need it

    gateway, topic = installation.gateway(), KafkaTopic(kafka, partitions=1)
    topic.send(("key", body) for body in (item(1), b"invalid", item(3)))
    assert start(installation, gateway, topic).wait(DEADLINE) == 1
    client = admin.AdminClient(kafka.client_options)
    (deletion,) = client.delete_records([TopicPartition(topic.name, 0, 2)]).values()
    deletion.result(DEADLINE)
    forwarder = start(installation, gateway, topic)
    assert await payloads(installation, 2) == [b"1", b"3"]
    assert "offset 1" in forwarder.log.read_text()


async def test_an_unroutable_or_circular_dead_letter_stays_in_the_source(installation, rabbitmq):
    gateway, queue = installation.gateway(), RabbitMqQueue(rabbitmq)
    queue.send([("key", b"invalid")])
    forwarder = start(installation, gateway, queue, "--dead-letter", f"{queue.url}&exchange=amq.direct")
    wait_for(forwarder, status="retrying", dead_lettered=0)
    with rabbitmq.channel() as channel:
        channel.queue_bind(queue.name, "amq.direct")
    assert forwarder.wait(DEADLINE) == 1
    await wait_for_backlog(queue, 1)


async def test_a_message_that_the_dead_letter_queue_cannot_carry_stays(installation, rabbitmq, elasticmq):
    gateway, queue, rejected = installation.gateway(), RabbitMqQueue(rabbitmq), SqsQueue(elasticmq)
    queue.send([("a key", b"text"), ("a key", b"\xff")])
    installation.environment |= rejected.environment
    assert start(installation, gateway, queue, "--dead-letter", rejected.url).wait(DEADLINE) == 1
    assert [body for body, _ in rejected.read()] == [b"text"]
    await wait_for_backlog(queue, 1)


async def test_rabbitmq_headers_that_pamqp_cannot_decode(installation, rabbitmq):
    binary_names = {b"\xff": {b"\xfe": [{b"\xfd": 1}]}}
    deep = reduce(lambda inner, _: {"a": [inner]}, range(40), {})
    gateway, queue, rejected = installation.gateway(), RabbitMqQueue(rabbitmq), RabbitMqQueue(rabbitmq)
    with rabbitmq.channel() as channel:
        for properties in ({"timestamp": 1_800_000_000 * 10**9}, {"headers": binary_names}, {"headers": deep}):
            for body in (b"invalid", item(1)):
                channel.basic_publish("", queue.name, body, pika.BasicProperties(**properties))
    forwarder = start(installation, gateway, queue, "--dead-letter", rejected.url)
    assert wait_for(forwarder, forwarded=3)["dead_lettered"] == len(rejected.read()) == 3


async def test_kafka_binary_header_names(installation, kafka, monkeypatch):
    from aiokafka import AIOKafkaProducer  # noqa: PLC0415 - most test runs do not need it
    from aiokafka.record.default_records import _DefaultRecordBatchBuilderPy  # noqa: PLC0415 - likewise

    class BinaryName:
        """A header name that a C or Go client can send, but Python's clients cannot."""

        def encode(self, _encoding):
            return b"\xff"

    for module in ("producer", "message_accumulator"):
        monkeypatch.setattr(f"aiokafka.producer.{module}.DefaultRecordBatchBuilder", _DefaultRecordBatchBuilderPy)
    gateway, topic = installation.gateway(), KafkaTopic(kafka, partitions=1)
    async with AIOKafkaProducer(bootstrap_servers=kafka.client_options["bootstrap.servers"]) as producer:
        for number in (1, 2):
            await producer.send(topic.name, item(number), b"key", headers=[(BinaryName(), b"1")])
    wait_for(start(installation, gateway, topic), forwarded=2)
    assert await payloads(installation, 2) == [b"1", b"2"]


def test_kafka_tls_mistakes_are_not_blamed_on_the_login(installation, kafka):
    gateway, topic = installation.gateway(), KafkaTopic(kafka)
    del topic.environment["SSL_CERT_FILE"]
    untrusted = start(installation, gateway, topic)
    topic.url = kafka.url(topic.name).replace("kafka://", "kafkas://")
    plain = start(installation, gateway, topic)
    assert (wait_for(untrusted)["status"], untrusted.wait(DEADLINE)) == ("stopped", 1)
    wait_for(plain, status="retrying")
    for forwarder, remedy in ((untrusted, "SSL_CERT_FILE"), (plain, "kafka://")):
        assert remedy in forwarder.log.read_text()
        assert "KAFKA_PASSWORD" not in forwarder.log.read_text()


async def test_a_rabbitmq_standby_takes_over_and_reads_the_type_property(installation, rabbitmq):
    gateway, queue = installation.gateway(), RabbitMqQueue(rabbitmq)
    active = start(installation, gateway, queue)
    wait_for(active, status="connected")
    standby = start(installation, gateway, queue, "--type-from", "header:type")
    assert wait_for(standby)["status"] == "standby"
    stop(active)
    with rabbitmq.channel() as channel:
        for properties in ({"type": "order.paid"}, {"type": "not valid", "headers": {"Type": "order.paid"}}):
            channel.basic_publish("", queue.name, b"1", pika.BasicProperties(**properties))
    assert await payloads(installation, 2) == [b"1", b"1"]
