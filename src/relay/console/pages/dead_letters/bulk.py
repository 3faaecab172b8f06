"""Re-drive or discard dead letters in bulk.

After the user confirms, the browser sends one request per batch. The job's state travels in hidden form fields, so the
server stores none. Each batch is atomic and idempotent, so the user can safely repeat a request or leave the page.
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

from relay.console.lists import ListRequest, filter_errors
from relay.console.pages.dead_letters.routes import (
    DISCARD,
    FIELDS,
    PATH,
    REDRIVE,
    TIME_FIELDS,
    DeadLetterGroup,
    DeadLetterRow,
    dead_letter_row,
    merge_groups,
)
from relay.console.requests import Form, PageVisit, page_endpoint
from relay.domain.auth.credentials import Scope
from relay.domain.endpoints.config import EndpointState
from relay.services.context import UseCase
from relay.services.dead_letters.models import DeadLetterQuery, DeadLettersCounted, DeadLettersWanted
from relay.services.dead_letters.redrive import discard_dead_letters, redrive_dead_letters, request_key
from relay.services.dead_letters.service import group_dead_letters, list_dead_letters
from relay.services.endpoints.service import EndpointListQuery, list_endpoints
from relay.services.fields import Idempotent, PageQuery
from relay.services.parsing import parse_filter
from relay.store.dead_letters.idempotency import RequestKey
from relay.web.auth.caller import require_scope
from relay.web.problems import ErrorCode, ProblemError, reject

PREVIEW_SIZE = 10
MAX_INACTIVE_ENDPOINTS = 100

_RUN = re.compile(r"[0-9a-f]{32}")
_RUN_BYTES = 16
_MAX_DIGITS = 13
_JOB_PARAMETERS = ("as_of", "run", "total", "more", "step", "done", "cursor", "clock", "base")


@dataclass(frozen=True, slots=True)
class BulkAction:
    """A bulk re-drive or discard: its URL path, the service function to call, and the verb forms shown on its pages."""

    path: str
    call: UseCase[[DeadLettersWanted, RequestKey | None], Idempotent[DeadLettersCounted]]
    verb: str
    progressive: str
    past: str


_REDRIVE = BulkAction(REDRIVE, redrive_dead_letters, "Re-drive", "Re-driving", "re-driven")
_DISCARD = BulkAction(DISCARD, discard_dead_letters, "Discard", "Discarding", "discarded")


@dataclass(frozen=True, slots=True)
class BulkJob:
    """The progress of a bulk re-drive or discard."""

    fields: Mapping[str, str]
    until: str
    run: str
    total: int
    """The number of matching dead letters counted so far."""
    more: bool = False
    """Whether counting stopped at its limit, so that more than `total` may match."""
    step: int = 1
    done: int = 0
    cursor: str = ""
    clock: str = ""
    """The time when the job last started or resumed."""
    base: int = 0
    """The value of `done` when the job last started or resumed."""

    @classmethod
    def read(cls, values: Form | QueryParams) -> BulkJob:
        """Parse a form or query string. Raise `ProblemError` if it does not describe a job."""

        def text(name: str) -> str:
            return values.text(name) if isinstance(values, Form) else (values.get(name) or "")

        run, until = text("run"), text("as_of")
        if not _RUN.fullmatch(run) or not until:
            raise reject(ErrorCode.MALFORMED, "The form is invalid. Start again from the dead letters page.")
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
    def listing(self) -> ListRequest:
        return ListRequest(PATH, self.fields, time_fields=frozenset(TIME_FIELDS))

    @property
    def values(self) -> dict[str, str]:
        """Return the hidden form fields that carry this job to its next request."""
        state = {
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
        return {name: text for name, text in {**self.fields, **state}.items() if text}

    @property
    def body(self) -> dict[str, str]:
        """Return the request body that selects the remaining dead letters."""
        position = {"cursor": self.cursor} if self.cursor else {}
        return {**self.listing.filter, "until": self.until, **position}

    @property
    def key(self) -> str:
        """Return the idempotency key of the next batch."""
        return f"console-{self.run}-{self.step}"

    def after(self, result: DeadLettersCounted) -> BulkJob:
        done = self.done + result.count
        cursor = result.next_cursor or ""
        return replace(self, step=self.step + 1, done=done, total=max(self.total, done), cursor=cursor)


@dataclass(frozen=True, slots=True)
class Throughput:
    """A job's rate and remaining time, each None while unknown."""

    per_second: float | None
    seconds_left: float | None


def throughput(job: BulkJob, now: datetime) -> Throughput:
    """Return the job's rate and remaining time, measured since it last started or resumed."""
    try:
        elapsed = (now - datetime.fromisoformat(job.clock)).total_seconds()
    except (ValueError, TypeError):
        return Throughput(None, None)
    moved = job.done - job.base
    if elapsed <= 0 or moved <= 0:
        return Throughput(None, None)
    left = None if job.more else max(job.total - job.done, 0) * elapsed / moved
    return Throughput(moved / elapsed, left)


