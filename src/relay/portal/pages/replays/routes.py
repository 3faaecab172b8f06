"""Start a recovery or a replay for an endpoint, and watch or cancel it. Both run as replay jobs."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from functools import partial

from starlette.responses import Response

from relay.domain import ids
from relay.domain.delivery.replay import ReplayMode
from relay.portal.pages.endpoints.forms import current_endpoint
from relay.portal.requests import Visit, page
from relay.portal.wording import form_errors
from relay.services.endpoints.service import get_endpoint
from relay.services.parsing import parse_body
from relay.services.replays.models import ReplayNew
from relay.services.replays.service import cancel_replay, create_replay, get_replay
from relay.web.problems import ProblemError

_DEFAULT_PERIOD = timedelta(days=7)


async def show_form(mode: ReplayMode, visit: Visit, errors: Mapping[str, str] | None = None) -> Response:
    since = (visit.client.deps.runtime.now() - _DEFAULT_PERIOD).isoformat(timespec="minutes")
    values = {"since": since.replace("+00:00", ":00Z"), "until": "", **visit.form}
    return visit.render("replays/form.html", errors, mode=mode, endpoint=await current_endpoint(visit), values=values)


async def start(mode: ReplayMode, visit: Visit) -> Response:
    body = {"mode": mode, "since": visit.form.get("since"), "until": visit.form.get("until") or None}
    try:
        replay = await create_replay(visit.client, visit.path_id(ids.ENDPOINT), parse_body(ReplayNew, body))
    except ProblemError as rejection:
        return await show_form(mode, visit, form_errors(rejection))
    return visit.redirect(f"/replays/{replay.id}")


async def show(visit: Visit) -> Response:
    replay = await get_replay(visit.client, visit.path_id(ids.REPLAY))
    endpoint = await get_endpoint(visit.client, ids.parse(ids.ENDPOINT, replay.endpoint_id))
    return visit.render("replays/progress.html", replay=replay, endpoint=endpoint.value)


async def cancel(visit: Visit) -> Response:
    replay = await cancel_replay(visit.client, visit.path_id(ids.REPLAY))
    return visit.redirect(f"/replays/{replay.id}")


routes = [
    page("GET", "/endpoints/{id}/recover", partial(show_form, ReplayMode.FAILED), is_form=True),
    page("POST", "/endpoints/{id}/recover", partial(start, ReplayMode.FAILED)),
    page("GET", "/endpoints/{id}/replay", partial(show_form, ReplayMode.MISSING), is_form=True),
    page("POST", "/endpoints/{id}/replay", partial(start, ReplayMode.MISSING)),
    page("GET", "/replays/{id}", show),
    page("POST", "/replays/{id}/cancel", cancel),
]
