"""A row of the live tail: an event and what became of it, in words.

Owns the words. Pure. Invariant: an event of the API and one of the journal that are the same make the same row.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from relay.console.calls import Json
from relay.console.pages.events.routes import OUTCOMES, State
from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.store.journal.tail import Arrival, Became
from relay.web.story.limits import PAUSED

_LONGEST = 160


@dataclass(frozen=True, slots=True)
class Row:
    """What is placed. `key` is the journal's number, which no other row of the page has."""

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
        """How it stands."""
        return state_of(self.became, self.gates)

    @property
    def acked(self) -> str:
        """How many consumers acked, of how many."""
        return f"{self.became.acked} of {self.became.expected}"

    @property
    def why(self) -> str | None:
        """What keeps it open, if something is known to."""
        trouble = self.became.trouble
        return trouble[:_LONGEST] if trouble and self.became.outcome is None else None

    @property
    def next_at(self) -> str | None:
        """When an attempt is due again. Behind a gate that says nothing: the receipt tells when that opens."""
        at = self.became.next_at
        return at.isoformat() if at and self.became.outcome is None and not self.gates else None


def row_of(arrival: Arrival, became: Became, gates: frozenset[str]) -> Row:
    """A row out of the journal."""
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


def arrival_of(receipt: Json) -> Arrival:
    """A receipt of the API's list, which has seen to the consumer, as the journal tells of it."""
    return Arrival(
        JournalPosition.parse(receipt["journal_pos"]).number,
        ids.parse(ids.RECEIPT, receipt["receipt_id"]),
        receipt["type"],
        receipt["source"],
        datetime.fromisoformat(receipt["received_at"]),
        receipt["payload_bytes"],
        is_for_consumer=True,
    )


def state_of(became: Became, gates: frozenset[str]) -> State:
    """How an event stands: as it closed, or what its openness is about."""
    if became.outcome is not None:
        return OUTCOMES[became.outcome]
    if became.reason is not None:
        return State("✗ no endpoint wanted it", "bad")
    if became.dead:
        return State(f"✗ {became.dead} dead letter{'s' if became.dead > 1 else ''}", "bad")
    if gates:
        return State("‖ paused" if PAUSED in gates else f"… waits, {min(gates)}", "warn")
    if became.retrying:
        return State("… retrying", "warn")
    return State("… received, waits for an ack" if became.received else "… pending", "wait")
