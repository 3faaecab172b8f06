"""Failover and quotas, against scripted brokers. tests/system/destinations/test_kafka_cluster.py uses real ones."""

import asyncio

import pytest

from relay.transports.kafka.cluster import MAX_REMEMBERED_BROKERS, Cluster
from relay.transports.kafka.url import Broker
from tests.support.installation import LOOPBACK, free_port
from tests.support.servers.kafka_stub import METADATA, PRODUCE, VERSIONS, StubBroker, producing

# Of two partitions, these keys select the first and the second.
FIRST, SECOND = "a", "d"
HOUR = 3600


@pytest.fixture
async def broker():
    async with StubBroker() as stub:
        yield stub


@pytest.fixture
async def other(broker):
    async with StubBroker() as stub:
        broker.leaders = stub.leaders = [*broker.leaders, *stub.leaders]
        yield stub


@pytest.fixture
async def producer(broker):
    async with producing(broker.url) as harness:
        yield harness


@pytest.mark.parametrize("response", [b"HTTP/1.1 400", b""], ids=["broken", "silent"])
async def test_discovered_broker_replaces_the_listed_one_for_a_new_connector(broker, other, producer, response):
    await producer.send(key=FIRST)
    broker.handlers[VERSIONS] = lambda _: response
    other.leaders[0] = other.leaders[1]
    for _ in range(2):
        await producer.replace_producer()
        assert (await producer.send(key=FIRST)).platform_status == "confirmed"
    assert len(other.records) == 2


async def test_silent_broker_is_not_waited_for(broker, other):
    broker.handlers[VERSIONS] = lambda _: b""
    async with producing(f"kafka://{LOOPBACK}:{broker.port},{LOOPBACK}:{other.port}/orders") as producer:
        assert (await producer.send(key=SECOND, seconds=HOUR)).platform_status == "confirmed"


async def test_discovered_address_that_joins_another_cluster_is_ignored(broker, other, producer):
    await producer.send(key=FIRST)
    other.cluster_id, other.leaders = "foreign", other.leaders[1:]
    await producer.replace_producer()
    await producer.send(key=FIRST)
    assert (len(broker.records), len(other.requests[METADATA]), other.records) == (2, 1, [])


async def test_attempt_waits_for_a_new_leader(broker, producer):
    leaders, describe = broker.leaders, broker.handlers[METADATA]

    def elect_on_second_lookup(request):
        broker.leaders = leaders if len(broker.requests[METADATA]) > 1 else [None]
        return describe(request)

    broker.handlers[METADATA] = elect_on_second_lookup
    assert (await producer.send()).platform_status == "confirmed"


@pytest.mark.parametrize("error", ["unavailable", "connect_refused"])
async def test_failed_partition_is_deferred_and_then_fails_without_blaming_the_endpoint(broker, producer, error):
    broker.leaders.append(None if error == "unavailable" else (LOOPBACK, free_port()))
    await producer.send(key=FIRST)
    during_election = await producer.send(key=SECOND)
    producer.skipped_seconds += 30
    later = await producer.send(key=SECOND)
    assert during_election.defer_seconds > 0
    assert (later.defer_seconds, later.spares_endpoint) == (0, True)
    assert later.error_class == error
    assert [record.key.decode() for record in broker.records] == [FIRST]


async def test_unreachable_leader_of_a_new_endpoint_is_reported_without_deferral(broker, producer):
    broker.leaders = [(LOOPBACK, free_port())]
    result = await producer.send()
    assert (result.error_class, result.defer_seconds, result.spares_endpoint) == ("connect_refused", 0, False)


async def test_endpoint_is_blamed_once_every_partition_fails(broker, other, producer):
    await producer.send(key=SECOND)
    broker.error_code = other.error_code = 20
    assert [(await producer.send(key=key)).spares_endpoint for key in (FIRST, SECOND)] == [True, False]
    assert (len(broker.requests[PRODUCE]), len(other.requests[PRODUCE])) == (1, 2)


@pytest.mark.parametrize("fault", ["offline", "unreachable", "too few replicas"])
async def test_message_without_an_ordering_key_takes_a_live_partition(broker, other, producer, fault):
    other.error_code = 19
    if fault != "too few replicas":
        broker.leaders[1] = None if fault == "offline" else (LOOPBACK, free_port())
    await asyncio.gather(*(producer.send(key=key, is_ordered=False) for key in "abcdefgh"))
    assert sorted(record.key.decode() for record in broker.records) == list("abcdefgh")


