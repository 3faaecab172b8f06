"""The RabbitMQ connector, against servers that misbehave and against a real one."""

import asyncio
import gc
import signal
import socket
from contextlib import suppress

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import CredentialValues, TlsOptions
from relay.transports.rabbitmq.connector import CHANNEL_LIMIT_SECONDS
from relay.transports.rabbitmq.driver import RabbitMqDriver
from tests.support.connectors import cached, sending
from tests.support.deliveries import destination, new_id
from tests.support.servers.rabbitmq import LOGIN, MAX_MESSAGE_BYTES
from tests.support.servers.rabbitmq_stub import stub_rabbitmq


@pytest.fixture
async def send():
    """A function that sends a message. No task may outlive the sender or leave an unhandled exception."""
    unhandled = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: unhandled.append(context))
    async with sending() as sender:
        yield sender.send
    if tasks := asyncio.all_tasks() - {asyncio.current_task()}:
        assert (await asyncio.wait(tasks, timeout=30))[1] == set()
    gc.collect()
    assert unhandled == []


def endpoint(url, password=LOGIN["password"], seconds=60.0, tls=None):
    login = CredentialValues({"username": LOGIN["username"]}, {"password": Secret(password)})
    target = destination(endpoint_id=new_id(), url=url, credentials={"login": login}, tls=tls)
    return cached(target, RabbitMqDriver().prepare(target, timeout_seconds=seconds, traces=False))


@pytest.mark.parametrize(
    ("response", "seconds", "error"),
    [
        (b"", 0.1, "total_timeout"),
        (b"AMQP\0\1\0\0", 60, "protocol"),
        (b"\1\0\0" + b"\x7f" * 2_000_000, 60, "protocol"),
        (None, 60, "reset"),
    ],
    ids=["silence", "other version", "endless frame", "closed"],
)
async def test_broken_server_fails_every_attempt(send, response, seconds, error):
    async def respond(reader, writer):
        with suppress(ConnectionError):
            await reader.read(8)
            if response is not None:
                writer.write(response)
                await reader.read()
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1", 0) as server:
        target = endpoint(f"amqp://127.0.0.1:{server.sockets[0].getsockname()[1]}/?exchange=e", seconds=seconds)
        assert {each.error_class for each in await asyncio.gather(send(target), send(target))} == {error}


async def test_mandatory_persistent_message_succeeds_only_with_an_ack(send):
    async with stub_rabbitmq() as (url, frames):
        target = endpoint(url)
        assert (await send(target, payload=b"nack")).error_class == "throttled"
        assert (await send(target, type="order.paid", payload=b"\0\xff")).platform_status == "confirmed"
    publish, header, body = frames[-3:]
    assert (publish.method.routing_key, publish.method.mandatory) == ("order.paid", True)
    assert (header.properties.delivery_mode, body.fragment) == (2, b"\0\xff")


@pytest.mark.parametrize(("max_channels", "error"), [(3, None), (0, "throttled")])
async def test_channels_are_reduced_to_the_servers_limit(send, max_channels, error):
    async with stub_rabbitmq(max_channels) as (url, _):
        target = endpoint(url)
        assert {each.error_class for each in await asyncio.gather(*(send(target) for _ in range(20)))} == {error}


async def test_reduced_channels_are_tried_again_later():
    now = 0.0
    async with stub_rabbitmq(max_channels=2) as (url, frames), sending(lambda: now) as sender:
        target, highest = endpoint(url), []
        for now in (0, CHANNEL_LIMIT_SECONDS - 1, CHANNEL_LIMIT_SECONDS, CHANNEL_LIMIT_SECONDS + 1):  # noqa: B007 - the clock reads it
            frames.clear()
            sent = await asyncio.gather(*(sender.send(target) for _ in range(5)))
            assert {each.error_class for each in sent} == {None}
            highest.append(max(each.channel_number for each in frames))
    assert [each > 1 for each in highest] == [True, False, True, False]


async def test_nothing_is_published_behind_a_blocked_message(send):
    async with stub_rabbitmq() as (url, frames):
        target = endpoint(url, seconds=2)
        sent = [await send(target, payload=each) for each in (b"alarm", b"later")]
    assert [(each.error_class, "low on disk" in each.detail) for each in sent] == [("throttled", True)] * 2
    assert [each.fragment for each in frames if hasattr(each, "fragment")] == [b"alarm"]


async def test_event_type_that_cannot_be_a_routing_key_is_not_sent(send):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        target = endpoint(f"amqp://127.0.0.1:{listener.getsockname()[1]}/?exchange=e")
        assert (await send(target, type="a" * 256)).error_class == "message_unsupported"


