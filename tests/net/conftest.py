"""Shared setup for the sender's tests: the production event loop and a sender with awaitable results."""

import asyncio
import contextlib
import math
import os
import time
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from pathlib import Path

import pytest
import uvloop

from relay.domain.delivery.request import OutboundRequest, SendResult
from relay.domain.egress.policy import EgressPolicy
from relay.net import HttpSender, ResolverLimits, SendLimits
from tests.support.servers.scripted_dns import scripted_resolver

DEADLINE_SECONDS = 60.0
DESCRIPTORS = Path("/proc/self/fd")

PERMISSIVE_POLICY = EgressPolicy(allow_private=True, require_https=False, allowed_ports=None)
"""A development policy that allows loopback, any port and plain HTTP."""

ONE_ADDRESS = EgressPolicy(require_https=False, allowed_ports=None, allow_cidrs=(ip_network("127.0.0.1/32"),))
"""A policy that allows only 127.0.0.1, so that 127.0.0.2 can stand in for a forbidden address."""

LONG_TIMEOUTS = SendLimits(
    connect_seconds=30.0,
    silence_seconds=30.0,
    stall_seconds=math.inf,
    resolver=ResolverLimits(timeout_seconds=30.0, second_family_seconds=30.0, failure_seconds=60.0),
)
"""Timeouts that a busy machine does not reach. Each test shortens only the one that it checks."""

SWEEP_SECONDS = 0.02


def pytest_asyncio_loop_factories() -> Mapping[str, Callable[[], asyncio.AbstractEventLoop]]:
    """Use uvloop, as production does, because the sender registers readers with the event loop."""
    return {"uvloop": uvloop.new_event_loop}


def open_descriptors() -> int:
    return len(list(DESCRIPTORS.iterdir()))


def resident_bytes() -> int:
    """Return this process's resident memory, including libcurl's allocations."""
    return int(Path("/proc/self/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def request(
    url: str, body: bytes = b"{}", *headers: tuple[str, str], seconds: float = 30.0, silence: float = 0.0
) -> OutboundRequest:
    return OutboundRequest(url, url, headers, body, seconds, silence)


@dataclass(slots=True)
class SenderHarness:
    """A running sender. `batches` holds the size of each result batch, and `errors` the reported exceptions."""

    sender: HttpSender[int]
    results: dict[int, asyncio.Future[SendResult]] = field(default_factory=dict)
    batches: list[int] = field(default_factory=list)
    errors: list[tuple[str, BaseException]] = field(default_factory=list)
    submitted: int = 0
    skipped: float = 0.0

    async def skip(self, seconds):
        """Move the sender's clock forward between two of its sweeps, which must run every `SWEEP_SECONDS`."""
        await asyncio.sleep(3 * SWEEP_SECONDS)
        self.skipped += seconds
        await asyncio.sleep(3 * SWEEP_SECONDS)

    async def skip_until_done(self, future, step):
        """Move the sender's clock forward in steps until the request ends, and return its result."""
        async with asyncio.timeout(DEADLINE_SECONDS):
            while not future.done():
                await self.skip(step)
        return future.result()

    def submit(self, *requests: OutboundRequest) -> list[asyncio.Future[SendResult]]:
        numbers = range(self.submitted, self.submitted + len(requests))
        self.submitted += len(requests)
        for number in numbers:
            self.results[number] = asyncio.get_running_loop().create_future()
        self.sender.submit(list(zip(numbers, requests, strict=True)))
        return [self.results[number] for number in numbers]

    async def send_all(self, *requests: OutboundRequest) -> list[SendResult]:
        async with asyncio.timeout(DEADLINE_SECONDS):
            return await asyncio.gather(*self.submit(*requests))

    async def send_in_batches(self, *requests: OutboundRequest, batch_size: int) -> AsyncIterator[SendResult]:
        """Send the requests in batches of `batch_size` and yield their results."""
        for start in range(0, len(requests), batch_size):
            for result in await self.send_all(*requests[start : start + batch_size]):
                yield result

    async def send(self, one: OutboundRequest) -> SendResult:
        return (await self.send_all(one))[0]

    async def post(self, url: str, body: bytes = b"{}", *headers: tuple[str, str], seconds: float = 30.0) -> SendResult:
        return await self.send(request(url, body, *headers, seconds=seconds))

    def on_results(self, batch: list[tuple[int, SendResult]]) -> None:
        self.batches.append(len(batch))
        for number, result in batch:
            self.results.pop(number).set_result(result)


@contextlib.asynccontextmanager
async def sending(
    *,
    policy: EgressPolicy = PERMISSIVE_POLICY,
    limits: SendLimits = LONG_TIMEOUTS,
    dns: str | None = None,
    close_timeout: float = 1.0,
) -> AsyncIterator[SenderHarness]:
    """Run a sender for the duration of the block, then assert that it reported no errors."""
    if dns is not None:
        limits = replace(limits, resolver=replace(limits.resolver, servers=(dns,)))
    harness: SenderHarness
    with scripted_resolver(limits) as scripted:
        sender: HttpSender[int] = HttpSender(
            policy=policy,
            limits=scripted,
            clock=lambda: time.monotonic() + harness.skipped,
            on_results=lambda batch: harness.on_results(batch),  # noqa: PLW0108 - The harness is assigned later.
            on_error=lambda message, fault: harness.errors.append((message, fault)),
        )
        harness = SenderHarness(sender)
        await sender.start()
        try:
            yield harness
        finally:
            await sender.close(close_timeout)
    assert harness.errors == []


@pytest.fixture
def short_read_timeout() -> SendLimits:
    """Return limits under which a silent endpoint times out quickly."""
    return replace(LONG_TIMEOUTS, silence_seconds=0.2, sweep_seconds=SWEEP_SECONDS)
