"""What a person does with a receipt: send its event again, give up its dead letters, or ack what waits for an
ack.

Owns the pages that say first what will be done, and the forms that have it done. Who is meant, and what is left alone,
is told from the receipt as it stands; what is done then is the API's. Invariants: no dead letter is given up
that died after the page was made; and a form that is sent twice does it once.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from starlette.responses import Response
from starlette.routing import Route

from relay.console.pages.events.routes import receipt_url
from relay.console.pages.receipts.loader import endpoints_among, path_of, require_consumer
from relay.console.pages.receipts.routes import PATH
from relay.console.pages.receipts.view import can_redrive, redrive_button
from relay.console.requests import Visit, visited
from relay.console.sessions import new_token
from relay.domain.auth.credentials import Scope
from relay.web.auth.caller import require
from relay.web.story.limits import gate_words
from relay.web.story.stages import has_no_endpoint, is_dead

Json = Mapping[str, Any]

MOST_NAMED = 50
"""Consumers that a page names; of more the rest is counted."""


_LASTING = ("breaker", "retry_after")
"""The gates that stay closed for longer than somebody watches."""

_DISCARD = "/v1/dead-letters/discard"
_MOST_DISCARDED = 10_000
"""As many as one call gives up; of an event with more the page shows then what is left."""


@dataclass(frozen=True, slots=True)
class Named:
    """A consumer on such a page, with what becomes of it."""

    consumer: str
    delivery_id: str
    said: str


@dataclass(frozen=True, slots=True)
class Plan:
    """What will be done: to whom, and who is left alone and why. `more` counts those whom the page does not name."""

    doing: tuple[Named, ...]
    leaving: tuple[Named, ...]
    more_doing: int
    more_leaving: int


def redrive_plan(receipt: Json, consumer: str | None, gates: Mapping[str, str | None]) -> Plan:
    """What a re-drive does to each delivery as it stands now; `gates` are what closes the lanes of dead letters."""
    doing, leaving = [], []
    for each in receipt["deliveries"]:
        if consumer in (None, each["consumer"]) and can_redrive(each):
            doing.append(
                Named(each["consumer"], each["id"], _again(each, gates.get(each["endpoint_id"], each["waiting_for"])))
            )
        else:
            leaving.append(Named(each["consumer"], each["id"], _left(each, consumer)))
    return _plan(doing, leaving)


def _plan(doing: list[Named], leaving: list[Named]) -> Plan:
    return Plan(
        tuple(doing[:MOST_NAMED]),
        tuple(leaving[:MOST_NAMED]),
        max(len(doing) - MOST_NAMED, 0),
        max(len(leaving) - MOST_NAMED, 0),
    )


def _when(delivery: Json, gate: str | None) -> str:
    """When it goes out: a re-drive opens no gate."""
    state = delivery["endpoint_state"]
    if state != "active":
        return f"held until its endpoint, which is {state}, is resumed"
    if gate in _LASTING:
        return f"not before its lane opens ({gate_words(gate)}); Resume on the endpoint's page opens it at once"
    return "due at once"


def _again(delivery: Json, gate: str | None) -> str:
    now = f"generation {delivery['generation'] + 1}, {_when(delivery, gate)}"
    if delivery["status"] == "dead":
        given_up = "given up before" if delivery["discarded_at"] else f"dead letter: {delivery['reason']}"
        return f"{given_up}; {now}"
    return f"waits: {delivery['waiting_for'] or 'its turn'}; {now}"


def _left(delivery: Json, consumer: str | None) -> str:
    """Why it is left alone."""
    if consumer not in (None, delivery["consumer"]):
        return "not meant"
    if delivery["status"] == "delivered":
        return "has acked"
    if has_no_endpoint(delivery):
        return "its endpoint was removed"
    if delivery["status"] == "in_flight":
        return "is being sent right now"
    return "waits for its first attempt, which comes anyway"


async def ask_redrive(visit: Visit) -> Response:
    """Say what a re-drive will do."""
    require(visit.caller, Scope.ADMIN)
    receipt, consumer = await _asked(visit)
    return _ask(
        visit,
        receipt,
        consumer,
        title=redrive_button(consumer),
        action="redrive",
        button=redrive_button(consumer),
        plan=redrive_plan(receipt, consumer, await _gates(visit, receipt, consumer)),
    )


async def _gates(visit: Visit, receipt: Json, consumer: str | None) -> dict[str, str | None]:
    """What closes the lanes of the first dead letters, by their endpoints: only what is pending says so itself."""
    meant = [each for each in receipt["deliveries"] if consumer in (None, each["consumer"])]
    dead = [each["endpoint_id"] for each in meant if each["status"] == "dead" and can_redrive(each)]
    return {name: each["closed_by"] for name, each in (await endpoints_among(visit.api, dead)).items()}


async def redrive(visit: Visit) -> Response:
    """Send it again."""
    consumer = visit.form.text("consumer")
    receipt_id = visit.request.path_params["id"]
    body = {"consumer": consumer} if consumer else {}
    answer = await visit.api.post(f"{path_of(receipt_id)}/redrive", body, idempotency_key=_once(visit))
    said = "redriven" if answer["redriven"] else "nothing_redriven"
    return visit.say(receipt_url(answer["receipt_id"]), said)


def discard_plan(receipt: Json, consumer: str | None) -> Plan:
    """What is given up of it as it stands now."""
    doing, leaving = [], []
    for each in receipt["deliveries"]:
        if consumer in (None, each["consumer"]) and is_dead(each):
            doing.append(Named(each["consumer"], each["id"], _given_up(each)))
        else:
            leaving.append(Named(each["consumer"], each["id"], _kept(each, consumer)))
    return _plan(doing, leaving)


def _given_up(delivery: Json) -> str:
    for_good = "; for good, since its endpoint was removed" if has_no_endpoint(delivery) else ""
    return f"dead letter: {delivery['reason']}{for_good}"


def _kept(delivery: Json, consumer: str | None) -> str:
    """Why it is not given up."""
    if consumer not in (None, delivery["consumer"]):
        return "not meant"
    if delivery["status"] == "dead":
        return "given up before"
    return "has acked" if delivery["status"] == "delivered" else "still on its way"


async def ask_discard(visit: Visit) -> Response:
    """Say what will be given up."""
    require(visit.caller, Scope.ADMIN)
    receipt, consumer = await _asked(visit)
    title = "Discard" if consumer is None else f"Discard the dead letter of {consumer}"
    counted = await visit.api.post(_DISCARD, {**_letters(receipt["receipt_id"], consumer), "dry_run": True})
    # read after that moment, so that all that has died by then is named
    until, plan = counted["as_of"], discard_plan(await _receipt(visit), consumer)
    return _ask(visit, receipt, consumer, title=title, action="discard", button="Discard", plan=plan, until=until)


async def discard(visit: Visit) -> Response:
    """Give it up."""
    receipt_id = (await _receipt(visit))["receipt_id"]
    wanted = {
        **_letters(receipt_id, visit.form.text("consumer")),
        "until": visit.form.text("until"),
        "limit": _MOST_DISCARDED,
    }
    answer = await visit.api.post(_DISCARD, wanted, idempotency_key=_once(visit))
    return visit.say(receipt_url(receipt_id), "discarded" if answer["count"] else "nothing_discarded")


def _letters(receipt_id: str, consumer: str | None) -> dict[str, object]:
    """The dead letters of a receipt, or those of one consumer, as the API's filter."""
    return {"receipt_id": receipt_id, "consumer": consumer} if consumer else {"receipt_id": receipt_id}


