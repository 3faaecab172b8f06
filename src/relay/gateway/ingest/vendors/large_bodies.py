"""Receive large vendor requests without delay, and limit how many of them are in memory.

A vendor may hang up after a few seconds and never retry, so reading a body never waits. The body is spooled to a
temporary file. The complete request then waits for a turn: a share of the memory in which to verify and store it. A
slow sender therefore holds no turn. Small requests need neither a file nor a turn.

A request's `Owner` is its (organization, tenant, source).

To "expand" a body is to decompress it, which costs CPU time even for a forged request. If a body expands to a large
size and yields no event, its source must "rest": its next expansion is delayed. Forged requests therefore cannot
monopolize the CPU.
"""

import asyncio
import io
import tempfile
from collections import Counter
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from typing import IO
from weakref import WeakValueDictionary

from relay.domain.fair_share import Owner, heaviest
from relay.domain.runtime import Runtime
from relay.domain.vendors.compression import ExpandsTooFar
from relay.domain.vendors.request import VendorRequest
from relay.portability.resources import buffer_limit, usable_memory
from relay.portability.temporary_files import disk_directory
from relay.store.db.errors import PayloadMemoryFull
from relay.store.db.fair_lock import FairLock
from relay.store.journal.payload_memory import PayloadMemory
from relay.web.bodies import MAX_BUFFERED_BYTES
from relay.web.errors import ErrorCode, Problem, ProblemError, reject

LARGE_BYTES = 1024 * 1024

SPOOL_BYTES = 768 * 1024 * 1024
"""The total size of one process's temporary files."""

WAIT_SECONDS = 120.0
"""How long a complete request waits for its turn."""

_BUSY = Problem(ErrorCode.OVERLOADED, "Too many large requests are in progress. Try again in a moment.")


@dataclass(frozen=True, slots=True)
class UploadLimits:
    """The limits on large requests. Without a `directory`, their bodies wait in memory, and fewer may fit."""

    directory: str | None = field(default_factory=disk_directory)
    spool_bytes: int = SPOOL_BYTES
    turn_bytes: int = MAX_BUFFERED_BYTES // 2  # The memory that all turns share.
    wait_seconds: float = WAIT_SECONDS
    rest_seconds: float = 0.5
    """The length of a rest. Expanding a request of 25 KB can cost a tenth of a second."""


