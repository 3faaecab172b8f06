"""Wait for a vendor to repeat a request with its password before counting the request as rejected.

With HTTP Basic authentication, some senders, such as Amazon SNS, send the password only after a 401 (the challenge). A
request without a password still gets its 401 at once, but Relay remembers (holds) it for a moment. A review then counts
it as rejected, unless its source has accepted the same body by then, on any gateway.
"""

import asyncio
import hashlib
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

from relay.domain.auth.vendor_sources import VendorSource
from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable
from relay.store.replication.barrier import cancel_and_wait
from relay.store.sources.rejections import RejectionStore

_OVERHEAD_BYTES = 8 * 1024  # The memory that a held request costs beyond its content.

Reject = Callable[[], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class ChallengeLimits:
    """The total size of the held requests, and how long each is held."""

    held_bytes: int = 32 * 1024 * 1024
    repeat_seconds: float = 3.0
    """How long a sender has to repeat its request. Requests are reviewed together, so some get twice as long."""


@dataclass(frozen=True, slots=True)
class _Held:
    """A held request. `cost` is its memory in bytes, and `reject` records it as rejected."""

    tenant: str
    at: datetime
    cost: int
    reject: Reject


class Challenges:
    """One process's requests without a password, by source ID and the body's SHA-256."""

    def __init__(self, store: RejectionStore, runtime: Runtime, limits: ChallengeLimits) -> None:
        self._limits = limits
        self._store = store
        self._runtime = runtime
        self._held: dict[tuple[UUID, bytes], list[_Held]] = {}
        self._bytes = 0
        self._is_finishing = asyncio.Event()
        self._reviewing: asyncio.Task[None] | None = None

    def hold(self, source: VendorSource, body: bytes, size: int, reject: Reject) -> bool:
        """Call `reject` later, unless the request is repeated. Return False if `size` bytes do not fit."""
        cost = size + _OVERHEAD_BYTES
        if self._bytes + cost > self._limits.held_bytes:
            return False
        self._bytes += cost
        held = _Held(source.tenant, self._runtime.now(), cost, reject)
        self._held.setdefault((source.id, hashlib.sha256(body).digest()), []).append(held)
        if self._reviewing is None or self._reviewing.done():
            self._reviewing = asyncio.create_task(self._review_all(), name="reviewing challenges")
        return True

    def forget(self, source_id: UUID, body: bytes) -> None:
        """Forget a request that has come again with a password, whether that is right or wrong."""
        if self._held:
            self._take((source_id, hashlib.sha256(body).digest()))

    async def finish(self, timeout: float) -> None:
        """Review the held requests within `timeout` seconds, and stop."""
        self._is_finishing.set()
        if self._reviewing is not None:
            await asyncio.wait([self._reviewing], timeout=timeout)
            await cancel_and_wait(self._reviewing)

    def _take(self, key: tuple[UUID, bytes]) -> list[_Held]:
        taken = self._held.pop(key, [])
        self._bytes -= sum(request.cost for request in taken)
        return taken

    async def _review_all(self) -> None:
        while due := list(self._held):
            with suppress(TimeoutError):
                await asyncio.wait_for(self._is_finishing.wait(), self._limits.repeat_seconds)
            by_source: dict[UUID, list[bytes]] = {}
            for source_id, digest in due:
                by_source.setdefault(source_id, []).append(digest)
            for source_id, digests in by_source.items():
                await self._review(source_id, digests)

    async def _review(self, source_id: UUID, digests: list[bytes]) -> None:
        """Reject the source's held requests with these body digests, except those whose body it has since accepted."""
        held: dict[bytes, list[_Held]] = {}
        for digest in digests:
            requests = self._take((source_id, digest))
            if requests:
                held[digest] = requests
        if not held:
            return
        oldest = next(iter(held.values()))[0]  # The digests and their requests are in order of arrival.
        try:
            accepted = await self._store.find_accepted(oldest.tenant, source_id, oldest.at, list(held))
        except StoreUnavailable:
            accepted = set()  # A false alert does less harm than a hidden loss.
        rejected: list[_Held] = []
        for digest, requests in held.items():
            if digest not in accepted:
                rejected += requests
        await asyncio.gather(*(request.reject() for request in rejected))
