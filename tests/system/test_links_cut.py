"""Database connections are reset or blackholed under load.

Senders get a 503 during the outage, every process recovers by itself, and no accepted event is lost.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping

import pytest

from tests.support.accounting import assert_complete
from tests.support.installation import BRIEF_LEASE, Installation, Service, add_endpoint, eventually, metrics
from tests.support.link import Link
from tests.support.producer import Event, Producer, ask, numbered
from tests.support.receiver import Receiver

EVENTS = 150
DEADLINE = 90.0

LOOPS = ("claimer", "recorder", "heartbeat", "reaper", "reconciler")


def strand(link):
    link.strand(new_ones_too=True)


@pytest.mark.parametrize("transport", ["polling", pytest.param("broker", marks=pytest.mark.slow)], indirect=True)
@pytest.mark.parametrize(
    ("cut", "count"),
    [pytest.param(Link.go_down, 1, id="reset"), pytest.param(strand, 2, id="silent", marks=pytest.mark.slow)],
)
async def test_processes_whose_links_are_cut_under_load_go_on_by_themselves_and_lose_nothing(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str], cut, count
) -> None:
    assert installation.dsn is not None
    async with Link(installation.dsn) as link:
        installation.environment |= {**transport, "DATABASE_URL": link.dsn}
        gateway = installation.gateway()
        dispatchers = [installation.dispatcher(**BRIEF_LEASE) for _ in range(count)]
        everybody = [gateway, *dispatchers]
        workers = await asyncio.to_thread(lambda: [service.worker() for service in everybody])
        await asyncio.to_thread(add_endpoint, gateway, receiver.url("/slow?ms=50"))
        events, producer = numbered(EVENTS), Producer([gateway.url])
        posting = asyncio.create_task(producer.post(events, DEADLINE))
        await producer.has_accepted(EVENTS // 5, DEADLINE)

        cut(link)
        assert (await ask(gateway.url, Event("meanwhile", b"{}"), DEADLINE)).status == 503
        link.come_up()
        came_up = time.time()
        await posting
        await installation.all_closed(EVENTS, DEADLINE)
        await eventually(lambda: have_gone_round(dispatchers, came_up), DEADLINE, "every loop has resumed")
        assert [service.worker() for service in everybody] == workers, "a worker was restarted"
        await asyncio.to_thread(installation.close)

    assert_complete(receiver.received(), producer.accepted, events)
    assert len(producer.accepted) == EVENTS
    for service in everybody:
        assert "traceback" not in service.log.read_text().lower(), "a lost connection must not log a traceback"


async def have_gone_round(dispatchers: list[Service], since: float) -> bool:
    """Return whether every loop of every dispatcher has succeeded since this time."""
    said = await asyncio.to_thread(lambda: [metrics(each) for each in dispatchers])
    return all(
        each[f'relay_loop_last_success_timestamp_seconds{{loop="{loop}"}}'] > since for each in said for loop in LOOPS
    )
