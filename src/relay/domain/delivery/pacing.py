"""Decide how long to collect work before the next batch, trading latency for a lower cost per delivery."""

SECONDS_PER_ITEM = 0.0015
MAX_PAUSE_SECONDS = 0.010


def pause_after(items: int) -> float:
    """Return the minimum time from the start of a batch of this size to the start of the next.

    While items arrive less often than every `SECONDS_PER_ITEM`, batches shrink to one item and nothing waits. At higher
    rates they grow until the pause is `MAX_PAUSE_SECONDS`.
    """
    return min(max(items, 1) * SECONDS_PER_ITEM, MAX_PAUSE_SECONDS)
