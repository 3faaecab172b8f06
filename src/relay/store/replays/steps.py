"""Carry out replays in short steps.

A replay first lists the events of its period, which an index can find only by receipt ID. A dry run needs no list.

A step examines a page of receipts and queues their deliveries in the same transaction as the replay's progress, so a
crash neither skips nor repeats an event. It decides under the receipts' locks, so an event never gets a second delivery
to the same endpoint. The deliveries yield to live events, like those of a bulk re-drive.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.delivery.replay import DeliveryHistory, Replay, ReplayStatus
from relay.domain.endpoints.config import EndpointState
from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX, Rule, RuleSet
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.dead_letters.redrive import Entropy
from relay.store.journal.matching import read_events
from relay.store.journal.routing_rules import read_rule
from relay.store.maintenance.jobs import REPLAYS, JobQueue
from relay.store.replays.jobs import read_replay

PAGE_SIZE = 500
"""Maximum number of receipts per step. A replay waits while a page of its endpoint's re-driven deliveries is unsent."""

LISTED_PAGES = 10
"""Number of pages that one step adds to a list, or deletes from the list of a canceled replay."""

BACKLOG_WAIT_SECONDS = 0.25
INACTIVE_WAIT_SECONDS = 2.0


@dataclass(frozen=True, slots=True)
class Step:
    """The result of one step. `counted` is the number of deliveries that it queued, or would have in a dry run."""

    status: ReplayStatus
    reached: UUID | None
    examined: int = 0
    counted: int = 0
    wait_seconds: float = 0.0
    is_dry_run: bool = False


