"""A look at one receipt: what the API says of it, of the deliveries with a lane, and of the endpoints that hold some.

Owns what is asked for a receipt's page, and how often while somebody watches it. Invariants: a look asks for a bounded
number of things, however many consumers there are; a receipt of which nothing changes is looked at ever less often.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple
from urllib.parse import quote

from relay.console.calls import Api, ApiRefused
from relay.web.problems import ErrorCode, refuse
from relay.web.story.limits import PAUSED
from relay.web.story.stages import MOST_LANES, is_missing, missing_first

Json = Mapping[str, Any]

MOST_ENDPOINTS = 5
"""How many endpoints that hold something are looked at."""

FIELDS = ("consumer", "show", "start")
"""What a receipt's page can be asked for."""

ROWS = 50
"""Consumers on one page."""

SHOWS: Mapping[str, Callable[[Json], bool]] = {
    "dead": lambda each: each["status"] == "dead",
    "missing": is_missing,
    "acked": lambda each: each["status"] == "delivered",
}
"""Which consumers can be asked for."""

_LONGEST_START = 6
_NAMED = 5
_SHOWN_CHARACTERS = 64
_PATIENCE, _SELDOM = 15, 5


@dataclass(frozen=True, slots=True)
class Selection:
    """Which consumers are shown: one by its name, those of a kind (of `SHOWS`), or all, from a place on."""

    consumer: str | None = None
    show: str | None = None
    start: int = 0

    @classmethod
    def read(cls, asked: Mapping[str, str]) -> Selection:
        """What a url asks for. Raises `Refused` for what none can ask for."""
        show, start = asked.get("show") or None, asked.get("start") or "0"
        if show is not None and show not in SHOWS:
            raise refuse(ErrorCode.BAD_FILTER, f"show: one of {', '.join(SHOWS)}")
        if not (start.isascii() and start.isdigit() and len(start) <= _LONGEST_START):
            raise refuse(ErrorCode.BAD_FILTER, f"start: a number of at most {_LONGEST_START} digits")
        return cls(asked.get("consumer") or None, show, int(start))

    def of(self, receipt: Json) -> list[Json]:
        """Those of them, what is missing first."""
        wanted = missing_first(each for each in receipt["deliveries"] if self.consumer in (None, each["consumer"]))
        return wanted if self.show is None else list(filter(SHOWS[self.show], wanted))

    def page(self, receipt: Json) -> list[Json]:
        """Those of them that stand on this page."""
        return self.of(receipt)[self.start : self.start + ROWS]


@dataclass(frozen=True, slots=True)
class Seen:
    """What a look saw: `attempts` by the delivery's id, `endpoints` by theirs, both for what has a lane."""

    receipt: Json
    attempts: Mapping[str, list[Json]]
    endpoints: Mapping[str, Json]


class Watched(NamedTuple):
    """What a watch saw, and by when it had read the receipt, in this process's monotonic seconds."""

    seen: Seen
    read_by: float


def require_consumer(receipt: Json, consumer: str | None) -> None:
    """Refuse a consumer that the event is not for: a misspelt one must not look like one that has nothing. Raises
    `Refused`."""
    names = [each["consumer"] for each in receipt["deliveries"]]
    if consumer is None or consumer in names:
        return
    more = " and others" if len(names) > _NAMED else ""
    there = f"it is for {', '.join(names[:_NAMED])}{more}" if names else "it is for nobody"
    raise refuse(ErrorCode.BAD_FILTER, f"consumer: this event is not for {consumer[:_SHOWN_CHARACTERS]!a}; {there}")


def path_of(receipt_id: str) -> str:
    """Where the API has it."""
    return f"/v1/receipts/{quote(receipt_id, safe='')}"


async def look(api: Api, receipt_id: str, selection: Selection) -> Seen:
    """Look at it. Raises `ApiRefused`, and `Refused` where the selection is none of this receipt."""
    receipt = await api.get(path_of(receipt_id))
    require_consumer(receipt, selection.consumer)
    return await _closer(api, receipt, selection)


async def _closer(api: Api, receipt: Json, selection: Selection) -> Seen:
    lanes = selection.page(receipt)[:MOST_LANES]
    held = [each["endpoint_id"] for each in selection.of(receipt) if each["waiting_for"] == PAUSED]
    deliveries = await asyncio.gather(*(_found(api, f"/v1/deliveries/{quote(each['id'])}") for each in lanes))
    return Seen(
        receipt,
        {each["id"]: found["attempts"] for each, found in zip(lanes, deliveries, strict=True) if found is not None},
        await endpoints_among(api, held),
    )


async def endpoints_among(api: Api, endpoint_ids: Iterable[str]) -> dict[str, Json]:
    """The first `MOST_ENDPOINTS` of these by their ids, as far as they are still there. Raises `ApiRefused`."""
    first = list(dict.fromkeys(endpoint_ids))[:MOST_ENDPOINTS]
    endpoints = await asyncio.gather(*(_found(api, f"/v1/endpoints/{quote(each)}") for each in first))
    return {name: found for name, found in zip(first, endpoints, strict=True) if found is not None}


async def _found(api: Api, path: str) -> Json | None:
    """What stands there; None where it was pruned or removed since the receipt was read."""
    try:
        found: Json = await api.get(path)
    except ApiRefused as refused:
        if refused.code is not ErrorCode.NOT_FOUND:
            raise
        return None
    return found


class Watch:
    """Looks again and again for those who watch one receipt; None where there is nothing new."""

    def __init__(self, api: Api, receipt_id: str, selection: Selection, monotonic: Callable[[], float]) -> None:
        self._api = api
        self._monotonic = monotonic
        self._receipt_id = receipt_id
        self._selection = selection
        self._receipt: Json | None = None
        self._in_vain = 0

    async def __call__(self) -> Watched | None:
        """Look, unless nothing has happened for a while and it is not time yet. Raises `ApiRefused`."""
        self._in_vain += 1
        if self._in_vain > _PATIENCE and self._in_vain % _SELDOM:
            return None
        try:
            receipt = await self._api.get(path_of(self._receipt_id))
            if receipt == self._receipt:
                return None
            read_by = self._monotonic()
            seen = await _closer(self._api, receipt, self._selection)
        except ApiRefused:
            self._in_vain = 0  # a look that is skipped would pass for one that was answered
            raise
        self._receipt, self._in_vain = receipt, 0
        return Watched(seen, read_by)
