"""The setup guide for a new tenant: choose to send or receive webhooks, create the first key, and start sending.

A step runs only if it is still needed. A repeated or outdated form changes nothing, and the page says so. A secret
appears only in the response that created it.

`progress` holds the tenant's only endpoint and only source, if it has them. It is None if the guide does not apply:
the tenant is a customer, or already has more than the guide creates.
"""

from collections.abc import Mapping
from dataclasses import replace

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.extras.console.lists import form_errors
from relay.extras.console.pages.endpoints.destinations import TRANSPORT, create_from_form, destination_view
from relay.extras.console.pages.endpoints.fields import submitted_values, with_lost_secrets
from relay.extras.console.pages.start import receive
from relay.extras.console.pages.start.progress import Progress, load_progress
from relay.extras.console.pages.start.result import Result, load_result, watch_result
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.extras.console.sessions import open_session
from relay.services.auth.keys import create_key
from relay.services.auth.models import KeyNew
from relay.services.context import Client
from relay.services.ingest import send_test_event
from relay.services.parsing import bad_filter, parse_body
from relay.transports.registry import DRIVERS
from relay.web.auth.caller import require_scope
from relay.web.errors import ProblemError
from relay.web.public_url import base_url

PATH = "/console/start"
GOAL = "goal"
SEND, RECEIVE = "send", "receive"

_OUTDATED = "Nothing was changed, because this step was done or the setup changed after you opened the page."


def _goal(visit: PageVisit, progress: Progress | None) -> str | None:
    """Return `SEND`, `RECEIVE`, or None to show the choice. An existing source or endpoint can imply the goal."""
    goal = visit.query(GOAL)
    if goal not in (None, SEND, RECEIVE):
        raise bad_filter(GOAL, f"Use `{SEND}` or `{RECEIVE}`.")
    if goal == RECEIVE or (progress and progress.source):
        return RECEIVE
    if progress is None:
        return None
    return SEND if progress.endpoint else goal


async def show_start(visit: PageVisit, errors: Mapping[str, str] | None = None, **secrets: str | None) -> Response:
    """Show the current step. Pass `secret=` to display the signing secret of an endpoint that was just created."""
    require_scope(visit.caller, Scope.ADMIN)
    progress = await load_progress(visit)
    goal = _goal(visit, progress)
    if goal == RECEIVE:
        if progress and progress.source:
            return await receive.show_steps(visit, progress.source, errors)
        return await receive.show_vendors(visit, errors)
    endpoint = progress.endpoint if progress else None
    needs_endpoint = goal == SEND and not endpoint
    return visit.page(
        f"start/{goal or 'choose'}.html",
        status=422 if errors else 200,
        title="Send webhooks" if goal else "Get started",
        url=f"{PATH}?{GOAL}={SEND}",
        may_go_back=needs_endpoint,
        is_set_up=progress is None,
        endpoint=endpoint,
        driver=DRIVERS[endpoint.transport] if endpoint else None,
        destination=await destination_view(visit, PATH, goal=SEND) if needs_endpoint else None,
        result=await load_result(visit, endpoint.id) if endpoint else None,
        values=submitted_values(visit.form, visit.client.deps),
        errors=with_lost_secrets(errors, visit.form, visit.client.deps) if errors else {},
        secrets=secrets,
        base_url=base_url(visit.request.scope),
    )


async def submit(visit: PageVisit) -> Response:
    try:
        return await _run_step(visit)
    except ProblemError as rejection:
        return await show_start(visit, form_errors(rejection, ()))


async def _run_step(visit: PageVisit) -> Response:
    step, progress = visit.form.text("step"), await load_progress(visit)
    if step == "key" and visit.visitor.is_anonymous:
        return await _create_key(visit)
    if step == "endpoint" and progress and not (progress.endpoint or progress.source):
        created, errors = await create_from_form(visit)
        secret = created.secret if created and DRIVERS[created.transport].signs else None
        return await show_start(visit, errors, secret=secret)
    if step == "test" and progress and progress.endpoint:
        await visit.reject_duplicate()
        await send_test_event(visit.client, ids.parse(ids.ENDPOINT, progress.endpoint.id))
        return visit.with_cookie(RedirectResponse(f"{PATH}?{GOAL}={SEND}", 303))
    return await show_start(visit, {"": _OUTDATED})  # An error without a field name is about the whole form.


async def _create_key(visit: PageVisit) -> Response:
    """Create the first key, with the access that the anonymous user has, and sign the browser in with it."""
    created = await create_key(visit.client, parse_body(KeyNew, {"name": "admin", "scopes": [Scope.OPERATOR]}))
    visitor = await open_session(visit.deps, created.secret)
    assert visitor.caller is not None, "the session has just been opened"
    client = Client(visit.client.deps, visitor.caller, is_page=True)
    signed_in = replace(visit, visitor=visitor, caller=visitor.caller, client=client)
    return await receive.show_vendors(signed_in, key=created.secret)


async def watch_start(visit: PageVisit) -> Response:
    """Stream the endpoint's delivery result to the page, as server-sent events."""

    async def load() -> Result | None:
        progress = await load_progress(visit)
        return await load_result(visit, progress.endpoint.id) if progress and progress.endpoint else None

    return watch_result(visit, load)


routes = [
    Route(PATH, page_endpoint(show_start, GOAL, TRANSPORT), methods=["GET"]),
    Route(PATH, page_endpoint(submit, GOAL), methods=["POST"]),
    Route(f"{PATH}/live", page_endpoint(watch_start), methods=["GET"]),
]
