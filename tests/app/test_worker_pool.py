"""Tests for the worker pool, using real processes."""

import json
import signal
from collections.abc import Awaitable, Callable

import httpx
import pytest

from tests.support.database import Server
from tests.support.installation import (
    GONE_SECONDS,
    LOOPBACK,
    START_SECONDS,
    Installation,
    Service,
    eventually,
    free_port,
    kill,
)


def replacement_check(service: Service, pid: int) -> Callable[[], Awaitable[int]]:
    async def check() -> int:
        now = service.workers().get(0, pid)
        return 0 if now == pid else now

    return check


def notices(service: Service) -> list[str]:
    records = map(json.loads, service.log.read_text().splitlines())
    return [record["detail"] for record in records if record["event"] == "notice"]


async def test_killed_worker_is_replaced_without_refusing_connections(testkit: Service) -> None:
    pid = testkit.worker()

    kill(pid, signal.SIGKILL)
    async with httpx.AsyncClient(trust_env=False, timeout=START_SECONDS) as client:
        # The parent owns the socket, so the connection waits in the backlog for the replacement worker.
        assert (await client.get(f"{testkit.url}/received")).is_success

    assert await replacement_check(testkit, pid)()
    assert any("receiver" in notice and "SIGKILL" in notice for notice in notices(testkit))


@pytest.mark.slow
async def test_terminated_worker_is_replaced(testkit: Service) -> None:
    pid = testkit.worker()
    kill(pid, signal.SIGTERM)
    assert await eventually(replacement_check(testkit, pid), START_SECONDS, "a replacement worker")


async def test_workers_exit_when_parent_is_killed(standalone: Installation, testkit: Service) -> None:
    testkit.signal(signal.SIGKILL)
    testkit.wait()
    await standalone.wait_for_no_orphans()


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP], ids=lambda number: number.name)
@pytest.mark.real_start
async def test_signal_stops_parent_and_worker_with_status_0(
    standalone: Installation, testkit: Service, number: signal.Signals
) -> None:
    testkit.signal(number)
    assert testkit.wait() == 0
    assert standalone.processes() == []


@pytest.mark.real_start
async def test_second_signal_kills_stuck_worker(standalone: Installation, testkit: Service) -> None:
    kill(testkit.worker(), signal.SIGSTOP)
    testkit.signal(signal.SIGINT)

    # A signal that closely follows the first counts as a duplicate, so repeat it until it takes effect.
    async def ended() -> bool:
        if testkit.is_running():
            testkit.signal(signal.SIGINT)
        return not testkit.is_running()

    await eventually(ended, GONE_SECONDS, "the service exits")
    assert testkit.wait() == 0
    assert standalone.processes() == []
    assert ["receiver" in notice for notice in notices(testkit)] == [True]


async def test_startup_failure_is_reported_once_and_leaves_no_worker(
    database_server: Server, standalone: Installation
) -> None:
    await database_server.run("create database relay_never_migrated")
    try:
        environment = standalone.environment | {
            "DATABASE_URL": database_server.dsn("relay_never_migrated"),
            "RELAY_SECRET_KEYS": "kfZbZCwrqZg0cxyVZxVGmOn9KdVsz8jzbz8BPzrWmv8=",
            "RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}",
            "RELAY_WORKERS": "2",
        }
        service = Service("dispatcher", ("dispatcher",), environment, standalone.directory / "dispatcher.log")
        standalone.services.append(service)
        service.start()

        assert service.wait(START_SECONDS) == 1
        lines = service.log.read_text().splitlines()
        assert [line for line in lines if "relay migrate" in line] == lines
        assert len(lines) == 1
        assert standalone.processes() == []
    finally:
        await database_server.run("drop database relay_never_migrated with (force)")
