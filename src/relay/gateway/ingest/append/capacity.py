"""Limit the events that wait in a gateway, and share a full queue fairly among tenants.

When the queue is full, a tenant that has only a small share of it may still add events. These use a reserve beyond the
limits. `fair_share.fits` has the exact rule.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from relay.domain import fair_share
from relay.gateway.ingest.append.confirmation import QuorumConfirmer
from relay.gateway.ingest.append.tenant_limits import QueueUsage
from relay.gateway.ingest.append.writers import Writer
from relay.gateway.ingest.revalidation import Revalidator
from relay.portability.resources import buffer_limit, is_memory_scarce

MAX_WAITING = 10_000
MAX_WAITING_BYTES = buffer_limit(128 * 1024 * 1024)
"""Limits on the queue of events waiting to be appended. `fair_share` decides which events a full queue rejects."""

_COUNTS_LARGE_APPEND = is_memory_scarce()
"""Whether a large request still counts toward `MAX_WAITING_BYTES` while it is appended."""


class QueueCapacity:
    """The limits on all events that wait for an append, for the replicas, or for validation against a new schema."""

    def __init__(
        self,
        writers: Sequence[Writer],
        confirmer: QuorumConfirmer,
        revalidator: Revalidator,
        *,
        max_events: int,
        max_bytes: int,
    ) -> None:
        self._writers = writers
        self._confirmer = confirmer
        self._revalidator = revalidator
        self._max_events = max_events
        self._max_bytes = max_bytes
        self._large_append_bytes = 0
        # Each tenant's share of the queue. It is counted only while the queue is full, and at most once per append.
        self._usage: QueueUsage | None = None

    def admit(self, tenant: str, count: int, size: int) -> bool:
        """Return whether the tenant may queue `count` more events totaling `size` bytes. If so, it must queue them."""
        waiting = self._confirmer.waiting + self._revalidator.waiting
        waiting_bytes = self._confirmer.payload_bytes + self._large_append_bytes
        for writer in self._writers:
            waiting += len(writer.queue)
            waiting_bytes += writer.queue.payload_bytes
        # An empty queue accepts any request. The per-request limits have already been checked.
        is_empty = not (waiting or waiting_bytes)
        if is_empty or (waiting + count <= self._max_events and waiting_bytes + size <= self._max_bytes):
            self._usage = None
            return True
        if self._usage is None:
            queued = [submission for writer in self._writers for submission in writer.queue]
            self._usage = QueueUsage([*queued, *self._confirmer.submissions, *self._revalidator.submissions])
        usage = self._usage
        if not (
            fair_share.fits(count, held=usage.events[tenant], total=waiting, limit=self._max_events)
            and fair_share.fits(size, held=usage.bytes[tenant], total=waiting_bytes, limit=self._max_bytes)
        ):
            return False
        usage.add(tenant, count, size)
        return True

    def forget_usage(self) -> None:
        """Discard the counts by tenant, because events have left a queue."""
        self._usage = None

    @contextmanager
    def appending_large(self, size: int) -> Iterator[None]:
        """Keep counting a large request's `size` bytes during its append, if memory is scarce."""
        counted = size if _COUNTS_LARGE_APPEND else 0
        self._large_append_bytes += counted
        try:
            yield
        finally:
            self._large_append_bytes -= counted
