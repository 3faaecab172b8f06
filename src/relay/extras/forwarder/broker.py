"""The interface between the forwarding loop and a message broker."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from typing import Any, Protocol

from relay.api_client import certificate_error_message
from relay.domain.exception_chains import causes

CALL_SECONDS = 45.0
CLOSE_SECONDS = 5.0

REASON_HEADER = "Relay-Rejection"

# A function that prints a message for the user.
Note = Callable[[str], None]


class BrokerError(Exception):
    """A broker is unavailable or misconfigured. The forwarder reconnects."""


class Misconfigured(BrokerError):
    """The credentials, the queue or the certificate are wrong. At startup, this ends the command."""


class Standby(BrokerError):
    """Another forwarder is reading the queue. This one takes over when that one stops."""


class Unsupported(BrokerError):
    """A message cannot be decoded, or does not fit the dead-letter queue. Retrying is useless."""


@dataclass(frozen=True, slots=True, eq=False)
class Message:
    """A received message. `key` is its ordering key. A Kafka tombstone has no `body`.

    `handle` is whatever the broker's reader needs to acknowledge the message. The reader cannot rely on the object's
    identity, because the forwarder pickles messages and gives it back a copy.
    """

    id: str | None
    body: bytes | None
    key: bytes | None = None
    headers: tuple[tuple[str, bytes], ...] = ()
    handle: Any = None
    is_at_risk: bool = False
    """Whether this is a redelivery from a queue that discards messages after too many of them."""

    def headers_with(self, reason: str | None) -> list[tuple[str, bytes]]:
        """Return a dead letter's headers. The reason comes last, and replaces an earlier one."""
        headers = [(name, value) for name, value in self.headers if name != REASON_HEADER]
        return [*headers, (REASON_HEADER, reason.encode())] if reason else headers


class Reader(Protocol):
    """A subscription. It keeps its messages reserved, and returns the unacknowledged ones when it closes."""

    limit: str | None
    """A message for the user if a broker's limit stopped the latest `receive`. It names the limit and the remedy."""

    async def receive(self, *, wait: bool) -> list[Message]:
        """Return the next messages, oldest first. If there are none and `wait` is set, wait briefly."""

    async def acknowledge(self, messages: Sequence[Message], /) -> None:
        """Mark these messages as done, without affecting the others."""


class Writer(Protocol):
    """A connection to the dead-letter queue."""

    async def send(self, message: Message, reason: str | None, /) -> None:
        """Return once the broker has confirmed a copy of the message."""


class Queue(Protocol):
    """An existing queue or topic. Its readers and writers close with `stack`."""

    url: str
    name: str
    """The part of the URL that does not depend on how the server is addressed."""

    async def open_reader(self, stack: AsyncExitStack, note: Note, /) -> Reader: ...

    async def open_writer(self, stack: AsyncExitStack, /) -> Writer: ...


@asynccontextmanager
async def broker_call(seconds: float = CALL_SECONDS) -> AsyncIterator[None]:
    """Limit a call's duration, and raise any failure as `BrokerError`."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except BrokerError:
        raise
    except TimeoutError as error:
        raise BrokerError("the broker did not respond in time") from error
    except (Exception, asyncio.CancelledError) as error:
        # When a connection ends, the libraries raise many types, including CancelledError and a bare Exception.
        if (task := asyncio.current_task()) and task.cancelling():
            raise asyncio.CancelledError from error
        cause = str(error) or f"the connection failed ({type(error).__name__})"
        raise certificate_failure(error) or BrokerError(cause) from error


def certificate_failure(error: BaseException | None) -> Misconfigured | None:
    """Return the error to report if an untrusted certificate caused this one."""
    for cause in causes(error):
        if isinstance(cause, ssl.SSLCertVerificationError):
            return Misconfigured(certificate_error_message("the broker", cause, "the URL"))
    return None


async def disconnect(stack: AsyncExitStack, note: Note) -> None:
    """Close a reader or writer. A failure only delays the redelivery of its messages."""
    try:
        async with broker_call(CLOSE_SECONDS):
            await stack.aclose()
    except BrokerError as error:
        note(f"Could not disconnect cleanly: {error}")
