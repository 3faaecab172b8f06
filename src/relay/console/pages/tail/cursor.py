"""Encode a live tail's journal position and visible rows.

The cursor is the id of each server-sent event, so a browser can resume the stream on any process.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from relay.domain.events.envelope import JournalPosition

MAX_ROWS = 200
"""The number of rows that a page keeps. It must match the table's `data-max-rows` attribute."""

NO_EVENT = 0
"""The placeholder sequence number of an "and N more" row, which stands for events that are not shown."""

_OFFSET = re.compile("[0-9]{0,18}")


@dataclass(frozen=True, slots=True)
class TailCursor:
    """A browser's position in the journal, and the sequence numbers of the rows that it shows, oldest first.

    The text form is the position followed by each row's distance from it, separated by dots. An "and N more" row is
    left empty. For example, `p07:90.40..1.0` is position 90 in partition 7, showing event 50, an "and N more" row,
    event 89 and event 90.
    """

    place: JournalPosition
    rows: tuple[int, ...] = ()

    def __str__(self) -> str:
        offsets = ("" if row == NO_EVENT else str(self.place.number - row) for row in self.rows)
        return ".".join((str(self.place), *offsets))

    @classmethod
    def parse(cls, text: str) -> TailCursor:
        """Parse a cursor, whose position may be 0. Raise `ValueError` if it is invalid."""
        position, *offsets = text.split(".")
        if len(offsets) > MAX_ROWS or not all(map(_OFFSET.fullmatch, offsets)):
            raise ValueError("invalid list of rows")
        partition, _, number = position.partition(":")
        if number == "0":
            return cls(JournalPosition(JournalPosition.parse(f"{partition}:1").partition, 0))
        place = JournalPosition.parse(position)
        return cls(place, tuple(place.number - int(each) if each else NO_EVENT for each in offsets))

    def advance(self, place: JournalPosition, rows: Iterable[int]) -> TailCursor:
        """Return the cursor at a later position, with `rows` added."""
        return TailCursor(place, (*self.rows, *rows)[-MAX_ROWS:])
