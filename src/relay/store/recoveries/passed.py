"""Match the events that *passed* an endpoint: they arrived while it was turned off, and so have no delivery."""

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple
from uuid import UUID

import asyncpg

from relay.domain.events.routing import TEST_EVENT_TYPE, Rule, matching_patterns
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.replays.sender import endpoint_rule, match_page

_MAX_ENDPOINTS = 20


class PassedEndpoint(NamedTuple):
    """An endpoint that an event passed. It is recoverable unless it must first be resumed."""

    id: UUID
    name: str
    is_recoverable: bool
    is_dismissed: bool


def is_replayable(event_type: str) -> bool:
    return event_type != TEST_EVENT_TYPE


async def match_passed(connection: Connection, rule: Rule, page: Sequence[asyncpg.Record]) -> tuple[list[UUID], int]:
    """Match a page as `EventSender.match` does, but only the events that passed and were not dismissed."""
    rows = await on(connection).fetch("undismissed_passed_events", rule.endpoint_id, [row[0] for row in page])
    passed = {row["id"] for row in rows}
    candidates = [(receipt, event_type if receipt in passed else None) for receipt, event_type, *_ in page]
    any_channel = replace(rule, channels=None)  # The statement has compared the channels.
    return await match_page(connection, any_channel, candidates, is_replayable, checks_source=False)


async def find_passed_endpoints(
    database: Database, tenant: str, receipt: UUID, event_type: str, *, reached: Sequence[UUID]
) -> list[PassedEndpoint]:
    """Return the first endpoints that an event passed, although they subscribe to it. `reached` have a delivery."""
    patterns = list(matching_patterns(event_type))
    passed = []
    async with database.connection() as connection:
        rows = await on(connection).fetch(
            "endpoints_that_event_passed", tenant, receipt, patterns, reached, _MAX_ENDPOINTS
        )
        for row in rows:
            rule = replace(endpoint_rule(row), channels=None)
            page, has_source = [(receipt, event_type)], rule.source is not None
            matched, _ = await match_page(connection, rule, page, is_replayable, checks_source=has_source)
            if matched:
                passed.append(
                    PassedEndpoint(row["endpoint_id"], row["name"], row["is_recoverable"], row["is_dismissed"])
                )
    return passed
