"""Where a page of the live tail is in the journal, and which rows it has.

Owns how that is written: it is the id of each event of the stream, so a browser brings it along to whichever process it
connects to again. Pure. Invariant: what is read has no more rows than a page keeps.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from relay.domain.events.envelope import JournalPosition

ON_PAGE = 200
"""How many rows a page keeps, the newest: `data-most` of its table."""

NO_EVENT = 0
"""Stands for a row that is no event's, which has its room on the page as well."""

_DISTANCE = re.compile("[0-9]{0,18}")


@dataclass(frozen=True, slots=True)
class Bookmark:
    """`rows` are the journal's numbers, the oldest first. They are written as how far each is behind the place, nothing
    for `NO_EVENT`: `p07:90.40..1.0` has the rows 50, "and 38 more", 89 and 90."""

    place: JournalPosition
    rows: tuple[int, ...] = ()

    def __str__(self) -> str:
        behind = ("" if row == NO_EVENT else str(self.place.number - row) for row in self.rows)
        return ".".join((str(self.place), *behind))

    @classmethod
    def parse(cls, text: str) -> Bookmark:
        """Read one, whose place may be the one before the first position. Raises `ValueError`."""
        position, *behind = text.split(".")
        if len(behind) > ON_PAGE or not all(map(_DISTANCE.fullmatch, behind)):
            raise ValueError("not the rows of a page")
        partition, _, number = position.partition(":")
        if number == "0":
            return cls(JournalPosition(JournalPosition.parse(f"{partition}:1").partition, 0))
        place = JournalPosition.parse(position)
        return cls(place, tuple(place.number - int(each) if each else NO_EVENT for each in behind))

    def moved(self, place: JournalPosition, rows: Iterable[int]) -> Bookmark:
        """At a later place, with these rows on top."""
        return Bookmark(place, (*self.rows, *rows)[-ON_PAGE:])
