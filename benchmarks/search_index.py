"""Wait until the search index covers the stored events."""

import asyncio
import time

from benchmarks.deployment import Deployment
from benchmarks.receivers import STALL_SECONDS
from relay.store.search.index import BLOCK_EVENTS, SETTLE

# Relay indexes only full blocks, so some events remain at both ends.
_INDEX_PROGRESS = """
with indexed as materialized (
    select coalesce((select first_id from search_blocks order by first_id limit 1),
                    lpad('', 32, 'f')::uuid) as first_id,
           (select end_id from search_blocks order by first_id desc limit 1) as end_id
)
select count(entries), count(due_at) = 0
       and not exists (select from receipts where id < (select first_id from indexed) order by id offset $1 - 1)
       and not exists (select from receipts where id >= (select end_id from indexed) order by id offset $1 - 1)
from search_blocks
"""


async def wait_for_index(relay: Deployment) -> None:
    """Wait until the index has caught up, if this version has one. Raise `RuntimeError` if it stops growing before."""
    if not await relay.monitor.fetchval("select to_regclass('search_blocks')"):
        return
    previous, deadline = -1, 0.0
    while True:
        blocks, is_complete = await relay.monitor.fetchrow(_INDEX_PROGRESS, BLOCK_EVENTS)
        if is_complete:
            return
        if blocks > previous:
            previous, deadline = blocks, time.monotonic() + STALL_SECONDS
        elif time.monotonic() > deadline:
            raise RuntimeError(f"indexing stopped after {blocks:,} blocks")
        await asyncio.sleep(1)


async def wait_for_new_events(relay: Deployment) -> None:
    """Wait until the events that were just posted are indexed. A version without an index idles for its delay too."""
    await asyncio.sleep(relay.seconds(SETTLE.total_seconds()))
    await wait_for_index(relay)
