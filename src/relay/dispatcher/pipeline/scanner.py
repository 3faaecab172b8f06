"""Scan the queue for endpoints with deliveries that no notification has announced, such as retries.

A normal ("wide") scan reads the whole queue. It becomes slow when a long-running transaction prevents PostgreSQL from
vacuuming dead rows. The scanner then switches to "narrow" scans, which read only the recent part of each endpoint's
queue.

Only a wide scan finds a delivery that committed late, so one starts at least once a minute and always covers every
endpoint. A narrow scan that takes longer than a wide one is abandoned.
"""

from collections.abc import Callable
from dataclasses import dataclass

from relay.store.queue.scans import FIRST_ENDPOINT, ScanPage, ScanStore

MIN_INTERVAL_SECONDS = 0.010
"""Minimum time between the starts of two scans."""

SLOW_SECONDS = 0.030
"""A page that takes longer than this is slow."""

NARROW_SECONDS, MAX_NARROW_SECONDS = 2.0, 60.0
NARROW_TO_WIDE_RATIO = 40.0
"""Scans stay narrow for this multiple of the time that a wide scan spent on its slow pages.

The result is kept between `NARROW_SECONDS` and `MAX_NARROW_SECONDS`.
"""


@dataclass(slots=True)
class _ScanTime:
    """The seconds that one scan has taken."""

    total: float = 0.0
    in_slow_pages: float = 0.0


class Scanner:
    """Reads the queue one page at a time. A scan starts on request, or `poll_seconds` after the last one ended.

    If a page of a wide scan takes longer than `slow_seconds`, the next scans are narrow for at least `narrow_seconds`.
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
        self.horizon_seconds = 2 * poll_seconds
        """How far a scan looks ahead. This reaches past the next scan, so that a timer can meet each due time."""
        self._slow_seconds = slow_seconds
        self._narrow_seconds = narrow_seconds
        # The cursor, which is `FIRST_ENDPOINT` between scans.
        self._after = FIRST_ENDPOINT
        self._is_requested = True
        self._started_at = self._ended_at = float("-inf")
        self._is_narrow = False
        self._narrow_until = 0.0
        self._scan_time, self._last_wide_time = _ScanTime(), _ScanTime()

    def request(self) -> None:
        """Ask for a scan. If one is in progress, another follows it."""
        self._is_requested = True

    @property
    def next_page_at(self) -> float:
        """The monotonic time at which to read the next page."""
        if self._after != FIRST_ENDPOINT:
            return self._started_at  # A scan is in progress, so its next page is already due.
        return self._started_at + MIN_INTERVAL_SECONDS if self._is_requested else self._ended_at + self._poll_seconds

    async def next_page(self) -> ScanPage:
        """Read the next page, starting a scan if none is in progress. Raises `StoreUnavailable`."""
        started = self._monotonic()
        is_first_page = self._after == FIRST_ENDPOINT
        if is_first_page:
            self._is_narrow = started < self._narrow_until
        page = await self._store.page(self._after, narrow=self._is_narrow, horizon_seconds=self.horizon_seconds)
        if is_first_page:
            self._is_requested = False
            self._started_at = started
            self._scan_time = _ScanTime()
        self._after = page.resume_after
        self._ended_at = self._monotonic()
        seconds = self._ended_at - started
        self._scan_time.total += seconds
        if seconds > self._slow_seconds:
            self._scan_time.in_slow_pages += seconds
        is_last_page = self._after == FIRST_ENDPOINT
        if is_last_page:
            if not self._is_narrow:
                self._finish_wide_scan()
        elif self._is_narrow and self._scan_time.total > self._last_wide_time.total:
            # A narrow scan also visits idle endpoints. With very many of them, a wide scan is cheaper, so start one.
            self._after = FIRST_ENDPOINT
            self._is_requested = True
            self._narrow_until = 0.0
        return page

    def _finish_wide_scan(self) -> None:
        """Switch to narrow scans for a while if the wide scan had slow pages."""
        if self._scan_time.in_slow_pages:
            # Use the faster of the last two wide scans. A single slow scan usually means a stall, after which rows
            # arrive late and need another wide scan soon.
            seconds = min(self._scan_time.in_slow_pages, self._last_wide_time.in_slow_pages)
            scaled_seconds = min(NARROW_TO_WIDE_RATIO * seconds, MAX_NARROW_SECONDS)
            self._narrow_until = self._ended_at + max(self._narrow_seconds, scaled_seconds)
        self._last_wide_time = self._scan_time
