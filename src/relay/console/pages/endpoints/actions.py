"""What a person does about an endpoint: pause, resume, rotate its secret, test it, remove it.

Owns the page in front of each, which says what it will do, and what is said afterwards. What each does is the API's.
Invariants: nothing is done that was not said first; a secret is shown in the answer to what made it and on no other
page; and a form that is sent twice rotates once, since the second would end the secret that is in use.
"""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import quote, urlencode

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.forms import faults_of
from relay.console.pages.endpoints.routes import api_path
from relay.console.pages.endpoints.snippets import snippets
from relay.console.pages.endpoints.view import PATH, counted, endpoint_url
from relay.console.pages.events.routes import receipt_url
from relay.console.requests import Visit, visited
from relay.domain.auth.credentials import Scope
from relay.domain.endpoints.chat import CHAT_TRANSPORTS
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode, refuse

_ROTATED_MEANWHILE = "The endpoint was changed since this page was made, so its secret was not rotated. Look again."


@dataclass(frozen=True, slots=True)
class Deed:
    """What the page in front of an action says. `says` are sentences, `danger` is whether it cannot be taken back."""

    verb: str
    says: tuple[str, ...]
    danger: bool = False


def page_of(visit: Visit, action: str = "") -> str:
    """The page of the endpoint of this visit, or of something to do about it."""
    return endpoint_url(visit.request.path_params["id"], action)


def api_of(visit: Visit, action: str = "") -> str:
    """The endpoint of this visit at the API."""
    return api_path(visit.request.path_params["id"], action)


def is_chat(endpoint: Json) -> bool:
    """Whether it is a message that is sent, and nothing signed."""
    return endpoint["transport"] in CHAT_TRANSPORTS


async def show_pause(visit: Visit) -> Response:
    """What a pause does."""
    endpoint = await _endpoint(visit)
    if endpoint["state"] == "disabled":
        held = "Its own answer has disabled it: it stays disabled, with its reason, and is held already."
    else:
        held = "What is under way to it now is finished; every other delivery is held until it is resumed."
    deed = Deed("Pause", (held, "New events still match it. Waiting spends no attempt, and nothing is lost."))
    return _confirm(visit, endpoint, "pause", deed)


async def pause(visit: Visit) -> Response:
    """Hold its deliveries."""
    state = (await visit.api.post(api_of(visit, "pause")))["state"]
    return visit.say(page_of(visit), "endpoint_paused" if state == "paused" else "endpoint_still_disabled")


async def show_resume(visit: Visit) -> Response:
    """What resuming does."""
    endpoint = await _endpoint(visit)
    deed = Deed(
        "Resume",
        (
            "What was held goes out at once, as fast as its rate lets it.",
            "A hold by a 429 ends, and an open breaker lets the next delivery probe.",
        ),
    )
    return _confirm(visit, endpoint, "resume", deed)


async def resume(visit: Visit) -> Response:
    """Let its deliveries go."""
    await visit.api.post(api_of(visit, "resume"))
    return visit.say(page_of(visit), "endpoint_resumed")


async def show_rotate(visit: Visit) -> Response:
    """What a rotation does."""
    require(visit.caller, Scope.ADMIN)
    return await _rotation(visit, {})


async def _rotation(visit: Visit, wrong: dict[str, str]) -> Response:
    endpoint, seen = await visit.api.get_tagged(api_of(visit))
    if is_chat(endpoint):
        says: tuple[str, ...] = ("The new token counts from the next message on, and the old one no more.",)
    else:
        says = ("A new secret is made and shown once, on the next page.",)
        if endpoint["signature"] == "github":
            says += ("It signs at once and alone: its header has room for one signature.",)
        else:
            says += ("For a while requests bear two signatures, so that the receiver may go over at any moment.",)
        if endpoint["previous_secret_expires_at"]:
            says += ("The secret before the present one still counts: that ends now.",)
    return _confirm(visit, endpoint, "rotate", Deed("Rotate the secret of", says), wrong, seen=seen)


async def rotate(visit: Visit) -> Response:
    """Give it a new secret, and show it this once."""
    require(visit.caller, Scope.ADMIN)
    endpoint, seen = await visit.api.get_tagged(api_of(visit))
    if visit.form.text("seen") != seen:
        return await _rotation(visit, {"": _ROTATED_MEANWHILE})
    await visit.take_once()
    given = visit.form.text("secret")
    try:
        rotated = await visit.api.post(
            api_of(visit, "rotate-secret"), {"secret": given} if given else {}, if_match=seen
        )
    except ApiRefused as refused:
        if refused.code is ErrorCode.PRECONDITION_FAILED:
            return await _rotation(visit, {"": _ROTATED_MEANWHILE})
        return await _rotation(visit, faults_of(refused, ("secret",)))
    if is_chat(endpoint):
        return visit.say(page_of(visit), "endpoint_token_changed")
    until = rotated["previous_secret_expires_at"]
    return show_secret(visit, endpoint, f"The new secret of {endpoint['name']}", rotated["secret"], until=until)


