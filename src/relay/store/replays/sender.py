"""Queue past events for one endpoint, on behalf of a replay or a recovery.

The caller selects the events while their receipts are locked, so an event never gets a second delivery to the same
endpoint. The deliveries yield to live events, like those of a bulk re-drive.

A page is a list of (receipt ID, event type) rows. An event skipped the endpoint if it got no delivery because the
endpoint was disabled. At a `latest_only` endpoint, an event is outdated if it would overwrite a later one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX, Rule, RuleSet
from relay.domain.telemetry.events import ReceiptsClosed
from relay.store.db.calls import Connection, on
from relay.store.dead_letters.requeue import Requeuer
from relay.store.jobs.steps import Entropy
from relay.store.journal.filtering import accepts
from relay.store.journal.matching import read_events
from relay.store.journal.routing_rules import read_rule
from relay.store.queue.ordering import replace_outdated


def endpoint_rule(row: asyncpg.Record) -> Rule:
    patterns = tuple(row["event_types"])
    return read_rule(
        row["endpoint_id"], row["name"], row["tenant"], patterns, row["filter"], row["channels"], row["source"]
    )


class EventSender:
    """One transaction's work on a page of events: match, lock, then queue. A dry run locks and changes nothing.

    `is_pinned` means that the endpoint's channels are payload versions. See has_default_channels.sql.
    """

    def __init__(
        self, connection: Connection, rule: Rule, entropy: Entropy, *, dry_run: bool, is_pinned: bool = False
    ) -> None:
        self.is_pinned = is_pinned
        self._connection = connection
        self._rule = rule
        self._tenant = rule.tenant
        self._endpoint = rule.endpoint_id
        self._requeuer = Requeuer(connection, rule.tenant, entropy)
        self._dry_run = dry_run
        self._erased: set[UUID] = set()
        self._outdated: set[UUID] = set()
        self._before_forgotten: set[UUID] = set()  # Events that an erased or pruned event may have outdated.
        self.maybe_outdated = 0
        self.closed: tuple[ReceiptsClosed, ...] = ()

    async def match(self, page: Sequence[asyncpg.Record], includes: Callable[[str], bool]) -> tuple[list[UUID], int]:
        """Return the receipts of included types that the endpoint subscribes to, and the number examined.

        If payloads are large, only the first part of the page is examined. An erased event matches by its type alone.
        """
        return await self._match(self._rule, page, includes)

    async def match_any_channel(
        self, page: Sequence[asyncpg.Record], includes: Callable[[str], bool]
    ) -> tuple[list[UUID], int]:
        return await self._match(replace(self._rule, channels=None), page, includes)

    async def match_skipped(
        self, page: Sequence[asyncpg.Record], includes: Callable[[str], bool]
    ) -> tuple[set[UUID], int]:
        """Return the receipts that the endpoint subscribed to when they skipped it, and the number examined.

        It examines the page only up to the first change of the subscription.
        """
        receipts = [receipt for receipt, _ in page]
        subscriptions = await on(self._connection).fetch("subscriptions_when_skipped", self._endpoint, receipts)
        if not subscriptions:
            return set(), len(page)
        first, *later = subscriptions
        unchanged = page[: later[0]["starts_at"]] if later else page
        matched, examined = await self._match(endpoint_rule(first), unchanged, includes)
        return set(matched).intersection(first["receipts"]), examined

    async def _match(
        self, rule: Rule, page: Sequence[asyncpg.Record], includes: Callable[[str], bool]
    ) -> tuple[list[UUID], int]:
        rules = RuleSet(0, [rule])
        wanted: list[UUID] = []
        has_reserved_type = False
        for receipt, event_type in page:
            if event_type is None:
                continue
            if event_type.startswith(RESERVED_PREFIX):
                has_reserved_type = True
            if includes(event_type) and rules.route(self._tenant, event_type):
                wanted.append(receipt)
        if not rule.is_conditional and not has_reserved_type:
            return wanted, len(page)
        events, unread = await read_events(self._connection, self._tenant, wanted)
        matched = []
        for receipt in wanted[: len(wanted) - len(unread)]:
            is_erased = receipt not in events
            if is_erased or await accepts(rule, events[receipt]):
                matched.append(receipt)
        if not unread:
            return matched, len(page)
        receipts = [receipt for receipt, _ in page]
        return matched, receipts.index(unread[0])

    async def lock(self, receipts: list[UUID]) -> Sequence[asyncpg.Record]:
        """Lock events, and return the `receipt_id`, delivery `id` and `history` of those that exist."""
        if not receipts:
            return []
        if not self._dry_run:
            await self._requeuer.fetch("lock_replayed_deliveries", self._endpoint, receipts)
            await self._requeuer.lock_receipts(receipts)
        return await self._read(receipts)

    async def _read(self, receipts: list[UUID]) -> Sequence[asyncpg.Record]:
        days = [ids.day_of(receipt) for receipt in receipts]
        rows = await self._requeuer.fetch("delivery_histories", self._endpoint, receipts, days, EXAMPLE_SOURCE_PREFIX)
        self._erased = {row["receipt_id"] for row in rows if row["is_erased"]}
        self._outdated = {row["receipt_id"] for row in rows if row["is_outdated"]}
        self._before_forgotten = {row["receipt_id"] for row in rows if row["precedes_forgotten"]}
        return rows

    async def _drop_outdated(self, selected: Sequence[asyncpg.Record]) -> list[asyncpg.Record]:
        """Return the events that are not outdated.

        An outdated event that matched no routing rule gets a replaced delivery, or it would stay a dead letter. An
        event that may be outdated is left as it is, and counted in `maybe_outdated`.

        `hold_latest_only` keeps new events from overtaking the checked ones, which delays them. Only a page with work
        therefore takes that lock, and is then read again.
        """
        if selected and not self._dry_run and await self._requeuer.fetch("hold_latest_only", [self._endpoint]):
            selected = await self._read([row["receipt_id"] for row in selected])
            if created := await self._requeuer.add_deliveries(sorted(self._outdated), self._endpoint, is_bulk=True):
                closed = await replace_outdated(self._connection, self._tenant, dict.fromkeys(created, self._endpoint))
                self.closed = tuple(ReceiptsClosed(outcome, count) for outcome, count in closed.items())
        current = [row for row in selected if row["receipt_id"] not in self._outdated]
        certain = [row for row in current if row["receipt_id"] not in self._before_forgotten]
        self.maybe_outdated = len(current) - len(certain)
        return certain

    async def queue(self, selected: Sequence[asyncpg.Record]) -> tuple[int, int, int]:
        """Queue events that `lock` returned. Return how many were re-driven, got a new delivery, or had no payload."""
        selected = await self._drop_outdated(selected)
        sendable = [row for row in selected if row["receipt_id"] not in self._erased]
        expired = len(selected) - len(sendable)
        existing = [row["id"] for row in sendable if row["id"]]
        missing = [row["receipt_id"] for row in sendable if not row["id"]]
        if self._dry_run or not sendable:
            return len(existing), len(missing), expired
        redriven = await self._requeuer.restart(existing, "any", is_bulk=True)
        await self._requeuer.reopen(redriven)
        created = await self._requeuer.add_deliveries(missing, self._endpoint, is_bulk=True)
        queued = [row["id"] for row in redriven] + created
        await self._requeuer.fetch("mark_replayed", queued)
        await self._requeuer.queue_behind_live(dict.fromkeys(queued, self._endpoint))
        return len(redriven), len(created), expired
