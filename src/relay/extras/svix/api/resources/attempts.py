"""Serve Svix's operations that list attempts, relate messages (events) to endpoints, and resend a message."""

from collections.abc import Iterable
from dataclasses import replace
from enum import IntEnum
from typing import Any
from uuid import UUID

from relay.domain.auth.credentials import Scope
from relay.domain.egress.masking import mask_echoes, mask_tokens
from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.credentials import masked_url
from relay.domain.svix import ids
from relay.extras.svix.api import responses
from relay.extras.svix.api.errors import error
from relay.extras.svix.api.history import HistoryQuery, Listing, id_time, message_out
from relay.extras.svix.api.models import Identifier
from relay.extras.svix.api.paging import ListQuery
from relay.extras.svix.api.resources.endpoints import ENDPOINT, PULL_URL, endpoint_out, find_required, path_endpoint
from relay.extras.svix.api.resources.messages import find_message
from relay.extras.svix.api.routing import NO_CONTENT, Request, Router, respond
from relay.extras.svix.services import messages
from relay.extras.svix.services.endpoints import find_endpoint
from relay.services.context import Client
from relay.services.dead_letters.redrive import resend_event
from relay.services.parsing import not_found
from relay.services.receipts.service import get_receipt
from relay.store.db.paging import Page
from relay.store.svix.attempts import Attempt, AttemptedEndpoint, AttemptFilter
from relay.store.svix.messages import Message, Selection
from relay.web.errors import ErrorCode, ProblemError
from relay.web.responses import HttpResponse

router = Router()


class Status(IntEnum):
    """Svix's statuses. An attempt is a success or a failure, and a message that awaits a retry is `SENDING`."""

    SUCCESS = 0
    PENDING = 1
    FAIL = 2
    SENDING = 3
    CANCELED = 4

    def fields(self) -> dict[str, Any]:
        return {"status": self.value, "statusText": self.name.lower()}


class _StatusClass(IntEnum):
    NO_RESPONSE = 0
    INFORMATIONAL = 100
    SUCCESS = 200
    REDIRECT = 300
    CLIENT_ERROR = 400
    SERVER_ERROR = 500


_DELIVERY_STATUSES = {
    "delivered": Status.SUCCESS,
    "canceled": Status.CANCELED,
    "dead": Status.FAIL,
    "pending": Status.SENDING,
    "in_flight": Status.SENDING,
}


class _StatusQuery(HistoryQuery):
    status: Status | None = None


class _AttemptQuery(_StatusQuery):
    status_code_class: _StatusClass | None = None
    endpoint_id: Identifier | None = None


@router.operation("GET /app/{app}/attempt/endpoint/{endpoint}", portal=True)
@router.describe(responses.AttemptList, query=_AttemptQuery)
async def list_by_endpoint(request: Request) -> HttpResponse:
    query = request.query(_AttemptQuery)
    client, endpoint = await path_endpoint(request)
    return await _list_attempts(client, request, query, AttemptFilter(endpoint=endpoint.id))


@router.operation("GET /app/{app}/attempt/msg/{msg}", portal=True)
@router.operation("GET /app/{app}/msg/{msg}/attempt", portal=True)
@router.operation("GET /app/{app}/msg/{msg}/endpoint/{endpoint}/attempt", portal=True)
@router.describe(responses.AttemptList, query=_AttemptQuery)
async def list_by_message(request: Request) -> HttpResponse:
    query = request.query(_AttemptQuery)
    client = await request.application()
    message = await find_message(client, request)
    endpoint = request.path.get("endpoint", query.endpoint_id)
    endpoint_id = None if endpoint is None else (await find_required(client, endpoint)).id
    return await _list_attempts(client, request, query, AttemptFilter(message.id, endpoint_id))


@router.operation(f"GET {ENDPOINT}/msg", portal=True)
@router.describe(responses.AttemptedMessageList, query=_StatusQuery)
async def list_attempted_messages(request: Request) -> HttpResponse:
    query = request.query(_StatusQuery)
    listing = Listing.of(request, query, ids.MESSAGE)
    client, endpoint = await path_endpoint(request)
    statuses = [name for name, status in _DELIVERY_STATUSES.items() if query.status in (None, status)]
    found = await messages.list_messages(
        client, listing.selection, with_payload=query.with_content, endpoint=endpoint.id, statuses=statuses
    )
    return listing.respond(found, _attempted_message_out)


@router.operation("GET /app/{app}/msg/{msg}/endpoint", portal=True)
@router.describe(responses.AttemptedEndpointList, query=ListQuery)
async def list_attempted_endpoints(request: Request) -> HttpResponse:
    page = request.query(ListQuery).page(ids.ENDPOINT, ascending=True)
    client = await request.application()
    message = await find_message(client, request)
    selection = Selection(page.fetch_limit, is_ascending=page.ascending)
    if page.start is not None:
        # An ID that was imported from Svix may not decode, and then needs a lookup.
        start = ids.decode(ids.ENDPOINT, page.start) or (await find_required(client, page.start)).id
        selection = replace(selection, low=start) if page.ascending else replace(selection, high=start)
    results = await messages.list_attempted_endpoints(client, message.id, selection)
    endpoints = await _find_endpoints(client, (result.endpoint_id for result in results))
    entries = []
    for result in results:
        endpoint = endpoints[result.endpoint_id]
        if endpoint is not None:
            entries.append(endpoint_out(endpoint) | _progress(result))
    return respond(page.envelope(entries))