class Uploads:
    """The space and the turns that one process's large requests share."""

    def __init__(self, runtime: Runtime, limits: UploadLimits) -> None:
        self._runtime = runtime
        self._limits = limits
        max_in_memory = min(limits.spool_bytes, buffer_limit(usable_memory() // 8))
        self._free = limits.spool_bytes if limits.directory else max_in_memory  # The bytes left for spooling.
        self._spooled: dict[Upload, int] = {}  # The bytes of each upload, oldest first.
        self._turns = PayloadMemory(limits.turn_bytes, limits.wait_seconds)
        # Locks that are granted round-robin: one per organization for its tenants, and one per tenant for its sources.
        # The keys are (organization,) and (organization, tenant).
        self._queues: WeakValueDictionary[Owner, FairLock] = WeakValueDictionary()
        # Only one request of each source waits for an expansion at a time.
        self._expanding: WeakValueDictionary[Owner, asyncio.Lock] = WeakValueDictionary()
        self._rests_until: dict[Owner, float] = {}

    def open_file(self) -> IO[bytes]:
        directory = self._limits.directory
        return tempfile.TemporaryFile(dir=directory) if directory else io.BytesIO()

    def reserve(self, upload: Upload, size: int) -> None:
        """Take spool space for `size` more bytes of an upload.

        If too little is left, drop the newest uploads of the owner that holds the most, which may include this one.
        """
        self._spooled[upload] = self._spooled.get(upload, 0) + size
        self._free -= size
        while self._free < 0:
            held: Counter[Owner] = Counter()
            for other, spooled in self._spooled.items():
                held[other.owner] += spooled
            owner = heaviest(held)
            newest = next(other for other in reversed(self._spooled) if other.owner == owner)
            newest.drop()

    def release_space(self, upload: Upload) -> None:
        self._free += self._spooled.pop(upload, 0)

    async def take_turn(self, owner: Owner, size: int, *, expands: bool) -> None:
        """Wait for `size` bytes of memory. Turns are given round-robin by organization, tenant and source."""
        try:
            async with asyncio.timeout(self._limits.wait_seconds), AsyncExitStack() as stack:
                # Before an expansion, wait until the source's rest has ended.
                if expands:
                    await stack.enter_async_context(self._expanding.setdefault(owner, asyncio.Lock()))
                    now = self._runtime.monotonic()
                    await self._runtime.sleep(max(0.0, self._rests_until.get(owner, now) - now))
                # Queue among the tenant's sources first, and then among the organization's tenants.
                for level in reversed(range(1, len(owner))):
                    queue = self._queues.setdefault(owner[:level], FairLock())
                    await stack.enter_async_context(queue.hold(owner[level]))
                await self._turns.acquire(owner[0], size, is_read=False)
        except TimeoutError, PayloadMemoryFull:
            raise ProblemError(_BUSY) from None

    def release_turn(self, size: int) -> None:
        self._turns.release(size)

    def rest(self, owner: Owner) -> None:
        """Delay this source's next expansion.

        The rest starts when all other rests have ended, so an attacker gains nothing by using many sources.
        """
        now = self._runtime.monotonic()
        self._rests_until = {resting: until for resting, until in self._rests_until.items() if until > now}
        self._rests_until[owner] = max(self._rests_until.values(), default=now) + self._limits.rest_seconds


class Upload:
    """One request's temporary file and turn. `size` is 0 unless the body went to the file."""

    threshold = LARGE_BYTES  # `relay.web.bodies` writes a body here only if it is larger than this.

    def __init__(self, uploads: Uploads, owner: Owner) -> None:
        self.owner = owner
        self.size = 0
        self._turn_bytes = 0  # The bytes of memory that its turn holds.
        self._uploads = uploads
        self._file: IO[bytes] | None = None
        self._is_dropped = False

    def write(self, data: bytes) -> None:
        if not self._is_dropped:
            self._uploads.reserve(self, len(data))
        self._raise_if_dropped()
        self.size += len(data)
        try:
            self._file = self._file or self._uploads.open_file()
            self._file.write(data)
            self._file.flush()
        except OSError as error:
            detail = f"Relay could not write the request to a temporary file: {error.strerror}. Try again later."
            raise reject(ErrorCode.OVERLOADED, detail) from None

    async def take_turn(self, size: int, *, expands: bool) -> None:
        """Wait until `size` bytes fit in memory.

        If the body then expands but yields no event, call `Uploads.rest` before the next `await`.
        """
        await self._uploads.take_turn(self.owner, size, expands=expands)
        self._turn_bytes = size

    def read(self) -> bytes:
        """Return the body, and free its file."""
        self._raise_if_dropped()
        assert self._file is not None, "only a spooled body is read back"
        self._file.seek(0)
        body = self._file.read()
        self._delete_file()
        return body

    def drop(self) -> None:
        """Give the space to another upload. The next `write` or `read` raises `ProblemError`."""
        self._is_dropped = True
        self._delete_file()

    def close(self) -> None:
        self._delete_file()
        if self._turn_bytes:
            self._uploads.release_turn(self._turn_bytes)
            self._turn_bytes = 0

    def _raise_if_dropped(self) -> None:
        if self._is_dropped:
            raise ProblemError(_BUSY)

    def _delete_file(self) -> None:
        self._uploads.release_space(self)
        if self._file is not None:
            with suppress(OSError):  # Closing repeats a failed write, which `write` has reported.
                self._file.close()


def expands_to_large(request: VendorRequest) -> bool:
    """Return whether the body decompresses to more than `LARGE_BYTES`."""
    try:
        request.decompressed(LARGE_BYTES)
    except ExpandsTooFar:
        return True
    return False
