"""Re-drive or discard a batch of the dead letters that match a filter, oldest first.

A dead letter is either a dead delivery or an "unrouted" event, which matched no routing rule and has no deliveries.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from datetime import datetime
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.audit import AuditAction, AuditActor
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.auth import audit
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.listing import PICK_WINDOWS, DeadLetterCursor, pick
from relay.store.dead_letters.outdated import drop_outdated
from relay.store.dead_letters.requeue import Requeuer
from relay.store.dead_letters.unrouted import MAX_FAN_OUT, current_rules, route_again
from relay.store.queue.ordering import replace_outdated


@dataclass(frozen=True, slots=True)
class BulkResult:
    """The number of dead letters that a bulk operation covered, and whether more remain.

    `next` is the cursor for the next call, or None to start from the oldest dead letter. `maybe_outdated` counts the
    dead letters that were skipped because they might overwrite a later event at a `latest_only` endpoint.
    `left_alone` counts the others that a re-drive skipped, by their obstacle.
    """

    count: int
    more: bool
    next: DeadLetterCursor | None = field(default=None, compare=False)
    maybe_outdated: int = 0
    endpoints: frozenset[UUID] = field(default=frozenset(), compare=False)  # Those of the restarted deliveries.
    left_alone: Counter[str] = field(default_factory=Counter, compare=False)


@dataclass(frozen=True, slots=True)
class BulkLimits:
    """Limits on one bulk call.

    The call scans for dead letters in batches, whose sizes are in `windows`. `fan_out` limits its new deliveries.
    """

    windows: tuple[int, ...] = PICK_WINDOWS
    fan_out: int = MAX_FAN_OUT


DEFAULT_BULK_LIMITS = BulkLimits()


@dataclass(frozen=True, slots=True)
class BulkActions:
    """The bulk actions of one transaction. With `dry_run`, they only count. Both can raise `UnknownConsumer`."""

    requeuer: Requeuer
    author: AuditActor | None
    limits: BulkLimits = DEFAULT_BULK_LIMITS

    async def redrive(
        self,
        filters: DeadLetterFilter,
        *,
        limit: int = 1000,
        after: DeadLetterCursor | None = None,
        dry_run: bool = False,
    ) -> BulkResult:
        """Re-drive a batch. Dead letters with an obstacle, such as a removed endpoint, are left alone."""
        requeuer = self.requeuer
        rules = await current_rules(requeuer)
        picked = await pick(
            requeuer.connection,
            requeuer.tenant,
            filters,
            limit=limit,
            after=after,
            redrivable=rules,
            windows=self.limits.windows,
        )
        picked, maybe_outdated = await drop_outdated(requeuer, picked, rules)
        if dry_run:
            return BulkResult(
                picked.count, picked.next is not None, picked.next, maybe_outdated, left_alone=picked.left_alone
            )
        # Restart the dead deliveries, and reopen their receipts.
        restarted = await requeuer.restart(picked.deliveries, "dead", filters.until, is_bulk=True)
        receipts = await requeuer.lock_receipts({*(row["receipt_id"] for row in restarted), *picked.unrouted})
        await requeuer.reopen(restarted)
        # Create deliveries for the unrouted events. At a `latest_only` endpoint, a later event may replace one at once.
        unrouted = [receipt for receipt in receipts if receipt["unrouted"]]
        routed, has_more = await route_again(requeuer, unrouted, rules, self.limits.fan_out, is_bulk=True)
        created = {delivery.id: delivery.endpoint_id for delivery in routed}
        requeuer.closed += await replace_outdated(requeuer.connection, requeuer.tenant, created)
        # Let the endpoints' other deliveries go first.
        await requeuer.queue_behind_live({row["id"]: row["endpoint_id"] for row in restarted} | created)
        routed_events = len({delivery.receipt_id for delivery in routed})
        filtered_out_events = requeuer.closed[ReceiptOutcome.NO_SUBSCRIBERS]
        count = len(restarted) + routed_events + filtered_out_events
        await self._audit(AuditAction.DEAD_LETTERS_REDRIVE, filters, count)
        endpoints = frozenset(row["endpoint_id"] for row in restarted)
        if has_more:
            # Routing stopped at a limit, and the events that it left come before `picked.next`. Keep the old cursor.
            # The next call sees the same skipped dead letters again, so do not count them yet.
            return BulkResult(count, more=True, next=after, endpoints=endpoints)
        return BulkResult(count, picked.next is not None, picked.next, maybe_outdated, endpoints, picked.left_alone)

    async def discard(
        self,
        filters: DeadLetterFilter,
        *,
        limit: int = 1000,
        after: DeadLetterCursor | None = None,
        dry_run: bool = False,
    ) -> BulkResult:
        """Discard a batch."""
        requeuer = self.requeuer
        picked = await pick(
            requeuer.connection, requeuer.tenant, filters, limit=limit, after=after, windows=self.limits.windows
        )
        if dry_run:
            return BulkResult(picked.count, picked.next is not None, picked.next)
        count = await discard(requeuer, picked.deliveries, picked.unrouted, filters.until)
        await self._audit(AuditAction.DEAD_LETTERS_DISCARD, filters, count)
        return BulkResult(count, picked.next is not None, picked.next)

    async def _audit(self, action: AuditAction, filters: DeadLetterFilter, count: int) -> None:
        """Write an audit entry unless the action matched nothing."""
        if count:
            criteria = {name: value for name, value in asdict(filters).items() if value is not None}
            criteria.pop("endpoint", None)  # `consumer` names it.
            receipt = criteria.pop("receipt", None)
            subject = None if receipt is None else ids.write(ids.RECEIPT, receipt)
            connection, tenant = self.requeuer.connection, self.requeuer.tenant
            await audit.append(connection, self.author, tenant, action, subject, details={"count": count, **criteria})


async def discard(
    requeuer: Requeuer, deliveries: Sequence[UUID], unrouted: Sequence[UUID], until: datetime | None
) -> int:
    """Discard dead letters, and return their number. A receipt with nothing outstanding closes as incomplete."""
    (ended,) = await requeuer.fetch("discard_dead_letters", list(deliveries), list(unrouted), until)
    requeuer.closed[ReceiptOutcome.CLOSED_INCOMPLETE] += ended["closed"]
    return int(ended["discarded"])