def _number(text: str) -> int:
    return int(text) if text.isascii() and text.isdigit() and len(text) <= _MAX_DIGITS else 0


async def _count(visit: PageVisit, kind: BulkAction, selection: Mapping[str, str]) -> DeadLettersCounted:
    dry_run = parse_filter(DeadLettersWanted, {**selection, "dry_run": True, "limit": visit.deps.bulk.max_counted})
    return (await kind.call(visit.client, dry_run, None)).result


async def _matching_groups(visit: PageVisit, fields: Mapping[str, str]) -> tuple[list[DeadLetterGroup], bool]:
    """Return dead-letter counts by endpoint and reason for this filter, and whether the list was truncated."""
    page = await group_dead_letters(visit.client, PageQuery(limit=visit.deps.bulk.max_groups))
    found = [
        group
        for group in merge_groups(page.data)
        if fields["consumer"] in {"", group.consumer} and fields["reason"] in {"", group.reason}
    ]
    return found, page.next_cursor is not None


async def _inactive_endpoints(visit: PageVisit) -> tuple[dict[str, str], bool]:
    """Return the state of each paused or disabled endpoint, and whether the list was truncated."""
    inactive: dict[str, str] = {}
    has_more = False
    for state in (EndpointState.PAUSED, EndpointState.DISABLED):
        page = await list_endpoints(visit.client, EndpointListQuery(state=state, limit=MAX_INACTIVE_ENDPOINTS))
        inactive |= {each.name: state for each in page.data}
        has_more = has_more or page.next_cursor is not None
    return inactive, has_more


async def _preview(visit: PageVisit, selection: Mapping[str, str]) -> list[DeadLetterRow]:
    page = await list_dead_letters(visit.client, parse_filter(DeadLetterQuery, {**selection, "limit": PREVIEW_SIZE}))
    return [dead_letter_row(each) for each in page.data]


async def _confirmation_context(visit: PageVisit, kind: BulkAction, listing: ListRequest) -> dict[str, Any]:
    selection = listing.filter
    counted = await _count(visit, kind, selection)
    groups, has_more_groups = await _matching_groups(visit, listing.fields)
    # A second count is needed to find how many dead letters a re-drive skips.
    is_expensive = _is_count_expensive(selection, groups, visit.deps.bulk.max_counted, has_more_groups=has_more_groups)
    can_count_skipped = kind is _REDRIVE and not counted.more and not is_expensive
    all_matching = await _count(visit, _DISCARD, selection) if can_count_skipped else counted
    inactive, has_more_inactive = await _inactive_endpoints(visit) if kind is _REDRIVE else ({}, False)
    run = visit.deps.runtime.entropy(_RUN_BYTES).hex()
    return {
        "inactive": inactive,
        "has_more_inactive": has_more_inactive,
        "counted": counted,
        "job": BulkJob(listing.fields, _cutoff(selection, counted), run, counted.count, more=counted.more),
        "skipped_count": all_matching.count - counted.count,
        "is_exact": can_count_skipped and not all_matching.more,
        "groups": groups,
        "has_more_groups": has_more_groups,
        "letters": await _preview(visit, selection) if kind is _DISCARD and counted.count else [],
    }


def _is_count_expensive(
    selection: Mapping[str, str], groups: Sequence[DeadLetterGroup], max_counted: int, *, has_more_groups: bool
) -> bool:
    """Return whether counting may be slow, which is the case when many dead letters must be filtered by event type."""
    is_large = has_more_groups or any(each.more for each in groups) or sum(each.count for each in groups) > max_counted
    # Filtering by event type has to read the receipt of every dead letter.
    return "type" in selection and "receipt_id" not in selection and is_large


def _cutoff(selection: Mapping[str, str], counted: DeadLettersCounted) -> str:
    """Return the job's cutoff time: the time of the count, or the filter's `until` if that is earlier.

    The job skips dead letters created after the cutoff, so a delivery that fails again is not re-driven twice.
    """
    now = counted.as_of
    until = selection.get("until")
    try:
        return now if until is None or datetime.fromisoformat(until) > datetime.fromisoformat(now) else until
    except ValueError:
        # The service accepts a few forms that Python does not, such as a space in place of the plus sign.
        raise reject(ErrorCode.BAD_FILTER, "until: End the time with Z or an offset such as +01:00.") from None


