"""The parent replaces a worker whose heartbeats have stopped."""

import asyncio
import os
import signal
import socket

import httpx

from relay.process.roles import Role, ShutdownTimeouts
from relay.process.watchdog import HEARTBEAT_SECONDS, Watchdog
from relay.process.worker_pool import WorkerPool, WorkerSpec
from tests.support.installation import LOOPBACK, START_SECONDS, kill
from tests.support.processes import children


async def test_only_consecutive_checks_without_a_heartbeat_count():
    checks = 0

    async def sleep(seconds):
        nonlocal checks
        checks += 1
        if checks in (3, 6):
            watchdog.reset(3 * HEARTBEAT_SECONDS)

    watchdog = Watchdog(3 * HEARTBEAT_SECONDS, sleep)
    await watchdog.expired()
    assert checks == 9


async def test_frozen_worker_is_replaced():
    listener, exits, others = socket.create_server((LOOPBACK, 0)), [], set(children(os.getpid()))
    url = f"http://{LOOPBACK}:{listener.getsockname()[1]}/received"
    spec = WorkerSpec(Role.RECEIVER, 1, listener, {}, ShutdownTimeouts(1, 10), on_exit=exits.append, frozen_seconds=4)
    async with WorkerPool(spec, warn=print, force_stop=asyncio.Event()):
        (worker,) = set(children(os.getpid())) - others
        kill(worker, signal.SIGSTOP)
        async with httpx.AsyncClient(trust_env=False, timeout=START_SECONDS) as client:
            assert (await client.get(url)).is_success
        assert exits == [0]
        assert worker not in children(os.getpid())
