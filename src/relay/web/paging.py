"""Keyset pagination with opaque cursors.

A cursor holds the position of the last item returned. Later pages are therefore as fast as the first, and no item
appears twice when rows are inserted or deleted concurrently. A cursor is valid only for the list and filters that
produced it.
"""

import hashlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from uuid import UUID

import msgspec

from relay.domain import ids
from relay.web.errors import ErrorCode, reject

DEFAULT_LIMIT = 50
MAX_LIMIT = 100


_VERSION = b"\x02"
_QUERY_DIGEST_BYTES = 8
_MAX_CURSOR_LENGTH = 256


@dataclass(frozen=True, slots=True)
class CursorCodec[P]:
    """Functions that convert a position to bytes and back. `read` raises `ValueError` for invalid bytes."""

    write: Callable[[P], bytes]
    read: Callable[[bytes], P]


BY_ID: CursorCodec[UUID] = CursorCodec(lambda position: position.bytes, lambda raw: UUID(bytes=raw))


_TIMESTAMP_BYTES = 8
_MICROSECOND = timedelta(microseconds=1)


def by_timestamp[M: tuple[datetime, UUID]](make: Callable[[datetime, UUID], M]) -> CursorCodec[M]:
    """Return the codec for lists ordered by a timestamp, with microsecond precision, and then an id."""

    def write(position: M) -> bytes:
        since_epoch: int = (position[0] - ids.EPOCH) // _MICROSECOND
        return since_epoch.to_bytes(_TIMESTAMP_BYTES, "big", signed=True) + position[1].bytes

    def read(raw: bytes) -> M:
        try:
            at = ids.EPOCH + timedelta(microseconds=int.from_bytes(raw[:_TIMESTAMP_BYTES], "big", signed=True))
        except OverflowError:
            raise ValueError("timestamp out of range") from None
        return make(at, UUID(bytes=raw[_TIMESTAMP_BYTES:]))

    return CursorCodec(write, read)


@dataclass(frozen=True, slots=True)
class Paginator[P]:
    """Creates and parses the page cursors of one list. A cursor is valid only for the same `name` and `filter`."""

    name: str
    codec: CursorCodec[P]
    filter: Sequence[str | None] = ()

    def write_cursor(self, position: P) -> str:
        """Return the cursor for the items after `position`."""
        return _encode(self._prefix() + self.codec.write(position))

    def read_cursor(self, text: str) -> P:
        """Return the position encoded in a cursor. Raise `ProblemError` (`bad_cursor`) if the cursor is invalid."""
        try:
            padding = b"=" * (-len(text) % 4)
            raw = urlsafe_b64decode(text[:_MAX_CURSOR_LENGTH].encode("ascii") + padding)
            prefix = self._prefix()
            # Encoding it again rejects a cursor that was too long, or had characters that the decoder skips.
            if _encode(raw) == text and raw.startswith(prefix):
                return self.codec.read(raw[len(prefix) :])
        except ValueError:
            pass
        raise reject(
            ErrorCode.BAD_CURSOR,
            "The cursor is not valid for this list and these filters. Start again without a cursor.",
        )

    def page[T](self, rows: Sequence[T], limit: int, position_of: Callable[[T], P]) -> tuple[Sequence[T], str | None]:
        """Return the first `limit` rows and the next page's cursor.

        Query `limit + 1` rows, so that a next page is detected.
        """
        items = rows[:limit]
        next_cursor = self.write_cursor(position_of(items[-1])) if len(rows) > limit else None
        return items, next_cursor

    def _prefix(self) -> bytes:
        """Return the start of every cursor: the format's version, and a digest of the list's name and filters."""
        query = msgspec.json.encode([self.name, *self.filter])
        return _VERSION + hashlib.sha256(query).digest()[:_QUERY_DIGEST_BYTES]


def _encode(raw: bytes) -> str:
    return urlsafe_b64encode(raw).rstrip(b"=").decode()
