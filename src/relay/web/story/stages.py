"""Determine which of the four stages an event has passed, when, and where it stopped."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from relay.web.story.durations import span

Json = Mapping[str, Any]

MOST_LANES = 12
"""Maximum number of deliveries that get a timeline. The rest are counted."""

_RANK = {"dead": 0, "pending": 1, "in_flight": 2}


class Passage(Enum):
    """The status of an event at one stage."""

    PASSED = auto()
    STOPPED = auto()
    AHEAD = auto()


@dataclass(frozen=True, slots=True)
class Boundary:
    """One of the stages B1 to B4, with a short summary of the event's progress.

    `at_ms` is when the event passed it, in milliseconds since the request, if that was recorded.
    """

    code: str
    name: str
    passage: Passage
    said: str
    at_ms: float | None


def boundaries(receipt: Json) -> tuple[Boundary, ...]:
    """Return all four stages in order."""
    at = {entry["what"]: float(entry["at_ms"]) for entry in reversed(receipt["timeline"])}
    return tuple(_boundaries(receipt, at))


def _boundaries(receipt: Json, at: Mapping[str, float]) -> Iterator[Boundary]:
    yield _early("B1", "Accept", at, ("receipt_assigned", "checked"))
    yield _early("B2", "Durable", at, ("confirmed", "committed"))
    dead = Counter(each["boundary"] for each in receipt["deliveries"] if is_dead(each))
    routed = at.get("routed")
    if not receipt["deliveries"]:
        yield Boundary("B3", "Route", Passage.STOPPED, str(receipt["reason"] or "no route"), at.get("dead_lettered"))
    elif dead["B3"]:
        yield Boundary("B3", "Route", Passage.STOPPED, f"{dead['B3']} dead", routed)
    else:
        said = "re-driven" if routed is None else span(routed)
        yield Boundary("B3", "Route", Passage.PASSED, said, at.get("redriven") if routed is None else routed)
    yield _proof(receipt, at.get("closed"), dead["B4"])


def _early(code: str, name: str, at: Mapping[str, float], whats: tuple[str, ...]) -> Boundary:
    passed = next((at[what] for what in whats if what in at), None)
    if passed is None:
        return Boundary(code, name, Passage.AHEAD, "not yet", None)
    return Boundary(code, name, Passage.PASSED, span(passed), passed)


def _proof(receipt: Json, closed: float | None, dead: int) -> Boundary:
    if receipt["state"] == "closed":
        is_whole = str(receipt["outcome"]).startswith("delivered")
        said = "closed" if closed is None else span(closed)
        return Boundary("B4", "Prove", Passage.PASSED if is_whole else Passage.STOPPED, said, closed)
    if dead:
        return Boundary("B4", "Prove", Passage.STOPPED, f"{dead} dead", None)
    if not receipt["deliveries"]:
        return Boundary("B4", "Prove", Passage.AHEAD, "nothing sent", None)
    acked = sum(each["status"] == "delivered" for each in receipt["deliveries"])
    return Boundary("B4", "Prove", Passage.AHEAD, f"{acked}/{receipt['delivery_count']} acked", None)


def is_dead(delivery: Json) -> bool:
    """Return whether the delivery is a dead letter that has not been discarded."""
    return bool(delivery["status"] == "dead" and not delivery.get("discarded_at"))


def has_no_endpoint(delivery: Json) -> bool:
    """Return whether the delivery's endpoint was removed, which rules out a re-drive."""
    return bool(delivery["endpoint_state"] == "removed")


def is_missing(delivery: Json) -> bool:
    """Return whether the delivery is neither acknowledged nor discarded."""
    return bool(delivery["status"] != "delivered" and not delivery.get("discarded_at"))


def with_lanes(receipt: Json) -> list[Json]:
    """Return the deliveries that get a timeline."""
    return missing_first(receipt["deliveries"])[:MOST_LANES]


def missing_first(deliveries: Iterable[Json]) -> list[Json]:
    """Sort deliveries: dead letters, then pending, then in flight, then delivered."""
    return sorted(deliveries, key=lambda delivery: status_rank(delivery["status"]))


def status_rank(status: str) -> int:
    return _RANK.get(status, 3)
