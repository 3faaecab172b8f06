"""Fixtures for the test receiver, with HTTP and raw socket clients."""

import socket
import time
from collections.abc import Callable, Iterator

import httpx
import pytest

from tests.support.installation import NO_CA_CONTEXT
from tests.support.servers.receiver import Receiver

TIMEOUT_SECONDS = 60.0


@pytest.fixture
def clock() -> Callable[[], float]:
    """Provide the receiver's clock. A module may override this fixture."""
    return time.time


@pytest.fixture
def receiver(clock: Callable[[], float]) -> Iterator[Receiver]:
    """Start a receiver on a free port."""
    with Receiver(clock=clock) as running:
        yield running


def client_of(receiver: Receiver) -> httpx.Client:
    return httpx.Client(base_url=receiver.url(""), timeout=TIMEOUT_SECONDS, trust_env=False, verify=NO_CA_CONTEXT)


@pytest.fixture
def client(receiver: Receiver) -> Iterator[httpx.Client]:
    """Provide an HTTP client for the receiver that does not follow redirects."""
    with client_of(receiver) as opened:
        yield opened


@pytest.fixture
def connection(receiver: Receiver) -> Iterator[socket.socket]:
    """Open a raw connection to the receiver."""
    with socket.create_connection(("127.0.0.1", receiver.port), timeout=TIMEOUT_SECONDS) as opened:
        yield opened
