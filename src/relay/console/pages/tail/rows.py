"""Format the rows of the live tail."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from relay.console.pages.events.routes import OUTCOMES, StatusBadge
from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.services.receipts.models import ReceiptShown
from relay.store.journal.tail import EventStatus, JournalEntry
from relay.web.story.limits import PAUSED

_MAX_ERROR_CHARACTERS = 160


@dataclass(frozen=True, slots=True)
class TailRow:
    """A row in the live tail. `key` is the event's sequence number in the journal."""

    key: int
    received_at: str
    type: str
    receipt_id: str
    source: str
    payload_bytes: int
    became: EventStatus
    limits: frozenset[str]

    @property
    def state(self) -> StatusBadge:
        return event_status(self.became, self.limits)

    @property
    def acked(self) -> str:
        return f"{self.became.acked} of {self.became.expected}"

    @property
    def why(self) -> str | None:
        """Return the last error if the receipt is still open."""
        error = self.became.trouble
        return error[:_MAX_ERROR_CHARACTERS] if error and self.became.outcome is None else None

    @property
    def next_at(self) -> str | None:
        """Return the time of the next attempt, if any. Return None while a limit delays the endpoint, because the
        attempt may not happen on time.
        """
        at = self.became.next_at
        return at.isoformat() if at and self.became.outcome is None and not self.limits else None


def tail_row(arrival: JournalEntry, became: EventStatus, limits: frozenset[str]) -> TailRow:
    return TailRow(
        arrival.number,
        arrival.received_at.isoformat(),
        arrival.type,
        ids.write(ids.RECEIPT, arrival.receipt_id),
        arrival.source,
        arrival.payload_bytes,
        became,
        limits,
    )


def to_arrival(receipt: ReceiptShown) -> JournalEntry:
    """Convert a receipt to a journal entry. The receipt must already match the live tail's endpoint filter."""
    return JournalEntry(
        JournalPosition.parse(receipt.journal_pos).number,
        ids.parse(ids.RECEIPT, receipt.receipt_id),
        receipt.type,
        receipt.source,
        datetime.fromisoformat(receipt.received_at),
        receipt.payload_bytes,
        is_for_consumer=True,
    )


def event_status(became: EventStatus, limits: frozenset[str]) -> StatusBadge:
    if became.outcome is not None:
        return OUTCOMES[became.outcome]
    if became.reason is not None:
        return StatusBadge("✗ no matching endpoint", "bad")
    if became.dead:
        return StatusBadge(f"✗ {became.dead} dead letter{'s' if became.dead > 1 else ''}", "bad")
    if limits:
        return StatusBadge("‖ paused" if PAUSED in limits else f"… waiting for {min(limits)}", "warn")
    if became.retrying:
        return StatusBadge("… retrying", "warn")
    return StatusBadge("… received, waiting for ack" if became.received else "… pending", "wait")
