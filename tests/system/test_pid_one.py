"""Run Relay as PID 1, as in a container.

PID 1 receives only the signals that it handles, and it inherits all orphaned processes.
"""

from __future__ import annotations

import asyncio
import json
import shutil
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import httpx
import pytest

from relay.process.worker_pool import KILLED_SECONDS
from tests.support.installation import (
    LOOPBACK,
    RELAY,
    START_SECONDS,
    STOP_SECONDS,
    TRUSTING_NOBODY,
    Installation,
    children,
    eventually,
    free_port,
    kill,
)

NAMESPACE = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")


def _can_be_first() -> bool:
    if shutil.which(NAMESPACE[0]) is None:
        return False
    return subprocess.run([*NAMESPACE, "true"], capture_output=True, check=False, timeout=STOP_SECONDS).returncode == 0


pytestmark = pytest.mark.skipif(not _can_be_first(), reason="this user cannot create a PID namespace")


class First:
    """A service that is PID 1 in its namespace, seen from outside. `parent` is the id of the workers' parent."""

    def __init__(self, process: subprocess.Popen[str], url: str) -> None:
        self.process = process
        self.url = url
        (self.pid,) = children(process.pid)
        (self.parent,) = children(self.pid)

    def descendants(self) -> set[int]:
        """Return all other processes in the namespace."""
        found: set[int] = set()
        parents = [self.pid]  # Orphans are reparented to PID 1.
        while parents:
            born = children(parents.pop())
            found.update(born)
            parents += born
        return found


def _start(installation: Installation, role: str) -> subprocess.Popen[str]:
    binds = {"RELAY_BIND": f"{LOOPBACK}:{free_port()}", "RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}"}
    with (installation.folder / f"{role}.log").open("w") as log:
        return subprocess.Popen(
            [*NAMESPACE, str(RELAY), role],
            env=installation.environment | binds,
            cwd=installation.folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
        )


@asynccontextmanager
async def first(installation: Installation, role: str) -> AsyncIterator[First]:
    """Run a service as PID 1 inside the block."""
    process = _start(installation, role)
    assert process.stdout is not None
    try:
        async with asyncio.timeout(START_SECONDS):
            line = await asyncio.to_thread(process.stdout.readline)
        started = json.loads(line)
        assert started["running"] == role
        yield First(process, started["url"])
    finally:
        process.kill()  # This also kills everything in the namespace.
        process.stdout.close()
        process.wait(KILLED_SECONDS)


each_role = pytest.mark.parametrize("role", [pytest.param("gateway", marks=pytest.mark.slow), "dispatcher"])


@pytest.mark.slow
async def test_the_end_of_a_killed_service_is_told_as_a_failure(installation: Installation) -> None:
    async with first(installation, "dispatcher") as service:
        kill(service.parent, signal.SIGKILL)
        assert await asyncio.to_thread(service.process.wait, STOP_SECONDS) == 128 + signal.SIGKILL


@each_role
async def test_the_first_process_reaps_a_killed_worker_and_stops_on_sigterm(
    installation: Installation, role: str
) -> None:
    async with first(installation, role) as service:
        await _lose_the_worker(service)
        kill(service.pid, signal.SIGTERM)
        assert await asyncio.to_thread(service.process.wait, STOP_SECONDS) == 0


@pytest.mark.slow
async def test_no_zombie_is_left_of_a_killed_workers_own_children(installation: Installation) -> None:
    async with first(installation, "gateway") as service:
        # The worker starts a child process to compile the schema.
        async with httpx.AsyncClient(base_url=service.url, verify=TRUSTING_NOBODY, trust_env=False) as client:
            put = await client.put("/v1/schemas/order.paid/v1", json={"type": "object"})
        assert put.status_code == 201, put.text
        assert len(service.descendants()) > 2
        await _lose_the_worker(service)


async def _lose_the_worker(service: First) -> None:
    """Kill the worker, and wait until it is replaced and its processes are reaped. Raises `NotInTime`."""
    before = service.descendants() - {service.parent}
    for pid in children(service.parent):
        kill(pid, signal.SIGKILL)

    async def succeeded() -> bool:
        now = service.descendants()
        return len(now - before) > 1 and not now & before

    await eventually(succeeded, START_SECONDS, "the worker is replaced and its processes are reaped")
