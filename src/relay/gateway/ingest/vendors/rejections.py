"""Store the vendor requests that Relay rejected, so that they can be retried after a fix such as a corrected secret.

Anyone can send such requests, so their cost is bounded. One task writes them on one database connection, for one source
after another. The requests that wait for it share a bounded buffer.

Each source can store only a limited number and size of rejections. Once it is full, new requests are only counted. One
of them is still tried each second, in case the source is no longer full.

A differing duplicate gets 200, so its vendor will not send it again. Its response therefore waits for the write and
the quorum, and is an error if either fails. It does not wait out that failure, which would hold up its source's events.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.domain import fair_share, ids
from relay.domain.auth.vendor_sources import DuplicatesNotKept, NotKept, VendorSource
from relay.domain.events.idempotency import hook_key, vendor_key
from relay.domain.events.subject import subject_digest
from relay.domain.events.type_from import TypeHeader
from relay.domain.runtime import Runtime
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.receive import read_hook, read_key, read_subject
from relay.domain.vendors.rejections import DifferingDuplicate, KeptRequest, NewRejection, Usage
from relay.domain.vendors.repeats import max_repeats, stored_fingerprint
from relay.domain.vendors.request import VendorRequest
from relay.gateway.ingest.vendors.activity import ActivityRecorder
from relay.gateway.ingest.vendors.responses import DUPLICATE_NOT_KEPT
from relay.services.context import confirmed_writes
from relay.store.db.errors import StoreBusy, StoreUnavailable
from relay.store.journal import payload_memory
from relay.store.replication.barrier import QuorumBarrier, cancel_and_wait
from relay.store.sources.rejections import RejectionStore
from relay.web.problems import ProblemError

MAX_WAITING_BYTES = 32 * 1024 * 1024
_OVERHEAD_BYTES = 8 * 1024
"""The memory that a waiting request is charged beyond its content. This also bounds the number of such requests."""

_MAX_PARSED_BYTES = 256 * 1024
"""A larger unverified body is not searched for its event's ID."""

BATCH = 50
RECHECK_SECONDS = 1.0

RESPONSE_SECONDS = 2.0
"""How long a rejection's response waits for the write. Slack gives up after three seconds."""

LOCK_SECONDS = 30.0
"""How long the write is tried again while its source is locked. Other sources are served between the tries."""

logger = logging.getLogger(__name__)


@dataclass(slots=True)
class _Waiting:
    """A rejection that waits to be written. `cost` is its memory in bytes, and `since` is monotonic time."""

    rejection: NewRejection
    cost: int
    since: float
    is_done: asyncio.Event = field(default_factory=asyncio.Event)
    has_failed: bool = False  # Whether the write failed. A write to a full source succeeds, and stores nothing.


class Duplicate(NamedTuple):
    """A differing duplicate to keep. Its request holds the decompressed body, `payload_bytes`, until the write ends.

    `on_slow_write` is called once the request has waited for `RESPONSE_SECONDS`.
    """

    match: DifferingDuplicate
    payload_bytes: int
    on_slow_write: Callable[[], None]


class _FullSource(NamedTuple):
    """A source that was full at its last write. `usage` sums up its stored rejections.

    Another write may be tried at `recheck_at`, in monotonic seconds.
    """

    usage: Usage
    recheck_at: float

    def is_outdated(self, now: float) -> bool:
        """Return whether the recheck is so overdue that the source no longer counts as full."""
        return now > self.recheck_at + RECHECK_SECONDS


