"""Make large vendor requests take turns, so that they displace neither each other nor small events.

A vendor may never retry, so waiting is better than a rejection. Anyone with the ingest URL can announce a large body,
so a stalled one reserves nothing. Small requests never wait.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from math import inf
from uuid import UUID
from weakref import WeakValueDictionary

from relay.domain.runtime import Runtime
from relay.domain.vendors.compression import ExpandsTooFar
from relay.domain.vendors.options import MAX_SOURCE_PAYLOAD_BYTES
from relay.domain.vendors.request import VendorRequest
from relay.web.bodies import MAX_BUFFERED_BYTES, READ_SECONDS, Pace
from relay.web.problems import ErrorCode, reject

LARGE_BYTES = 1024 * 1024

STEP_BYTES = 128 * 1024
STEP_SECONDS = 2.0
"""An upload loses its turn if it takes longer for this many bytes."""

REST_SECONDS = 0.5
"""The pause after a large body was expanded in vain. A request of 25 KB can cost a tenth of a second."""

_POLL_SECONDS = 0.05


@dataclass(slots=True, eq=False)
class _Upload:
    source_id: UUID
    announced: int
    size: int = 0
    turn_ends_at: float = -inf

    @property
    def missing(self) -> int:
        return max(0, (self.announced or MAX_SOURCE_PAYLOAD_BYTES) - self.size)


class Uploads:
    """The large bodies that are being read or stored.

    Once they hold a quarter of `limit`, one continues only if its rest fits too, or if none of its source has a turn.
    """

    def __init__(self, runtime: Runtime, limit: int = MAX_BUFFERED_BYTES) -> None:
        self._runtime = runtime
        self._limit = limit
        self._held = 0
        self._turns: set[_Upload] = set()

    @contextmanager
    def pacing(self, source_id: UUID, content_length: int) -> Iterator[Pace]:
        """Count a request's body until the block ends. The body's time limit bounds its waits."""
        upload = _Upload(source_id, content_length)
        try:
            yield partial(self._pace, upload)
        finally:
            self._held -= upload.size
            self._turns.discard(upload)

    async def _pace(self, upload: _Upload, size: int, has_ended: bool) -> None:
        if max(size, upload.announced) <= LARGE_BYTES or not (has_ended or size >= upload.size + STEP_BYTES):
            return
        self._held += size - upload.size
        upload.size = size
        if has_ended:
            upload.announced, upload.turn_ends_at = size, inf
            return
        while upload not in self._turns and self._held > self._limit // 4 and not self._take_turn(upload):
            await self._runtime.sleep(_POLL_SECONDS)
        upload.turn_ends_at = self._runtime.monotonic() + STEP_SECONDS

    def _take_turn(self, upload: _Upload) -> bool:
        now = self._runtime.monotonic()
        self._turns = {each for each in self._turns if now < each.turn_ends_at}
        fits = self._held + upload.missing + sum(each.missing for each in self._turns) <= self._limit
        if fits or all(each.source_id != upload.source_id for each in self._turns):
            self._turns.add(upload)
        return upload in self._turns


def expands_to_large(request: VendorRequest) -> bool:
    try:
        request.decompressed(LARGE_BYTES)
    except ExpandsTooFar:
        return True
    return False


class Expansions:
    """Limits the CPU time of forged requests that expand to a large body. Sources take turns."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._queues: WeakValueDictionary[UUID, asyncio.Lock] = WeakValueDictionary()
        self._next = asyncio.Lock()
        self._rests_until = -inf

    async def wait(self, source_id: UUID) -> None:
        """Return when a body may be expanded. Unless it is an event, call `rest` before the next `await`."""
        try:
            async with asyncio.timeout(READ_SECONDS), self._queues.setdefault(source_id, asyncio.Lock()), self._next:
                await self._runtime.sleep(max(0.0, self._rests_until - self._runtime.monotonic()))
        except TimeoutError:
            detail = "Too many large compressed requests are in progress. Try again in a moment."
            raise reject(ErrorCode.OVERLOADED, detail) from None

    def rest(self) -> None:
        self._rests_until = self._runtime.monotonic() + REST_SECONDS