async def test_lost_connection_counts_once(broker, producer):
    broker.handlers[PRODUCE] = lambda _: broker.disconnect() or b""
    for _ in range(2):
        results = await asyncio.gather(*(producer.send(b"x" * 100_000) for _ in range(6)))
        assert [each.error_class for each in results] == ["reset"] * 6
        assert [each.spares_endpoint for each in results].count(False) == 1


async def test_short_throttle_is_waited_for(broker, producer):
    broker.throttle_ms, started_at = 200, producer.clock()
    results = [await producer.send() for _ in range(2)]
    assert producer.clock() - started_at >= 0.2
    assert [each.platform_status for each in results] == ["confirmed"] * 2
    assert b"200 ms" in results[0].snippet


async def test_long_throttle_is_reported_for_its_broker_even_by_a_new_connector(broker, other, producer):
    broker.throttle_ms = 200_000
    assert (await producer.send(key=FIRST)).platform_status == "confirmed"
    await producer.replace_producer()
    result = await producer.send(key=FIRST)
    assert (result.error_class, len(broker.records)) == ("throttled", 1)
    assert 100 < int(dict(result.headers)["retry-after"]) <= 200
    assert (await producer.send(key=SECOND)).platform_status == "confirmed"
    producer.skipped_seconds += 200
    assert (await producer.send(key=FIRST)).platform_status == "confirmed"


async def test_request_behind_a_long_throttle_is_throttled_and_does_not_time_out(broker, producer):
    store, broker.throttle_ms = broker.handlers[PRODUCE], 200_000
    broker.handlers[PRODUCE] = lambda request: b"" if broker.records else store(request)
    results = await asyncio.gather(*(producer.send(b"x" * 200_000) for _ in range(2)))
    assert [each.error_class for each in results] == [None, "throttled"]


async def test_partition_that_nothing_was_sent_to_does_not_spare_the_endpoint(broker, other, producer):
    await producer.send(key=SECOND)
    broker.error_code = other.error_code = 20
    producer.skipped_seconds += 60
    assert not (await producer.send(key=FIRST)).spares_endpoint


async def test_partition_without_a_leader_spares_an_idle_endpoint(broker, producer):
    broker.leaders.append(None)
    await producer.send(key=SECOND)
    producer.skipped_seconds += 30
    result = await producer.send(key=SECOND)
    assert (result.defer_seconds, result.spares_endpoint) == (0, True)


async def test_failed_request_counts_once(broker, producer):
    broker.error_code = 20
    results = await asyncio.gather(*(producer.send() for _ in range(6)))
    assert [each.spares_endpoint for each in results].count(False) == len(broker.requests[PRODUCE]) == 1


async def test_large_backlog_is_deferred_for_longer(broker, producer):
    broker.leaders = [None]
    await producer.send()
    delays = [each.defer_seconds for each in await asyncio.gather(*(producer.send() for _ in range(1000)))]
    assert min(delays) < 1 < max(delays)
    assert len(set(delays)) < 20


async def test_leader_that_never_responds_fails_only_its_partition(broker, other, producer):
    def use_up_the_attempt(_):
        producer.skipped_seconds += 1
        return b""

    other.handlers[VERSIONS] = use_up_the_attempt
    await producer.send(key=FIRST)
    result = await producer.send(key=SECOND, seconds=1)
    assert (result.error_class, result.defer_seconds > 0) == ("connect_timeout", True)


async def test_leader_is_looked_up_again_after_any_failure_to_connect(broker, other, producer):
    other.handlers[VERSIONS] = lambda _: b"HTTP/1.1 400"
    assert (await producer.send(key=SECOND)).error_class == "protocol"
    broker.leaders[1] = broker.leaders[0]
    producer.skipped_seconds += 1
    assert (await producer.send(key=SECOND)).platform_status == "confirmed"


def test_remembered_brokers_are_bounded_and_end_with_the_listed_one():
    listed = Broker("listed", 9092)
    cluster = Cluster([listed])
    cluster.learn(listed, "large", [Broker(f"b{number}", 9092) for number in range(1000)])
    assert cluster.brokers[MAX_REMEMBERED_BROKERS:] == [listed]
