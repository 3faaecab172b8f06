"""Encode and decode stream entries.

A valid entry has one field, which contains concatenated 16-byte delivery IDs. Any other entry is corrupt or was written
by another program, and is reported as invalid.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker.interface import MAX_IDS_PER_MESSAGE, Message

FIELD = b"ids"
_ID_BYTES = 16

Entry = tuple[bytes, Sequence[bytes] | None] | None
"""A stream entry as Redis returns it: an ID and a flat list of fields and values.

For a deleted entry, Redis returns None in place of the list. Versions before 7.0 return None for the whole entry.
"""


@dataclass(frozen=True, slots=True)
class Entries:
    """Decoded messages, and the IDs of invalid entries."""

    messages: tuple[Message, ...] = ()
    invalid: tuple[str, ...] = ()


def encode_ids(deliveries: Sequence[UUID]) -> bytes:
    """Concatenate delivery IDs into the bytes of one message. Raise `ValueError` for zero or too many IDs."""
    if not 0 < len(deliveries) <= MAX_IDS_PER_MESSAGE:
        raise ValueError(f"a message must have 1 to {MAX_IDS_PER_MESSAGE} IDs, not {len(deliveries)}")
    return b"".join(delivery.bytes for delivery in deliveries)


def parse_xreadgroup(reply: Sequence[tuple[bytes, Sequence[Entry]]] | None) -> Entries:
    """Parse an XREADGROUP reply for one stream. The reply is nil after a timeout."""
    return parse_entries(reply[0][1]) if reply else Entries()


def parse_xautoclaim(
    reply: tuple[bytes, Sequence[Entry]] | tuple[bytes, Sequence[Entry], object],
) -> tuple[bytes, Entries]:
    """Parse an XAUTOCLAIM reply into the next cursor and the entries.

    Since Redis 7.0, a third element lists deleted entries. It is ignored because the server has already released them.
    """
    return reply[0], parse_entries(reply[1])


def parse_entries(entries: Sequence[Entry]) -> Entries:
    messages, invalid = [], []
    for entry in entries:
        if entry is None:
            continue
        entry_id = entry[0].decode()
        deliveries = _deliveries(entry[1])
        if deliveries:
            messages.append(Message(entry_id, deliveries))
        else:
            invalid.append(entry_id)
    return Entries(tuple(messages), tuple(invalid))


def _deliveries(fields: Sequence[bytes] | None) -> tuple[UUID, ...]:
    if fields is None or len(fields) != 2 or fields[0] != FIELD:
        return ()
    value = fields[1]
    if not 0 < len(value) <= MAX_IDS_PER_MESSAGE * _ID_BYTES or len(value) % _ID_BYTES:
        return ()
    return tuple(UUID(bytes=value[at : at + _ID_BYTES]) for at in range(0, len(value), _ID_BYTES))