@pytest.mark.slow
async def test_message_is_persistent_and_routed_by_type_over_tls(rabbitmq, send):
    queue, url = rabbitmq.create_queue(), f"amqps://127.0.0.1:{rabbitmq.tls_port}/?exchange=amq.topic"
    with rabbitmq.channel() as channel:
        channel.queue_bind(queue, "amq.topic", "order.*")
    assert (await send(endpoint(url))).error_class == "tls_certificate"
    target = endpoint(url, tls=TlsOptions(rabbitmq.authority.identity.certificate_pem))
    for payload in (b"", bytes(range(256)) * 700):
        result = await send(target, type="order.paid", payload=payload, content_type="a/" + "b" * 300)
        ((properties, body),) = rabbitmq.read(queue)
        assert (body, properties.delivery_mode, properties.headers["Relay-Event-Type"]) == (payload, 2, "order.paid")
        assert properties.message_id.encode() in result.snippet


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "password", "code"),
    [
        ("/?exchange=amq.direct", LOGIN["password"], "NO_ROUTE"),
        ("/?routing_key=missing", LOGIN["password"], "NO_ROUTE - the queue 'missing'"),
        ("/?exchange=missing", LOGIN["password"], "NOT_FOUND"),
        ("/missing?exchange=amq.direct", LOGIN["password"], "NOT_ALLOWED - vhost missing not found"),
        ("/?exchange=amq.direct", "wrong", "ACCESS_REFUSED"),
    ],
)
async def test_configuration_error_has_its_cause(rabbitmq, send, path, password, code):
    target = endpoint(f"amqp://127.0.0.1:{rabbitmq.port}{path}", password)
    for _ in range(2):
        sent = await asyncio.gather(*(send(target, payload=b"x" * MAX_MESSAGE_BYTES) for _ in range(20)))
        assert {(each.error_class, each.detail[: len(code)]) for each in sent} == {("misconfigured", code)}


@pytest.mark.slow
async def test_oversized_message_fails_alone(rabbitmq, send):
    queue = rabbitmq.create_queue()
    target, payloads = endpoint(rabbitmq.url(queue)), [b"x" * (MAX_MESSAGE_BYTES + 1), b"small", b"small"] * 200
    sent = await asyncio.gather(*(send(target, payload=each) for each in payloads))
    assert [each.error_class for each in sent] == ["message_rejected", None, None] * 200, {each.detail for each in sent}
    assert len(rabbitmq.read(queue)) == 400


@pytest.mark.slow
async def test_full_queue_throttles(rabbitmq, send):
    target = endpoint(rabbitmq.url(rabbitmq.create_queue({"x-max-length": 1, "x-overflow": "reject-publish"})))
    assert [(await send(target)).error_class for _ in range(2)] == [None, "throttled"]


@pytest.mark.slow
async def test_resource_alarm_throttles_on_one_connection(rabbitmq, send):
    queue = rabbitmq.create_queue()
    target = endpoint(rabbitmq.url(queue), seconds=3)
    rabbitmq.control("set_vm_memory_high_watermark", "0")
    try:
        sent = [await send(target, payload=b"%d" % number) for number in range(3)]
        states = rabbitmq.control("list_connections", "state", "--silent").split()
    finally:
        rabbitmq.control("set_vm_memory_high_watermark", "0.6")
    assert {(each.error_class, "memory" in each.detail) for each in sent} == {("throttled", True)}
    assert states == ["blocked"]
    assert (await send(target, payload=b"after")).error_class is None
    assert [body for _, body in rabbitmq.read(queue)] == [b"0", b"after"]


@pytest.mark.slow
async def test_users_channel_limit_fails_no_attempt(rabbitmq, send):
    queue = rabbitmq.create_queue()
    target, payloads = endpoint(rabbitmq.url(queue)), [b"%d" % number for number in range(300)]
    rabbitmq.control("set_user_limits", LOGIN["username"], '{"max-channels": 10}')
    try:
        # The first messages open channels, so that the next ones are unconfirmed when the limit is reached.
        sent = await asyncio.gather(*(send(target, payload=each) for each in payloads[:4]))
        sent += await asyncio.gather(*(send(target, payload=each) for each in payloads[4:]))
    finally:
        rabbitmq.control("clear_user_limits", LOGIN["username"], "all")
    assert {each.error_class for each in sent} == {None}, {each.detail for each in sent}
    bodies = [body for _, body in rabbitmq.read(queue)]
    assert set(bodies) == set(payloads)
    assert len(bodies) <= len(payloads) + 10


@pytest.mark.slow
async def test_connection_is_replaced_after_each_kind_of_loss(rabbitmq, send):
    target = endpoint(rabbitmq.url(rabbitmq.create_queue()), seconds=5)

    async def errors(count=1):
        return {each.error_class for each in await asyncio.gather(*(send(target) for _ in range(count)))}

    assert await errors() == {None}
    await asyncio.to_thread(rabbitmq.control, "close_all_connections", "maintenance")
    assert await errors() == {None}
    rabbitmq.signal(signal.SIGSTOP)
    frozen = await errors(5)
    rabbitmq.signal(signal.SIGCONT)
    assert (frozen, await errors(2)) == ({"total_timeout"}, {None})
    rabbitmq.signal(signal.SIGSTOP)
    asyncio.get_running_loop().call_later(0.2, rabbitmq.kill)
    killed = [await errors(5), await errors()]
    rabbitmq.start()
    assert (killed, await errors()) == ([{"reset"}, {"connect_refused"}], {None})
