"""Build the overview's card for the embedded database's volume."""

from __future__ import annotations

from dataclasses import dataclass

from relay.domain.disk import DiskState, DiskStatus
from relay.extras.ui.wording import Status
from relay.wording.disk import format_days_left, format_space

_BADGES = {
    DiskState.OK: Status("Normal", "good"),
    DiskState.LOW: Status("Low", "warn"),
    DiskState.FULL: Status("Full", "bad"),
}


@dataclass(frozen=True, slots=True)
class DiskCard:
    """The space for new events, and how long it lasts."""

    state: DiskState
    badge: Status
    available: str
    total: str
    outlook: str


def disk_card(status: DiskStatus) -> DiskCard:
    available, total = format_space(status.space.available), format_space(status.space.total)
    return DiskCard(status.state, _BADGES[status.state], available, total, format_days_left(status.days_left))