@router.operation("GET /app/{app}/msg/{msg}/attempt/{attempt}", portal=True)
@router.describe(responses.AttemptOut)
async def get_attempt(request: Request) -> HttpResponse:
    client = await request.application()
    attempt = await messages.get_attempt(client, (await find_message(client, request)).id, _attempt_id(request))
    endpoints = await _find_endpoints(client, [attempt.endpoint_id])
    return respond(_attempt_out(attempt, endpoints[attempt.endpoint_id], with_content=True))


@router.operation("DELETE /app/{app}/msg/{msg}/attempt/{attempt}/content")
@router.describe()
async def expunge_attempt_content(request: Request) -> HttpResponse:
    client = await request.application()
    await messages.erase_response(client, (await find_message(client, request)).id, _attempt_id(request))
    return NO_CONTENT


@router.operation("POST /app/{app}/msg/{msg}/endpoint/{endpoint}/resend", Scope.ADMIN, Scope.SUPPORT, portal=True)
@router.describe(responses.EmptyOut, 202)
async def resend(request: Request) -> HttpResponse:
    client, endpoint = await path_endpoint(request)
    message = await find_message(client, request)
    try:
        await resend_event(client, message.id, endpoint.id)
    except ProblemError as failure:
        if failure.problem.code is not ErrorCode.NOT_REDRIVABLE:
            raise
        if (await get_receipt(client, message.id)).canceled_at:
            raise error(409, "The message cannot be resent, because it was canceled.", "conflict") from None
        raise error(400, "The message cannot be resent, because its payload was erased.", "missing_payload") from None
    return respond({}, 202)


async def _list_attempts(client: Client, request: Request, query: _AttemptQuery, wanted: AttemptFilter) -> HttpResponse:
    listing = Listing.of(request, query, ids.ATTEMPT)
    found: Page[Attempt, UUID] = Page((), None)
    if query.status in (None, Status.SUCCESS, Status.FAIL):  # No attempt has any other status.
        is_success = None if query.status is None else query.status is Status.SUCCESS
        wanted = replace(wanted, is_success=is_success, status_class=query.status_code_class)
        found = await messages.list_attempts(client, listing.selection, wanted)
    endpoints = await _find_endpoints(client, (attempt.endpoint_id for attempt in found.items))
    return listing.respond(
        found, lambda attempt: _attempt_out(attempt, endpoints[attempt.endpoint_id], with_content=query.with_content)
    )


async def _find_endpoints(client: Client, endpoint_ids: Iterable[UUID]) -> dict[UUID, Endpoint | None]:
    """Look endpoints up by their IDs. A removed endpoint is None."""
    return {
        endpoint_id: await find_endpoint(client, ids.encode(ids.ENDPOINT, endpoint_id))
        for endpoint_id in set(endpoint_ids)
    }


def _attempt_id(request: Request) -> UUID:
    attempt_id = ids.decode(ids.ATTEMPT, request.path["attempt"])
    if attempt_id is None:
        raise not_found("attempt")
    return attempt_id


def _outcome(is_success: bool) -> dict[str, Any]:
    return (Status.SUCCESS if is_success else Status.FAIL).fields()


def _progress(result: AttemptedEndpoint) -> dict[str, Any]:
    """Return the status and `nextAttempt`. Svix's clients read a failure without that time as final."""
    has_untimed_retry = result.is_open and not result.is_success and result.next_attempt is None
    status = Status.SENDING.fields() if has_untimed_retry else _outcome(result.is_success)
    return status | {"nextAttempt": result.next_attempt}


def _attempted_message_out(message: Message) -> dict[str, Any]:
    assert message.status is not None, "the message was listed by its delivery"
    next_attempt = {} if message.next_attempt is None else {"nextAttempt": message.next_attempt}
    return message_out(message) | _DELIVERY_STATUSES[message.status].fields() | next_attempt


def _response(attempt: Attempt, *, with_content: bool) -> str:
    """Return the text of the endpoint's response, or a placeholder without `with_content`.

    The placeholder marks an attempt that was not sent. Without a status code, it would otherwise look like a timeout.
    """
    text = attempt.response or ""
    if with_content:
        return mask_echoes(text, attempt.display_url or "")
    is_unsent = attempt.status_code is None and not attempt.is_success and text.startswith("not sent")
    return '{"error":"not sent"}' if is_unsent else "{}"


def _attempt_out(attempt: Attempt, endpoint: Endpoint | None, *, with_content: bool) -> dict[str, Any]:
    # An attempt stores a masked URL. If the endpoint still has that URL, show as much of it as the caller may see.
    url = mask_tokens(attempt.display_url or "")
    if endpoint is not None and url in ("", masked_url(endpoint.config)):
        url = endpoint.config.url or PULL_URL
    imported_id = endpoint.config.svix_id if endpoint else None
    return {
        "id": ids.encode(ids.ATTEMPT, attempt.id),
        "msgId": ids.encode(ids.MESSAGE, attempt.receipt_id),
        "endpointId": imported_id or ids.encode(ids.ENDPOINT, attempt.endpoint_id),
        "url": url,
        "response": _response(attempt, with_content=with_content),
        "responseStatusCode": attempt.status_code or 0,
        "responseDurationMs": round(attempt.total_ms or 0),
        **_outcome(attempt.is_success),
        "triggerType": int(attempt.is_manual),  # In Svix, 0 is scheduled and 1 is manual.
        "timestamp": id_time(attempt.id),
    }
