"""Keep a new subscription to operational events from claiming space that the volume does not have.

Operational events are the `relay.*` events that Relay itself publishes, for example when a delivery runs out of
retries. Once they have a subscriber, each pending delivery can cause some, and so needs more disk space.
"""

from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import partial

from relay.domain.disk import DELIVERY_BYTES, OPERATIONAL_EVENT_WEIGHT
from relay.store.db.calls import Connection, on
from relay.store.db.errors import DiskFull
from relay.store.db.shared_transaction import run_after_commit
from relay.store.disk.guard import DiskGuard


def needs_space(disk: DiskGuard | None, patterns: Collection[str]) -> bool:
    """Return whether the disk is guarded and any of the event type patterns selects operational events."""
    return disk is not None and any(pattern.startswith("relay.") for pattern in patterns)


@asynccontextmanager
async def subscribing(disk: DiskGuard | None, connection: Connection, patterns: Collection[str]) -> AsyncIterator[None]:
    """Wrap a block that subscribes an endpoint to `patterns`.

    Raise `DiskFull` if the backlog can then cause more operational events, and they do not fit. Otherwise, reserve
    their space after the commit.
    """
    if disk is None or not needs_space(disk, patterns):
        yield
        return
    space = disk.measure()
    limit = space.free // DELIVERY_BYTES  # More deliveries cannot fit, so the count can stop here.
    # The query counts the pending deliveries, and adds the weight of each operational event that they can cause.
    count = partial(on(connection).fetch_value, "count_pending_for_disk", limit, OPERATIONAL_EVENT_WEIGHT)
    before = await count()
    yield
    after = await count()
    # The backlog fits if it leaves enough space to record the attempts and their responses.
    fits = replace(space, pending_deliveries=after).keeps_attempt_history
    if after > before and not fits:
        raise DiskFull("the database's disk has no space for the operational events that the backlog can cause")

    async def reserve() -> None:
        disk.set_pending_deliveries(after)

    await run_after_commit(reserve)
