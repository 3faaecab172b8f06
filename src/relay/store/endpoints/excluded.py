"""Count or cancel the undelivered events that an endpoint's subscription excludes.

Undelivered events are waiting, in flight or dead letters. Canceling takes a transaction per page, so the change that
asks for it sets the endpoint's `canceling_after`. Until the last page clears that, an endpoint that would be active is
paused with the cause `canceling`. The request cancels the first pages, and dispatchers cancel any others.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import ClassVar
from uuid import UUID

import asyncpg

from relay.domain.endpoints.config import SUBSCRIPTION_FIELDS, Endpoint, EndpointConfig, EndpointState
from relay.domain.endpoints.stops import StopCause, stop_reason
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX, Rule
from relay.domain.telemetry.events import Loop, ReceiptsClosed, TelemetryEvent
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.jobs.steps import StepResult
from relay.store.journal.routing_rules import read_rule
from relay.store.replays.sender import endpoint_rule, match_page

PAGE_SIZE = 500
MAX_COUNTED_PAGES = 20
PROMPT_PAGES = 4

SETTLE_SECONDS = 1.0
"""The time after a change in which an append that began under the old subscription may still commit."""

_START = UUID(int=0)


class StillCanceling(Exception):
    """A new subscription would alter a cancellation in progress, although its author chose to cancel nothing."""


def changes_subscription(old: EndpointConfig, new: EndpointConfig) -> bool:
    return any(getattr(old, name) != getattr(new, name) for name in SUBSCRIPTION_FIELDS)


def rule_of(endpoint: Endpoint, config: EndpointConfig) -> Rule:
    """Return the subscription that the endpoint has with `config`."""
    filter_text = None if config.filter is None else json.dumps(config.filter)
    conditions = filter_text, config.channels, config.source, config.wildcard_sources
    return read_rule(endpoint.id, config.name, endpoint.tenant, config.event_types, *conditions)


class ExcludedDeliveries:
    """The deliveries that an endpoint's new settings would not keep."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def count_too_old(self, endpoint_id: UUID, max_age_seconds: float, limit: int) -> int:
        count: int = await self._database.fetch_value("count_too_old", endpoint_id, max_age_seconds, limit)
        return count

    async def count(self, rule: Rule) -> tuple[int, bool]:
        """Return the number among the oldest undelivered events, and whether those were all of them."""
        count, after = 0, _START
        for _ in range(MAX_COUNTED_PAGES):
            async with self._database.connection() as connection:
                excluded, last = await _read_page(connection, rule, after)
            count += len(excluded)
            if last is None:
                return count, True
            after = last
        return count, False


class ExcludedCanceler:
    """The cancellations of all endpoints, which take turns. Several processes can repeat a page without harm."""

    loop = Loop.REPLAYER
    idle_ratio: ClassVar[float] = 1.0

    def __init__(self, database: Database) -> None:
        self._database = database
        self._last_endpoint = _START

    async def take_step(self) -> StepResult | None:
        """Cancel a page for the next endpoint. Return None if none is due."""
        endpoint_id = await self._database.fetch_value("next_cancellation", self._last_endpoint)
        if endpoint_id is None:
            return None
        self._last_endpoint = endpoint_id
        job = await self._database.fetch_one("read_cancellation", endpoint_id, SETTLE_SECONDS)
        return None if job is None or job["wait_seconds"] else await self._step(job)

    async def catch_up(self, endpoint_id: UUID, sleep: Callable[[float], Awaitable[None]]) -> list[TelemetryEvent]:
        """Cancel a few pages for one endpoint now, and return their telemetry."""
        events: list[TelemetryEvent] = []
        for _ in range(PROMPT_PAGES):
            job = await self._database.fetch_one("read_cancellation", endpoint_id, SETTLE_SECONDS)
            if job is None:
                break
            await sleep(job["wait_seconds"])
            events += (await self._step(job)).events
        return events

    async def _step(self, job: asyncpg.Record) -> StepResult:
        """Cancel a page's excluded deliveries, and discard those that are dead letters."""
        rule, after = endpoint_rule(job), job["canceling_after"]
        async with self._database.connection() as connection:
            excluded, last = await _read_page(connection, rule, after)
        closed: Counter[ReceiptOutcome] = Counter()
        if excluded:
            async with self._database.transaction() as connection:
                closed.update(await _cancel(connection, rule.tenant, excluded))
        await self._database.execute("advance_cancellation", rule.endpoint_id, job["revision"], after, last)
        events = tuple(ReceiptsClosed(outcome, count) for outcome, count in closed.items())
        return StepResult(len(excluded), events, has_new_deliveries=last is None, endpoint_id=rule.endpoint_id)


async def apply_choice(
    connection: Connection, locked: asyncpg.Record, *, cancels: bool | None, is_new_subscription: bool
) -> None:
    """Start a cancellation if the user chose one. `cancels` is None if Relay itself changes the endpoint."""
    if cancels:
        reason = stop_reason(EndpointState.PAUSED, StopCause.CANCELING)
        await on(connection).execute("start_cancellation", locked["tenant"], locked["id"], reason)
    elif cancels is False and is_new_subscription and locked["canceling_after"] is not None:
        raise StillCanceling


async def _read_page(connection: Connection, rule: Rule, after: UUID) -> tuple[list[UUID], UUID | None]:
    """Return a page's excluded deliveries, and the last delivery examined, or None if none follows."""
    rows = await on(connection).fetch("undelivered_events", rule.endpoint_id, after, PAGE_SIZE, EXAMPLE_SOURCE_PREFIX)
    page = [(row["receipt_id"], row["type"]) for row in rows]
    matched, examined = await match_page(connection, rule, page, bool, checks_source=rule.source is not None)
    included = set(matched)
    excluded = [row["id"] for row in rows[:examined] if row["type"] and row["receipt_id"] not in included]
    is_last = examined == len(rows) < PAGE_SIZE
    return excluded, None if is_last else rows[examined - 1]["id"]


async def _cancel(connection: Connection, tenant: str, deliveries: list[UUID]) -> list[ReceiptOutcome]:
    sql = on(connection)
    locked = await sql.fetch("lock_excluded_deliveries", tenant, deliveries)
    await sql.execute("lock_receipts", tenant, [row["receipt_id"] for row in locked])
    await sql.execute("end_excluded_leases", tenant, deliveries)
    closed = [ReceiptOutcome(row[0]) for row in await sql.fetch("cancel_excluded_deliveries", deliveries)]
    receipts = [row["receipt_id"] for row in await sql.fetch("discard_deliveries", tenant, deliveries, None)]
    discarded = await sql.fetch("count_discards", tenant, receipts, [1] * len(receipts))
    return closed + [ReceiptOutcome.CLOSED_INCOMPLETE for row in discarded if row["closed"]]
