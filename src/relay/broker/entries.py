"""Encode and decode stream entries.

An entry has one field, whose value is the concatenated 16-byte delivery IDs. Any other entry is foreign or corrupt, and
is reported separately.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker.interface import MESSAGE_DELIVERIES, Message

FIELD = b"ids"
_ID_BYTES = 16

Entry = tuple[bytes, Sequence[bytes] | None] | None
"""A RESP2 stream entry: its ID and a flat list of fields and values. For a pending entry that was deleted, the list is
nil. Before Redis 7.0, the whole entry is nil.
"""


@dataclass(frozen=True, slots=True)
class Entries:
    """Decoded messages, and the IDs of invalid entries."""

    messages: tuple[Message, ...] = ()
    alien: tuple[str, ...] = ()


def written(deliveries: Sequence[UUID]) -> bytes:
    """Encode a message's field value. Raises `ValueError` for zero or too many IDs."""
    if not 0 < len(deliveries) <= MESSAGE_DELIVERIES:
        raise ValueError(f"a message must have 1 to {MESSAGE_DELIVERIES} IDs, not {len(deliveries)}")
    return b"".join(delivery.bytes for delivery in deliveries)


def read_new(reply: Sequence[tuple[bytes, Sequence[Entry]]] | None) -> Entries:
    """Parse an XREADGROUP reply for one stream. The reply is nil after a timeout."""
    return _told_apart(reply[0][1]) if reply else Entries()


def read_all(reply: Sequence[Entry]) -> Entries:
    return _told_apart(reply)


def read_claimed(reply: tuple[bytes, Sequence[Entry]] | tuple[bytes, Sequence[Entry], object]) -> tuple[bytes, Entries]:
    """Parse an XAUTOCLAIM reply into the next cursor and the entries.

    Since Redis 7.0, a third element lists deleted entries. It is ignored because the server has already released them.
    """
    return reply[0], _told_apart(reply[1])


def _told_apart(entries: Sequence[Entry]) -> Entries:
    messages, alien = [], []
    for entry in entries:
        if entry is None:
            continue
        name = entry[0].decode()
        deliveries = _deliveries(entry[1])
        if deliveries:
            messages.append(Message(name, deliveries))
        else:
            alien.append(name)
    return Entries(tuple(messages), tuple(alien))


def _deliveries(fields: Sequence[bytes] | None) -> tuple[UUID, ...]:
    """Return an entry's delivery IDs, or an empty tuple if it is invalid."""
    if fields is None or len(fields) != 2 or fields[0] != FIELD:
        return ()
    value = fields[1]
    if not 0 < len(value) <= MESSAGE_DELIVERIES * _ID_BYTES or len(value) % _ID_BYTES:
        return ()
    return tuple(UUID(bytes=value[at : at + _ID_BYTES]) for at in range(0, len(value), _ID_BYTES))
