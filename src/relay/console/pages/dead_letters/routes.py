"""List dead letters, both individually and grouped by endpoint and reason."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.requests import Visit, visited
from relay.domain.delivery.lifecycle import DeadReason
from relay.services.dead_letters.models import DeadGroupShown, DeadLetterQuery, DeadLetterShown
from relay.services.dead_letters.service import group_dead_letters, list_dead_letters
from relay.services.fields import PageQuery
from relay.web.problems import Refused

PATH = "/console/dead-letters"
REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"
FIELDS = ("consumer", "reason", "type", "since", "until", "receipt_id")
MOMENTS = ("since", "until")

PAGE = 50
MOST_GROUPS = 50

REASONS: Mapping[str, str] = {
    DeadReason.EXHAUSTED: "all attempts failed, or the acknowledgment never arrived",
    DeadReason.PERMANENT_FAILURE: "the endpoint returned an error that is not retryable",
    DeadReason.REFUSED: "the egress policy blocks the endpoint's address",
    DeadReason.NO_ROUTE: "no endpoint was subscribed to the event type",
    DeadReason.TOO_LARGE: "the payload is too large to send",
    DeadReason.ENDPOINT_REMOVED: "the endpoint was removed before delivery",
}

_GROUPS = "groups"
_LONGEST = 300


@dataclass(frozen=True, slots=True)
class Group:
    """The dead letters of one endpoint and reason. `more` means that `count` was capped."""

    consumer: str | None
    reason: str
    meaning: str
    count: int
    more: bool
    is_removed: bool
    oldest_at: str
    newest_at: str
    listing: Asked


@dataclass(frozen=True, slots=True)
class Letter:
    """A row in the list of dead letters."""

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
    listing: Asked


def groups_of(listed: Iterable[DeadGroupShown]) -> list[Group]:
    """Merge the groups that share an endpoint name and reason, and sort them newest first."""
    found: dict[tuple[str | None, str], Group] = {}
    for each in listed:
        key = (each.consumer, each.reason)
        before = found.get(key)
        found[key] = Group(
            consumer=each.consumer,
            reason=each.reason,
            meaning=REASONS[each.reason],
            count=each.count + (before.count if before else 0),
            more=each.more or (before is not None and before.more),
            is_removed=each.removed and (before is None or before.is_removed),
            oldest_at=min(each.oldest_at, before.oldest_at) if before else each.oldest_at,
            newest_at=max(each.newest_at, before.newest_at) if before else each.newest_at,
            listing=Asked(PATH, {"consumer": each.consumer or "", "reason": each.reason}),
        )
    return sorted(found.values(), key=lambda group: group.newest_at, reverse=True)


def letter_of(letter: DeadLetterShown) -> Letter:
    """Build a row whose action links select only this dead letter."""
    one = {"receipt_id": letter.receipt_id, "consumer": letter.consumer or ""}
    return Letter(
        dead_at=letter.dead_at,
        type=letter.type,
        consumer=letter.consumer,
        reason=letter.reason,
        meaning=REASONS[letter.reason],
        boundary=letter.boundary,
        last_error=letter.last_error,
        attempts=letter.attempts,
        receipt_id=letter.receipt_id,
        can_be_redriven=letter.reason != DeadReason.ENDPOINT_REMOVED,
        listing=Asked(PATH, {**one, "reason": letter.reason}),
    )


async def show_dead_letters(visit: Visit) -> Response:
    """Show the list, preceded by the groups if no filter is set."""
    listing = Asked.read(PATH, visit.request.query_params, FIELDS, moments=MOMENTS)
    at_group = (visit.query(_GROUPS) or "")[:_LONGEST]
    groups: list[Group] = []
    following, letters, links = None, [], Ways()
    errors: dict[str, str] = {}
    try:
        if not listing.given and not listing.cursors:
            page = await group_dead_letters(visit.client, PageQuery(limit=MOST_GROUPS, cursor=at_group or None))
            groups, following = groups_of(page.data), page.next_cursor
        answer = await list_dead_letters(visit.client, listing.params(DeadLetterQuery, limit=PAGE))
    except Refused as refused:
        errors = wrong_fields(refused, FIELDS)
    else:
        letters, links = [letter_of(each) for each in answer.data], listing.links(answer.next_cursor)
    return visit.page(
        "dead_letters/list.html",
        status=400 if errors else 200,
        title="Dead letters",
        listing=listing,
        errors=errors,
        groups=groups,
        more_groups=None if following is None else listing.url(**{_GROUPS: following}),
        first_groups=listing.url() if at_group else None,
        letters=letters,
        links=links,
        reasons=[("", "any"), *((reason.value, reason.value) for reason in DeadReason)],
        redrive=REDRIVE,
        discard=DISCARD,
        rendered_at=visit.deps.ambient.now().isoformat(),
    )


routes = [Route(PATH, visited(show_dead_letters, *FIELDS, _GROUPS, FROM), methods=["GET"])]
