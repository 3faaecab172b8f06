"""Database connections are reset or blackholed under load.

Senders get a 503 during the outage, every process recovers by itself, and no accepted event is lost.
"""

import asyncio
import time
from collections.abc import Mapping

import pytest

from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import SHORT_LEASE, Installation, Service, add_endpoint, eventually, metrics
from tests.support.producer import Event, Producer, numbered_events, post_once
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.receiver import Receiver

EVENTS = 150
DEADLINE = 90.0

LOOPS = ("claimer", "recorder", "heartbeat", "reaper", "reconciler")


def blackhole(proxy):
    proxy.blackhole(include_new=True)


@pytest.mark.parametrize("transport", ["polling", pytest.param("broker", marks=pytest.mark.slow)], indirect=True)
@pytest.mark.parametrize(
    ("cut", "count"),
    [pytest.param(FaultyProxy.go_down, 1, id="reset"), pytest.param(blackhole, 2, id="silent", marks=pytest.mark.slow)],
)
async def test_network_partition_under_load_loses_nothing(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str], cut, count
) -> None:
    assert installation.dsn is not None
    async with FaultyProxy(installation.dsn) as proxy:
        installation.environment |= {**transport, "DATABASE_URL": proxy.dsn}
        gateway = installation.gateway()
        dispatchers = [installation.dispatcher(**SHORT_LEASE) for _ in range(count)]
        services = [gateway, *dispatchers]
        workers = await asyncio.to_thread(lambda: [service.worker() for service in services])
        await asyncio.to_thread(add_endpoint, gateway, receiver.url("/slow?ms=50"))
        events, producer = numbered_events(EVENTS), Producer([gateway.url])
        posting = asyncio.create_task(producer.post(events, DEADLINE))
        await producer.wait_for_accepted(EVENTS // 5, DEADLINE)

        cut(proxy)
        assert (await post_once(gateway.url, Event("meanwhile", b"{}"), DEADLINE)).status == 503
        proxy.come_up()
        came_up = time.time()
        await posting
        await installation.wait_until_delivered(EVENTS, DEADLINE)
        await eventually(lambda: loops_succeeded(dispatchers, came_up), DEADLINE, "every loop has resumed")
        assert [service.worker() for service in services] == workers, "a worker was restarted"
        await asyncio.to_thread(installation.close)

    assert_all_delivered(receiver.received(), producer.accepted, events)
    assert len(producer.accepted) == EVENTS
    for service in services:
        assert "traceback" not in service.log.read_text().lower(), "a lost connection must not log a traceback"


async def loops_succeeded(dispatchers: list[Service], since: float) -> bool:
    """Return whether every loop of every dispatcher has succeeded since this time."""
    samples = await asyncio.to_thread(lambda: [metrics(each) for each in dispatchers])
    return all(
        each[f'relay_loop_last_success_timestamp_seconds{{loop="{loop}"}}'] > since
        for each in samples
        for loop in LOOPS
    )
