"""Post events in an open or a closed loop, and note when each was posted and accepted."""

import asyncio
import contextlib
import math
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

import msgspec

from relay.extras.loadtest.generator.client import LoadClient

CONNECTIONS = 64
TIMEOUT_SECONDS = 60.0


class _Delivery(msgspec.Struct):
    id: str


class _Response(msgspec.Struct):
    deliveries: tuple[_Delivery, ...] = ()


_RESPONSE = msgspec.json.Decoder(_Response)


@dataclass(frozen=True, slots=True)
class Accepted:
    """A request that succeeded, and the IDs of its deliveries. Times are from the monotonic clock."""

    index: int
    deliveries: tuple[str, ...]
    posted_at: float
    accepted_at: float


def evenly(rate: float, seconds: float) -> Iterable[float]:
    """Return the offsets of an open loop at a fixed rate."""
    return (index / rate for index in range(math.ceil(rate * seconds)))


class Load:
    """One run of a load. `next_request` returns the bytes of each HTTP request, which must get `status`."""

    def __init__(self, url: str, next_request: Callable[[], bytes], *, status: str = "202") -> None:
        self._status = status
        self._client = LoadClient(url, self._on_result, timeout_seconds=TIMEOUT_SECONDS)
        self._next_request = next_request
        self._posted_at: list[float] = []
        self._accepted: list[Accepted] = []
        self._errors: list[str] = []
        self._should_post_again: Callable[[], bool] = lambda: False
        self._idle = asyncio.Event()
        self._idle.set()

    async def open_loop(self, offsets: Iterable[float]) -> list[Accepted]:
        """Post one event at each offset, in seconds from now, without waiting for responses."""
        with contextlib.closing(self._client):
            started = time.monotonic()
            for offset in offsets:
                await asyncio.sleep(started + offset - time.monotonic())
                if self._errors:
                    break
                self._post()
            return await self._results()

    async def closed_loop(
        self, *, seconds: float = math.inf, events: float = math.inf, connections: int = CONNECTIONS
    ) -> list[Accepted]:
        """Keep `connections` requests in progress until either limit is reached."""
        deadline = time.monotonic() + seconds
        self._should_post_again = lambda: len(self._posted_at) < events and time.monotonic() < deadline
        with contextlib.closing(self._client):
            for _ in range(int(min(connections, events))):
                self._post()
            return await self._results()

    def _post(self) -> None:
        request = self._next_request()
        self._idle.clear()
        self._posted_at.append(time.monotonic())
        self._client.post(len(self._posted_at) - 1, request)

    def _on_result(self, index: int, status: str, body: bytes) -> None:
        if status != self._status:
            self._errors.append(f"a request failed with {status}: {body[:300]!r}")
        else:
            deliveries = tuple(each.id for each in _RESPONSE.decode(body).deliveries) if body else ()
            self._accepted.append(Accepted(index, deliveries, self._posted_at[index], time.monotonic()))
            if self._should_post_again():
                self._post()
        if self._errors or len(self._accepted) == len(self._posted_at):
            self._idle.set()

    async def _results(self) -> list[Accepted]:
        while not self._idle.is_set():
            self._client.sweep(time.monotonic())
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._idle.wait(), 1.0)
        if self._errors:
            raise RuntimeError(self._errors[0])
        return self._accepted
