"""Re-drive or discard dead letters in bulk: a confirmation page, then one request per batch.

The form holds a job's whole state: its filter, cutoff time, cursor and id. Each batch has an idempotency key, so a
repeated request has no further effect. Dead letters created after the cutoff are skipped, so a delivery that fails
again is not re-driven twice. Abandoning a job leaves no batch half done.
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
from relay.domain.endpoints.config import EndpointState
from relay.services.context import UseCase
from relay.services.dead_letters.models import DeadLetterQuery, DeadLettersCounted, DeadLettersWanted
from relay.services.dead_letters.redrive import discard_dead_letters, redrive_dead_letters, request_key
from relay.services.dead_letters.service import group_dead_letters, list_dead_letters
from relay.services.endpoints.service import EndpointQuery, list_endpoints
from relay.services.fields import Idempotent, PageQuery
from relay.services.parsing import parse_filter
from relay.store.dead_letters.idempotency import RequestKey
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode, Refused, refuse

SHOWN = 10
MOST_HELD = 100

_RUN = re.compile(r"[0-9a-f]{32}")
_RUN_BYTES = 16
_MOST = 10**12
_OF_A_COURSE = ("as_of", "run", "total", "more", "step", "done", "cursor", "clock", "base")


@dataclass(frozen=True, slots=True)
class Kind:
    """A bulk action with its path, its service and the forms of its verb."""

    path: str
    call: UseCase[[DeadLettersWanted, RequestKey | None], Idempotent[DeadLettersCounted]]
    verb: str
    progressive: str
    past: str


KINDS = (
    Kind(REDRIVE, redrive_dead_letters, "Re-drive", "Re-driving", "re-driven"),
    Kind(DISCARD, discard_dead_letters, "Discard", "Discarding", "discarded"),
)


@dataclass(frozen=True, slots=True)
class Course:
    """The progress of a bulk action. `total` is the number counted so far, and `more` means that the count was capped.

    `clock` is when the job last started or resumed, and `base` is the value of `done` at that time.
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
        """Parse a form or query string. Raise `Refused` if it does not describe a job."""

        def text(name: str) -> str:
            return values.text(name) if isinstance(values, Form) else (values.get(name) or "")

        run, until = text("run"), text("as_of")
        if not _RUN.fullmatch(run) or not until:
            raise refuse(ErrorCode.MALFORMED, "The form is invalid. Start again from the dead letters page.")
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
        """Return the form fields needed to continue the job."""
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
    def body(self) -> dict[str, str]:
        """Return the selection of the remaining dead letters."""
        place = {"cursor": self.cursor} if self.cursor else {}
        return {**filter_of(self.fields), "until": self.until, **place}

    @property
    def key(self) -> str:
        """Return the idempotency key of the next batch."""
        return f"console-{self.run}-{self.step}"

    def after(self, answer: DeadLettersCounted) -> Course:
        """Return the job's state after a batch."""
        done = self.done + answer.count
        cursor = answer.next_cursor or ""
        return replace(self, step=self.step + 1, done=done, total=max(self.total, done), cursor=cursor)


@dataclass(frozen=True, slots=True)
class Pace:
    """A job's rate and remaining time, each None while unknown."""

    per_second: float | None
    seconds_left: float | None


def pace_of(job: Course, now: datetime) -> Pace:
    """Measure the throughput since the job last started or resumed, so that pauses do not distort it."""
    try:
        took = (now - datetime.fromisoformat(job.clock)).total_seconds()
    except (ValueError, TypeError):
        return Pace(None, None)
    moved = job.done - job.base
    if took <= 0 or moved <= 0:
        return Pace(None, None)
    left = None if job.more else max(job.total - job.done, 0) * took / moved
    return Pace(moved / took, left)


def filter_of(fields: Mapping[str, str]) -> dict[str, str]:
    """Return the non-empty fields, with timestamps completed."""
    return {name: moment(text) if name in MOMENTS else text for name, text in fields.items() if text}


def _number(text: str) -> int:
    return int(text) if text.isascii() and text.isdigit() and len(text) <= len(str(_MOST)) else 0


