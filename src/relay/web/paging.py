"""Keyset pagination with opaque cursors.

A cursor holds the position of the last item returned. Every page therefore costs the same, and concurrent inserts and
deletes never repeat an item. A cursor is valid only for the list and filters that produced it.
"""

from __future__ import annotations

import hashlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Generic, TypeVar
from uuid import UUID

import msgspec

from relay.domain import ids
from relay.web.problems import ErrorCode, refuse

DEFAULT_LIMIT = 50
LARGEST_LIMIT = 100

T = TypeVar("T")
P = TypeVar("P")

_VERSION = b"\x02"
_BINDING_BYTES = 8
_CURSOR_CHARACTERS = 256


@dataclass(frozen=True, slots=True)
class Places(Generic[P]):
    """Functions that convert a position to bytes and back. `read` raises `ValueError` for invalid bytes."""

    write: Callable[[P], bytes]
    read: Callable[[bytes], P]


BY_ID: Places[UUID] = Places(lambda place: place.bytes, lambda raw: UUID(bytes=raw))
"""The codec for lists ordered by id."""

M = TypeVar("M", bound=tuple[datetime, UUID])

_INSTANT_BYTES = 8
_MICROSECOND = timedelta(microseconds=1)


def by_instant(make: Callable[[datetime, UUID], M]) -> Places[M]:
    """Return the codec for lists ordered by a timestamp, with microsecond precision, and then an id."""

    def write(place: M) -> bytes:
        since_epoch: int = (place[0] - ids.EPOCH) // _MICROSECOND
        return since_epoch.to_bytes(_INSTANT_BYTES, "big", signed=True) + place[1].bytes

    def read(raw: bytes) -> M:
        try:
            at = ids.EPOCH + timedelta(microseconds=int.from_bytes(raw[:_INSTANT_BYTES], "big", signed=True))
        except OverflowError:
            raise ValueError("timestamp out of range") from None
        return make(at, UUID(bytes=raw[_INSTANT_BYTES:]))

    return Places(write, read)


@dataclass(frozen=True, slots=True)
class Listing(Generic[P]):
    """Pagination for one named list with specific filter values."""

    name: str
    places: Places[P]
    filter: Sequence[str | None] = ()

    def write_cursor(self, place: P) -> str:
        """Return the cursor for the items after `position`."""
        return _text(self._bound() + self.places.write(place))

    def read_cursor(self, text: str) -> P:
        """Return the position in a cursor from `write_cursor`. Otherwise raise `Refused` (`bad_cursor`)."""
        try:
            raw = urlsafe_b64decode(text[:_CURSOR_CHARACTERS].encode("ascii") + b"=" * (-len(text) % 4))
            bound = self._bound()
            if _text(raw) == text and raw.startswith(bound):
                return self.places.read(raw[len(bound) :])
        except ValueError:
            pass
        raise refuse(
            ErrorCode.BAD_CURSOR,
            "The cursor is not valid for this list and these filters. Start again without a cursor.",
        )

    def page(self, rows: Sequence[T], limit: int, place_of: Callable[[T], P]) -> tuple[Sequence[T], str | None]:
        """Return the page and the next cursor. Pass up to `limit` + 1 rows: the extra row shows that more exist."""
        shown = rows[:limit]
        return shown, self.write_cursor(place_of(shown[-1])) if len(rows) > limit else None

    def _bound(self) -> bytes:
        asked = msgspec.json.encode([self.name, *self.filter])
        return _VERSION + hashlib.sha256(asked).digest()[:_BINDING_BYTES]


def _text(raw: bytes) -> str:
    return urlsafe_b64encode(raw).rstrip(b"=").decode()
