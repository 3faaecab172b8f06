"""Collect a preview's results into an `Impact`."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping
from enum import Enum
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
        return cls.LARGE if event.size > LARGE_BYTES else cls.ERASED


class Tally:
    """The results so far. `record` adds to the part that was started last."""

    def __init__(self) -> None:
        self.gaps: list[str] = []
        self.assumptions: list[str] = []
        self.unlabeled: dict[UUID, SampledEvent] = {}
        self.unreached: list[ImpactUnreached] = []
        self._parts: list[ImpactPart] = []
        self._examples: list[ImpactExample] = []
        self._events: dict[str, dict[UUID, SampledEvent]] = {name: {} for name in ImpactCounts.model_fields}
        self._skipped: dict[Skipped, set[UUID]] = defaultdict(set)

    def start(self, *, endpoint: str | None = None, event_type: str | None = None) -> None:
        self._parts.append(ImpactPart(endpoint=endpoint, type=event_type, current=0, **dict.fromkeys(self._events, 0)))

    def skip(self, event: SampledEvent, reason: Skipped) -> None:
        self._skipped[reason].add(event.receipt)

    def record(self, event: SampledEvent, reasons: Mapping[EffectKind, str], *, is_current: bool) -> None:
        part = self._parts[-1]
        part.current += is_current
        for name in ("checked", *reasons):
            setattr(part, name, getattr(part, name) + 1)
            self._events[name][event.receipt] = event
        self._examples += (
            ImpactExample(
                kind=kind,
                receipt_id=ids.write(ids.RECEIPT, event.receipt),
                event_id=event.event_id,
                type=event.type,
                received_at=timestamps.write(event.received_at),
                tenant=event.tenant,
                endpoint=part.endpoint,
                reason=reason[:MAX_REASON_LENGTH],
            )
            for kind, reason in reasons.items()
            if getattr(part, kind) <= MAX_EXAMPLES
        )

    def _unlabeled_types(self) -> list[ImpactUnlabeled]:
        events = sorted(self._events["checked"].values(), key=lambda each: each.received_at)
        labeled = {each.type: each.received_at for each in events if each.channels}
        last = {each.type: each.received_at for each in events if each.receipt in self.unlabeled}
        return [
            ImpactUnlabeled(
                type=name,
                removed=count,
                last_at=timestamps.write(last[name]),
                last_labeled_at=timestamps.write(labeled[name]) if name in labeled else None,
            )
            for name, count in Counter(each.type for each in self.unlabeled.values()).items()
        ]

    def impact(self) -> Impact:
        checked = self._events["checked"].values()
        gaps = list(dict.fromkeys(self.gaps))
        gaps += (f"Skipped {count_events(len(each))}: {reason.value}." for reason, each in self._skipped.items())
        if checked and (empty := [str(part.endpoint or part.type) for part in self._parts if not part.checked]):
            gaps.append(f"No events were checked for {', '.join(empty)}.")
        if self._events["rejected"] and any(part.endpoint for part in self._parts):
            self.assumptions.append("The endpoints' counts assume that the schemas accept every event.")
        return Impact(
            **{name: len(events) for name, events in self._events.items()},
            examples=self._examples,
            breakdown=self._parts,
            unlabeled=self._unlabeled_types(),
            unreached=self.unreached,
            coverage=ImpactCoverage(
                tenants=len({each.tenant for each in checked}),
                since=timestamps.write(min(each.received_at for each in checked)) if checked else None,
                complete=bool(checked) and not gaps,
                gaps=gaps,
                not_tried=[],
            ),
            assumptions=list(dict.fromkeys(self.assumptions)),
        )
