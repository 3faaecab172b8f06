"""Append operational events, which Relay itself publishes about endpoints and deliveries.

Each is written in the transaction of its cause. Appending locks the position counter of a journal partition, so it must
be the last step of its transaction.
"""

import json
from collections.abc import Sequence
from uuid import UUID

from relay.domain.events.operational import OperationalType
from relay.store.db.calls import Connection, on
from relay.store.db.shared_transaction import run_last


async def append_endpoint_event(
    connection: Connection, event_type: OperationalType, endpoint_id: UUID, **fields: object
) -> None:
    """Append an event about an endpoint, if any endpoint subscribes to it. `fields` are added to the payload."""
    await run_last(connection, "append_endpoint_event", event_type, endpoint_id, json.dumps(fields))


async def append_exhausted_events(
    connection: Connection, endpoints: Sequence[UUID], deliveries: Sequence[UUID]
) -> None:
    """Append `relay.delivery.exhausted` for each delivery, if any endpoint subscribes to that event.

    `endpoints` holds each delivery's endpoint, in the same order.
    """
    await on(connection).execute("append_exhausted_events", endpoints, deliveries)
