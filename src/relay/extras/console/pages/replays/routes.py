"""List an endpoint's replays, start one, and watch or cancel it.

A replay resends a set of past events to one endpoint. A dry run only counts them.
"""

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.extras.console.catalog import event_type_choices
from relay.extras.console.lists import form_errors, to_rfc3339
from relay.extras.console.pages.endpoints.view import PATH as ENDPOINTS
from relay.extras.console.pages.endpoints.view import endpoint_url
from relay.extras.console.requests import PageVisit, if_found, page_endpoint
from relay.services.endpoints.service import get_endpoint
from relay.services.fields import PageQuery
from relay.services.parsing import parse_body
from relay.services.replays.models import LISTED, ReplayNew, mode_fields
from relay.services.replays.service import cancel_replay, create_replay, get_replay, list_replays
from relay.store.jobs.history import KEPT
from relay.web.errors import ProblemError

PATH = "/console/replays"

_FIELDS = ("since", "until", "types", "mode")
_MODES = {
    "missing": "Events never sent to it",
    LISTED: "Failed events",  # `mode_fields` turns this choice into the mode "failed" with `as_listed`.
    "failed": "Failed and discarded events",
    "all": "All events, even if delivered",
}


async def show_list(visit: PageVisit, errors: dict[str, str] | None = None) -> Response:
    endpoint_id = visit.path_id(ids.ENDPOINT)
    endpoint = (await get_endpoint(visit.client, endpoint_id)).value
    return visit.page(
        "replays/list.html",
        status=422 if errors else 200,
        title="Resend past events",
        modes=_MODES,
        endpoint=endpoint,
        back=endpoint_url(endpoint.id),
        replays=(await list_replays(visit.client, endpoint_id, PageQuery(limit=KEPT, cursor=None))).data,
        replays_url=PATH,
        catalog=await event_type_choices(visit),
        fields={name: visit.form.text(name) or visit.query(name) or "" for name in _FIELDS},
        errors=errors or {},
    )


async def start(visit: PageVisit) -> Response:
    form = visit.form
    body = {
        **mode_fields(form.text("mode")),
        **{name: to_rfc3339(text) for name, text in form.filled("since", "until").items()},
        "types": form.text("types").replace(",", " ").split() or None,
        "dry_run": form.has("dry_run"),
    }
    try:
        new = parse_body(ReplayNew, body)
        if not new.dry_run:  # After a dry run, the user may go back and submit the same form.
            await visit.reject_duplicate()
        replay = await create_replay(visit.client, visit.path_id(ids.ENDPOINT), new)
    except ProblemError as rejection:
        return await show_list(visit, form_errors(rejection, _FIELDS))
    return _redirect(visit, replay.id)


async def show(visit: PageVisit) -> Response:
    replay = await get_replay(visit.client, visit.path_id(ids.REPLAY))
    found = await if_found(get_endpoint(visit.client, ids.parse(ids.ENDPOINT, replay.endpoint_id)))
    return visit.page(
        "job_progress.html",
        title="Count for a resend" if replay.dry_run else "Resend",
        endpoint=found and found.value,
        modes=_MODES,
        mode=LISTED if replay.as_listed else replay.mode,
        job=replay,
        is_recovery=False,
        url=f"{PATH}/{replay.id}",
        back=endpoint_url(replay.endpoint_id, "replays"),
    )


async def cancel(visit: PageVisit) -> Response:
    return _redirect(visit, (await cancel_replay(visit.client, visit.path_id(ids.REPLAY))).id)


def _redirect(visit: PageVisit, replay_id: str) -> Response:
    return visit.with_cookie(RedirectResponse(f"{PATH}/{replay_id}", 303))


routes = [
    Route(f"{ENDPOINTS}/{{id}}/replays", page_endpoint(show_list, "mode", "since"), methods=["GET"]),
    Route(f"{ENDPOINTS}/{{id}}/replays", page_endpoint(start, form_scope=Scope.SUPPORT), methods=["POST"]),
    Route(f"{PATH}/{{id}}", page_endpoint(show), methods=["GET"]),
    Route(f"{PATH}/{{id}}/cancel", page_endpoint(cancel, form_scope=Scope.SUPPORT), methods=["POST"]),
]
