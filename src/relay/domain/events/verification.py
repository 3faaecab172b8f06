"""The integrity violations that `relay admin verify` detects, and its report.

The report stays small however many violations there are: it keeps a count and the first few examples of each kind.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from relay.domain.events.envelope import JournalPosition
from relay.domain.events.restores import Restore

MAX_EXAMPLES = 20


class ViolationKind(StrEnum):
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


VIOLATION_DESCRIPTIONS: Mapping[ViolationKind, str] = {
    ViolationKind.MISSING_POSITION: (
        "a gap in the journal: a sequence number was assigned, but its event is gone and retention did not delete it"
    ),
    ViolationKind.DUPLICATE_POSITION: "a journal position that is used by more than one event",
    ViolationKind.STRAY_POSITION: (
        "an event with an invalid journal position: its partition is unknown, or its sequence number is below 1 "
        "or not yet assigned"
    ),
    ViolationKind.PRUNED_POSITION: "an event that still exists although it is recorded as deleted by retention",
    ViolationKind.HASH_MISMATCH: "an event whose payload does not match the hash recorded at ingest",
    ViolationKind.WRONG_DAY: (
        "an event that lookups cannot find, because it is stored under a date that differs from the date in "
        "its receipt ID"
    ),
    ViolationKind.EVENT_WITHOUT_RECEIPT: "an event without a receipt, so its expected number of deliveries is unknown",
    ViolationKind.RECEIPT_WITHOUT_EVENT: (
        "a receipt whose event is gone, although retention has not deleted any events from that date"
    ),
    ViolationKind.RECEIPT_DIFFERS: "a receipt whose tenant, date, event type or event ID does not match its event",
    ViolationKind.MISSING_DELIVERIES: "an event with fewer deliveries than its receipt expects",
    ViolationKind.SURPLUS_DELIVERIES: "an event with more deliveries than its receipt expects",
    ViolationKind.COUNTERS_DIFFER: "a receipt whose acknowledged or discarded count does not match its deliveries",
    ViolationKind.CLOSED_BUT_OWED: "a closed receipt that still has pending or dead-lettered deliveries",
    ViolationKind.OPEN_BUT_SETTLED: "an open receipt whose deliveries are all acknowledged or discarded",
    ViolationKind.WRONG_OUTCOME: "a closed receipt whose outcome does not match its deliveries",
    ViolationKind.UNEXPLAINED_NO_ROUTE: (
        "an event that matched no endpoint but has no dead letter with the reason no_route, or that has such a "
        "dead letter although it matched an endpoint"
    ),
    ViolationKind.DELIVERY_WITHOUT_RECEIPT: "a delivery that has no receipt and no event",
    ViolationKind.MISPLACED_DELIVERY: (
        "a delivery that lookups cannot find, because its ID is not derived from its receipt ID"
    ),
    ViolationKind.DELIVERY_DIFFERS: "a delivery whose tenant or date differs from its event's",
    ViolationKind.DELIVERY_WITHOUT_ENDPOINT: (
        "a delivery to an endpoint that never existed or belongs to another tenant"
    ),
    ViolationKind.IMPOSSIBLE_STATE: "a delivery that may be stuck because its stored state is invalid",
    ViolationKind.VOID_MISMATCH: (
        "a delivery and its event, only one of which is marked as canceled (void) after a replication failure"
    ),
    ViolationKind.LEFTOVER_RECEIPT: (
        "a receipt whose event was deleted by retention, but which is still pending or was not cleaned up within a day"
    ),
    ViolationKind.LEFTOVER_DELIVERY: (
        "a delivery whose event was deleted by retention, but which is still pending or was not cleaned up within a day"
    ),
    ViolationKind.KEY_WITHOUT_EVENT: "an unexpired idempotency key whose event is gone or belongs to another source",
}


@dataclass(frozen=True, slots=True)
class Violation:
    """An integrity violation found at `location`.

    `count` is greater than 1 if the violation covers a range of journal positions. `deliveries` is the number of
    deliveries that cannot be accounted for because of the violation.
    """

    kind: ViolationKind
    location: str
    count: int = 1
    deliveries: int = 0


@dataclass(frozen=True, slots=True)
class VerificationCounts:
    """The numbers of events and deliveries that `relay admin verify` found, by status."""

    events: int = 0
    # Events that were canceled because they were not replicated to enough database servers. These events and their
    # deliveries are excluded from the other totals.
    void: int = 0
    # The number of deliveries that the receipts expect.
    matched: int = 0
    delivered: int = 0
    waiting: int = 0
    # Dead letters, including the discarded ones.
    dead: int = 0
    discarded: int = 0
    # Events that matched no endpoint.
    no_route: int = 0
    # The part of `delivered` that was canceled or replaced.
    canceled: int = 0

    def __add__(self, other: VerificationCounts) -> VerificationCounts:
        return VerificationCounts(
            self.events + other.events,
            self.void + other.void,
            self.matched + other.matched,
            self.delivered + other.delivered,
            self.waiting + other.waiting,
            self.dead + other.dead,
            self.discarded + other.discarded,
            self.no_route + other.no_route,
            self.canceled + other.canceled,
        )

    @property
    def is_balanced(self) -> bool:
        """Whether the delivered, waiting and dead-lettered deliveries add up to the expected number."""
        return self.matched == self.delivered + self.waiting + self.dead


@dataclass(frozen=True, slots=True)
class PartitionSummary:
    """A summary of the sequence numbers in one journal partition. `first` and `last` are None if it has no events."""

    partition: int
    first: int | None = None
    last: int | None = None
    # The number of contiguous ranges of missing sequence numbers.
    gaps: int = 0
    # The number of sequence numbers that have no event, excluding events that retention deleted.
    missing: int = 0
    # The number of sequence numbers whose events retention deleted.
    pruned: int = 0


@dataclass(frozen=True, slots=True)
class ViolationSummary:
    """The number of violations of one kind, and the locations of the first few."""

    kind: ViolationKind
    count: int
    first: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class VerificationReport:
    """The result of verifying the whole journal."""

    tally: VerificationCounts
    partitions: tuple[PartitionSummary, ...]
    # The violations, by kind.
    faults: tuple[ViolationSummary, ...]
    # The number of deliveries that the violations leave unaccounted for.
    unaccounted: int
    restores: tuple[Restore, ...] = ()

    @property
    def ok(self) -> bool:
        """Whether the journal is intact and every delivery is accounted for."""
        return not self.faults and not self.unaccounted and self.tally.is_balanced

    @property
    def gapless(self) -> bool:
        """Whether the journal has no gaps other than positions that retention pruned or a restore skipped."""
        return not self.count(ViolationKind.MISSING_POSITION)

    def count(self, kind: ViolationKind) -> int:
        return sum(found.count for found in self.faults if found.kind is kind)


@dataclass(slots=True)
class VerificationBuilder:
    """Accumulates results while a verification runs."""

    tally: VerificationCounts = field(default_factory=VerificationCounts)
    unaccounted: int = 0
    _counts: Counter[ViolationKind] = field(default_factory=Counter)
    _locations: dict[ViolationKind, list[str]] = field(default_factory=dict)

    def add(self, faults: Iterable[Violation]) -> None:
        for violation in faults:
            self._counts[violation.kind] += violation.count
            self.unaccounted += violation.deliveries
            locations = self._locations.setdefault(violation.kind, [])
            if len(locations) < MAX_EXAMPLES:
                locations.append(violation.location)

    def build(self, partitions: Sequence[PartitionSummary]) -> VerificationReport:
        faults = (
            ViolationSummary(kind, self._counts[kind], tuple(self._locations[kind]))
            for kind in ViolationKind
            if kind in self._counts
        )
        return VerificationReport(self.tally, tuple(partitions), tuple(faults), self.unaccounted)


def format_position_range(partition: int, first: int, last: int) -> str:
    """Format a range of positions, as in `p06:17` or `p06:17-p06:19`."""
    if first == last:
        return str(JournalPosition(partition, first))
    return f"{JournalPosition(partition, first)}-{JournalPosition(partition, last)}"
