"""The dispatcher falls back to polling, with few mode changes, when a real broker fails intermittently."""

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from dataclasses import replace
from functools import partial
from math import log2
from pathlib import Path

import pytest

from relay.broker import RedisStreams, parse_broker_url
from relay.dispatcher.broker.consumer import ConsumerTuning
from relay.domain.telemetry.events import AttemptsRecorded, BrokerModeChanged
from tests.support.dispatching import TUNING, DispatchHarness
from tests.support.installation import LOOPBACK
from tests.support.runtime import fast_runtime
from tests.support.servers.receiver import Receiver
from tests.support.servers.stream_server import StreamServer, valkey

COOLDOWN, WINDOW = 0.1, 1.5
QUICK = replace(
    TUNING, sweep_seconds=1.0, broker_rest_seconds=COOLDOWN, consumer=ConsumerTuning(reclaim_every_seconds=0.5)
)

COMMANDS = ("xreadgroup", "xautoclaim", "xack", "xdel", "xadd", "xrange", "eval")
USER = "relay"


@pytest.fixture
def server(tmp_path: Path) -> Iterator[StreamServer]:
    with StreamServer(valkey(), tmp_path) as running:
        running.client.acl_setuser(USER, enabled=True, passwords=["+pw"], keys=["*"], commands=["+@all"])
        yield running


@asynccontextmanager
async def denying(command: str, server: StreamServer) -> AsyncIterator[None]:
    server.client.execute_command("ACL", "SETUSER", USER, f"-{command}")
    yield
    server.client.execute_command("ACL", "SETUSER", USER, f"+{command}")


@asynccontextmanager
async def full(policy: str, server: StreamServer) -> AsyncIterator[None]:
    server.client.config_set("maxmemory-policy", policy)
    server.client.config_set("maxmemory", 1)
    yield
    server.client.config_set("maxmemory", 0)


@asynccontextmanager
async def flushed(server: StreamServer) -> AsyncIterator[None]:
    stop = asyncio.Event()

    async def flush() -> None:
        while not stop.is_set():
            server.client.flushall()
            with suppress(TimeoutError):
                async with asyncio.timeout(0.1):
                    await stop.wait()

    flushing = asyncio.create_task(flush())
    yield
    stop.set()
    await flushing


TRIGGERS: dict[str, Callable[[StreamServer], AbstractAsyncContextManager[None]]] = {
    "flushed": flushed,
    **{f"without {command}": partial(denying, command) for command in COMMANDS},
    "full": partial(full, "noeviction"),
    "evicting": partial(full, "allkeys-lru"),
}


def modes(harness: DispatchHarness) -> list[bool]:
    return [event.active for event in harness.emitted(BrokerModeChanged)]


def attempted(harness: DispatchHarness) -> int:
    return sum(len(event.attempts) for event in harness.emitted(AttemptsRecorded))


@pytest.mark.parametrize("trigger", TRIGGERS)
@pytest.mark.slow
async def test_flapping_broker_gets_increasing_cooldowns(
    harness: DispatchHarness, receiver: Receiver, server: StreamServer, trigger: str
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    broker = RedisStreams(
        parse_broker_url(f"redis://{USER}:pw@{LOOPBACK}:{server.port}"), consumer="one", emit=harness.recorder
    )
    async with harness.dispatching(QUICK, broker=broker, runtime=fast_runtime(COOLDOWN)):
        await harness.until(lambda: modes(harness) == [True])
        sent = 0
        async with TRIGGERS[trigger](server):
            started = time.monotonic()
            while time.monotonic() - started < WINDOW:
                await harness.events(5, endpoint)
                sent += 5
                await asyncio.sleep(COOLDOWN)  # Pace the load.
                await harness.until(lambda: attempted(harness) >= sent)  # noqa: B023 - The lambda is not used after this iteration.
            if trigger.startswith("without"):
                await harness.until(lambda: False in modes(harness))
        # Each cooldown is twice as long as the previous one.
        assert modes(harness).count(False) <= 2 + log2(1 + (time.monotonic() - started) / COOLDOWN), modes(harness)
        await harness.until(lambda: modes(harness)[-1])
        await harness.events(5, endpoint)
        await harness.until(lambda: attempted(harness) >= sent + 5)
    if trigger.startswith("without"):
        assert modes(harness) == [True, False, True]  # The probe needs the same commands as normal use.
