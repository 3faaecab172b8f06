"""The rules of a preview: which events it samples, and which differences it reports."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, auto
from itertools import chain, zip_longest
from typing import Literal, TypeVar

T = TypeVar("T")

EffectKind = Literal["rejected", "removed", "added", "failed"]


class Treatment(Enum):
    """What one configuration of an endpoint does with an event."""

    NOT_ROUTED = auto()
    CANCELED = auto()
    FAILED = auto()
    SENT = auto()

    @property
    def is_wanted(self) -> bool:
        return self in (Treatment.SENT, Treatment.FAILED)


def effects(before: Treatment, after: Treatment) -> list[EffectKind]:
    """Return what is new. A script that cancels an event on which it used to fail removes nothing."""
    found: list[EffectKind] = []
    if before.is_wanted != after.is_wanted and (before, after) != (Treatment.FAILED, Treatment.CANCELED):
        found.append("added" if after.is_wanted else "removed")
    if after is Treatment.FAILED and before is not Treatment.FAILED:
        found.append("failed")
    return found


def interleave(groups: Iterable[Iterable[T]]) -> list[T]:
    """Take one item from each group in turn, without repeats, so that a large group cannot crowd out a small one."""
    return [each for each in dict.fromkeys(chain.from_iterable(zip_longest(*groups))) if each is not None]
