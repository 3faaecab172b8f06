"""The list of dead letters, and their groups.

Owns the routes. A place in the list is an instant and an id, for many die at the same moment. Invariant: a bulk call
and the list mean the same by one filter.
"""

from __future__ import annotations

from typing import Annotated
from uuid import UUID

from fastapi import APIRouter, Depends, Query

from relay.api.deps import Deps, Tenant
from relay.api.filters import (
    CONSUMER,
    TYPE,
    Consumer,
    Instant,
    ReceiptGiven,
    TypePattern,
    known_consumer,
    receipt_given,
)
from relay.api.openapi.document import operation_id
from relay.api.openapi.problems import LISTED, problems
from relay.api.requests import Cursor, Limit, only_known_parameters
from relay.api.v1.dead_letters.models import (
    OF_RECEIPT,
    SINCE,
    UNTIL,
    DeadGroupPage,
    DeadGroupShown,
    DeadLetterPage,
    DeadLetterShown,
)
from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.events.receipt import Boundary
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.listing import DEAD_NEWEST, FIRST_GROUP, DeadGroup, DeadLetter, DeadPlace, GroupPlace
from relay.web import paging, timestamps

router = APIRouter(prefix="/v1", tags=["receipts"], generate_unique_id_function=operation_id)

BY_DEATH = paging.by_instant(DeadPlace)


def listing_of(name: str, wanted: DeadLetterFilter) -> paging.Listing[DeadPlace]:
    """What cursors of that list and filter are made and read by."""
    since, until = (None if each is None else each.isoformat() for each in (wanted.since, wanted.until))
    receipt = None if wanted.receipt is None else str(wanted.receipt)
    return paging.Listing(name, BY_DEATH, (wanted.consumer, wanted.reason, wanted.type, since, until, receipt))


def _filter(
    consumer: Annotated[Consumer | None, Query(description=f"Owed to this endpoint. {CONSUMER}")] = None,
    reason: Annotated[DeadReason | None, Query(description="Dead for this reason.")] = None,
    event_type: Annotated[TypePattern | None, Query(alias="type", description=TYPE)] = None,
    since: Annotated[Instant | None, Query(description=SINCE)] = None,
    until: Annotated[Instant | None, Query(description=UNTIL)] = None,
    receipt_id: Annotated[ReceiptGiven | None, Query(description=OF_RECEIPT)] = None,
) -> DeadLetterFilter:
    receipt = receipt_given(receipt_id)
    return DeadLetterFilter(
        consumer=consumer, reason=reason, type=event_type, since=since, until=until, receipt=receipt
    )


@router.get("/dead-letters", responses=problems(*LISTED), dependencies=[Depends(only_known_parameters)])
async def list_dead_letters(
    deps: Deps,
    tenant: Tenant,
    wanted: Annotated[DeadLetterFilter, Depends(_filter)],
    limit: Limit = paging.DEFAULT_LIMIT,
    cursor: Cursor = None,
) -> DeadLetterPage:
    """List what waits for a person, newest first. An event that no endpoint wanted is in it with reason `no_route`."""
    listing = listing_of("dead letters", wanted)
    before = DEAD_NEWEST if cursor is None else listing.read_cursor(cursor)
    async with known_consumer(deps, tenant, wanted.consumer):
        page = await deps.dead_letters.list(tenant, wanted, before=before, limit=limit)
    return DeadLetterPage(
        data=[_shown(letter) for letter in page.items],
        next_cursor=None if page.next is None else listing.write_cursor(page.next),
    )


@router.get("/dead-letters/groups", responses=problems(*LISTED), dependencies=[Depends(only_known_parameters)])
async def group_dead_letters(
    deps: Deps, tenant: Tenant, limit: Limit = paging.DEFAULT_LIMIT, cursor: Cursor = None
) -> DeadGroupPage:
    """Count what waits for a person by consumer and reason, up to 10,000 in all, which the groups of a page share."""
    after = FIRST_GROUP if cursor is None else _GROUPS.read_cursor(cursor)
    page = await deps.dead_letters.groups(tenant, after=after, limit=limit)
    return DeadGroupPage(
        data=[_group(each) for each in page.groups],
        next_cursor=None if page.next is None else _GROUPS.write_cursor(page.next),
        as_of=timestamps.write(page.as_of),
    )


_REASONS = tuple(DeadReason)


def _write_place(place: GroupPlace) -> bytes:
    return bytes([_REASONS.index(DeadReason(place.reason))]) + place.endpoint.bytes


def _read_place(raw: bytes) -> GroupPlace:
    if not raw or raw[0] >= len(_REASONS):
        raise ValueError("no such place")
    return GroupPlace(UUID(bytes=raw[1:]), _REASONS[raw[0]])


_GROUPS = paging.Listing("groups of dead letters", paging.Places(_write_place, _read_place))


def _group(group: DeadGroup) -> DeadGroupShown:
    return DeadGroupShown(
        endpoint_id=ids.write(ids.ENDPOINT, group.endpoint_id) if group.endpoint_id else None,
        consumer=group.consumer,
        removed=group.is_removed,
        reason=group.reason,
        count=group.count,
        more=group.more,
        oldest_at=timestamps.write(group.oldest_at),
        newest_at=timestamps.write(group.newest_at),
    )


def _shown(letter: DeadLetter) -> DeadLetterShown:
    return DeadLetterShown(
        receipt_id=ids.write(ids.RECEIPT, letter.receipt_id),
        delivery_id=str(letter.delivery_id) if letter.delivery_id else None,
        endpoint_id=ids.write(ids.ENDPOINT, letter.endpoint_id) if letter.endpoint_id else None,
        consumer=letter.consumer,
        type=letter.type,
        event_id=letter.event_id,
        reason=letter.reason,
        boundary=Boundary.B4 if letter.was_received else Boundary.B3,
        last_error=letter.last_error,
        attempts=letter.attempts,
        display_url=letter.display_url,
        dead_at=timestamps.write(letter.dead_at),
    )
