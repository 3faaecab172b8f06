"""Replay the events that an endpoint was never sent or that failed, and watch or cancel the replay."""

from collections.abc import Mapping
from datetime import timedelta

from starlette.responses import Response

from relay.domain import ids
from relay.domain.delivery.replay import ReplayMode
from relay.extras.portal.pages.endpoints.forms import current_endpoint
from relay.extras.portal.requests import Visit, once, page
from relay.extras.portal.wording import form_errors
from relay.services.endpoints.service import get_endpoint
from relay.services.parsing import parse_body
from relay.services.replays.models import LISTED, ReplayNew, mode_fields
from relay.services.replays.service import cancel_replay, create_replay, get_replay
from relay.web.errors import ProblemError

_DEFAULT_PERIOD = timedelta(days=7)
_FAILURE_MODES = (LISTED, ReplayMode.FAILED)
"""The form's choices that select failed events. `LISTED` leaves out the discarded ones, and `FAILED` includes them."""


async def show_form(visit: Visit, errors: Mapping[str, str] | None = None) -> Response:
    """Show the form. A field's value comes from the submitted form, or else from the query, or else is the default."""
    period_start = (visit.client.deps.runtime.now() - _DEFAULT_PERIOD).isoformat(timespec="minutes")
    period_start = period_start.replace("+00:00", ":00Z")  # Such as `2026-01-31T09:30:00Z`.
    # Failed events need no start time.
    default_since = "" if visit.query("mode") in _FAILURE_MODES else period_start
    values = {name: visit.query(name) or "" for name in ("mode", "until", "types")}
    values["since"] = visit.query("since") or default_since
    values.update(visit.form)
    return visit.render("replays/form.html", errors, endpoint=await current_endpoint(visit), values=values)


async def start(visit: Visit) -> Response:
    choice = visit.form.get("mode", "")
    mode = choice if choice in _FAILURE_MODES else ReplayMode.MISSING
    given_times = {name: visit.form[name] for name in ("since", "until") if visit.form.get(name)}
    body = {
        "since": "",  # Fails validation, unless the mode or the user supplies a start time below.
        **mode_fields(mode),
        **given_times,
        "types": visit.form.get("types", "").split() or None,
    }
    try:
        replay = await create_replay(visit.client, visit.path_id(ids.ENDPOINT), parse_body(ReplayNew, body))
    except ProblemError as rejection:
        return await show_form(visit, form_errors(rejection))
    return visit.redirect(f"/replays/{replay.id}")


async def show(visit: Visit) -> Response:
    replay = await get_replay(visit.client, visit.path_id(ids.REPLAY))
    endpoint = await get_endpoint(visit.client, ids.parse(ids.ENDPOINT, replay.endpoint_id))
    return visit.render("job_progress.html", job=replay, is_recovery=False, endpoint=endpoint.value)


async def cancel(visit: Visit) -> Response:
    replay = await cancel_replay(visit.client, visit.path_id(ids.REPLAY))
    return visit.redirect(f"/replays/{replay.id}")


routes = [
    page("GET", "/endpoints/{id}/replay", show_form, is_form=True),
    page("POST", "/endpoints/{id}/replay", once(start)),
    page("GET", "/replays/{id}", show),
    page("POST", "/replays/{id}/cancel", cancel),
]
