"""A blocked log pipe does not block ingest, delivery or shutdown."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.installation import Installation, add_endpoint, api
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

EVENTS = 400
DEADLINE = 90.0
PIPE_BYTES = 65_536


@contextmanager
def full_pipes(directory: Path, *names: str) -> Iterator[None]:
    """Replace the log files with pipes that are already full."""
    descriptors = []
    for name in names:
        os.mkfifo(directory / name)
        descriptor = os.open(directory / name, os.O_RDWR | os.O_NONBLOCK)
        while True:
            try:
                os.write(descriptor, b"\n" * PIPE_BYTES)
            except BlockingIOError:
                break
        descriptors.append(descriptor)
    try:
        yield
    finally:
        for descriptor in descriptors:
            os.close(descriptor)


@pytest.mark.parametrize("level", ["info", "debug"])
async def test_blocked_log_does_not_block_ingest_delivery_or_shutdown(
    installation: Installation, receiver: Receiver, level: str
) -> None:
    installation.environment["RELAY_LOG_LEVEL"] = level
    with full_pipes(installation.directory, "gateway-0.log", "dispatcher-0.log"):
        gateway, dispatcher = installation.gateway(), installation.dispatcher()
        add_endpoint(gateway, receiver.url("/ok"), name="ledger")
        with api(gateway) as client:
            events = [{"type": "invoice.paid", "payload": number} for number in range(EVENTS)]
            assert client.post("/v1/events/batch", json=events).status_code == 202
        await receiver.wait_for_async(EVENTS, DEADLINE)
        assert gateway.stop() == dispatcher.stop() == 0