async def _count(visit: Visit, kind: Kind, wanted: Mapping[str, str]) -> DeadLettersCounted:
    dry_run = parse_filter(DeadLettersWanted, {**wanted, "dry_run": True, "limit": visit.deps.bulk.max_counted})
    return (await kind.call(visit.client, dry_run, None)).result


async def _to_whom(visit: Visit, fields: Mapping[str, str]) -> tuple[list[Group], bool]:
    """Return the groups that the filter may match, and whether the list of groups was truncated."""
    page = await group_dead_letters(visit.client, PageQuery(limit=visit.deps.bulk.max_groups))
    found = [
        group
        for group in groups_of(page.data)
        if fields["consumer"] in {"", group.consumer} and fields["reason"] in {"", group.reason}
    ]
    return found, page.next_cursor is not None


async def _held(visit: Visit) -> tuple[dict[str, str], bool]:
    """Return the state of each paused or disabled endpoint, and whether the list was truncated."""
    held: dict[str, str] = {}
    has_more_groups = False
    for state in (EndpointState.PAUSED, EndpointState.DISABLED):
        page = await list_endpoints(visit.client, EndpointQuery(state=state, limit=MOST_HELD))
        held |= {each.name: state for each in page.data}
        has_more_groups = has_more_groups or page.next_cursor is not None
    return held, has_more_groups


async def _newest(visit: Visit, wanted: Mapping[str, str]) -> list[Letter]:
    page = await list_dead_letters(visit.client, parse_filter(DeadLetterQuery, {**wanted, "limit": SHOWN}))
    return [letter_of(each) for each in page.data]


async def _begin(visit: Visit, kind: Kind, listing: Asked) -> dict[str, Any]:
    wanted = filter_of(listing.fields)
    counted = await _count(visit, kind, wanted)
    groups, has_more_groups = await _to_whom(visit, listing.fields)
    # A second count is needed to find how many dead letters a re-drive skips.
    is_dear = _is_dear(wanted, groups, visit.deps.bulk.max_counted, has_more_groups=has_more_groups)
    is_told = kind is KINDS[0] and not counted.more and not is_dear
    of_all = await _count(visit, KINDS[1], wanted) if is_told else counted
    held, has_more_held = await _held(visit) if kind is KINDS[0] else ({}, False)
    run = visit.deps.ambient.entropy(_RUN_BYTES).hex()
    return {
        "held": held,
        "has_more_held": has_more_held,
        "counted": counted,
        "job": Course(listing.fields, _end(wanted, counted), run, counted.count, more=counted.more),
        "skipped_count": of_all.count - counted.count,
        "is_exact": is_told and not of_all.more,
        "groups": groups,
        "has_more_groups": has_more_groups,
        "letters": await _newest(visit, wanted) if kind is KINDS[1] and counted.count else [],
    }


def _is_dear(wanted: Mapping[str, str], groups: Sequence[Group], max_counted: int, *, has_more_groups: bool) -> bool:
    """Return whether a count may read many receipts, which are the only source of a dead letter's event type."""
    are_many = has_more_groups or any(each.more for each in groups) or sum(each.count for each in groups) > max_counted
    return "type" in wanted and "receipt_id" not in wanted and are_many


def _end(wanted: Mapping[str, str], counted: DeadLettersCounted) -> str:
    """Return the time of the count or the filter's `until`, whichever is earlier."""
    now = counted.as_of
    until = wanted.get("until")
    try:
        return now if until is None or datetime.fromisoformat(until) > datetime.fromisoformat(now) else until
    except ValueError:
        # The service accepts a few forms that Python does not, such as a space in place of the plus sign.
        raise refuse(ErrorCode.BAD_FILTER, "until: End the time with Z or an offset such as +01:00.") from None


async def _ask(visit: Visit, kind: Kind, listing: Asked, errors: Mapping[str, str]) -> Response:
    require(visit.caller, Scope.ADMIN)
    faults, found = dict(errors), dict[str, Any](job=None)
    try:
        found = await _begin(visit, kind, listing)
    except Refused as refused:
        faults |= wrong_fields(refused, FIELDS)
    chosen_by = {name for name, text in listing.fields.items() if text}
    return visit.page(
        "dead_letters/confirm.html",
        status=400 if faults else 200,
        title=f"{kind.verb} dead letters",
        kind=kind,
        is_redrive=kind is KINDS[0],
        listing=listing,
        errors=faults,
        is_by_group=chosen_by <= {"consumer", "reason"},
        step=visit.deps.bulk.step,
        back=listing.url(),
        **found,
    )


