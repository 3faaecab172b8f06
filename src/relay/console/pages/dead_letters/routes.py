"""List dead letters, both individually and grouped by endpoint and reason."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from starlette.responses import Response
from starlette.routing import Route

from relay.console.catalog import event_type_names
from relay.console.lists import FROM, ListRequest, PageLinks, filter_errors
from relay.console.requests import SCOPE, PageVisit, page_endpoint
from relay.domain.auth.tenants import ALL_TENANTS
from relay.domain.delivery.lifecycle import DeadReason
from relay.services.dead_letters.models import DeadGroupShown, DeadLetterPage, DeadLetterQuery, DeadLetterShown
from relay.services.dead_letters.service import group_dead_letters, list_dead_letters
from relay.services.fields import PageQuery
from relay.services.search import label_tenants
from relay.web.problems import ProblemError

PATH = "/console/dead-letters"
ALL_CUSTOMERS = "/console/customers/dead-letters"
REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"
FIELDS = ("consumer", "reason", "type", "since", "until", "receipt_id")
TIME_FIELDS = ("since", "until")

PAGE_SIZE = 50
MAX_GROUPS = 50

REASONS: Mapping[str, str] = {
    DeadReason.EXHAUSTED: "all attempts failed, or the acknowledgment never arrived",
    DeadReason.PERMANENT_FAILURE: "the endpoint rejected the event or cannot carry it",
    DeadReason.REFUSED: "the egress policy blocks the endpoint's address",
    DeadReason.NO_ROUTE: "no endpoint was subscribed to the event type",
    DeadReason.TRANSFORMATION_FAILED: "the endpoint's transformation failed",
    DeadReason.TOO_LARGE: "the payload is too large to send",
    DeadReason.ENDPOINT_REMOVED: "the endpoint was removed before delivery",
    DeadReason.ENDPOINT_DISABLED: "the endpoint was disabled and skips its deliveries",
    DeadReason.TOO_OLD: "the delivery exceeded the endpoint's maximum age",
    DeadReason.EVENT_MISSING: "the event is missing from the journal",
    DeadReason.ERASED: "the payload was erased",
    DeadReason.INTERNAL_ERROR: "a lasting error in Relay or on its host prevented delivery",
}

_REASON_CHOICES = (("", "any"), *((reason.value, reason.value) for reason in DeadReason))
_GROUPS = "groups"
_MAX_CURSOR_CHARACTERS = 300


@dataclass(frozen=True, slots=True)
class DeadLetterGroup:
    """A summary of the dead letters with the same endpoint and reason. `more` is true if `count` was capped."""

    consumer: str | None
    reason: str
    meaning: str
    count: int
    more: bool
    is_removed: bool
    oldest_at: str
    newest_at: str
    listing: ListRequest


@dataclass(frozen=True, slots=True)
class DeadLetterRow:
    """A row in the list of dead letters."""

    letter: DeadLetterShown
    meaning: str
    can_be_redriven: bool
    listing: ListRequest


def merge_groups(listed: Iterable[DeadGroupShown]) -> list[DeadLetterGroup]:
    """Combine dead-letter counts that have the same endpoint name and reason, and sort them newest first."""
    found: dict[tuple[str | None, str], DeadLetterGroup] = {}
    for each in listed:
        key = (each.consumer, each.reason)
        previous = found.get(key)
        found[key] = DeadLetterGroup(
            consumer=each.consumer,
            reason=each.reason,
            meaning=REASONS[each.reason],
            count=each.count + (previous.count if previous else 0),
            more=each.more or (previous is not None and previous.more),
            is_removed=each.removed and (previous is None or previous.is_removed),
            oldest_at=min(each.oldest_at, previous.oldest_at) if previous else each.oldest_at,
            newest_at=max(each.newest_at, previous.newest_at) if previous else each.newest_at,
            listing=ListRequest(PATH, {"consumer": each.consumer or "", "reason": each.reason}),
        )
    return sorted(found.values(), key=lambda group: group.newest_at, reverse=True)


def dead_letter_row(letter: DeadLetterShown) -> DeadLetterRow:
    receipt_filter = {"receipt_id": letter.receipt_id, "consumer": letter.consumer or ""}
    return DeadLetterRow(
        letter=letter,
        meaning=REASONS[letter.reason],
        can_be_redriven=letter.reason != DeadReason.ENDPOINT_REMOVED,
        listing=ListRequest(PATH, {**receipt_filter, "reason": letter.reason}),
    )


async def show_dead_letters(visit: PageVisit) -> Response:
    """Show the tenant's dead letters. If no filter is set, show their counts by endpoint and reason first.

    An organization starts with those of all customers. A filter selects its own, as it does for a bulk action.
    """
    listing = ListRequest.read(PATH, visit.request.query_params, FIELDS, time_fields=TIME_FIELDS)
    group_cursor = (visit.query(_GROUPS) or "")[:_MAX_CURSOR_CHARACTERS]
    if visit.spans_customers and not (listing.given or listing.cursors or group_cursor):
        return await show_all_customers(visit)
    pages = replace(listing, fields={**listing.fields, SCOPE: "own" if visit.caller.is_organization else ""})
    groups: list[DeadLetterGroup] = []
    next_cursor, letters, links = None, [], PageLinks()
    errors: dict[str, str] = {}
    try:
        if not listing.given and not listing.cursors:
            page = await group_dead_letters(visit.client, PageQuery(limit=MAX_GROUPS, cursor=group_cursor or None))
            groups, next_cursor = merge_groups(page.data), page.next_cursor
        result = await list_dead_letters(visit.client, listing.params(DeadLetterQuery, limit=PAGE_SIZE))
    except ProblemError as rejection:
        errors = filter_errors(rejection, FIELDS)
    else:
        letters, links = [dead_letter_row(each) for each in result.data], pages.links(result.next_cursor)
    return visit.page(
        "dead_letters/list.html",
        status=400 if errors else 200,
        title="Dead letters",
        listing=listing,
        errors=errors,
        refresh=pages.url(pages.cursors),
        groups=groups,
        more_groups=None if next_cursor is None else listing.url(**{_GROUPS: next_cursor}),
        first_groups=pages.url() if group_cursor else None,
        letters=letters,
        links=links,
        reasons=_REASON_CHOICES,
        event_types=await event_type_names(visit),
        redrive=REDRIVE,
        discard=DISCARD,
    )


async def show_all_customers(visit: PageVisit) -> Response:
    """Show the dead letters of an organization and its customers. Each row's actions lead to its tenant."""
    listing = ListRequest.read(ALL_CUSTOMERS, visit.request.query_params, FIELDS, time_fields=TIME_FIELDS)
    client = visit.organization_client if visit.caller.is_organization else visit.own_client
    result, errors = DeadLetterPage(data=[], next_cursor=None), {}
    try:
        result = await list_dead_letters(client, listing.params(DeadLetterQuery, limit=PAGE_SIZE, tenant=ALL_TENANTS))
    except ProblemError as rejection:
        errors = filter_errors(rejection, FIELDS)
    return visit.page(
        "dead_letters/all_customers.html",
        status=400 if errors else 200,
        title="Dead letters",
        listing=listing,
        errors=errors,
        letters=[dead_letter_row(each) for each in result.data],
        labels=await label_tenants(client, {each.tenant for each in result.data}),
        links=listing.links(result.next_cursor),
        reasons=_REASON_CHOICES,
        event_types=await event_type_names(visit),
        redrive=REDRIVE,
        discard=DISCARD,
    )


routes = [
    Route(PATH, page_endpoint(show_dead_letters, *FIELDS, _GROUPS, SCOPE, FROM), methods=["GET"]),
    Route(ALL_CUSTOMERS, page_endpoint(show_all_customers, *FIELDS, FROM), methods=["GET"]),
]
