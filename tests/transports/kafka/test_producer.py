"""The producer against scripted brokers. tests/system/destinations has the tests against a real one."""

import asyncio
from dataclasses import replace
from ipaddress import ip_network

import pytest

from relay.domain.auth.secret import Secret
from relay.transports.login import Login, LoginMechanism
from tests.support.installation import LOOPBACK, free_port
from tests.support.servers.kafka_stub import (
    AUTHENTICATE,
    LOCAL_POLICY,
    METADATA,
    PRODUCE,
    VERSIONS,
    StubBroker,
    producing,
    send_one,
)

ONLY_FIRST_ADDRESS = replace(LOCAL_POLICY, allow_private=False, allow_cidrs=(ip_network(LOOPBACK),))
PLAIN = Login("relay", Secret("hunter2"))


@pytest.fixture
async def broker():
    async with StubBroker() as stub:
        yield stub


@pytest.fixture
async def other():
    async with StubBroker("127.0.0.2") as stub:
        yield stub


async def test_concurrent_messages_share_a_request_and_get_their_own_offsets(broker):
    async with producing(broker.url) as producer:
        results = await asyncio.gather(*(producer.send(bytes([number])) for number in range(20)))
    await broker.wait_until_disconnected()

    offsets = {record.value[0]: offset for offset, record in enumerate(broker.records)}
    assert [each.snippet for each in results] == [b"partition 0, offset %d" % offsets[each] for each in range(20)]
    assert [request.required_acks for request in broker.requests[PRODUCE]] == [-1]
    assert [request.allow_auto_topic_creation for request in broker.requests[METADATA]] == [False]
    assert len(broker.writers) == 2  # One for the metadata, and one for the records.


@pytest.mark.parametrize(
    ("code", "error_class", "name"),
    [
        (6, "unavailable", "NOT_LEADER_OR_FOLLOWER"),
        (7, "unconfirmed", "REQUEST_TIMED_OUT"),
        (10, "message_rejected", "MESSAGE_TOO_LARGE"),
        (19, "unavailable", "NOT_ENOUGH_REPLICAS"),
        (20, "unavailable", "NOT_ENOUGH_REPLICAS_AFTER_APPEND"),
        (29, "misconfigured", "TOPIC_AUTHORIZATION_FAILED"),
        (44, "throttled", "POLICY_VIOLATION"),
        (87, "message_rejected", "INVALID_RECORD"),
        (89, "throttled", "THROTTLING_QUOTA_EXCEEDED"),
        (999, "unavailable", "error 999"),
    ],
)
async def test_error_code_is_classified_and_named(broker, code, error_class, name):
    broker.error_code = code
    result = await send_one(broker.url)
    assert (result.error_class, result.detail.partition(":")[0]) == (error_class, name)


async def test_rejected_record_neither_fails_nor_duplicates_the_others(broker):
    broker.leaders *= 2
    keys = ["invalid", *"abcdefgh"]
    async with producing(broker.url) as producer:
        results = await asyncio.gather(*(producer.send(key.encode(), key=key) for key in keys))
    assert [each.error_class for each in results] == ["message_rejected", *[None] * 8]
    assert sorted(record.value.decode() for record in broker.records) == keys[1:]


async def test_message_is_stored_in_whichever_loop_iteration_it_starts(broker):
    bodies, sends = [bytes([number]) * 10_000 * number for number in range(30)], []
    async with producing(broker.url) as producer:
        await producer.send()
        for body in bodies:
            sends.append(asyncio.create_task(producer.send(body)))
            await asyncio.sleep(0)
        results = await asyncio.gather(*sends)
    assert [broker.records[int(each.snippet.split()[-1])].value for each in results] == bodies


async def test_advertised_broker_must_pass_the_egress_policy(broker, other):
    broker.leaders = other.leaders
    assert (await send_one(broker.url, policy=ONLY_FIRST_ADDRESS)).error_class == "refused_address"
    one_port = replace(LOCAL_POLICY, allowed_ports=frozenset({broker.port}))
    assert (await send_one(broker.url, policy=one_port)).error_class == "refused_url"
    assert other.writers == []
    assert (await send_one(broker.url)).platform_status == "confirmed"


async def test_blocked_bootstrap_broker_does_not_hide_an_outage(other):
    url = f"kafka://{other.host}:{other.port},{LOOPBACK}:{free_port()}/orders"
    assert (await send_one(url, policy=ONLY_FIRST_ADDRESS)).error_class == "connect_refused"


