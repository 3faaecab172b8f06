"""Running out of file descriptors is a local failure, which counts against no endpoint or delivery."""

import resource
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path

import pytest

from tests.support.installation import Installation, add_endpoint, eventually, post
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

DEADLINE = 60.0
ENDPOINTS = 20

DELIVERY_STATES = "select attempts, status::text from deliveries"
BREAKER_STATES = "select distinct breaker::text, failures from endpoint_state"


@contextmanager
def no_descriptor_left(pid: int) -> Iterator[None]:
    """Lower a process's descriptor limit so that it can open no more. Open descriptors keep working."""
    used = {int(each.name) for each in Path(f"/proc/{pid}/fd").iterdir()}
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (next(n for n in count() if n not in used), hard))
    try:
        yield
    finally:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))


@pytest.mark.usefixtures("long_timeouts")
@pytest.mark.real_start
async def test_descriptor_exhaustion_costs_no_attempts(
    installation: Installation,
) -> None:
    with Receiver() as receiver:
        gateway = installation.gateway()
        dispatcher = installation.dispatcher()
        for number in range(ENDPOINTS):
            add_endpoint(gateway, receiver.url(f"/ok/{number}"), event_types=["scarce.sent"])

        with no_descriptor_left(dispatcher.worker()):
            assert post(gateway, b"{}", relay_event_type="scarce.sent").status_code == 202

            async def is_logged() -> bool:
                return '"sends_failed_here"' in dispatcher.log.read_text()

            await eventually(is_logged, DEADLINE, "the dispatcher logs the local failure")

            async def are_released() -> bool:
                return {tuple(row) for row in await installation.fetch(DELIVERY_STATES)} == {(0, "pending")}

            await eventually(are_released, DEADLINE, "all deliveries are released without an attempt")
            assert receiver.received() == []

        await installation.wait_until_delivered(1, DEADLINE)
        assert {tuple(row) for row in await installation.fetch(DELIVERY_STATES)} == {(1, "delivered")}
        assert [tuple(row) for row in await installation.fetch(BREAKER_STATES)] == [("closed", 0)]
        failed = "select count(*) from all_attempts where outcome_class not in ('success', 'deferred')"
        assert await installation.value(failed) == 0
        assert len(receiver.received()) == ENDPOINTS
    assert "Too many open files" in dispatcher.log.read_text()
