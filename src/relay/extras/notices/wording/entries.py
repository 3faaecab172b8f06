"""The parts of a notice's entry that endpoints and sources share."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from relay.domain.notices.changes import Item
from relay.extras.notices.wording.reader import minute


class Entry(NamedTuple):
    """One endpoint or source in a notice.

    `advice`, if set, replaces the advice for the kind of notice. `uid` selects the entry's customer in commands.
    """

    name: str
    facts: Sequence[str]
    command: str | None
    url: str | None
    advice: str = ""
    uid: str | None = None


def describe_past(item: Item) -> Iterator[str]:
    """Say how long an ended problem lasted, if both times are known."""
    if item.report.since is not None and item.report.over_since is not None:
        yield f"The problem lasted from {minute(item.report.since)} to {minute(item.report.over_since)}."
