"""Read the current settings of the endpoints that have no delivery of an event."""

from datetime import datetime
from typing import NamedTuple
from uuid import UUID

import asyncpg

from relay.domain.events.routing import Rule, matching_patterns
from relay.store.db.database import Database
from relay.store.journal.routing_rules import read_rule
from relay.store.receipts.receipts import ReceiptView


class ExcludedEndpoint(NamedTuple):
    """An endpoint that has no delivery of an event.

    Attributes:
        rule: Its current subscription: the event types, filter, channels and source.
        is_skipping: Whether it is disabled, and skips events meanwhile.
        skipping_periods: The start and end of the latest periods in which it did so.
        updated_at: When its settings or state last changed.
    """

    rule: Rule
    is_skipping: bool
    skipping_periods: list[tuple[datetime, datetime]]
    created_at: datetime
    updated_at: datetime

    def was_skipping(self, at: datetime) -> bool:
        return any(start <= at <= end for start, end in self.skipping_periods)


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
        return [_read_endpoint(receipt.tenant, row) for row in rows], rows[0]["total"] if rows else 0

    async def of_unsent(self, tenant: str, before: datetime, limit: int) -> list[ExcludedEndpoint]:
        """Return up to `limit` of a tenant's endpoints. Those that were created after `before` come last."""
        rows = await self._database.fetch("excluded_endpoints", tenant, [], before, [], "", None, None, limit)
        return [_read_endpoint(tenant, row) for row in rows]


def _read_endpoint(tenant: str, row: asyncpg.Record) -> ExcludedEndpoint:
    conditions = tuple(row["event_types"]), row["filter"], row["channels"], row["source"], row["wildcard_sources"]
    rule = read_rule(row["id"], row["name"], tenant, *conditions)
    periods = [(each.lower, each.upper) for each in row["skipping_periods"]]
    return ExcludedEndpoint(rule, row["is_skipping"], periods, row["created_at"], row["updated_at"])