async def test_failed_bootstrap_broker_is_skipped_from_then_on(broker, other):
    other.handlers[VERSIONS] = lambda _: b"HTTP/1.1 400"
    async with producing(f"kafka://{other.host}:{other.port},{LOOPBACK}:{broker.port}/orders") as producer:
        await producer.send()
        producer.skipped_seconds += 3600
        await producer.send()
    assert (len(broker.records), len(broker.requests[METADATA]), len(other.writers)) == (2, 2, 1)


async def test_hanging_bootstrap_broker_times_out(broker):
    broker.handlers[VERSIONS] = lambda _: b""
    async with producing(broker.url) as producer:
        assert (await producer.send(seconds=0.1)).error_class == "total_timeout"
        await broker.wait_until_disconnected()


async def test_moved_leader_is_followed_within_the_attempt(broker, other):
    async with producing(broker.url) as producer:
        await producer.send(b"before")
        broker.error_code, broker.leaders = 6, other.leaders
        assert (await producer.send(b"after")).platform_status == "confirmed"
    assert [record.value for record in other.records] == [b"after"]


async def test_offline_partition_fails_only_its_own_keys_until_it_returns(broker, other):
    broker.leaders.append(None)
    async with producing(broker.url) as producer:
        failed = [key for key in "abcdefgh" if (await producer.send(key=key)).error_class == "unavailable"]
        broker.leaders[1:] = other.leaders
        producer.skipped_seconds += 1
        for key in failed:
            await producer.send(key=key)
    assert 0 < len(failed) == 8 - len(broker.records) < 8
    assert [record.key.decode() for record in other.records] == failed


async def test_lost_connection_fails_the_message_and_never_resends_it(broker):
    store = broker.handlers[PRODUCE]
    broker.handlers[PRODUCE] = lambda _: broker.disconnect() or b""
    async with producing(broker.url) as producer:
        assert (await producer.send(b"lost")).error_class == "reset"
        broker.handlers[PRODUCE] = store
        await producer.send(b"next")
    assert [record.value for record in broker.records] == [b"next"]


@pytest.mark.parametrize(
    ("key", "response"),
    [
        pytest.param(VERSIONS, b"\x7f\xff\xff\xff", id="huge"),
        pytest.param(VERSIONS, b"\0\0\0\4\0\0\0\1", id="truncated"),
        pytest.param(PRODUCE, b"\0\0\0\4\0\0\0\x63", id="another request"),
        pytest.param(PRODUCE, ([], 0), id="no confirmation"),
        pytest.param(METADATA, (0, None, None, 0, None), id="null"),
    ],
)
async def test_invalid_response_is_a_protocol_error(broker, key, response):
    broker.handlers[key] = lambda _: response
    assert (await send_one(broker.url)).error_class == "protocol"


@pytest.mark.parametrize("version", [3, 99])
async def test_unsupported_broker_is_not_asked_for_the_topic(broker, version):
    broker.versions[METADATA] = version
    assert (await send_one(broker.url)).error_class == "misconfigured"
    assert broker.requests[METADATA] == []


@pytest.mark.parametrize(("iterations", "exchanges"), [(4095, 1), (16385, 1), (4096, 2)])
async def test_scram_rejects_unusual_iterations_and_a_wrong_server_signature(broker, iterations, exchanges):
    def respond(request):
        sent = request.sasl_auth_bytes
        challenge = b"r=%bx,s=c2FsdA==,i=%d" % (sent.partition(b",r=")[2], iterations)
        return 0, None, challenge if sent.startswith(b"n,,") else b"v=d3Jvbmc=", 0

    broker.handlers[AUTHENTICATE] = respond
    result = await send_one(broker.url, login=replace(PLAIN, mechanism=LoginMechanism.SCRAM_SHA_256))
    assert (result.error_class, len(broker.requests[AUTHENTICATE])) == ("protocol", exchanges)


async def test_connection_is_replaced_before_its_session_expires(broker):
    broker.handlers[AUTHENTICATE] = lambda _: (0, None, b"", 100)
    async with producing(broker.url, login=PLAIN) as producer:
        await producer.send()
        await broker.wait_until_disconnected()
        broker.handlers[AUTHENTICATE] = lambda _: (0, None, b"", 0)
        assert (await producer.send()).platform_status == "confirmed"
