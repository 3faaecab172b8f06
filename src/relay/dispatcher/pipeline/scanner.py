"""Scan the queue for endpoints with deliveries that no notification has announced, such as retries.

Scans become slow when a long-running transaction prevents PostgreSQL from vacuuming dead rows. The scanner then
switches to narrow scans, which read only the recent part of each endpoint's queue, and spends at most a fortieth of the
time on full ("wide") scans.
"""

from __future__ import annotations

from collections.abc import Callable

from relay.store.queue.scans import FIRST_ENDPOINT, ScanPage, ScanStore

MIN_INTERVAL_SECONDS = 0.010
"""Minimum time between the starts of two scans."""

SLOW_SECONDS = 0.030
NARROW_SECONDS, NARROW_TO_WIDE_RATIO = 2.0, 40.0


class Scanner:
    """Reads the queue one page at a time. A scan starts on request, or `poll_seconds` after the last one ended.

    If a page takes longer than `slow_seconds`, scans are narrow for at least `narrow_seconds`.
    """

    def __init__(
        self,
        store: ScanStore,
        monotonic: Callable[[], float],
        *,
        poll_seconds: float,
        slow_seconds: float,
        narrow_seconds: float,
    ) -> None:
        self._store = store
        self._monotonic = monotonic
        self._poll_seconds = poll_seconds
        self._slow_seconds = slow_seconds
        self._narrow_seconds = narrow_seconds
        self._after = FIRST_ENDPOINT
        self._is_requested = True
        self._started_at = self._ended_at = float("-inf")
        self._narrow_until = self._last_wide_seconds = self._narrow_scan_seconds = 0.0

    def request(self) -> None:
        """Ask for a scan. If one is in progress, another follows it."""
        self._is_requested = True

    @property
    def next_page_at(self) -> float:
        """The monotonic time at which to read the next page."""
        if self._after != FIRST_ENDPOINT:
            return self._started_at
        return self._started_at + MIN_INTERVAL_SECONDS if self._is_requested else self._ended_at + self._poll_seconds

    async def next_page(self) -> ScanPage:
        """Raises `StoreUnavailable`."""
        started = self._monotonic()
        narrow = started < self._narrow_until
        page = await self._store.page(self._after, narrow=narrow)
        if self._after == FIRST_ENDPOINT:
            self._is_requested, self._started_at, self._narrow_scan_seconds = False, started, 0.0
        self._after, self._ended_at = page.resume_after, self._monotonic()
        if narrow:
            self._after_narrow_page(self._ended_at - started)
        else:
            self._after_wide_page(self._ended_at - started)
        return page

    def _after_narrow_page(self, seconds: float) -> None:
        # A narrow scan also visits idle endpoints. With very many of them, it costs more than a wide scan.
        if self._after != FIRST_ENDPOINT:
            self._narrow_scan_seconds += seconds
            if self._narrow_scan_seconds > self._last_wide_seconds:
                self._narrow_until = 0.0

    def _after_wide_page(self, seconds: float) -> None:
        previous, self._last_wide_seconds = self._last_wide_seconds, seconds
        if seconds > self._slow_seconds:
            # Use the faster of the last two. A single slow page usually means a stall, after which rows arrive late and
            # need another wide scan soon.
            pause = max(self._narrow_seconds, NARROW_TO_WIDE_RATIO * min(seconds, previous))
            self._narrow_until = self._ended_at + pause
