"""Run a dispatcher beside hanging receivers, and count the deliveries that it finishes."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any

from relay.dispatcher import ClaimConfig
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.events import AttemptsRecorded, BrokerModeChanged, ReceiptsClosed
from tests.support.dispatching import LONG_TIMEOUTS, TUNING, DispatchHarness
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream

DEADLINE = 30.0
HANGING_SECONDS = 600.0
HANGING: dict[str, Any] = {
    "limits": replace(LONG_TIMEOUTS, silence_seconds=HANGING_SECONDS),
    "timeout_seconds": HANGING_SECONDS,
}
"""Timeouts that keep a request hanging for the whole test, even on a slow machine. A finished send would free its slot,
and after a process stall it would also reset its endpoint to the initial window.
"""
LEASE_SECONDS = HANGING_SECONDS + 60.0
MANY = replace(
    TUNING,
    claim=ClaimConfig(batch=300, lease_seconds=LEASE_SECONDS, poll_seconds=0.5),
    concurrency=512,
    drain_seconds=0.2,
)


@asynccontextmanager
async def dispatching(
    harness: DispatchHarness, stream: MemoryStream | None, *arguments: Any, **kwargs: Any
) -> AsyncIterator[None]:
    """Run a dispatcher for the duration of the block, with a broker if `stream` is given."""
    broker = None if stream is None else MemoryBroker(stream, consumer="one", emit=harness.recorder)
    async with harness.dispatching(*arguments, broker=broker, **kwargs):
        if stream is not None:
            await stream.wait_for_consumers()
        yield
        assert [event.active for event in harness.emitted(BrokerModeChanged)] == ([] if stream is None else [True])


def closed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(ReceiptsClosed))


async def until_closed(harness: DispatchHarness, number: int) -> None:
    await harness.until(lambda: closed(harness) >= number, DEADLINE)


def failed(harness: DispatchHarness) -> int:
    attempts = [attempt for event in harness.emitted(AttemptsRecorded) for attempt in event.attempts]
    return sum(attempt.outcome_class is not OutcomeClass.SUCCESS for attempt in attempts)
