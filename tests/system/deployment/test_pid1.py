"""Run Relay as PID 1, as in a container.

PID 1 receives only the signals that it handles, and it inherits all orphaned processes.
"""

import asyncio
import json
import shutil
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import httpx
import pytest

from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from tests.support.installation import (
    LOOPBACK,
    NO_CA_CONTEXT,
    RELAY,
    START_SECONDS,
    STOP_SECONDS,
    Installation,
    eventually,
    free_port,
    kill,
)
from tests.support.processes import children

NAMESPACE = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")


def _can_create_pid_namespace() -> bool:
    if shutil.which(NAMESPACE[0]) is None:
        return False
    return subprocess.run([*NAMESPACE, "true"], capture_output=True, check=False, timeout=STOP_SECONDS).returncode == 0


pytestmark = pytest.mark.skipif(not _can_create_pid_namespace(), reason="this user cannot create a PID namespace")


class Pid1Service:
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
            child_pids = children(parents.pop())
            found.update(child_pids)
            parents += child_pids
        return found


def _start(installation: Installation, role: str, options: tuple[str, ...]) -> subprocess.Popen[str]:
    binds = {"RELAY_BIND": f"{LOOPBACK}:{free_port()}", "RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}"}
    with (installation.directory / f"{role}.log").open("w") as log:
        return subprocess.Popen(
            [*NAMESPACE, str(RELAY), role, *options],
            env=installation.environment | binds,
            cwd=installation.directory,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
        )


@asynccontextmanager
async def as_pid1(installation: Installation, role: str, *options: str) -> AsyncIterator[Pid1Service]:
    """Run a service as PID 1 inside the block."""
    process = _start(installation, role, options)
    assert process.stdout is not None
    try:
        started = {}
        async with asyncio.timeout(START_SECONDS):
            while "running" not in started:
                started = json.loads(await asyncio.to_thread(process.stdout.readline))
        assert started["running"] == ("relay" if role == "up" else role)
        yield Pid1Service(process, started.get("url") or started["api"])
    finally:
        process.kill()  # This also kills everything in the namespace.
        process.stdout.close()
        process.wait(KILL_TIMEOUT_SECONDS)


each_role = pytest.mark.parametrize("role", [pytest.param("gateway", marks=pytest.mark.slow), "dispatcher"])


@pytest.mark.slow
async def test_pid1_reports_a_killed_service_in_its_exit_status(installation: Installation) -> None:
    async with as_pid1(installation, "dispatcher") as service:
        kill(service.parent, signal.SIGKILL)
        assert await asyncio.to_thread(service.process.wait, STOP_SECONDS) == 128 + signal.SIGKILL


@pytest.mark.slow
async def test_single_process_stops_on_sigterm_to_pid1(installation: Installation) -> None:
    async with as_pid1(installation, "up", "--single-process") as service:
        assert service.descendants() == {service.parent}
        kill(service.pid, signal.SIGTERM)
        assert await asyncio.to_thread(service.process.wait, STOP_SECONDS) == 0


@each_role
async def test_pid1_reaps_a_killed_worker_and_stops_on_sigterm(installation: Installation, role: str) -> None:
    async with as_pid1(installation, role) as service:
        await _kill_worker(service)
        kill(service.pid, signal.SIGTERM)
        assert await asyncio.to_thread(service.process.wait, STOP_SECONDS) == 0


@pytest.mark.slow
async def test_pid1_reaps_the_children_of_a_killed_worker(installation: Installation) -> None:
    async with as_pid1(installation, "gateway") as service:
        # The worker starts a child process to compile the schema.
        async with httpx.AsyncClient(base_url=service.url, verify=NO_CA_CONTEXT, trust_env=False) as client:
            put = await client.put("/v1/schemas/order.paid/v1", json={"type": "object"})
        assert put.status_code == 201, put.text
        assert len(service.descendants()) > 2
        await _kill_worker(service)


async def _kill_worker(service: Pid1Service) -> None:
    """Kill the worker, and wait until it is replaced and its processes are reaped. Raises `WaitTimeout`."""
    before = service.descendants() - {service.parent}
    for pid in children(service.parent):
        kill(pid, signal.SIGKILL)

    async def is_replaced() -> bool:
        now = service.descendants()
        return len(now - before) > 1 and not now & before

    await eventually(is_replaced, START_SECONDS, "the worker is replaced and its processes are reaped")
