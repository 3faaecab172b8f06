"""Read a preview's events within its budget of time and payload bytes.

A preview tries a configuration change on a sample of stored events. It has one "part" for each endpoint or event type
that it tries. The parts run in turn and share the budget.
"""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.domain.filters.event import FilterInput
from relay.services.context import Context
from relay.services.preview.sampling import FIRST_SCANNED, Sampler
from relay.services.preview.tally import Skipped, Tally
from relay.store.journal.matching import StoredEvents
from relay.store.journal.payload_memory import LARGE_BYTES
from relay.store.journal.samples import SampledEvent
from relay.wording.impact import UNEVEN_SAMPLE

MAX_EVENTS = 500
MAX_PARTS = 50
MAX_CUSTOMERS = 100
MAX_SECONDS = 5.0
MAX_BYTES = 32 * 1024 * 1024

_FULL_PARTS = 10
"""Up to this many parts each get a full sample. More parts divide the same total of events among them."""

_BATCH_BYTES = 1024 * 1024
_MAX_BUSY_SECONDS = 0.001


@dataclass(frozen=True, slots=True)
class PreviewLimits:
    """A preview's bounds. A part is an endpoint or an event type. `events` and `customers` apply to each part."""

    events: int = MAX_EVENTS
    parts: int = MAX_PARTS
    customers: int = MAX_CUSTOMERS
    seconds: float = MAX_SECONDS
    payload_bytes: int = MAX_BYTES


DEFAULT_LIMITS = PreviewLimits()


class Trial:
    """A running preview. `max_events` is the sample size of each part."""

    def __init__(self, ctx: Context, limits: PreviewLimits) -> None:
        self.ctx = ctx
        self.limits = limits
        self.tally = Tally()
        self.sampler = Sampler(ctx, FIRST_SCANNED)
        self.max_events = limits.events
        self._clock = ctx.deps.runtime.monotonic
        self._deadline = self._part_deadline = self._clock() + limits.seconds
        self._bytes_left = limits.payload_bytes
        self._bytes_reserved = 0  # For the parts after the current one.

    def start_part(self, number: int, total: int) -> bool:
        """Set the budget for part `number` (counted from 0) of `total`, and return whether the part can start.

        Unless the part is the last, it must leave half of the remaining budget for the later parts. It must also leave
        each of them half of an equal share of the whole budget.
        """
        now, parts = self._clock(), min(total, self.limits.parts)
        later_parts = parts - number - 1
        later_share = later_parts / parts

        def reserved(remaining: float, whole: float) -> float:
            return max(remaining, later_share * whole) / 2 if later_parts else 0

        self._part_deadline = self._deadline - reserved(self._deadline - now, self.limits.seconds)
        self._bytes_reserved = int(reserved(self._bytes_left, self.limits.payload_bytes))
        self.max_events = self.limits.events * _FULL_PARTS // max(parts, _FULL_PARTS)
        return number < parts and now < self._deadline

    async def describe(self, tenants: Sequence[str], receipts: Sequence[UUID]) -> Sequence[SampledEvent]:
        """Load the metadata of up to twice `max_events` events, because the caller leaves some out."""
        return await self.ctx.deps.store(StoredEvents).samples.describe(tenants, receipts[: 2 * self.max_events])

    async def read(
        self, events: Sequence[SampledEvent], *, with_payloads: bool
    ) -> AsyncIterator[tuple[SampledEvent, FilterInput | None]]:
        """Yield up to `max_events` events with their content. Those beyond the budget are counted as skipped.

        The content is None without `with_payloads`, and for an erased or large event. Reading a large payload would
        take memory that ingest needs.
        """
        if len(events) > self.max_events and len({(event.tenant, event.type) for event in events}) > 1:
            self.tally.assumptions.append(UNEVEN_SAMPLE)
        events = events[: self.max_events]
        paused_at = self._clock()
        contents: dict[UUID, FilterInput | None] = {}
        for number, event in enumerate(events):
            must_read = with_payloads and _is_readable(event) and event.receipt not in contents
            if self._clock() >= self._part_deadline or (must_read and self._bytes_left <= self._bytes_reserved):
                self.tally.skip(event, Skipped.BUDGET)
                continue
            if must_read:
                contents = await self._read_batch(events[number:])
            yield event, contents.pop(event.receipt, None)
            if self._clock() - paused_at > _MAX_BUSY_SECONDS:
                await self.ctx.deps.runtime.sleep(0)  # Let other tasks run.
                paused_at = self._clock()

    async def _read_batch(self, events: Sequence[SampledEvent]) -> dict[UUID, FilterInput | None]:
        """Read the first events' payloads, up to about `_BATCH_BYTES`. An event that is gone maps to None."""
        by_tenant: dict[str, list[UUID]] = {}
        stop_at_bytes_left = max(self._bytes_left - _BATCH_BYTES, self._bytes_reserved)
        for event in filter(_is_readable, events):
            by_tenant.setdefault(event.tenant, []).append(event.receipt)
            self._bytes_left -= event.size
            if self._bytes_left <= stop_at_bytes_left:
                break
        contents: dict[UUID, FilterInput | None] = {}
        unread: Sequence[UUID]
        for tenant, receipts in by_tenant.items():
            contents |= dict.fromkeys(receipts)
            unread = receipts
            while unread:  # One call may read only some of them.
                found, unread = await self.ctx.deps.store(StoredEvents).read(tenant, unread)
                contents |= found
        return contents


def _is_readable(event: SampledEvent) -> bool:
    return not event.is_erased and event.size <= LARGE_BYTES
