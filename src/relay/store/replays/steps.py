"""Carry out replays in short steps.

A replay first copies the receipts of its period to a list, because an index can find them only by receipt ID. A dry run
needs no list. A replay of failures reads only the events that its endpoint has not acknowledged.

A step examines a page of receipts and queues their deliveries in the same transaction as the replay's progress, so a
crash neither skips nor repeats an event.

With `as_listed`, a replay resends the deliveries that are shown as failed, whatever the endpoint now subscribes to. If
one of them is being sent, it stays on the list until that attempt ends.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from uuid import UUID

import asyncpg

from relay.domain.delivery.replay import DeliveryHistory, Replay, ReplayMode, ReplaySpec, ReplayStatus
from relay.domain.endpoints.config import EndpointState
from relay.domain.telemetry.events import ReceiptsClosed, ReceiptsRedriven
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.jobs.kinds import REPLAYS
from relay.store.jobs.steps import Entropy, JobSteps, StepResult
from relay.store.replays.jobs import read_replay
from relay.store.replays.sender import EventSender, endpoint_rule

PAGE_SIZE = 500
"""Maximum number of receipts per step. A replay waits while a page of its endpoint's re-driven deliveries is unsent."""

LISTED_PAGES = 10
"""Number of pages that one step adds to a list, or deletes from the list of a canceled replay."""

BACKLOG_WAIT_SECONDS = 0.25
INACTIVE_WAIT_SECONDS = 2.0


@dataclass(frozen=True, slots=True)
class _Progress:
    """The progress of one step. `counted` is the number of deliveries that it queued, or would have in a dry run.

    `reached` is the replay's cursor, and `expired` counts the events whose payloads are gone.
    """

    status: ReplayStatus
    reached: UUID | None
    examined: int = 0
    counted: int = 0
    expired: int = 0
    wait_seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class _Examined:
    """The result of a page. `count` omits the `postponed` receipts, which a later step examines again."""

    count: int
    sent: int
    expired: int
    postponed: Sequence[UUID]


def _candidates(replay: Replay, after: UUID) -> dict[str, Any]:
    """Return the arguments of fragments/replay_candidates.sql."""
    endpoint = replay.endpoint_id if replay.spec.mode is ReplayMode.FAILED else None
    return {"tenant": replay.tenant, "undelivered_to": endpoint, "after": after, "last": replay.last_receipt}


async def _lock_matching(
    spec: ReplaySpec, sender: EventSender, page: Sequence[asyncpg.Record]
) -> tuple[list[asyncpg.Record], int]:
    """Lock the events that the endpoint subscribes to. Return their histories, and the number of events examined.

    A pinned endpoint is one whose channels are payload versions. It also gets the events that failed, or that it
    skipped while it was disabled, when it had other channels.
    """
    candidates, examined = await sender.match(page, spec.includes)
    subscribed, skipped = set(candidates), set[UUID]()
    if sender.is_pinned:
        skipped, examined = await sender.match_skipped(page[:examined], spec.includes)
        candidates, examined = await sender.match_any_channel(page[:examined], spec.includes)
    candidates += [receipt for receipt, event_type in page[:examined] if spec.recovers_test(event_type)]
    histories = []
    for row in await sender.lock(candidates):
        has_failed = row["history"] == DeliveryHistory.FAILED
        was_skipped = row["history"] == DeliveryHistory.MISSING and row["receipt_id"] in skipped
        if row["receipt_id"] in subscribed or has_failed or was_skipped:
            histories.append(row)
    return histories, examined


