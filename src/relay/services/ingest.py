"""Publish events from Python code and send test events. The HTTP ingest routes are in `relay.gateway`."""

from __future__ import annotations

from uuid import UUID

import msgspec

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.services.context import Context, command
from relay.services.endpoints.service import load_endpoint
from relay.services.fields import Idempotent
from relay.services.publisher import EventAccepted, NewEvent

TEST_EVENT_TYPE = "relay.test"


@command(Scope.INGEST, confirms_itself=True)
async def publish(ctx: Context, event: NewEvent) -> Idempotent[EventAccepted]:
    return await ctx.deps.publisher.publish(ctx.caller, event)


@command()
async def send_test_event(ctx: Context, endpoint_id: UUID) -> Idempotent[EventAccepted]:
    """Send a test event to one endpoint, regardless of its subscriptions."""
    endpoint = await load_endpoint(ctx, endpoint_id)
    payload = {
        "type": TEST_EVENT_TYPE,
        "endpoint_id": ids.write(ids.ENDPOINT, endpoint.id),
        "consumer": endpoint.config.name,
        "message": "A test event, sent on demand to this endpoint alone.",
    }
    event = NewEvent(TEST_EVENT_TYPE, msgspec.json.encode(payload))
    return await ctx.deps.publisher.publish_to(ctx.caller, event, endpoint.id)
