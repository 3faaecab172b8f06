"""Keep new data out of the reserve of the embedded database's volume.

The reserve is the space that only deliveries, crash recovery and pruning may use. A file holds part of it, so that
other programs cannot take it.

The guard measures the volume again after each mebibyte that it admits, so a burst cannot pass between two samples.

A write of a mebibyte or more is large. When space is short, each large write must hold a slot, which is a lock file
that all processes share. A write can take slot N only if N writes of its size fit.
"""

import fcntl
import math
import os
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from pathlib import Path

from relay.domain.disk import MIB, DiskSpace
from relay.domain.runtime import Runtime
from relay.store.db.errors import DiskFull, StoreUnavailable
from relay.store.disk.volume import Volume

SAMPLE_SECONDS = 0.1
SAMPLE_BYTES = MIB
CONCURRENT_WRITES = 64
"""A large write needs no lock file if this many of its size fit."""
TURN_SECONDS = 5.0
"""How long a large write waits for a slot."""
_POLL_SECONDS = 0.02

AT_RESERVE = "the database's disk is full, apart from the reserve for deliveries and pruning"
UNGUARDED = nullcontext()


class DiskGuard:
    """One connection pool's view of the volume. All methods can raise `StoreUnavailable`."""

    def __init__(self, volume: Volume, runtime: Runtime) -> None:
        self._runtime = runtime
        self._volume = volume
        self._space = DiskSpace(0, 0)
        self._expires_at = -math.inf
        self._bytes_since_measurement = 0

    def measure(self) -> DiskSpace:
        try:
            self._space = self._volume.measure()
        except OSError as error:
            raise _unreadable(error) from error
        self._expires_at = self._runtime.monotonic() + SAMPLE_SECONDS
        self._bytes_since_measurement = 0
        return self._space

    def sample(self) -> DiskSpace:
        """Return a measurement that is at most `SAMPLE_SECONDS` old."""
        return self.measure() if self._runtime.monotonic() >= self._expires_at else self._space

    @property
    def pending_deliveries(self) -> int:
        return self._volume.pending_deliveries

    def set_pending_deliveries(self, count: int) -> None:
        """Keep space for this many deliveries, in all of this process's pools."""
        self._volume.pending_deliveries = count

    def check(self, size: int = 0) -> None:
        """Raise `DiskFull` unless `size` bytes of new data fit."""
        self._bytes_since_measurement += size
        if self._bytes_since_measurement >= SAMPLE_BYTES or self._runtime.monotonic() >= self._expires_at:
            self.measure()
        if not self._space.admits(size):
            raise DiskFull(AT_RESERVE)

    def check_reserve(self, share: float) -> None:
        """Raise `DiskFull` unless this share of the reserve is free, after the space that the backlog still needs."""
        space = self.measure()
        if space.free - space.backlog < share * space.reserve:
            raise DiskFull(AT_RESERVE)

    def writing(self, size: int) -> AbstractAsyncContextManager[None]:
        """Return the context in which to write `size` bytes of new data. Raise `DiskFull` if they do not fit."""
        self.check(size)
        if size < SAMPLE_BYTES or self._space.admits(size * CONCURRENT_WRITES):
            return UNGUARDED
        return self._holding_slot(size)

    def prepare_copy(self, size: int) -> bool:
        """Free the reserve file's space if it is needed. Then return whether pruning may copy `size` bytes."""
        try:
            self._volume.release_reserve_if_needed()
        except OSError as error:
            raise _unreadable(error) from error
        return self.measure().can_copy(size)

    @asynccontextmanager
    async def _holding_slot(self, size: int) -> AsyncIterator[None]:
        """Wait for a slot and hold it during the block. Raise `DiskFull` on a timeout, or if the space runs out."""
        deadline = self._runtime.monotonic() + TURN_SECONDS
        while (descriptor := self._lock_slot(size)) is None:
            if self._runtime.monotonic() >= deadline:
                raise DiskFull("the database's disk has no space beside the large writes that are in progress")
            await self._runtime.sleep(_POLL_SECONDS)
            self.check(size)
        try:
            self.check(size)
            yield
        finally:
            os.close(descriptor)

    def _lock_slot(self, size: int) -> int | None:
        """Lock the first free slot that a write of this size may take. Return its descriptor, or None."""
        for slot in range(1, CONCURRENT_WRITES):
            if not self._space.admits(size * slot):
                break
            try:
                return _lock(self._volume.directory / f"write-{slot}.lock")
            except BlockingIOError:
                continue
            except OSError as error:
                raise _unreadable(error) from error
        return None


def _lock(path: Path) -> int:
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        os.close(descriptor)
        raise
    return descriptor


def _unreadable(error: OSError) -> StoreUnavailable:
    return StoreUnavailable(f"cannot use the database's volume: {error}")