class RejectionKeeper:
    """One process's unwritten rejections."""

    def __init__(
        self, store: RejectionStore, barrier: QuorumBarrier, activity: ActivityRecorder, runtime: Runtime
    ) -> None:
        self._store = store
        self._barrier = barrier
        self._activity = activity
        self._runtime = runtime
        self._queues: dict[tuple[str, UUID], list[_Waiting]] = {}  # By (tenant, source ID), in the order of service.
        self._waiting_bytes: Counter[UUID] = Counter()  # By source ID.
        self._total_waiting_bytes = 0
        self._full_sources: dict[UUID, _FullSource] = {}  # The oldest entry is first.
        self._writing: asyncio.Task[None] | None = None

    async def keep(
        self,
        source: VendorSource,
        cause: Rejection,
        request: KeptRequest,
        at: datetime,
        limit: int,
        duplicate: Duplicate | None = None,
    ) -> None:
        """Store the request, or count it as not kept. `limit` is the source's maximum payload size in bytes.

        Raise `ProblemError` if a `duplicate` cannot be written. Its write is tried even if the source was full.
        """
        assert source.options is not None, "only a supported source verifies requests"
        cost = request.size + _OVERHEAD_BYTES
        if duplicate:  # Even the largest one must reach the store, which decides whether it fits.
            cost = min(max(cost, duplicate.payload_bytes), MAX_WAITING_BYTES)
        digest = stored_fingerprint(source.options, request, cause)  # Copies of one request share it.
        has_memory = fair_share.fits(
            cost, held=self._waiting_bytes[source.id], total=self._total_waiting_bytes, limit=MAX_WAITING_BYTES
        )
        if duplicate and not has_memory:
            raise ProblemError(DUPLICATE_NOT_KEPT)
        if not duplicate and not (has_memory and self._may_fit(source.id, cause, request, digest)):
            self._activity.record(source.id, NotKept(1, at, at))
            return
        rejection_id = ids.uuid7(int(at.timestamp() * 1000), self._runtime.entropy(ids.ENTROPY_BYTES))
        subject = _subject(source, request, limit)
        repeat_limit = max_repeats(request, limit)  # How many more copies of this request can be stored.
        event_key = _event_key(source, request)
        match = duplicate.match if duplicate else None
        rejection = NewRejection(rejection_id, at, cause, subject, request, digest, repeat_limit, event_key, match)
        waiting = _Waiting(rejection, cost, self._runtime.monotonic())
        self._queues.setdefault((source.tenant, source.id), []).append(waiting)
        self._waiting_bytes[source.id] += cost
        self._total_waiting_bytes += cost
        if self._writing is None or self._writing.done():
            self._writing = asyncio.create_task(self._write_all(), name="keeping rejections")
        try:
            async with asyncio.timeout(RESPONSE_SECONDS):
                await waiting.is_done.wait()
        except TimeoutError:
            if not duplicate:
                return  # The write continues.
            duplicate.on_slow_write()
            await waiting.is_done.wait()
        if duplicate and waiting.has_failed:
            raise ProblemError(DUPLICATE_NOT_KEPT)

    async def finish(self, timeout: float) -> None:
        """Write the waiting rejections within `timeout` seconds, count the rest as not kept, and stop."""
        if self._writing is not None:
            await asyncio.wait([self._writing], timeout=timeout)
            await cancel_and_wait(self._writing)
        while self._queues:
            (_, source_id), queue = self._queues.popitem()
            self._release(source_id, queue, kept=set(), has_failed=True)

    def _count_not_kept(self, source_id: UUID, rejection: NewRejection, *, has_failed: bool) -> None:
        at = rejection.received_at
        if not rejection.duplicate:
            self._activity.record(source_id, NotKept(1, at, at))
        elif not has_failed:  # After a failure, the vendor gets an error instead of 200.
            self._activity.record(source_id, DuplicatesNotKept(1, at, at))

    def _may_fit(self, source_id: UUID, cause: Rejection, request: KeptRequest, digest: bytes) -> bool:
        """Return whether the source may have space for the request, so that a write is worth trying."""
        # A source that is not known to be full counts as empty.
        last_known = self._full_sources.get(source_id) or _FullSource(Usage(), recheck_at=0.0)
        now = self._runtime.monotonic()
        is_repeat = digest in last_known.usage.fingerprints
        size = request.size - len(request.body) if is_repeat else request.size  # Copies share one stored body.
        if last_known.usage.admits(cause, size, is_repeat=is_repeat) or last_known.is_outdated(now):
            return True
        # The source is full. When a recheck is due, let one request through, unless another is already waiting.
        has_waiting_request = self._waiting_bytes[source_id] != 0
        return now >= last_known.recheck_at and not has_waiting_request

    async def _write_all(self) -> None:
        while self._queues:
            tenant, source_id = next(iter(self._queues))
            queue = self._queues.pop((tenant, source_id))
            batch, rest = queue[:BATCH], queue[BATCH:]
            if rest:
                self._queues[tenant, source_id] = rest  # It goes behind the other sources.
            await self._write(tenant, source_id, batch)

    async def _write(self, tenant: str, source_id: UUID, batch: list[_Waiting]) -> None:
        """Store a batch, or queue it again if its source is locked."""
        kept: set[UUID] = set()
        has_failed = True
        has_duplicate = any(waiting.rejection.duplicate for waiting in batch)
        confirmation = confirmed_writes(self._barrier) if has_duplicate else nullcontext()
        try:
            # A large body must first reserve its share of the process's memory for payloads.
            async with confirmation, payload_memory.turn(tenant, max(waiting.cost for waiting in batch)):
                kept, usage = await self._store.keep(tenant, source_id, [waiting.rejection for waiting in batch])
            has_failed = False
            self._remember(source_id, usage, is_full=len(kept) != len(batch))
        except Exception as error:
            if isinstance(error, StoreBusy):
                batch = self._requeue(tenant, source_id, batch)
                if not batch:
                    return
            bug = None if isinstance(error, StoreUnavailable | ProblemError) else error
            fields = {"count": len(batch), "detail": str(error)}
            logger.warning("rejections_not_kept", exc_info=bug, extra={"fields": fields})
        finally:
            self._release(source_id, batch, kept, has_failed=has_failed)

    def _release(self, source_id: UUID, batch: list[_Waiting], kept: set[UUID], *, has_failed: bool) -> None:
        """Count the rejections that were not stored, free the batch's memory, and wake its requests."""
        for waiting in batch:
            if waiting.rejection.id not in kept:
                self._count_not_kept(source_id, waiting.rejection, has_failed=has_failed)
            self._waiting_bytes[source_id] -= waiting.cost
            self._total_waiting_bytes -= waiting.cost
            waiting.has_failed = has_failed
            waiting.is_done.set()
        if not self._waiting_bytes[source_id]:
            del self._waiting_bytes[source_id]

    def _requeue(self, tenant: str, source_id: UUID, batch: list[_Waiting]) -> list[_Waiting]:
        """Queue a locked source's batch behind the other sources. Return the part that has waited too long instead."""
        cutoff = self._runtime.monotonic() - LOCK_SECONDS
        if recent := [waiting for waiting in batch if waiting.since > cutoff]:
            self._queues[tenant, source_id] = recent + self._queues.pop((tenant, source_id), [])
        return [waiting for waiting in batch if waiting.since <= cutoff]

    def _remember(self, source_id: UUID, usage: Usage, *, is_full: bool) -> None:
        """Record whether a source is full, and drop the outdated records of other sources."""
        now = self._runtime.monotonic()
        self._full_sources.pop(source_id, None)
        while self._full_sources:
            oldest_id = next(iter(self._full_sources))
            if not self._full_sources[oldest_id].is_outdated(now):
                break
            del self._full_sources[oldest_id]
        if is_full:
            self._full_sources[source_id] = _FullSource(usage, recheck_at=now + RECHECK_SECONDS)


def _event_key(source: VendorSource, request: KeptRequest) -> str | None:
    """Return the idempotency key that the request's event would get if another webhook's copy came first."""
    assert source.options is not None, "only a supported source verifies requests"
    sent = VendorRequest("POST", request.target, request.headers, request.body)
    has_header_id = all(isinstance(place, TypeHeader) for place in source.options.ids)
    reads_body = not has_header_id or source.options.provider.version_field
    if reads_body and len(request.body) > _MAX_PARSED_BYTES:
        return None
    key = read_key(source.options, sent)
    if key is None:
        return None
    shared = vendor_key(source.id, source.revision.overrides.get("id_from", ""), key)
    hook = read_hook(source.options, sent)
    return hook_key(shared, hook) if hook else shared


def _subject(source: VendorSource, request: KeptRequest, limit: int) -> bytes | None:
    """Return the digest of the request's subject, by which the stored request can be erased."""
    if source.options is None or source.options.subject_from is None:
        return None
    sent = VendorRequest("POST", request.target, request.headers, request.body).decompressed(limit)
    subject = read_subject(source.options, sent)
    return None if subject is None else subject_digest(subject)
