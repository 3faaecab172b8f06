"""Build the word index for searches, one block at a time.

A block holds the words of the events in one range of receipt ids.
"""

from relay.dispatcher.maintenance.runner import Round
from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreBusy
from relay.store.search.index import WordIndex

INTERVAL_SECONDS = 30.0
BUSY_SECONDS = 5.0
"""The delay before the next try if claiming a block fails because the store is busy."""


async def build_block(index: WordIndex, runtime: Runtime) -> Round:
    """Build a block, and then rest for as long as that took, so that a backlog leaves time for deliveries."""
    started = runtime.monotonic()
    await index.prune()
    try:
        lease = await index.claim(runtime.now())
    except StoreBusy:
        return Round(again_in=BUSY_SECONDS, is_held_up=True)
    if lease is None:
        return Round()
    await index.save(lease, await index.read(lease))
    return Round(handled=1, again_in=min(runtime.monotonic() - started, INTERVAL_SECONDS))
