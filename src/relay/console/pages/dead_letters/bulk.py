"""Re-drives and discards of dead letters: what one would do, and then doing it, step by step.

Owns the two pages, their steps and how far they are. What is moved is the API's to say. Where a change stands is in
its form alone: its filter, the moment that it began, the place in the list that it has come to, and a name. Invariants:
a step that is asked for twice is done once, by its name and number; no dead letter that died after the beginning is
touched, so what dies again is not sent again; and where nobody goes on, nothing is half done.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from starlette.datastructures import QueryParams
from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.lists import Asked, moment, wrong_fields
from relay.console.pages.dead_letters.routes import (
    DISCARD,
    FIELDS,
    MOMENTS,
    PATH,
    REDRIVE,
    Group,
    Letter,
    groups_of,
    letter_of,
)
from relay.console.requests import Form, Visit, visited
from relay.domain.auth.credentials import Scope
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode, refuse

SHOWN = 10
MOST_HELD = 100

_RUN = re.compile(r"[0-9a-f]{32}")
_RUN_BYTES = 16
_MOST = 10**12
_OF_A_COURSE = ("as_of", "run", "total", "more", "step", "done", "cursor", "clock", "base")


@dataclass(frozen=True, slots=True)
class Kind:
    """One of the two: its path here, the API's, and its words."""

    path: str
    call: str
    to_do: str
    doing: str
    done: str


KINDS = (
    Kind(REDRIVE, "/v1/dead-letters/redrive", "Re-drive", "Re-driving", "re-driven"),
    Kind(DISCARD, "/v1/dead-letters/discard", "Discard", "Discarding", "discarded"),
)


@dataclass(frozen=True, slots=True)
class Course:
    """How far a change is. `total` is what was counted, `more` that there is more than that.

    `clock` and `base` are when this stretch of it began, without a stop, and how many were done by then.
    """

    fields: Mapping[str, str]
    until: str
    run: str
    total: int
    more: bool = False
    step: int = 1
    done: int = 0
    cursor: str = ""
    clock: str = ""
    base: int = 0

    @classmethod
    def read(cls, values: Form | QueryParams) -> Course:
        """Out of a form or an url. Raises `Refused` where it is of no page of ours."""

        def text(name: str) -> str:
            return values.text(name) if isinstance(values, Form) else (values.get(name) or "")

        run, until = text("run"), text("as_of")
        if not _RUN.fullmatch(run) or not until:
            raise refuse(ErrorCode.MALFORMED, "the form is not one of this page; begin again at the dead letters")
        return cls(
            fields={name: text(name) for name in FIELDS},
            until=until,
            run=run,
            total=_number(text("total")),
            more=text("more") == "yes",
            step=max(_number(text("step")), 1),
            done=_number(text("done")),
            cursor=text("cursor"),
            clock=text("clock"),
            base=_number(text("base")),
        )

    @property
    def values(self) -> dict[str, str]:
        """What a form has to hold for going on."""
        own = {
            "as_of": self.until,
            "run": self.run,
            "total": str(self.total),
            "more": "yes" if self.more else "",
            "step": str(self.step),
            "done": str(self.done),
            "cursor": self.cursor,
            "clock": self.clock,
            "base": str(self.base),
        }
        return {name: text for name, text in {**self.fields, **own}.items() if text}

    @property
    def body(self) -> dict[str, Any]:
        """What the API is asked with."""
        place = {"cursor": self.cursor} if self.cursor else {}
        return {**filter_of(self.fields), "until": self.until, **place}

    @property
    def key(self) -> str:
        """The name of the next step."""
        return f"console-{self.run}-{self.step}"

    def after(self, answer: Json) -> Course:
        """Where it is after a step."""
        done = self.done + int(answer["count"])
        cursor = answer["next_cursor"] or ""
        return replace(self, step=self.step + 1, done=done, total=max(self.total, done), cursor=cursor)


@dataclass(frozen=True, slots=True)
class Pace:
    """How fast it goes, per second, and what is left of it in seconds; None as long as nobody can tell."""

    per_second: float | None
    seconds_left: float | None


def pace_of(course: Course, now: datetime) -> Pace:
    """Out of this stretch alone: how long somebody stopped says nothing."""
    try:
        took = (now - datetime.fromisoformat(course.clock)).total_seconds()
    except (ValueError, TypeError):
        return Pace(None, None)
    moved = course.done - course.base
    if took <= 0 or moved <= 0:
        return Pace(None, None)
    left = None if course.more else max(course.total - course.done, 0) * took / moved
    return Pace(moved / took, left)


