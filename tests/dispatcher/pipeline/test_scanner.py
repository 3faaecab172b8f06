"""When the queue is scanned, and when scans are narrow, on a fake clock."""

from uuid import UUID

from relay.dispatcher.pipeline.scanner import MIN_INTERVAL_SECONDS, Scanner
from relay.store.queue.scans import FIRST_ENDPOINT, ScanPage

MIDDLE = UUID(int=1)


class Store:
    """A queue whose pages take a given time."""

    def __init__(self):
        self.now = 100.0
        self.scanner = Scanner(self, lambda: self.now, poll_seconds=1.0, slow_seconds=0.5, narrow_seconds=5.0)

    async def page(self, after, *, narrow, **_):
        self.now += self.seconds
        self.asked = (after, narrow)
        return ScanPage({}, self.resume_after)

    async def read(self, seconds=0.0, resume_after=FIRST_ENDPOINT):
        """Read a page and return whether it was narrow."""
        self.seconds, self.resume_after = seconds, resume_after
        await self.scanner.next_page()
        return self.asked[1]


async def test_scan_repeats_after_the_poll_interval_or_sooner_on_request():
    store = Store()
    assert store.scanner.next_page_at <= store.now
    await store.read()
    assert store.scanner.next_page_at == store.now + 1.0
    store.scanner.request()
    assert store.scanner.next_page_at == store.now + MIN_INTERVAL_SECONDS


async def test_request_during_a_scan_causes_another():
    store = Store()
    await store.read(resume_after=MIDDLE)
    store.scanner.request()
    assert store.scanner.next_page_at <= store.now
    await store.read()
    assert store.asked == (MIDDLE, False)
    assert store.scanner.next_page_at == store.now + MIN_INTERVAL_SECONDS


async def test_fast_scans_stay_wide():
    store = Store()
    assert [await store.read(0.4) for _ in range(3)] == [False] * 3


async def test_narrow_period_is_short_after_one_slow_page_and_long_after_two():
    store = Store()
    assert [await store.read(seconds) for seconds in (1, 5, 1, 5, 35, 0)] == [False, True, False, True, True, False]


async def test_narrow_period_lasts_a_minute_at_most():
    store = Store()
    assert [await store.read(seconds) for seconds in (9, 5, 9, 59, 1, 0)] == [False, True, False, True, True, False]


async def test_narrow_period_ends_when_idle_endpoints_cost_more_than_a_wide_scan():
    store = Store()
    await store.read(1.0)
    assert [await store.read(0.6, MIDDLE) for _ in range(3)] == [True, True, False]
    assert store.asked == (FIRST_ENDPOINT, False)


async def test_wide_scan_reaches_the_last_page_after_a_slow_one():
    store = Store()
    assert [await store.read(1.0, MIDDLE), await store.read(), await store.read()] == [False, False, True]


async def test_wide_scan_starts_at_the_first_page():
    store = Store()
    await store.read(1.0)
    await store.read(resume_after=MIDDLE)
    store.now += 60
    assert [await store.read(), await store.read()] == [True, False]
