"""A receiver for the tests of the receiver, and a way to speak to it byte by byte."""

import socket
import time
from collections.abc import Callable, Iterator

import httpx
import pytest

from tests.support.installation import TRUSTING_NOBODY
from tests.support.receiver import Receiver

WITHIN = 60.0


@pytest.fixture
def clock() -> Callable[[], float]:
    """The receiver's clock. A module may override it."""
    return time.time


@pytest.fixture
def receiver(clock: Callable[[], float]) -> Iterator[Receiver]:
    """A fresh receiver on a free port."""
    with Receiver(clock=clock) as running:
        yield running


def client_of(receiver: Receiver) -> httpx.Client:
    return httpx.Client(base_url=receiver.url(""), timeout=WITHIN, trust_env=False, verify=TRUSTING_NOBODY)


@pytest.fixture
def client(receiver: Receiver) -> Iterator[httpx.Client]:
    """An HTTP client whose relative urls are the receiver's; it follows no redirects."""
    with client_of(receiver) as opened:
        yield opened


@pytest.fixture
def connection(receiver: Receiver) -> Iterator[socket.socket]:
    """A connection to the receiver on which nothing has been sent yet."""
    with socket.create_connection(("127.0.0.1", receiver.port), timeout=WITHIN) as opened:
        yield opened