def filter_of(fields: Mapping[str, str]) -> dict[str, str]:
    """The filter as the API takes it in a body."""
    return {name: moment(text) if name in MOMENTS else text for name, text in fields.items() if text}


def _number(text: str) -> int:
    return int(text) if text.isascii() and text.isdigit() and len(text) <= len(str(_MOST)) else 0


async def _count(visit: Visit, kind: Kind, wanted: Mapping[str, Any]) -> Json:
    return await visit.api.post(kind.call, {**wanted, "dry_run": True, "limit": visit.deps.bulk.max_counted})


async def _to_whom(visit: Visit, fields: Mapping[str, str]) -> tuple[list[Group], bool]:
    """The groups that the filter can be about, and whether there are more groups than were looked at."""
    page = await visit.api.get("/v1/dead-letters/groups", {"limit": str(visit.deps.bulk.max_groups)})
    found = [
        group
        for group in groups_of(page["data"])
        if fields["consumer"] in {"", group.consumer} and fields["reason"] in {"", group.reason}
    ]
    return found, page["next_cursor"] is not None


async def _held(visit: Visit) -> tuple[dict[str, str], bool]:
    """The endpoints that nothing is sent to, with their state, and whether there are more than were looked at."""
    held: dict[str, str] = {}
    beyond = False
    for state in ("paused", "disabled"):
        page = await visit.api.get("/v1/endpoints", {"state": state, "limit": str(MOST_HELD)})
        held |= {each["name"]: state for each in page["data"]}
        beyond = beyond or page["next_cursor"] is not None
    return held, beyond


async def _newest(visit: Visit, wanted: Mapping[str, str]) -> list[Letter]:
    """Some of what a discard would give up."""
    page = await visit.api.get("/v1/dead-letters", {**wanted, "limit": str(SHOWN)})
    return [letter_of(each) for each in page["data"]]


async def _begin(visit: Visit, kind: Kind, asked: Asked) -> dict[str, Any]:
    """What the page says that asks. Raises `ApiRefused`."""
    wanted = filter_of(asked.fields)
    counted = await _count(visit, kind, wanted)
    groups, beyond = await _to_whom(visit, asked.fields)
    # what a re-drive leaves out takes a second count
    is_dear = _is_dear(wanted, groups, visit.deps.bulk.max_counted, beyond=beyond)
    is_told = kind is KINDS[0] and not counted["more"] and not is_dear
    of_all = await _count(visit, KINDS[1], wanted) if is_told else counted
    held, held_beyond = await _held(visit) if kind is KINDS[0] else ({}, False)
    run = visit.deps.ambient.entropy(_RUN_BYTES).hex()
    return {
        "held": held,
        "held_beyond": held_beyond,
        "counted": counted,
        "course": Course(asked.fields, _end(wanted, counted), run, int(counted["count"]), more=bool(counted["more"])),
        "left_over": int(of_all["count"]) - int(counted["count"]),
        "is_exact": is_told and not of_all["more"],
        "groups": groups,
        "beyond": beyond,
        "letters": await _newest(visit, wanted) if kind is KINDS[1] and counted["count"] else [],
    }


def _is_dear(wanted: Mapping[str, str], groups: Sequence[Group], max_counted: int, *, beyond: bool) -> bool:
    """Whether a count may look up many receipts: only these know the type of a dead letter."""
    are_many = beyond or any(each.more for each in groups) or sum(each.count for each in groups) > max_counted
    return "type" in wanted and "receipt_id" not in wanted and are_many


def _end(wanted: Mapping[str, str], counted: Json) -> str:
    """The moment of the count; or that of the filter, where it comes first."""
    now = str(counted["as_of"])
    until = wanted.get("until")
    try:
        return now if until is None or datetime.fromisoformat(until) > datetime.fromisoformat(now) else until
    except ValueError:
        # a rare form that the API reads, such as a plus sign that was lost
        raise refuse(ErrorCode.BAD_FILTER, "until: write it with Z, or with an offset such as +01:00") from None