async def _take_step(visit: Visit, kind: Kind) -> Response:
    """Run one batch. A repeated request returns the original result."""
    job = Course.read(visit.form)
    if kind is KINDS[1] and not visit.form.has("sure"):
        listing = Asked(PATH, job.fields, moments=frozenset(MOMENTS))
        return await _ask(visit, kind, listing, {"sure": "Select this checkbox to confirm."})
    if not job.clock:
        job = replace(job, clock=visit.deps.ambient.now().isoformat(), base=job.done)
    try:
        selection = parse_filter(DeadLettersWanted, {**job.body, "limit": visit.deps.bulk.step})
        key = request_key(job.key, kind.path.encode(), selection.model_dump_json().encode())
        answer = (await kind.call(visit.client, selection, key)).result
        following = job.after(answer)
        is_done = not answer.more
        # Without this check, the page would repeat forever a batch that makes no progress.
        is_stuck = not is_done and not answer.count and following.cursor == job.cursor
        if not is_done and following.done >= following.total:
            following = await _count_on(visit, kind, following)
    except Refused as refused:
        if refused.problem.code is ErrorCode.BAD_FILTER:
            raise
        return _course(visit, kind, job, error=refused.problem.detail, status=refused.problem.kind.status)
    return _course(visit, kind, following, is_done=is_done, is_stuck=is_stuck)


async def _count_on(visit: Visit, kind: Kind, job: Course) -> Course:
    ahead = await _count(visit, kind, job.body)
    return replace(job, total=job.done + ahead.count, more=ahead.more)


async def _show_stopped(visit: Visit, kind: Kind) -> Response:
    """Show a stopped job. Anyone can forge its URL, so recount the remainder and ask again to confirm a discard."""
    require(visit.caller, Scope.ADMIN)
    job = await _count_on(visit, kind, Course.read(visit.request.query_params))
    return _course(visit, kind, replace(job, clock=""), is_stopped=True)


def _course(
    visit: Visit,
    kind: Kind,
    job: Course,
    *,
    is_done: bool = False,
    is_stuck: bool = False,
    is_stopped: bool = False,
    error: str | None = None,
    status: int = 200,
) -> Response:
    """Render the job's progress. Requests from htmx always get 200, because htmx ignores error responses."""
    is_running = not (is_done or is_stuck or is_stopped or error)
    listing = Asked(PATH, job.fields)
    return visit.page(
        "dead_letters/progress.html",
        status=200 if visit.request.headers.get("hx-request") else status,
        title=f"{kind.progressive} dead letters" if is_running else f"{kind.verb} dead letters",
        kind=kind,
        is_redrive=kind is KINDS[0],
        job=job,
        pace=pace_of(job, visit.deps.ambient.now()),
        is_running=is_running,
        is_done=is_done,
        is_stuck=is_stuck,
        is_stopped=is_stopped,
        error=error,
        missing=max(job.total - job.done, 0),
        listing=listing,
        stop=Asked(f"{kind.path}/stopped", job.values).url(),
        back=listing.url(),
    )


def _routes_of(kind: Kind) -> list[Route]:
    async def ask(visit: Visit) -> Response:
        return await _ask(visit, kind, Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS), {})

    async def take_step(visit: Visit) -> Response:
        return await _take_step(visit, kind)

    async def show_stopped(visit: Visit) -> Response:
        return await _show_stopped(visit, kind)

    return [
        Route(kind.path, visited(ask, *FIELDS), methods=["GET"]),
        Route(kind.path, visited(take_step), methods=["POST"]),
        Route(f"{kind.path}/stopped", visited(show_stopped, *FIELDS, *_OF_A_COURSE), methods=["GET"]),
    ]


routes = [route for kind in KINDS for route in _routes_of(kind)]
