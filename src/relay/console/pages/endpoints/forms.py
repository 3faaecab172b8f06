"""The forms that create and edit an endpoint.

A secret appears only in the response that created it. Submitting a form twice has no further effect. An edit is
rejected if the endpoint changed after the form was opened.
"""

from __future__ import annotations

from typing import Any

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import form_errors
from relay.console.pages.endpoints.actions import current_endpoint, etag, page_of, show_secret
from relay.console.pages.endpoints.fields import (
    DEFAULT,
    FIELDS,
    FORM_CONTEXT,
    OWN,
    change_body,
    filled,
    new_body,
    told,
    typed,
)
from relay.console.pages.endpoints.view import PATH
from relay.console.rendering import as_json
from relay.console.requests import Form, Visit, visited
from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.domain.delivery.backoff import PRESETS
from relay.services.endpoints.models import EndpointChange, EndpointNew, EndpointShown
from relay.services.endpoints.service import change_endpoint, create_endpoint
from relay.services.parsing import parse_body
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode, Refused

NEW = f"{PATH}/new"

_RETRIES = (
    (DEFAULT, "default policy"),
    *((name, f"preset: {name}") for name in PRESETS),
    (OWN, "custom: use the values below"),
)
_CHANGED_MEANWHILE = (
    "Nothing was saved because the endpoint changed while you were editing. These are its current values."
)


async def show_new(visit: Visit) -> Response:
    require(visit.caller, Scope.ADMIN)
    return _form(visit, typed(Form({})), {})


async def create(visit: Visit) -> Response:
    body, errors = new_body(visit.form)
    if not errors:
        try:
            made = (await create_endpoint(visit.client, parse_body(EndpointNew, body))).value
        except Refused as refused:
            errors = _faults(refused)
        else:
            return show_secret(visit, made, f"Endpoint {made.name} created", made.secret)
    return _form(visit, typed(visit.form), told(errors))


async def show_edit(visit: Visit) -> Response:
    return await _as_it_is(visit, {})


async def _as_it_is(visit: Visit, errors: dict[str, str]) -> Response:
    current = await current_endpoint(visit)
    return _form(visit, filled(as_json(current.value)), errors, current.value, etag(current))


async def change(visit: Visit) -> Response:
    current = await current_endpoint(visit)
    # The changed fields are found by comparison, so the form must have been filled from this revision.
    if visit.form.text("seen") != etag(current):
        return await _as_it_is(visit, {"": _CHANGED_MEANWHILE})
    body, errors = change_body(visit.form, as_json(current.value))
    if not errors:
        try:
            changes = parse_body(EndpointChange, body)
            await change_endpoint(visit.client, visit.path_id(ids.ENDPOINT), changes, frozenset({current.revision}))
        except Refused as refused:
            if refused.problem.code is ErrorCode.PRECONDITION_FAILED:
                return await _as_it_is(visit, {"": _CHANGED_MEANWHILE})
            errors = _faults(refused)
        else:
            return visit.say(page_of(visit), "endpoint_changed")
    return _form(visit, typed(visit.form), told(errors), current.value, etag(current))


def _faults(refused: Refused) -> dict[str, str]:
    """Return the errors by field. A rejected URL has no JSON Pointer."""
    if refused.problem.code is ErrorCode.URL_REFUSED:
        return {"url": refused.problem.detail}
    return form_errors(refused, FIELDS, nested="/retry/")


def _form(
    visit: Visit, fields: dict[str, str], errors: dict[str, str], endpoint: EndpointShown | None = None, seen: str = ""
) -> Response:
    choices: dict[str, Any] = {**FORM_CONTEXT, "retries": _RETRIES}
    return visit.page(
        "endpoints/form.html",
        status=422 if errors else 200,
        title="New endpoint" if endpoint is None else f"Edit {endpoint.name}",
        endpoint=endpoint,
        action=NEW if endpoint is None else page_of(visit, "edit"),
        back=PATH if endpoint is None else page_of(visit),
        seen=seen,
        fields=fields,
        errors=errors,
        **choices,
    )


routes = [
    Route(NEW, visited(show_new), methods=["GET"]),
    Route(NEW, visited(create), methods=["POST"]),
    Route(f"{PATH}/{{id}}/edit", visited(show_edit), methods=["GET"]),
    Route(f"{PATH}/{{id}}/edit", visited(change), methods=["POST"]),
]
