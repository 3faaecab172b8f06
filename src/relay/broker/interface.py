"""The interface between a dispatcher and a broker.

Every implementation must pass the broker conformance tests, which check these rules:

- Each message is read by one consumer, and is *pending* until that consumer acknowledges it. `reclaim` takes over
  messages from consumers that are gone. A message may arrive twice, late or never. Duplicate and late messages are
  harmless because a delivery must still be claimed in PostgreSQL. A periodic scan publishes lost deliveries again.
- Every call times out after a few seconds, plus `wait_seconds` for `receive`. Canceling a call is safe, but it may or
  may not have taken effect.
- Any call may raise `BrokerUnavailable`. The next call reconnects immediately, so a caller that loops must back off.
- Data loss (restart, FLUSHALL, eviction or failover) is not an error. The call that detects it recreates the consumer
  group from the first entry, emits `BrokerEmptied` once, and continues. The periodic scan recovers the lost messages.
- Entries that are corrupt or were written by another program are never returned. They are deleted and reported with
  `BrokerEntriesDropped`.
- Calls may run concurrently. A blocked `receive` does not delay other calls.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Protocol
from uuid import UUID

MAX_IDS_PER_MESSAGE = 50

MAX_WAIT_SECONDS = 5.0
"""Maximum time that `receive` blocks. A dead connection can go unnoticed for about this long."""


@dataclass(frozen=True, slots=True)
class Message:
    """A broker message. `deliveries` holds delivery IDs in the order in which they were published."""

    id: str
    deliveries: tuple[UUID, ...]


@dataclass(frozen=True, slots=True)
class BrokerBacklog:
    """The numbers of unread messages and of pending (read but unacknowledged) messages.

    Attributes:
        unread: Capped at 1,000. It is 0 if the stream or consumer group does not exist.
        unread_seconds: The age of the oldest unread message. Any older message was either read or lost. The age comes
            from the server's clock, so it can be negative if that clock was set back.
    """

    unread: int
    pending: int
    unread_seconds: float = field(default=0.0, compare=False)


class BrokerUnavailable(Exception):
    """The broker is unreachable, timed out or returned an error. The message contains no credentials.

    `reason` is either the server's error code, such as `READONLY`, or a lowercase code that Relay assigns, such as
    `timeout`.
    """

    def __init__(self, message: str, *, reason: str = "") -> None:
        super().__init__(message)
        self.reason = reason


class Broker(Protocol):
    """One consumer's connection to the broker. The module docstring lists the rules for every call."""

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        """Publish each batch of 1 to `MAX_IDS_PER_MESSAGE` IDs as one message, in a single round trip.

        An empty list makes no request. If this raises, some of the batches may have been published.
        """

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        """Return up to `count` unread messages, oldest first, as soon as any is available.

        Return no messages if none arrives within `wait_seconds`, which is capped at `MAX_WAIT_SECONDS`.
        """

    async def reclaim(self, *, idle_seconds: float, count: int) -> Sequence[Message]:
        """Take over up to `count` messages that any consumer read but has not acknowledged for `idle_seconds`.

        Each call scans only the next part of the unacknowledged messages, so more may remain after an empty result. The
        call also removes inactive consumers that have no unacknowledged messages.
        """

    async def acknowledge(self, messages: Sequence[str]) -> None:
        """Atomically acknowledge and delete messages by ID. Unknown IDs are ignored."""

    async def backlog(self) -> BrokerBacklog:
        """Count the unread and the unacknowledged messages, both at the same instant."""

    async def close(self) -> None:
        """Leave the consumer group. Pending messages remain for another consumer to reclaim.

        This never raises, returns within a few seconds and can be repeated. No other method may be called afterward.
        """
