"""The record of a restore, and the rule that keeps journal positions unique across restores.

A restored database cannot know which positions were issued after its backup, or after an earlier restore of the same
backup. Numbering therefore resumes at the current Unix time in microseconds. No partition issues a million positions
per second, so every earlier position is lower. The numbers stay below 2**53, which JavaScript represents exactly.
"""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class ClockBehind(ValueError):
    """The clock is behind the restored data, so it cannot be trusted to supply new positions."""


@dataclass(frozen=True, slots=True)
class Restore:
    """A restore. Events accepted between `since` and `until` may be lost. `resumed_at` is the next sequence number."""

    since: datetime
    until: datetime
    resumed_at: int


def plan_restore(since: datetime, now: datetime, highest_head: int) -> Restore:
    """Return the record of a restore at `now`, of data that is complete up to `since`. May raise `ClockBehind`.

    `highest_head` is the highest number that any partition of the restored journal would assign next.
    """
    resumed_at = (now - _EPOCH) // timedelta(microseconds=1)
    if now < since or resumed_at <= highest_head:
        raise ClockBehind(
            f"The database server's clock ({now:%Y-%m-%d %H:%M:%S %Z}) is behind the restored data, so journal "
            "positions could repeat. Correct the clock, then try again."
        )
    return Restore(since, now, resumed_at)
