"""Relay against three real Kafka nodes that restart, die and enforce a quota while events arrive."""

import asyncio
import itertools
import json
from contextlib import asynccontextmanager

import pytest

from tests.support.installation import add_endpoint, eventually, post
from tests.support.servers.kafka import WAIT_SECONDS

pytestmark = pytest.mark.slow

# Of three partitions, these keys select the first, second and third.
KEYS = ("f", "a", "b")
QUOTA_BYTES_PER_SECOND = 20_000


class Traffic:
    """Posts numbered events. Every fourth has no ordering key."""

    def __init__(self, installation):
        self.gateway, self.posted = installation.gateway(), {}
        self._installation, self._numbers, self._lock = installation, itertools.count(), asyncio.Lock()

    async def deliver_more(self, event_type, count=4, padding=0, except_key=""):
        """Post events, and wait until they and all earlier ones of their type are delivered."""
        await self._post(event_type, count, padding)
        expected = {number for key, number in self.posted[event_type] if key != except_key}

        async def arrived():
            rows = await self._installation.fetch(
                "select payload from journal where receipt_id in (select id from receipts where outcome = 'delivered')"
            )
            return expected <= {json.loads(row["payload"])["n"] for row in rows}

        await eventually(arrived, WAIT_SECONDS, f"the {event_type} events are delivered")

    async def _post(self, event_type, count=1, padding=0):
        async with self._lock:
            for _ in range(count):
                await asyncio.to_thread(self._post_one, event_type, padding)

    def _post_one(self, event_type, padding):
        number = next(self._numbers)
        key = (*KEYS, None)[number % 4]
        body = json.dumps({"n": number, "key": key, "padding": "x" * padding}).encode()
        headers = {"relay_ordering_key": key} if key else {}
        post(self.gateway, body, relay_event_type=event_type, **headers).raise_for_status()
        self.posted.setdefault(event_type, []).append((key, number))

    @asynccontextmanager
    async def flowing(self, event_type):
        stop = asyncio.Event()

        async def run():
            while not stop.is_set():
                await self._post(event_type)
                await asyncio.sleep(0.2)

        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(run())
            yield
            stop.set()

    def assert_stored_in_order(self, event_type, records):
        values = [json.loads(each.body) for each in records]
        stored = list(dict.fromkeys((each["key"], each["n"]) for each in values))  # A retry may repeat a record.
        assert set(stored) == set(self.posted[event_type])
        for partition, key in enumerate(KEYS):
            assert [each for each in stored if each[0] == key] == [e for e in self.posted[event_type] if e[0] == key]
            assert {each.partition for each in records if each.key == key} == {partition}


def set_quota(cluster, directory):
    """Limit Relay's client ID with Kafka's own admin client, because Confluent's cannot."""
    source = directory / "Quota.java"
    source.write_text(f"""
        import java.util.*;
        import org.apache.kafka.clients.admin.Admin;
        import org.apache.kafka.common.quota.*;
        class Quota {{ public static void main(String[] unused) throws Exception {{
            try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", "{cluster.brokers}"))) {{
                var rate = new ClientQuotaAlteration.Op("producer_byte_rate", {QUOTA_BYTES_PER_SECOND}.0);
                var relay = new ClientQuotaEntity(Map.of("client-id", "relay"));
                admin.alterClientQuotas(List.of(new ClientQuotaAlteration(relay, List.of(rate)))).all().get();
            }}
        }} }}""")
    cluster.nodes[1].run_java(source)


async def test_cluster_faults_lose_nothing_and_never_open_the_breaker(installation, kafka_cluster, tmp_path):
    cluster, traffic = kafka_cluster, Traffic(installation)
    topics = {
        "replicated": cluster.create_topic(partitions=3, config={"min.insync.replicas": "2"}),
        "single": cluster.create_topic(replicas=[[1], [2], [3]]),
    }
    for name, topic in topics.items():
        add_endpoint(traffic.gateway, cluster.nodes[1].url(topic), event_types=[name], ordering="key")
    installation.dispatcher(lease_secs="30", total_timeout_secs="10", read_timeout_secs="10", retry_max_secs="4")

    async def restart(node):
        await asyncio.to_thread(node.start)
        await asyncio.to_thread(cluster.wait_until_in_sync, topics["replicated"])

    for name in topics:  # The URLs list only the first node, which must be up when Relay discovers the others.
        await traffic.deliver_more(name)
    async with traffic.flowing("replicated"):
        for node in cluster.nodes.values():
            await asyncio.to_thread(node.stop)
            await traffic.deliver_more("replicated")
            await restart(node)

        # Killing this leader also takes one partition of the other topic offline.
        victim = cluster.leaders(topics["replicated"])[0]
        cluster.nodes[victim].kill()
        await traffic.deliver_more("single", count=24, except_key=KEYS[victim - 1])
        await traffic.deliver_more("replicated")

    sql = "select count(*) from all_attempts where error_class = 'unavailable'"
    await eventually(lambda: installation.value(sql), WAIT_SECONDS, "the offline partition fails an attempt")
    await traffic.deliver_more("single", count=24, except_key=KEYS[victim - 1])
    await asyncio.gather(restart(cluster.nodes[victim]), asyncio.to_thread(set_quota, cluster, tmp_path))
    await traffic.deliver_more("single")

    failures = "select count(*) from all_attempts where error_class <> 'throttled'"
    before = await installation.value(failures)
    await traffic.deliver_more("single", count=12, padding=6 * QUOTA_BYTES_PER_SECOND)
    await traffic.deliver_more("replicated")

    assert await installation.value("select count(*) from all_attempts where snippet like '%quota%'")
    assert await installation.value(failures) == before
    assert await installation.value("select count(*) from endpoint_state where opened_at is not null") == 0
    for name, topic in topics.items():
        traffic.assert_stored_in_order(name, cluster.read(topic))
