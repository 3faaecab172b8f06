"""Collect a preview's results into an `Impact`.

A preview has one part for each endpoint or event type that it tries. Each part counts its checked events and their
effects. The totals count an event only once, even if several parts check it.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping
from datetime import datetime
from enum import Enum
from operator import attrgetter
from uuid import UUID

from relay.domain import ids
from relay.domain.preview import EffectKind
from relay.services.preview.models import (
    Impact,
    ImpactCounts,
    ImpactCoverage,
    ImpactExample,
    ImpactPart,
    ImpactUnlabeled,
    ImpactUnreached,
)
from relay.store.journal.payload_memory import LARGE_BYTES
from relay.store.journal.samples import SampledEvent
from relay.web import timestamps
from relay.wording.impact import count_events

MAX_EXAMPLES = 3
MAX_REASON_LENGTH = 500


class Skipped(Enum):
    """The reason that a sampled event was not checked."""

    ERASED = "the payload has expired or was erased"
    LARGE = "the payload is over 1 MiB"
    BUDGET = "the preview reached its limit of time or bytes"

    @classmethod
    def without_payload(cls, event: SampledEvent) -> Skipped:
        """Return the reason that an event's payload was not loaded."""
        return cls.LARGE if event.size > LARGE_BYTES else cls.ERASED


class Tally:
    """The results so far. `record` adds to the part that was started last.

    Attributes:
        gaps: Sentences about anything that the preview did not cover.
        assumptions: Sentences about anything that it could not verify. Repeats are dropped from both lists.
        pin_assumptions: Like `assumptions`, for those about the schema versions that producers pin.
        unlabeled: The events that an endpoint would lose because they have no channels.
        unreached: The event types that an endpoint would miss on its new channels, judging by the checked events.
    """

    def __init__(self) -> None:
        self.gaps: list[str] = []
        self.assumptions: list[str] = []
        self.pin_assumptions: list[str] = []
        self.unlabeled: dict[UUID, SampledEvent] = {}
        self.unreached: list[ImpactUnreached] = []
        self._parts: list[ImpactPart] = []
        self._examples: list[ImpactExample] = []
        # The events behind each total: `checked`, and one for each kind of effect.
        self._counted: dict[str, dict[UUID, SampledEvent]] = {name: {} for name in ImpactCounts.model_fields}
        self._skipped: dict[Skipped, set[UUID]] = defaultdict(set)

    def start(self, *, endpoint: str | None = None, event_type: str | None = None) -> None:
        """Start the part for an endpoint or an event type."""
        counts = dict.fromkeys(ImpactCounts.model_fields, 0)
        self._parts.append(ImpactPart(endpoint=endpoint, type=event_type, current=0, **counts))

    def skip(self, event: SampledEvent, reason: Skipped) -> None:
        self._skipped[reason].add(event.receipt)

    def record(self, event: SampledEvent, reasons: Mapping[EffectKind, str], *, is_current: bool) -> None:
        """Count a checked event, and each of the change's effects on it. `reasons` maps each effect to its explanation.

        `is_current` means that the present configuration delivers or accepts the event.
        """
        part = self._parts[-1]
        part.checked += 1
        self._counted["checked"][event.receipt] = event
        if is_current:
            part.current += 1
        for kind, reason in reasons.items():
            count = getattr(part, kind) + 1
            setattr(part, kind, count)
            self._counted[kind][event.receipt] = event
            if count <= MAX_EXAMPLES:
                self._examples.append(_example(event, kind, reason, part.endpoint))

    def impact(self) -> Impact:
        has_endpoints = any(part.endpoint for part in self._parts)
        if has_endpoints and self._counted["rejected"]:
            self.assumptions.append("The endpoints' counts assume that the schemas accept every event.")
        totals = {name: len(events) for name, events in self._counted.items()}
        return Impact(
            **totals,
            examples=self._examples,
            breakdown=self._parts,
            unlabeled=self._unlabeled_types(),
            unreached=self.unreached,
            coverage=self._coverage(),
            assumptions=list(dict.fromkeys(self.assumptions + self.pin_assumptions)),
            pin_assumptions=list(dict.fromkeys(self.pin_assumptions)),
        )

    def _unlabeled_types(self) -> list[ImpactUnlabeled]:
        """Count the `unlabeled` events by type, and find when each type last arrived without and with channels."""
        last_unlabeled_at: dict[str, datetime] = {}
        last_labeled_at: dict[str, datetime] = {}
        for event in sorted(self._counted["checked"].values(), key=attrgetter("received_at")):
            if event.receipt in self.unlabeled:
                last_unlabeled_at[event.type] = event.received_at
            if event.channels:
                last_labeled_at[event.type] = event.received_at
        counts = Counter(event.type for event in self.unlabeled.values())
        return [
            ImpactUnlabeled(
                type=event_type,
                removed=count,
                last_at=timestamps.write(last_unlabeled_at[event_type]),
                last_labeled_at=timestamps.write_optional(last_labeled_at.get(event_type)),
            )
            for event_type, count in counts.items()
        ]

    def _coverage(self) -> ImpactCoverage:
        checked = self._counted["checked"].values()
        gaps = list(dict.fromkeys(self.gaps))
        for reason, receipts in self._skipped.items():
            gaps.append(f"Skipped {count_events(len(receipts))}: {reason.value}.")
        empty_parts = [part for part in self._parts if not part.checked]
        if checked and empty_parts:
            names = ", ".join(str(part.endpoint or part.type) for part in empty_parts)
            gaps.append(f"No events were checked for {names}.")
        oldest_at = min((event.received_at for event in checked), default=None)
        return ImpactCoverage(
            tenants=len({event.tenant for event in checked}),
            since=timestamps.write_optional(oldest_at),
            complete=bool(checked) and not gaps,
            gaps=gaps,
            not_tried=[],
        )


def _example(event: SampledEvent, kind: EffectKind, reason: str, endpoint: str | None) -> ImpactExample:
    return ImpactExample(
        kind=kind,
        receipt_id=ids.write(ids.RECEIPT, event.receipt),
        event_id=event.event_id,
        type=event.type,
        received_at=timestamps.write(event.received_at),
        tenant=event.tenant,
        endpoint=endpoint,
        reason=reason[:MAX_REASON_LENGTH],
    )