async def _ask(visit: Visit, kind: Kind, asked: Asked, wrong: Mapping[str, str]) -> Response:
    """The page that says what it would do, and asks."""
    require(visit.caller, Scope.ADMIN)
    faults, found = dict(wrong), dict[str, Any](course=None)
    try:
        found = await _begin(visit, kind, asked)
    except ApiRefused as refused:
        faults |= wrong_fields(refused, FIELDS)
    chosen_by = {name for name, text in asked.fields.items() if text}
    return visit.page(
        "dead_letters_ask.html",
        status=400 if faults else 200,
        title=f"{kind.to_do} dead letters",
        kind=kind,
        is_redrive=kind is KINDS[0],
        asked=asked,
        wrong=faults,
        is_by_group=chosen_by <= {"consumer", "reason"},
        step=visit.deps.bulk.step,
        back=asked.url(),
        **found,
    )


async def _take_step(visit: Visit, kind: Kind) -> Response:
    """One step, under its name. Whoever asks for it again is shown what it did."""
    require(visit.caller, Scope.ADMIN)
    course = Course.read(visit.form)
    if kind is KINDS[1] and not visit.form.has("sure"):
        asked = Asked(PATH, course.fields, moments=frozenset(MOMENTS))
        return await _ask(visit, kind, asked, {"sure": "Say so, or nothing is discarded."})
    if not course.clock:
        course = replace(course, clock=visit.deps.ambient.now().isoformat(), base=course.done)
    try:
        answer = await visit.api.post(
            kind.call, {**course.body, "limit": visit.deps.bulk.step}, idempotency_key=course.key
        )
        following = course.after(answer)
        is_over = not answer["more"]
        # a step that moved nothing and got nowhere would be asked for for ever
        is_stuck = not is_over and not answer["count"] and following.cursor == course.cursor
        if not is_over and following.done >= following.total:
            following = await _count_on(visit, kind, following)
    except ApiRefused as refused:
        if refused.code is ErrorCode.BAD_FILTER:
            raise
        return _course(visit, kind, course, fault=refused.detail, status=refused.status)
    return _course(visit, kind, following, is_over=is_over, is_stuck=is_stuck)


async def _count_on(visit: Visit, kind: Kind, course: Course) -> Course:
    """Count what is left from where it stands."""
    ahead = await _count(visit, kind, course.body)
    return replace(course, total=course.done + int(ahead["count"]), more=bool(ahead["more"]))


async def _show_stopped(visit: Visit, kind: Kind) -> Response:
    """A change that nobody goes on with, and how to. Anybody can write its url, so what is left is counted anew, and a
    discard asks for its tick again."""
    require(visit.caller, Scope.ADMIN)
    course = await _count_on(visit, kind, Course.read(visit.request.query_params))
    return _course(visit, kind, replace(course, clock=""), is_stopped=True)


def _course(
    visit: Visit,
    kind: Kind,
    course: Course,
    *,
    is_over: bool = False,
    is_stuck: bool = False,
    is_stopped: bool = False,
    fault: str | None = None,
    status: int = 200,
) -> Response:
    """How far a change is. htmx shows what a step answered with success alone."""
    goes_on = not (is_over or is_stuck or is_stopped or fault)
    asked = Asked(PATH, course.fields)
    return visit.page(
        "dead_letters_course.html",
        status=200 if visit.request.headers.get("hx-request") else status,
        title=f"{kind.doing} dead letters" if goes_on else f"{kind.to_do} dead letters",
        kind=kind,
        is_redrive=kind is KINDS[0],
        course=course,
        pace=pace_of(course, visit.deps.ambient.now()),
        goes_on=goes_on,
        is_over=is_over,
        is_stuck=is_stuck,
        is_stopped=is_stopped,
        fault=fault,
        missing=max(course.total - course.done, 0),
        asked=asked,
        stop=Asked(f"{kind.path}/stopped", course.values).url(),
        back=asked.url(),
    )


def _routes_of(kind: Kind) -> list[Route]:
    async def ask(visit: Visit) -> Response:
        """What it would do."""
        return await _ask(visit, kind, Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS), {})

    async def take_step(visit: Visit) -> Response:
        """Do some of it."""
        return await _take_step(visit, kind)

    async def show_stopped(visit: Visit) -> Response:
        """How far it came."""
        return await _show_stopped(visit, kind)

    return [
        Route(kind.path, visited(ask, *FIELDS), methods=["GET"]),
        Route(kind.path, visited(take_step), methods=["POST"]),
        Route(f"{kind.path}/stopped", visited(show_stopped, *FIELDS, *_OF_A_COURSE), methods=["GET"]),
    ]


routes = [route for kind in KINDS for route in _routes_of(kind)]
