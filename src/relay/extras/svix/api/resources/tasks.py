"""Serve Svix's operations that resend an endpoint's messages, and the background tasks that report their progress.

Each operation starts one of Relay's replays. A background task is that replay in Svix's format.
"""

from datetime import timedelta
from typing import Annotated, Any, Literal
from uuid import UUID

from pydantic import Field

from relay.domain import ids as relay_ids
from relay.domain.auth.credentials import Scope
from relay.domain.delivery.replay import Replay, ReplayMode, ReplayStatus
from relay.domain.events.routing import ALL
from relay.domain.svix import ids
from relay.extras.svix.api import responses
from relay.extras.svix.api.errors import invalid
from relay.extras.svix.api.models import Body, Identifier, Timestamp
from relay.extras.svix.api.paging import ListQuery
from relay.extras.svix.api.resources.endpoint_activity import CLOCK_TOLERANCE
from relay.extras.svix.api.resources.endpoints import ENDPOINT, path_endpoint
from relay.extras.svix.api.routing import Request, Router, respond
from relay.extras.svix.services import tasks
from relay.services.parsing import not_found, parse_body
from relay.services.replays.models import ReplayNew
from relay.services.replays.service import create_replay
from relay.store.endpoints.config import NEWEST
from relay.store.replays.jobs import ReplayFilter
from relay.web.responses import HttpResponse

RECOVERY_PERIOD = timedelta(days=14)

_FAILED_STATUS = 2
"""Svix's status of a failed message."""

_TASKS = {
    ReplayMode.FAILED: "endpoint.recover",
    ReplayMode.MISSING: "endpoint.replay",
    ReplayMode.ALL: "endpoint.bulk-replay",
}
_STATUSES = {ReplayStatus.RUNNING: "running", ReplayStatus.DONE: "finished", ReplayStatus.CANCELED: "failed"}
_MODES_BY_TASK = {name: mode for mode, name in _TASKS.items()}
_STATUSES_BY_NAME = {name: status for status, name in _STATUSES.items()}

_MIN_ID, _MAX_ID = UUID(int=0), NEWEST

router = Router()


class _PeriodIn(Body):
    since: Timestamp
    until: Timestamp | None = None


class _BulkReplayIn(_PeriodIn):
    event_types: Annotated[list[Identifier], Field(min_length=1)] | None = None
    status: int | None = None
    channel: str | None = None
    tag: str | None = None
    status_code_class: int | None = None


class _TaskQuery(ListQuery):
    status: Literal["running", "finished", "failed"] | None = None
    task: str | None = None


@router.operation(f"POST {ENDPOINT}/recover", Scope.ADMIN, Scope.SUPPORT, portal=True)
@router.describe(responses.TaskOut, 202, body=_PeriodIn)
async def recover(request: Request) -> HttpResponse:
    period = await request.json(_PeriodIn)
    now = request.client.deps.runtime.now()
    end = now if period.until is None else min(period.until, now)
    if end - period.since > RECOVERY_PERIOD + CLOCK_TOLERANCE:
        raise invalid(("body", "since"), f"The period can be at most {RECOVERY_PERIOD.days} days long.")
    if period.until is not None and period.until <= period.since:
        # For an empty period, Svix starts a task that finds nothing. Relay would reject the period, so substitute a
        # one-second period that is earlier than any message.
        period.since, period.until = relay_ids.EPOCH, relay_ids.EPOCH + timedelta(seconds=1)
    return await _start(request, period, ReplayMode.FAILED)


@router.operation(f"POST {ENDPOINT}/replay-missing", Scope.ADMIN, Scope.SUPPORT, portal=True)
@router.describe(responses.TaskOut, 202, body=_PeriodIn)
async def replay_missing(request: Request) -> HttpResponse:
    return await _start(request, await request.json(_PeriodIn), ReplayMode.MISSING)


