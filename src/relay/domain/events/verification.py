"""The integrity violations that `relay verify` detects, and its report.

The report stays small however many violations there are: it keeps a count and the first few examples of each kind.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from relay.domain.events.envelope import JournalPosition

NAMED = 20
"""Maximum number of examples reported for each kind of violation."""


class FaultKind(StrEnum):
    """A kind of integrity violation."""

    MISSING_POSITION = "missing_position"
    DUPLICATE_POSITION = "duplicate_position"
    STRAY_POSITION = "stray_position"
    PRUNED_POSITION = "pruned_position"
    HASH_MISMATCH = "hash_mismatch"
    WRONG_DAY = "wrong_day"
    EVENT_WITHOUT_RECEIPT = "event_without_receipt"
    RECEIPT_WITHOUT_EVENT = "receipt_without_event"
    RECEIPT_DIFFERS = "receipt_differs"
    MISSING_DELIVERIES = "missing_deliveries"
    SURPLUS_DELIVERIES = "surplus_deliveries"
    COUNTERS_DIFFER = "counters_differ"
    CLOSED_BUT_OWED = "closed_but_owed"
    OPEN_BUT_SETTLED = "open_but_settled"
    WRONG_OUTCOME = "wrong_outcome"
    UNEXPLAINED_NO_ROUTE = "unexplained_no_route"
    DELIVERY_WITHOUT_RECEIPT = "delivery_without_receipt"
    MISPLACED_DELIVERY = "misplaced_delivery"
    DELIVERY_DIFFERS = "delivery_differs"
    DELIVERY_WITHOUT_ENDPOINT = "delivery_without_endpoint"
    IMPOSSIBLE_STATE = "impossible_state"
    VOID_MISMATCH = "void_mismatch"
    LEFTOVER_RECEIPT = "leftover_receipt"
    LEFTOVER_DELIVERY = "leftover_delivery"
    KEY_WITHOUT_EVENT = "key_without_event"


MEANINGS: Mapping[FaultKind, str] = {
    FaultKind.MISSING_POSITION: "a position below the partition's head that has no event and was not pruned",
    FaultKind.DUPLICATE_POSITION: "a position that is used by more than one event",
    FaultKind.STRAY_POSITION: "an unassigned position: above the head, below 1 or in an unknown partition",
    FaultKind.PRUNED_POSITION: "an event that still exists although its position is recorded as pruned",
    FaultKind.HASH_MISMATCH: "an event whose payload does not match the hash recorded at ingest",
    FaultKind.WRONG_DAY: "an event stored under a different day than its receipt ID, so lookups miss it",
    FaultKind.EVENT_WITHOUT_RECEIPT: "an event without a receipt, so its expected number of deliveries is unknown",
    FaultKind.RECEIPT_WITHOUT_EVENT: "a receipt whose event is not in the journal although its day was not pruned",
    FaultKind.RECEIPT_DIFFERS: "a receipt whose tenant, day, type or event ID differs from its event's",
    FaultKind.MISSING_DELIVERIES: "an event with fewer deliveries than its receipt expects",
    FaultKind.SURPLUS_DELIVERIES: "an event with more deliveries than its receipt expects",
    FaultKind.COUNTERS_DIFFER: "a receipt whose acknowledged or discarded count does not match its deliveries",
    FaultKind.CLOSED_BUT_OWED: "a closed receipt that still has pending or dead-lettered deliveries",
    FaultKind.OPEN_BUT_SETTLED: "an open receipt whose deliveries are all acknowledged or discarded",
    FaultKind.WRONG_OUTCOME: "a closed receipt whose outcome does not match its deliveries",
    FaultKind.UNEXPLAINED_NO_ROUTE: "an unrouted event without a no_route dead letter, or a routed event with one",
    FaultKind.DELIVERY_WITHOUT_RECEIPT: "a delivery that has no receipt and no event",
    FaultKind.MISPLACED_DELIVERY: "a delivery whose ID is outside its receipt's ID range, so lookups miss it",
    FaultKind.DELIVERY_DIFFERS: "a delivery whose tenant or day differs from its event's",
    FaultKind.DELIVERY_WITHOUT_ENDPOINT: "a delivery to an endpoint that never existed or belongs to another tenant",
    FaultKind.IMPOSSIBLE_STATE: "a delivery in a state that no transition produces, where it may be stuck",
    FaultKind.VOID_MISMATCH: "a void delivery of an event that is not void, or the reverse",
    FaultKind.LEFTOVER_RECEIPT: "a receipt from a pruned day that is still pending or remains a day after pruning",
    FaultKind.LEFTOVER_DELIVERY: "a delivery from a pruned day that is pending or remains a day after pruning",
    FaultKind.KEY_WITHOUT_EVENT: "an unexpired idempotency key whose event is missing or belongs to another source",
}
"""Descriptions for the documentation and the CLI."""


@dataclass(frozen=True, slots=True)
class Fault:
    """One violation: its location, the number of items affected and the deliveries left unaccounted for."""

    kind: FaultKind
    place: str
    count: int = 1
    deliveries: int = 0


@dataclass(frozen=True, slots=True)
class Tally:
    """Totals from a verification. Void events and their deliveries count only toward `void`.

    `matched` is the number of deliveries that the receipts expect. `dead` includes `discarded`. `no_route` counts
    events that matched no endpoint.
    """

    events: int = 0
    void: int = 0
    matched: int = 0
    delivered: int = 0
    waiting: int = 0
    dead: int = 0
    discarded: int = 0
    no_route: int = 0

    def __add__(self, other: Tally) -> Tally:
        return Tally(
            self.events + other.events,
            self.void + other.void,
            self.matched + other.matched,
            self.delivered + other.delivered,
            self.waiting + other.waiting,
            self.dead + other.dead,
            self.discarded + other.discarded,
            self.no_route + other.no_route,
        )

    @property
    def is_even(self) -> bool:
        """Whether every expected delivery is delivered, waiting or dead."""
        return self.matched == self.delivered + self.waiting + self.dead


@dataclass(frozen=True, slots=True)
class PartitionAccount:
    """A summary of the positions in one partition.

    `first` and `last` are None if it has no events. `gaps` counts the ranges that are missing without having been
    pruned. `missing` and `pruned` count positions.
    """

    partition: int
    first: int | None = None
    last: int | None = None
    gaps: int = 0
    missing: int = 0
    pruned: int = 0


@dataclass(frozen=True, slots=True)
class FaultsFound:
    """The number of violations of one kind, and the locations of the first few."""

    kind: FaultKind
    count: int
    first: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Verification:
    """The result of verifying the whole journal."""

    tally: Tally
    partitions: tuple[PartitionAccount, ...]
    faults: tuple[FaultsFound, ...]
    unaccounted: int

    @property
    def ok(self) -> bool:
        """Whether the journal is intact and every delivery is accounted for."""
        return not self.faults and not self.unaccounted and self.tally.is_even

    @property
    def gapless(self) -> bool:
        """Whether every missing position is explained by pruning."""
        return not self.count(FaultKind.MISSING_POSITION)

    def count(self, kind: FaultKind) -> int:
        """Return the number of violations of one kind."""
        return sum(found.count for found in self.faults if found.kind is kind)


@dataclass(slots=True)
class Account:
    """Accumulates results while a verification runs."""

    tally: Tally = field(default_factory=Tally)
    unaccounted: int = 0
    _counts: Counter[FaultKind] = field(default_factory=Counter)
    _places: dict[FaultKind, list[str]] = field(default_factory=dict)

    def add(self, faults: Iterable[Fault]) -> None:
        for fault in faults:
            self._counts[fault.kind] += fault.count
            self.unaccounted += fault.deliveries
            places = self._places.setdefault(fault.kind, [])
            if len(places) < NAMED:
                places.append(fault.place)

    def closed(self, partitions: Sequence[PartitionAccount]) -> Verification:
        """Return the final report."""
        faults = (
            FaultsFound(kind, self._counts[kind], tuple(self._places[kind]))
            for kind in FaultKind
            if kind in self._counts
        )
        return Verification(self.tally, tuple(partitions), tuple(faults), self.unaccounted)


def stretch(partition: int, first: int, last: int) -> str:
    """Format a range of positions, as in `p06:17` or `p06:17-p06:19`."""
    if first == last:
        return str(JournalPosition(partition, first))
    return f"{JournalPosition(partition, first)}-{JournalPosition(partition, last)}"


def reference() -> str:
    """Return the kinds of violations as a Markdown table for the documentation."""
    rows = [f"| `{kind}` | {MEANINGS[kind]} |" for kind in FaultKind]
    return "\n".join(["| violation | description |", "|---|---|", *rows]) + "\n"
