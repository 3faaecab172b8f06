"""Dead letters: what waits for a person, by consumer and reason, and each with why it is dead.

Owns the page and what a reason is called. What is done about them is another room's. Invariant: a group leads to the
list of those that it counts, and each of these to its receipt.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.requests import Visit, visited
from relay.domain.delivery.lifecycle import DeadReason

PATH = "/console/dead-letters"
REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"
FIELDS = ("consumer", "reason", "type", "since", "until", "receipt_id")
MOMENTS = ("since", "until")

PAGE = 50
MOST_GROUPS = 50

REASONS: Mapping[str, str] = {
    DeadReason.EXHAUSTED: "its last attempt failed too, or its ack never came",
    DeadReason.PERMANENT_FAILURE: "its endpoint's answer says that trying again is no use",
    DeadReason.REFUSED: "the egress policy forbids where it would go",
    DeadReason.NO_ROUTE: "no endpoint subscribed to its type when it came",
    DeadReason.TOO_LARGE: "its payload is larger than is sent",
    DeadReason.ENDPOINT_REMOVED: "its endpoint was removed while it was owed",
}
"""What a reason means."""

_GROUPS = "groups"
_LONGEST = 300


@dataclass(frozen=True, slots=True)
class Group:
    """The dead letters of one consumer and reason. `more` says that there are more than `count`."""

    consumer: str | None
    reason: str
    meaning: str
    count: int
    more: bool
    is_removed: bool
    oldest_at: str
    newest_at: str
    asked: Asked


@dataclass(frozen=True, slots=True)
class Letter:
    """One dead letter."""

    dead_at: str
    type: str
    consumer: str | None
    reason: str
    meaning: str
    boundary: str
    last_error: str | None
    attempts: int
    receipt_id: str
    can_be_redriven: bool
    asked: Asked


def groups_of(listed: Iterable[Json]) -> list[Group]:
    """The groups of the API, those of one name taken together, the one in which something died last first."""
    found: dict[tuple[str | None, str], Group] = {}
    for each in listed:
        key = (each["consumer"], each["reason"])
        before = found.get(key)
        found[key] = Group(
            consumer=each["consumer"],
            reason=each["reason"],
            meaning=REASONS[each["reason"]],
            count=each["count"] + (before.count if before else 0),
            more=each["more"] or (before is not None and before.more),
            is_removed=each["removed"] and (before is None or before.is_removed),
            oldest_at=min(each["oldest_at"], before.oldest_at) if before else each["oldest_at"],
            newest_at=max(each["newest_at"], before.newest_at) if before else each["newest_at"],
            asked=Asked(PATH, {"consumer": each["consumer"] or "", "reason": each["reason"]}),
        )
    return sorted(found.values(), key=lambda group: group.newest_at, reverse=True)


def letter_of(letter: Json) -> Letter:
    """A dead letter of the API as a row; what is done about it alone is asked for by its receipt and consumer."""
    one = {"receipt_id": letter["receipt_id"], "consumer": letter["consumer"] or ""}
    return Letter(
        dead_at=letter["dead_at"],
        type=letter["type"],
        consumer=letter["consumer"],
        reason=letter["reason"],
        meaning=REASONS[letter["reason"]],
        boundary=letter["boundary"],
        last_error=letter["last_error"],
        attempts=letter["attempts"],
        receipt_id=letter["receipt_id"],
        can_be_redriven=letter["reason"] != DeadReason.ENDPOINT_REMOVED,
        asked=Asked(PATH, {**one, "reason": letter["reason"]}),
    )


def asked_of(visit: Visit) -> Asked:
    """The filter in the url."""
    return Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS)


async def show_dead_letters(visit: Visit) -> Response:
    """The groups, where no filter chooses among them; and the list."""
    asked = asked_of(visit)
    at_group = (visit.query(_GROUPS) or "")[:_LONGEST]
    groups: list[Group] = []
    following, letters, ways = None, [], Ways()
    wrong: dict[str, str] = {}
    try:
        if not asked.given and not asked.trail:
            page = await visit.api.get("/v1/dead-letters/groups", {"limit": str(MOST_GROUPS), "cursor": at_group})
            groups, following = groups_of(page["data"]), page["next_cursor"]
        answer = await visit.api.get("/v1/dead-letters", {**asked.query, "limit": str(PAGE)})
    except ApiRefused as refused:
        wrong = wrong_fields(refused, FIELDS)
    else:
        letters, ways = [letter_of(each) for each in answer["data"]], asked.ways(answer["next_cursor"])
    return visit.page(
        "dead_letters.html",
        status=400 if wrong else 200,
        title="Dead letters",
        asked=asked,
        wrong=wrong,
        groups=groups,
        more_groups=None if following is None else asked.url(**{_GROUPS: following}),
        first_groups=asked.url() if at_group else None,
        letters=letters,
        ways=ways,
        reasons=[("", "any"), *((reason.value, reason.value) for reason in DeadReason)],
        redrive=REDRIVE,
        discard=DISCARD,
        made_at=visit.deps.ambient.now().isoformat(),
    )


routes = [Route(PATH, visited(show_dead_letters, *FIELDS, _GROUPS, FROM), methods=["GET"])]
