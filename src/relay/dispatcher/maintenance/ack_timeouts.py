"""Resend deliveries that an endpoint received but did not acknowledge in time, and eventually dead-letter them.

These deliveries have no retry scheduled, so no other loop handles them. Each is resent to its original endpoint within
`MAX_INTERVAL_SECONDS` of its ack deadline, unless the consumer is still acknowledging earlier deliveries.
`MAX_GENERATIONS` limits the number of resends.
"""

from collections.abc import Callable

from relay.dispatcher.maintenance.runner import Round
from relay.domain.telemetry.events import Listener, ReceiptsRedriven
from relay.store.queue.acks import AckStore

MAX_INTERVAL_SECONDS, MIN_INTERVAL_SECONDS = 5.0, 0.25
"""Bounds of the interval between checks for overdue acks. Within them, the interval is a quarter of the ack deadline.
"""

BATCH = 500

MAX_GENERATIONS = 12
"""Number of missed ack deadlines after which a delivery is dead-lettered. A manual re-drive resets the count."""


def interval(deadline_seconds: float) -> float:
    return max(min(deadline_seconds / 4, MAX_INTERVAL_SECONDS), MIN_INTERVAL_SECONDS)


async def resend_overdue(
    acks: AckStore, deadline_seconds: float, request_scan: Callable[[], None], emit: Listener
) -> Round:
    result = await acks.reconcile(batch=BATCH, deadline_seconds=deadline_seconds, max_generations=MAX_GENERATIONS)
    if result.redriven:
        emit(ReceiptsRedriven(result.receipts))
        request_scan()
    for dead_letters in result.dead:
        emit(dead_letters)
    moved = result.redriven + sum(dead_letters.count for dead_letters in result.dead)
    return Round(moved, has_more=moved >= BATCH)
