"""Format the rows of the live tail."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from relay.console.pages.events.routes import OUTCOMES, State
from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.services.receipts.models import ReceiptShown
from relay.store.journal.tail import Arrival, Became
from relay.web.story.limits import PAUSED

_LONGEST = 160


@dataclass(frozen=True, slots=True)
class Row:
    """A row in the live tail. `key` is the event's sequence number in the journal."""

    key: int
    received_at: str
    type: str
    receipt_id: str
    source: str
    payload_bytes: int
    became: Became
    gates: frozenset[str]

    @property
    def state(self) -> State:
        return state_of(self.became, self.gates)

    @property
    def acked(self) -> str:
        return f"{self.became.acked} of {self.became.expected}"

    @property
    def why(self) -> str | None:
        """Return the last error if the receipt is still open."""
        trouble = self.became.trouble
        return trouble[:_LONGEST] if trouble and self.became.outcome is None else None

    @property
    def next_at(self) -> str | None:
        """Return the time of the next attempt, or None if the endpoint is blocked and the time would mislead."""
        at = self.became.next_at
        return at.isoformat() if at and self.became.outcome is None and not self.gates else None


def row_of(arrival: Arrival, became: Became, gates: frozenset[str]) -> Row:
    return Row(
        arrival.number,
        arrival.received_at.isoformat(),
        arrival.type,
        ids.write(ids.RECEIPT, arrival.receipt_id),
        arrival.source,
        arrival.payload_bytes,
        became,
        gates,
    )


def arrival_of(receipt: ReceiptShown) -> Arrival:
    """Convert a receipt from a list that was already filtered by consumer."""
    return Arrival(
        JournalPosition.parse(receipt.journal_pos).number,
        ids.parse(ids.RECEIPT, receipt.receipt_id),
        receipt.type,
        receipt.source,
        datetime.fromisoformat(receipt.received_at),
        receipt.payload_bytes,
        is_for_consumer=True,
    )


def state_of(became: Became, gates: frozenset[str]) -> State:
    if became.outcome is not None:
        return OUTCOMES[became.outcome]
    if became.reason is not None:
        return State("✗ no matching endpoint", "bad")
    if became.dead:
        return State(f"✗ {became.dead} dead letter{'s' if became.dead > 1 else ''}", "bad")
    if gates:
        return State("‖ paused" if PAUSED in gates else f"… waiting for {min(gates)}", "warn")
    if became.retrying:
        return State("… retrying", "warn")
    return State("… received, waiting for ack" if became.received else "… pending", "wait")
