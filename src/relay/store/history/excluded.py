"""Read the current settings of the endpoints that have no delivery of an event."""

from __future__ import annotations

from typing import NamedTuple
from uuid import UUID

from relay.domain.events.routing import Rule, matching_patterns
from relay.store.db.database import Database
from relay.store.history.receipts import ReceiptView
from relay.store.journal.routing_rules import read_rule


class ExcludedEndpoint(NamedTuple):
    """An endpoint that has no delivery of an event.

    Attributes:
        rule: Its current subscription: the event types, filter, channels and source.
        is_skipping: Whether it is disabled, and skips events meanwhile.
        is_newer: Whether it was created after the event.
        is_changed: Whether its settings or state changed after the event.
    """

    rule: Rule
    is_skipping: bool
    is_newer: bool
    is_changed: bool


class ExcludedEndpoints:
    """Lists the endpoints of an event's tenant that did not get it."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def of(
        self, receipt: ReceiptView, *, name: str | None, endpoint_id: UUID | None, limit: int
    ) -> tuple[list[ExcludedEndpoint], int]:
        """Return up to `limit` endpoints that did not get the event, nearest misses first, and their total number.

        If `name` is given, return only the endpoint that has that name, or whose ID is `endpoint_id`.
        """
        rows = await self._database.fetch(
            "excluded_endpoints",
            receipt.tenant,
            [delivery.endpoint_id for delivery in receipt.deliveries],
            receipt.committed_at,
            list(matching_patterns(receipt.type)),
            receipt.source,
            name,
            endpoint_id,
            limit,
        )
        endpoints = []
        for row in rows:
            conditions = tuple(row["event_types"]), row["filter"], row["channels"], row["source"]
            rule = read_rule(row["id"], row["name"], receipt.tenant, *conditions)
            endpoints.append(ExcludedEndpoint(rule, row["is_skipping"], row["is_newer"], row["is_changed"]))
        return endpoints, rows[0]["total"] if rows else 0