def show_secret(visit: Visit, endpoint: Json, title: str, secret: str, *, until: str | None = None) -> Response:
    """The answer to what made a secret: the one page that has it. A chat's is its platform's, and was typed in."""
    return visit.page(
        "endpoint_secret.html",
        title=title,
        endpoint=endpoint,
        back=endpoint_url(endpoint["id"]),
        secret=None if is_chat(endpoint) else secret,
        snippets=snippets(endpoint, secret),
        until=None if endpoint["signature"] == "github" else until,
    )


async def show_test(visit: Visit) -> Response:
    """What a test does, and what came of the one that was sent."""
    endpoint = await _endpoint(visit)
    receipt_id = visit.query("receipt")
    deed = Deed(
        "Test",
        (
            "An event of the type relay.test is sent to this endpoint alone, whatever its event types.",
            "It is signed and tried again like any other, and stays among the events.",
            "What closes its lane holds the test as well.",
        ),
    )
    tested = None if receipt_id is None else await _tested(visit, receipt_id, endpoint["id"])
    return _confirm(visit, endpoint, "test", deed, tested=tested)


async def test(visit: Visit) -> Response:
    """Send the test event, and go to where one sees what comes of it."""
    await visit.take_once()
    accepted = await visit.api.post(api_of(visit, "test"))
    return visit.keep(RedirectResponse(tested_url(visit, accepted["receipt_id"]), 303))


def tested_url(visit: Visit, receipt_id: str) -> str:
    """The page of a test that was sent."""
    return f"{page_of(visit, 'test')}?{urlencode({'receipt': receipt_id})}"


async def _tested(visit: Visit, receipt_id: str, endpoint_id: str) -> dict[str, object]:
    receipt = await visit.api.get(f"/v1/receipts/{quote(receipt_id, safe='')}")
    mine = [each for each in receipt["deliveries"] if each["endpoint_id"] == endpoint_id]
    if not mine:
        raise refuse(ErrorCode.NOT_FOUND, "There is no such test of this endpoint.")
    delivery = mine[0]
    return {
        "href": receipt_url(receipt_id),
        "here": tested_url(visit, receipt_id),
        "receipt_id": receipt_id,
        "status": delivery["status"],
        "attempts": delivery["attempts"],
        "waiting_for": delivery["waiting_for"],
        "last_error": delivery["last_error"],
        "looks_again": delivery["status"] in {"pending", "in_flight"} and not delivery["last_error"],
    }


async def show_remove(visit: Visit) -> Response:
    """What a removal ends."""
    endpoint = await _endpoint(visit)
    health = await visit.api.get(api_of(visit, "health"))
    deed = Deed(
        "Remove",
        (
            owed_words(health["pending"] + health["in_flight"]),
            "What was delivered stays on record. The endpoint itself does not come back.",
        ),
        True,
    )
    return _confirm(visit, endpoint, "remove", deed)


def owed_words(owed: int) -> str:
    """What becomes of what an endpoint is owed."""
    if not owed:
        return "It is owed nothing now. What comes in until then becomes a dead letter, endpoint_removed."
    if owed == 1:
        return "It is owed 1 delivery now: unless it arrives first, it becomes a dead letter, endpoint_removed."
    return f"It is owed {counted(owed)} deliveries now: what has not arrived becomes dead letters, endpoint_removed."


async def remove(visit: Visit) -> Response:
    """End it."""
    await visit.api.delete(api_of(visit))
    return visit.say(PATH, "endpoint_removed")


async def _endpoint(visit: Visit) -> Json:
    require(visit.caller, Scope.ADMIN)
    return await visit.api.get(api_of(visit))


def _confirm(
    visit: Visit,
    endpoint: Json,
    action: str,
    deed: Deed,
    wrong: dict[str, str] | None = None,
    tested: dict[str, object] | None = None,
    *,
    seen: str = "",
) -> Response:
    return visit.page(
        "endpoint_action.html",
        status=422 if wrong else 200,
        title=f"{deed.verb} {endpoint['name']}",
        endpoint=endpoint,
        action=page_of(visit, action),
        back=page_of(visit),
        deed=deed,
        seen=seen,
        asks_token=action == "rotate" and is_chat(endpoint),
        tested=tested,
        wrong=wrong or {},
    )


_DEEDS = {
    "pause": (show_pause, pause),
    "resume": (show_resume, resume),
    "rotate": (show_rotate, rotate),
    "test": (show_test, test),
    "remove": (show_remove, remove),
}

_KNOWS = {("GET", "test"): ("receipt",)}

routes = [
    Route(f"{PATH}/{{id}}/{name}", visited(handler, *_KNOWS.get((method, name), ())), methods=[method])
    for name, handlers in _DEEDS.items()
    for method, handler in zip(("GET", "POST"), handlers, strict=True)
]