@router.operation(f"POST {ENDPOINT}/bulk-replay", Scope.ADMIN, Scope.SUPPORT, portal=True)
@router.describe(responses.TaskOut, 202, body=_BulkReplayIn)
async def bulk_replay(request: Request) -> HttpResponse:
    given = await request.json(_BulkReplayIn)
    # Ignoring a filter would send messages that the caller meant to leave out.
    unsupported = {"channel": given.channel, "tag": given.tag, "statusCodeClass": given.status_code_class}
    for name, value in unsupported.items():
        if value is not None:
            raise invalid(("body", name), "This filter is not supported. Use eventTypes, status, since or until.")
    if given.status not in (None, _FAILED_STATUS):
        detail = f"Only {_FAILED_STATUS} (fail) is supported. Omit the status to replay all messages."
        raise invalid(("body", "status"), detail)
    mode = ReplayMode.ALL if given.status is None else ReplayMode.FAILED
    return await _start(request, given, mode, given.event_types or [ALL])


@router.operation("GET /background-task")
@router.describe(responses.TaskList, query=_TaskQuery)
async def list_tasks(request: Request) -> HttpResponse:
    query = request.query(_TaskQuery)
    page = query.page(ids.TASK, ascending=False)
    lowest, highest = _MIN_ID, _MAX_ID
    if page.start is not None:
        cursor = ids.decode(ids.TASK, page.start)
        if cursor is None or cursor in (_MIN_ID, _MAX_ID):
            raise invalid(("query", "iterator"), "Use the iterator or prevIterator of an earlier page of this list.")
        # The bounds are inclusive, and the page excludes the task at the cursor.
        if page.ascending:
            lowest = UUID(int=cursor.int + 1)
        else:
            highest = UUID(int=cursor.int - 1)
    if query.task is not None and query.task not in _MODES_BY_TASK:  # Relay never runs Svix's other kinds of task.
        return respond(page.envelope([]))
    status = None if query.status is None else _STATUSES_BY_NAME[query.status]
    mode = None if query.task is None else _MODES_BY_TASK[query.task]
    wanted = ReplayFilter(lowest, highest, status, mode)
    replays = await tasks.list_tasks(request.client, wanted, ascending=page.ascending, limit=page.fetch_limit)
    return respond(page.envelope([_task_out(replay) for replay in replays]))


@router.operation("GET /background-task/{task}", portal=True)
@router.describe(responses.TaskOut)
async def get_task(request: Request) -> HttpResponse:
    task_id = ids.decode(ids.TASK, request.path["task"])
    replay = None if task_id is None else await tasks.find_task(request.client, task_id)
    if replay is None:
        raise not_found("background task")
    return respond(_task_out(replay))


async def _start(request: Request, period: _PeriodIn, mode: ReplayMode, types: list[str] | None = None) -> HttpResponse:
    client, endpoint = await path_endpoint(request)
    until = None if period.until is None else period.until.isoformat()
    new = parse_body(ReplayNew, {"since": period.since.isoformat(), "until": until, "types": types, "mode": mode})
    replay = await create_replay(client, endpoint.id, new)
    task_id = ids.encode(ids.TASK, relay_ids.parse(relay_ids.REPLAY, replay.id))
    task = _task_name(mode, has_types=types is not None)
    return respond({"id": task_id, "status": "running", "task": task, "updatedAt": replay.created_at}, 202)


def _task_name(mode: ReplayMode, *, has_types: bool) -> str:
    """Name a replay after the operation that starts it. Only a bulk replay selects types."""
    return _TASKS[ReplayMode.ALL if has_types else mode]


def _task_out(replay: Replay) -> dict[str, Any]:
    return {
        "id": ids.encode(ids.TASK, replay.id),
        "status": _STATUSES[replay.status],
        "task": _task_name(replay.spec.mode, has_types=replay.spec.types is not None),
        "data": {"messagesSent": replay.count},
        "updatedAt": replay.finished_at or replay.created_at,
    }