class ReplaySteps:
    """Advances the replays of all tenants. Several processes can do so concurrently."""

    def __init__(self, database: Database, *, entropy: Entropy, page_size: int = PAGE_SIZE) -> None:
        self._jobs = JobQueue(database, REPLAYS)
        self._entropy = entropy
        self._page_size = page_size

    async def take_step(self) -> Step | None:
        """Advance the next replay. Return None if no replay is due. Can raise `StepFailed`."""
        return await self._jobs.take_step(self._step)

    async def _step(self, connection: Connection, job: asyncpg.Record) -> Step:
        (row,) = await connection.fetch(statements.text("read_replay_step"), self._page_size, job["id"])
        replay, state = read_replay(row), EndpointState(row["endpoint_status"])
        if replay.status is not ReplayStatus.RUNNING:
            await self._drop_listed(connection, replay, LISTED_PAGES * self._page_size)
            step = Step(replay.status, replay.reached)
        elif row["is_removed"]:
            step = Step(ReplayStatus.CANCELED, replay.reached)
        elif not replay.spec.dry_run and (row["is_held"] or row["backlog"] >= row["page_size"]):
            wait = BACKLOG_WAIT_SECONDS if state is EndpointState.ACTIVE else INACTIVE_WAIT_SECONDS
            step = Step(ReplayStatus.RUNNING, replay.reached, wait_seconds=wait)
        else:
            rule = read_rule(
                replay.endpoint_id,
                row["name"],
                replay.tenant,
                tuple(row["event_types"]),
                row["filter"],
                row["channels"],
            )
            step = await self._examine_page(connection, replay, rule, row["page_size"])
        progress = (step.status, step.reached, step.examined, step.counted, step.wait_seconds)
        await connection.execute(statements.text("advance_replay"), replay.id, *progress)
        return step

    async def _examine_page(self, connection: Connection, replay: Replay, rule: Rule, size: int) -> Step:
        if replay.first_receipt is None:
            return Step(ReplayStatus.DONE, None)
        after = replay.listed or replay.reached or UUID(int=replay.first_receipt.int - 1)
        if replay.spec.dry_run:
            return await self._count_page(connection, replay, rule, after)
        key = (replay.tenant, replay.id)
        if after != replay.last_receipt and not await connection.fetchval(
            statements.text("list_replay_events"), *key, after, replay.last_receipt, LISTED_PAGES * self._page_size
        ):
            return Step(ReplayStatus.RUNNING, replay.reached)
        page = await connection.fetch(statements.text("next_replay_events"), *key, size, replay.reached)
        examined, counted = await self._examine(connection, replay, rule, page)
        is_done = await self._drop_listed(connection, replay, examined)
        return Step(ReplayStatus.DONE if is_done else ReplayStatus.RUNNING, replay.reached, examined, counted)

    async def _count_page(self, connection: Connection, replay: Replay, rule: Rule, after: UUID) -> Step:
        page = await connection.fetch(
            statements.text("receipts_to_replay"), replay.tenant, after, replay.last_receipt, self._page_size
        )
        examined, counted = await self._examine(connection, replay, rule, page)
        reached = page[examined - 1]["id"] if examined else replay.last_receipt
        status = ReplayStatus.DONE if reached == replay.last_receipt else ReplayStatus.RUNNING
        return Step(status, reached, examined, counted, is_dry_run=True)

    async def _drop_listed(self, connection: Connection, replay: Replay, count: int) -> bool:
        return bool(await connection.fetchval(statements.text("drop_replay_events"), replay.tenant, replay.id, count))

    async def _examine(
        self, connection: Connection, replay: Replay, rule: Rule, page: Sequence[asyncpg.Record]
    ) -> tuple[int, int]:
        """Send a page's events, or only the first if payloads are large. Return the numbers examined and sent."""
        rules = RuleSet(0, [rule])
        known = [(receipt, kind) for receipt, kind in page if kind is not None]
        wanted = [receipt for receipt, kind in known if replay.spec.includes(kind) and rules.route(replay.tenant, kind)]
        unread: Sequence[UUID] = ()
        if rule.is_conditional or any(kind.startswith(RESERVED_PREFIX) for _, kind in known):
            events, unread = await read_events(connection, replay.tenant, wanted)
            wanted = [receipt for receipt, event in events.items() if rule.accepts(event)]
        examined = [receipt for receipt, _ in page].index(unread[0]) if unread else len(page)
        wanted += [receipt for receipt, kind in page[:examined] if replay.spec.recovers_test(kind)]
        return examined, await self._send(connection, replay, wanted) if wanted else 0

    async def _send(self, connection: Connection, replay: Replay, receipts: list[UUID]) -> int:
        """Queue deliveries for those of the events that the replay's mode selects. Return their number."""
        tenant, endpoint = replay.tenant, replay.endpoint_id
        if not replay.spec.dry_run:
            await connection.execute(statements.text("lock_replayed_deliveries"), tenant, endpoint, receipts)
            await connection.execute(statements.text("lock_receipts"), tenant, receipts)
        days = [ids.day_of(receipt) for receipt in receipts]
        rows = await connection.fetch(
            statements.text("delivery_histories"), tenant, endpoint, receipts, days, EXAMPLE_SOURCE_PREFIX
        )
        selected = [row for row in rows if replay.spec.mode.sends(DeliveryHistory(row["history"]))]
        if replay.spec.dry_run or not selected:
            return len(selected)
        queued = [
            *await self._redrive(connection, tenant, [row["id"] for row in selected if row["id"]]),
            *await self._create(connection, replay, [row["receipt_id"] for row in selected if not row["id"]]),
        ]
        await connection.execute(statements.text("mark_replayed"), tenant, queued)
        await connection.execute(statements.text("lock_endpoint_states"), tenant, [endpoint])
        await connection.execute(statements.text("queue_behind_live"), tenant, [endpoint], queued)
        return len(queued)

    async def _redrive(self, connection: Connection, tenant: str, deliveries: list[UUID]) -> list[UUID]:
        rows = await connection.fetch(statements.text("redrive_deliveries"), tenant, deliveries, "any", None)
        await connection.execute(
            statements.text("reopen_receipts"),
            tenant,
            [row["receipt_id"] for row in rows],
            [int(row["acked"]) for row in rows],
            [int(row["discarded"]) for row in rows],
        )
        return [row["id"] for row in rows]

    async def _create(self, connection: Connection, replay: Replay, receipts: list[UUID]) -> list[UUID]:
        deliveries = [ids.delivery_id(receipt, self._entropy(ids.SIBLING_BYTES)) for receipt in receipts]
        await connection.execute(
            statements.text("insert_routed_deliveries"),
            replay.tenant,
            deliveries,
            receipts,
            [replay.endpoint_id] * len(receipts),
            [ids.day_of(receipt) for receipt in receipts],
        )
        await connection.execute(statements.text("order_routed_deliveries"), replay.tenant, deliveries)
        await connection.execute(statements.text("expect_replayed"), replay.tenant, receipts)
        return deliveries
