"""An endpoint is made and changed.

Owns the two forms and what they say. What an endpoint may be is the API's to say, what the fields hold is
`endpoint_fields`'. Invariants: a secret is shown in the answer to what made it and on no other page; a form that is
sent twice does nothing twice; and what somebody else changed meanwhile is not written over unseen.
"""

from __future__ import annotations

from typing import Any

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.forms import faults_of
from relay.console.pages.endpoints.actions import api_of, page_of, show_secret
from relay.console.pages.endpoints.fields import (
    DEFAULT,
    FIELDS,
    OWN,
    RETRY_NUMBERS,
    change_body,
    filled,
    new_body,
    told,
    typed,
)
from relay.console.pages.endpoints.view import PATH
from relay.console.requests import Form, Visit, visited
from relay.domain.auth.credentials import Scope
from relay.domain.delivery.backoff import PRESETS
from relay.domain.endpoints.config import AckMode, SignatureProfile, Transport
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode

NEW = f"{PATH}/new"

_TRANSPORTS = (
    ("", "what the url's scheme says"),
    (Transport.HTTP, "http: a request to a server"),
    (Transport.TELEGRAM, "telegram: a message to a chat"),
    (Transport.DISCORD, "discord: a message to a channel"),
)
_ACKS = (
    (AckMode.RESPONSE, "response: its 2xx says that the event was processed"),
    (AckMode.EXPLICIT, "explicit: it calls the API when the work is done"),
)
_SIGNATURES = (
    (SignatureProfile.RELAY, "relay"),
    (SignatureProfile.STANDARD, "standard: Standard Webhooks"),
    (SignatureProfile.STRIPE, "stripe"),
    (SignatureProfile.GITHUB, "github"),
    (SignatureProfile.NONE, "none: a chat"),
)
_RETRIES = (
    (DEFAULT, "the installation's rule"),
    *((name, f"the preset {name}") for name in PRESETS),
    (OWN, "a rule of its own: the numbers below"),
)
_CHANGED_MEANWHILE = (
    "Somebody changed this endpoint while the form was open, so nothing was done. The form shows it as it is now."
)


async def show_new(visit: Visit) -> Response:
    """The form for a new endpoint."""
    require(visit.caller, Scope.ADMIN)
    return _form(visit, typed(Form({})), {})


async def create(visit: Visit) -> Response:
    """Make an endpoint, and show its secret this once."""
    require(visit.caller, Scope.ADMIN)
    body, wrong = new_body(visit.form)
    if not wrong:
        try:
            made = await visit.api.post("/v1/endpoints", body)
        except ApiRefused as refused:
            wrong = _faults(refused)
        else:
            return show_secret(visit, made, f"The endpoint {made['name']} is there", made["secret"])
    return _form(visit, typed(visit.form), told(wrong))


async def show_edit(visit: Visit) -> Response:
    """The form for an endpoint that is there."""
    require(visit.caller, Scope.ADMIN)
    return await _as_it_is(visit, {})


async def _as_it_is(visit: Visit, wrong: dict[str, str]) -> Response:
    endpoint, seen = await visit.api.get_tagged(api_of(visit))
    return _form(visit, filled(endpoint), wrong, endpoint, seen)


async def change(visit: Visit) -> Response:
    """Change what was changed in the form."""
    require(visit.caller, Scope.ADMIN)
    endpoint, seen = await visit.api.get_tagged(api_of(visit))
    # what was changed in the form can be told only beside the endpoint that it was filled from
    if visit.form.text("seen") != seen:
        return _form(visit, filled(endpoint), {"": _CHANGED_MEANWHILE}, endpoint, seen)
    body, wrong = change_body(visit.form, endpoint)
    if not wrong:
        try:
            await visit.api.patch(api_of(visit), body, if_match=seen)
        except ApiRefused as refused:
            if refused.code is ErrorCode.PRECONDITION_FAILED:
                return await _as_it_is(visit, {"": _CHANGED_MEANWHILE})
            wrong = _faults(refused)
        else:
            return visit.say(page_of(visit), "endpoint_changed")
    return _form(visit, typed(visit.form), told(wrong), endpoint, seen)


def _faults(refused: ApiRefused) -> dict[str, str]:
    """Beside the fields. A fault of the url comes without a pointer, those of the retry rule's numbers beneath it."""
    if refused.code is ErrorCode.URL_REFUSED:
        return {"url": refused.detail}
    refused.errors = tuple((_field(pointer), detail) for pointer, detail in refused.errors)
    return faults_of(refused, FIELDS)


def _field(pointer: str) -> str:
    number = pointer.removeprefix("/retry/")
    return f"/{number}" if number in RETRY_NUMBERS else pointer


def _form(
    visit: Visit, fields: dict[str, str], wrong: dict[str, str], endpoint: Json | None = None, seen: str = ""
) -> Response:
    choices: dict[str, Any] = {
        "transports": _TRANSPORTS, "acks": _ACKS, "signatures": _SIGNATURES, "retries": _RETRIES
    }  # fmt: skip
    return visit.page(
        "endpoint_form.html",
        status=422 if wrong else 200,
        title="New endpoint" if endpoint is None else f"Edit {endpoint['name']}",
        endpoint=endpoint,
        action=NEW if endpoint is None else page_of(visit, "edit"),
        back=PATH if endpoint is None else page_of(visit),
        seen=seen,
        fields=fields,
        wrong=wrong,
        **choices,
    )


routes = [
    Route(NEW, visited(show_new), methods=["GET"]),
    Route(NEW, visited(create), methods=["POST"]),
    Route(f"{PATH}/{{id}}/edit", visited(show_edit), methods=["GET"]),
    Route(f"{PATH}/{{id}}/edit", visited(change), methods=["POST"]),
]