async def _confirm(visit: PageVisit, kind: BulkAction, listing: ListRequest, errors: Mapping[str, str]) -> Response:
    require_scope(visit.caller, Scope.ADMIN)
    all_errors, found = dict(errors), dict[str, Any](job=None)
    try:
        found = await _confirmation_context(visit, kind, listing)
    except ProblemError as rejection:
        all_errors |= filter_errors(rejection, FIELDS)
    return visit.page(
        "dead_letters/confirm.html",
        status=400 if all_errors else 200,
        title=f"{kind.verb} dead letters",
        kind=kind,
        is_redrive=kind is _REDRIVE,
        listing=listing,
        errors=all_errors,
        is_by_group=listing.given.keys() <= {"consumer", "reason"},
        step=visit.deps.bulk.step,
        back=listing.url(),
        **found,
    )


async def _take_step(visit: PageVisit, kind: BulkAction) -> Response:
    """Re-drive or discard the next batch of dead letters. A repeated request returns the original result."""
    job = BulkJob.read(visit.form)
    if kind is _DISCARD and not visit.form.has("sure"):
        return await _confirm(visit, kind, job.listing, {"sure": "Select this checkbox to confirm."})
    if not job.clock:
        job = replace(job, clock=visit.deps.runtime.now().isoformat(), base=job.done)
    try:
        selection = parse_filter(DeadLettersWanted, {**job.body, "limit": visit.deps.bulk.step})
        key = request_key(job.key, kind.path.encode(), selection.model_dump_json().encode())
        result = (await kind.call(visit.client, selection, key)).result
        next_job = job.after(result)
        is_done = not result.more
        # The page stops submitting batches when they make no progress. Otherwise it would repeat them forever.
        is_stuck = not is_done and not result.count and next_job.cursor == job.cursor
        if not is_done and next_job.done >= next_job.total:
            next_job = await _count_remaining(visit, kind, next_job)
    except ProblemError as rejection:
        if rejection.problem.code is ErrorCode.BAD_FILTER:
            raise
        return _progress_page(visit, kind, job, error=rejection.problem.detail, status=rejection.problem.kind.status)
    return _progress_page(visit, kind, next_job, is_done=is_done, is_stuck=is_stuck)


async def _count_remaining(visit: PageVisit, kind: BulkAction, job: BulkJob) -> BulkJob:
    remaining = await _count(visit, kind, job.body)
    return replace(job, total=job.done + remaining.count, more=remaining.more)


async def _show_stopped(visit: PageVisit, kind: BulkAction) -> Response:
    """Show the progress page of a stopped job.

    The job's state comes from the URL and could be forged. The remaining dead letters are therefore counted again, and
    a discard must be confirmed again.
    """
    require_scope(visit.caller, Scope.ADMIN)
    job = await _count_remaining(visit, kind, BulkJob.read(visit.request.query_params))
    return _progress_page(visit, kind, replace(job, clock=""), is_stopped=True)


def _progress_page(
    visit: PageVisit,
    kind: BulkAction,
    job: BulkJob,
    *,
    is_done: bool = False,
    is_stuck: bool = False,
    is_stopped: bool = False,
    error: str | None = None,
    status: int = 200,
) -> Response:
    """Render the job's progress. Requests from htmx always get 200, because htmx ignores error responses."""
    is_running = not (is_done or is_stuck or is_stopped or error)
    return visit.page(
        "dead_letters/progress.html",
        status=200 if visit.request.headers.get("hx-request") else status,
        title=f"{kind.progressive} dead letters" if is_running else f"{kind.verb} dead letters",
        kind=kind,
        is_redrive=kind is _REDRIVE,
        job=job,
        pace=throughput(job, visit.deps.runtime.now()),
        is_running=is_running,
        is_done=is_done,
        is_stuck=is_stuck,
        is_stopped=is_stopped,
        error=error,
        missing=max(job.total - job.done, 0),
        listing=job.listing,
        stop=ListRequest(f"{kind.path}/stopped", job.values).url(),
        back=job.listing.url(),
    )


def _routes_for(kind: BulkAction) -> list[Route]:
    async def confirm(visit: PageVisit) -> Response:
        return await _confirm(
            visit, kind, ListRequest.read(PATH, visit.request.query_params, FIELDS, time_fields=TIME_FIELDS), {}
        )

    async def take_step(visit: PageVisit) -> Response:
        return await _take_step(visit, kind)

    async def show_stopped(visit: PageVisit) -> Response:
        return await _show_stopped(visit, kind)

    return [
        Route(kind.path, page_endpoint(confirm, *FIELDS), methods=["GET"]),
        Route(kind.path, page_endpoint(take_step), methods=["POST"]),
        Route(f"{kind.path}/stopped", page_endpoint(show_stopped, *FIELDS, *_JOB_PARAMETERS), methods=["GET"]),
    ]


routes = [route for kind in (_REDRIVE, _DISCARD) for route in _routes_for(kind)]