class ReplaySteps(JobSteps):
    """Advances replays."""

    kind = REPLAYS
    required_reserve = 1.0

    def __init__(self, database: Database, *, entropy: Entropy, page_size: int = PAGE_SIZE) -> None:
        super().__init__(database)
        self._entropy = entropy
        self._page_size = page_size

    async def step(self, connection: Connection, job: asyncpg.Record) -> StepResult:
        (row,) = await on(connection).fetch("read_replay_step", self._page_size, job["id"])
        replay, state = read_replay(row), EndpointState(row["endpoint_status"])
        closed: tuple[ReceiptsClosed, ...] = ()
        maybe_outdated = 0
        if replay.status is not ReplayStatus.RUNNING:
            await self._drop_listed(connection, replay, LISTED_PAGES * self._page_size)
            step = _Progress(replay.status, replay.reached)
        elif row["is_removed"]:
            step = _Progress(ReplayStatus.CANCELED, replay.reached)
        elif not replay.spec.dry_run and (row["is_held"] or row["backlog"] >= row["page_size"]):
            wait = BACKLOG_WAIT_SECONDS if state is EndpointState.ACTIVE else INACTIVE_WAIT_SECONDS
            step = _Progress(ReplayStatus.RUNNING, replay.reached, wait_seconds=wait)
        else:
            sender = EventSender(
                connection, endpoint_rule(row), self._entropy, dry_run=replay.spec.dry_run, is_pinned=row["is_pinned"]
            )
            step = await self._examine_page(connection, replay, sender, row["page_size"])
            closed, maybe_outdated = sender.closed, sender.maybe_outdated
        progress = (step.status, step.reached, step.examined, step.counted, step.wait_seconds, step.expired)
        await on(connection).execute("advance_replay", replay.id, *progress, maybe_outdated)
        if not step.counted or replay.spec.dry_run:
            return StepResult(step.examined, closed)
        return StepResult(step.examined, (ReceiptsRedriven(step.counted), *closed), has_new_deliveries=True)

    async def _examine_page(self, connection: Connection, replay: Replay, sender: EventSender, size: int) -> _Progress:
        if replay.first_receipt is None:
            return _Progress(ReplayStatus.DONE, None)
        # The cursor is exclusive, so it starts just below the first receipt.
        after = replay.listed or replay.reached or UUID(int=replay.first_receipt.int - 1)
        if replay.spec.dry_run:
            return await self._count_page(connection, replay, sender, after)
        key = (replay.tenant, replay.id)
        if after != replay.last_receipt:
            limit = LISTED_PAGES * self._page_size
            is_list_complete = await on(connection).fetch_value(
                "list_replay_events", replay=replay.id, limit=limit, **_candidates(replay, after)
            )
            if not is_list_complete:
                return _Progress(ReplayStatus.RUNNING, replay.reached)
        page = await on(connection).fetch("next_replay_events", *key, size, replay.reached)
        examined = await self._examine(replay, sender, page)
        is_done = await self._drop_listed(connection, replay, examined.count, keep=examined.postponed)
        status = ReplayStatus.DONE if is_done else ReplayStatus.RUNNING
        wait = BACKLOG_WAIT_SECONDS if examined.postponed and not examined.count else 0.0
        return _Progress(status, replay.reached, examined.count, examined.sent, examined.expired, wait)

    async def _count_page(self, connection: Connection, replay: Replay, sender: EventSender, after: UUID) -> _Progress:
        page = await on(connection).fetch("receipts_to_replay", limit=self._page_size, **_candidates(replay, after))
        examined = await self._examine(replay, sender, page)
        reached = page[examined.count - 1]["id"] if examined.count else replay.last_receipt
        status = ReplayStatus.DONE if reached == replay.last_receipt else ReplayStatus.RUNNING
        return _Progress(status, reached, examined.count, examined.sent, examined.expired)

    async def _drop_listed(self, connection: Connection, replay: Replay, count: int, keep: Sequence[UUID] = ()) -> bool:
        """Delete the first `count` events of the list, except for `keep`. Return whether the list is now empty."""
        return bool(await on(connection).fetch_value("drop_replay_events", replay.tenant, replay.id, count, keep))

    async def _examine(self, replay: Replay, sender: EventSender, page: Sequence[asyncpg.Record]) -> _Examined:
        """Queue a page's events. If payloads are large, examine only the first part of the page."""
        postponed: list[UUID] = []
        if replay.spec.as_listed:
            examined = len(page)
            wanted = [receipt for receipt, event_type in page if event_type and replay.spec.includes(event_type)]
            selected = [row for row in await sender.lock(wanted) if row["is_listed_as_failed"]]
            if not replay.spec.dry_run:
                postponed = [row["receipt_id"] for row in selected if row["is_leased"]]
                selected = [row for row in selected if not row["is_leased"]]
        else:
            histories, examined = await _lock_matching(replay.spec, sender, page)
            selected = [row for row in histories if replay.spec.mode.sends(DeliveryHistory(row["history"]))]
        redriven, created, expired = await sender.queue(selected)
        return _Examined(examined - len(postponed), redriven + created, expired, postponed)
