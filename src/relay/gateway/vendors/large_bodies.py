"""Read large vendor requests at once, and then verify and store them in turns.

A vendor may hang up after a few seconds and never retry, so an upload never waits. Its body goes to a temporary file.
Only a complete request takes a turn, so a slow sender holds none. Small requests need neither a file nor a turn.
"""

from __future__ import annotations

import asyncio
import io
import tempfile
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from typing import IO
from uuid import UUID
from weakref import WeakValueDictionary

from relay.domain import fair_share
from relay.domain.runtime import Runtime
from relay.domain.vendors.compression import ExpandsTooFar
from relay.domain.vendors.request import VendorRequest
from relay.portability.resources import buffer_limit, usable_memory
from relay.portability.temporary_files import disk_directory
from relay.store.db.errors import PayloadMemoryFull
from relay.store.journal.payload_memory import PayloadMemory
from relay.web.bodies import MAX_BUFFERED_BYTES
from relay.web.problems import ErrorCode, Problem, ProblemError, reject

LARGE_BYTES = 1024 * 1024

SPOOL_BYTES = 512 * 1024 * 1024
"""The total size of one process's temporary files, before the reserve of `fair_share`."""

WAIT_SECONDS = 120.0
"""How long a complete request waits for its turn."""

_BUSY = Problem(ErrorCode.OVERLOADED, "Too many large requests are in progress. Try again in a moment.")


@dataclass(frozen=True, slots=True)
class UploadLimits:
    """The limits on large requests. Without a `directory`, their bodies wait in memory, and fewer may fit."""

    directory: str | None = field(default_factory=disk_directory)
    spool_bytes: int = SPOOL_BYTES
    turn_bytes: int = MAX_BUFFERED_BYTES // 2
    wait_seconds: float = WAIT_SECONDS
    rest_seconds: float = 0.5
    """The pause after a large body was expanded in vain. A request of 25 KB can cost a tenth of a second."""


class Uploads:
    """The space and the turns that one process's large requests share."""

    def __init__(self, runtime: Runtime, limits: UploadLimits) -> None:
        self._runtime = runtime
        self._limits = limits
        in_memory = min(limits.spool_bytes, buffer_limit(usable_memory() // 8))
        self._capacity = limits.spool_bytes if limits.directory else in_memory
        self._held: Counter[UUID] = Counter()
        self._turns = PayloadMemory(limits.turn_bytes, limits.wait_seconds)
        self._expanding: WeakValueDictionary[UUID, asyncio.Lock] = WeakValueDictionary()
        self._rests_until: dict[UUID, float] = {}

    def open_file(self) -> IO[bytes]:
        directory = self._limits.directory
        return tempfile.TemporaryFile(dir=directory) if directory else io.BytesIO()

    def reserve(self, source_id: UUID, size: int) -> None:
        held, total = self._held[source_id], self._held.total()
        if not fair_share.fits(size, held=held, total=total, limit=self._capacity):
            raise ProblemError(_BUSY)
        self._held[source_id] += size

    async def take_turn(self, source_id: UUID, size: int, *, expands: bool) -> None:
        try:
            if not expands:
                await self._turns.acquire(str(source_id), size, is_read=False)
                return
            queue = self._expanding.setdefault(source_id, asyncio.Lock())
            async with asyncio.timeout(self._limits.wait_seconds), queue:
                now = self._runtime.monotonic()
                await self._runtime.sleep(max(0.0, self._rests_until.get(source_id, now) - now))
                await self._turns.acquire(str(source_id), size, is_read=False)
        except (TimeoutError, PayloadMemoryFull):
            raise ProblemError(_BUSY) from None

    def rest(self, source_id: UUID) -> None:
        """Delay this source's next expansion. Rests follow one another, so forging at many sources costs no more."""
        now = self._runtime.monotonic()
        self._rests_until = {each: until for each, until in self._rests_until.items() if until > now}
        self._rests_until[source_id] = max(self._rests_until.values(), default=now) + self._limits.rest_seconds

    def release(self, source_id: UUID, *, spooled: int, turn: int) -> None:
        self._held -= Counter({source_id: spooled})
        self._turns.release(turn)


class Upload:
    """One request's temporary file and turn. `size` is 0 unless the body is in the file."""

    threshold = LARGE_BYTES

    def __init__(self, uploads: Uploads, source_id: UUID) -> None:
        self.size = self._turn = 0
        self._uploads = uploads
        self._source_id = source_id
        self._file: IO[bytes] | None = None

    def write(self, data: bytes) -> None:
        self._uploads.reserve(self._source_id, len(data))
        self.size += len(data)
        try:
            self._file = self._file or self._uploads.open_file()
            self._file.write(data)
            self._file.flush()
        except OSError as error:
            detail = f"Relay could not write the request to a temporary file: {error.strerror}. Try again later."
            raise reject(ErrorCode.OVERLOADED, detail) from None

    async def take_turn(self, size: int, *, expands: bool) -> None:
        """Wait until `size` bytes fit in memory. If the body expands in vain, call `rest` before the next `await`."""
        await self._uploads.take_turn(self._source_id, size, expands=expands)
        self._turn = size

    def read(self) -> bytes:
        assert self._file is not None, "only a spooled body is read back"
        with self._file as file:
            file.seek(0)
            return file.read()

    def close(self) -> None:
        if self.size or self._turn:
            self._uploads.release(self._source_id, spooled=self.size, turn=self._turn)
        if self._file is not None:
            with suppress(OSError):  # Closing repeats a failed write, which `write` has reported.
                self._file.close()


def expands_to_large(request: VendorRequest) -> bool:
    try:
        request.decompressed(LARGE_BYTES)
    except ExpandsTooFar:
        return True
    return False
