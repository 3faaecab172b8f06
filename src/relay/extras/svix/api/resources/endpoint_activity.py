"""An endpoint's statistics and example messages."""

from datetime import timedelta

from pydantic import NonNegativeInt

from relay.domain import ids as relay_ids
from relay.domain.auth.credentials import Scope
from relay.domain.svix import ids
from relay.extras.svix.api import responses
from relay.extras.svix.api.errors import error
from relay.extras.svix.api.models import Body, Identifier, Query, Timestamp
from relay.extras.svix.api.resources.endpoints import ENDPOINT, path_endpoint
from relay.extras.svix.api.routing import Request, Router, respond
from relay.extras.svix.services import endpoints
from relay.web.responses import HttpResponse

STATS_PERIOD = timedelta(days=28)

CLOCK_TOLERANCE = timedelta(minutes=5)
"""How far a requested period can exceed the maximum, because a client computes it with its own clock."""

router = Router()


class _StatsQuery(Query):
    since: Timestamp | None = None
    until: Timestamp | None = None


class _ExampleIn(Body):
    event_type: Identifier
    example_index: NonNegativeInt | None = None


@router.operation(f"GET {ENDPOINT}/stats", portal=True)
@router.describe(responses.StatsOut, query=_StatsQuery)
async def get_stats(request: Request) -> HttpResponse:
    period = request.query(_StatsQuery)
    client, endpoint = await path_endpoint(request)
    now = client.deps.runtime.now()
    until = max(period.until or now, relay_ids.EPOCH)
    since = period.since or until - STATS_PERIOD
    if until > now:
        raise error(400, "`until` cannot be in the future.", "invalid_range")
    if until - since > STATS_PERIOD + CLOCK_TOLERANCE:
        raise error(400, f"`since` can be at most {STATS_PERIOD.days} days before `until`.", "invalid_range")
    return respond(await endpoints.count_attempts(client, endpoint.id, since, until))


@router.operation(f"POST {ENDPOINT}/send-example", Scope.ADMIN, Scope.SUPPORT)
@router.describe(responses.MessageOut, 200, 202, body=_ExampleIn)
async def send_example(request: Request) -> HttpResponse:
    """Send an event type's example to the endpoint. Like Svix, this leaves the payload out of the response."""
    given = await request.json(_ExampleIn)
    event_type = given.event_type
    client, endpoint = await path_endpoint(request)
    accepted = await endpoints.send_example(client, endpoint.id, event_type, given.example_index or 0)
    if accepted is None:
        raise error(400, "The event type has no such example. Add it to its schema's `examples`.", "invalid_scheme")
    return respond(
        {
            "id": ids.encode(ids.MESSAGE, relay_ids.parse(relay_ids.RECEIPT, accepted.receipt_id)),
            "eventId": None,
            "eventType": event_type,
            "payload": {},
            "channels": None,
            "timestamp": accepted.received_at,
        },
        202 if request.is_from_sdk_1 else 200,
    )