async def ask_ack(visit: Visit) -> Response:
    """Say what an ack will do."""
    require(visit.caller, Scope.INGEST)
    receipt, consumer = await _asked(visit)
    # a removed endpoint may have had the name before
    named = [each for each in receipt["deliveries"] if each["consumer"] == consumer]
    meant = sorted(named, key=lambda each: (has_no_endpoint(each), each["status"] == "delivered"))[:1]
    doing, leaving = [], []
    for each in receipt["deliveries"]:
        if each in meant and each["status"] != "delivered":
            doing.append(Named(each["consumer"], each["id"], "acked by hand, and sent no more"))
        else:
            said = "has acked" if each["status"] == "delivered" else "not meant"
            leaving.append(Named(each["consumer"], each["id"], said))
    plan = _plan(doing, leaving)
    title = "Ack" if consumer is None else f"Ack for {consumer}"
    return _ask(visit, receipt, consumer, title=title, action="ack", button="Ack", plan=plan)


async def ack(visit: Visit) -> Response:
    """Ack it."""
    receipt_id = visit.request.path_params["id"]
    await visit.api.post(f"{path_of(receipt_id)}/acks", {"delivery_id": visit.form.text("delivery_id")})
    return visit.say(receipt_url(receipt_id), "acked")


def _ask(
    visit: Visit,
    receipt: Json,
    consumer: str | None,
    *,
    title: str,
    action: str,
    button: str,
    plan: Plan,
    until: str = "",
) -> Response:
    url = receipt_url(receipt["receipt_id"])
    return visit.page(
        "receipt_action.html",
        title=title,
        receipt=receipt,
        url=url,
        form_url=f"{url}/{action}",
        action=action,
        consumer=consumer or "",
        button=button,
        plan=plan,
        until=until,
        is_unrouted=not receipt["deliveries"] and (action == "redrive" or receipt["state"] == "open"),
        once=new_token(visit.deps),
    )


async def _asked(visit: Visit) -> tuple[Json, str | None]:
    """The receipt, and which of its consumers is meant. Raises `Refused`."""
    receipt, consumer = await _receipt(visit), visit.query("consumer")
    require_consumer(receipt, consumer)
    return receipt, consumer


async def _receipt(visit: Visit) -> Json:
    receipt: Json = await visit.api.get(path_of(visit.request.path_params["id"]))
    return receipt


def _once(visit: Visit) -> str:
    """The name under which a form has something done, which it was made with."""
    return quote(visit.form.text("once")[:100], safe="") or new_token(visit.deps)


_ACTIONS = (("redrive", ask_redrive, redrive), ("discard", ask_discard, discard), ("ack", ask_ack, ack))


def _routes() -> Iterator[Route]:
    for name, ask, do in _ACTIONS:
        yield Route(f"{PATH}/{name}", visited(ask, "consumer"), methods=["GET"])
        yield Route(f"{PATH}/{name}", visited(do), methods=["POST"])


routes = list(_routes())
