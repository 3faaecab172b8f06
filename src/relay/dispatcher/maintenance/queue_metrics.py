"""Measure the queue for the gauges, in one process at a time.

Only the holder of the reporting lock reports, so a sum across instances counts each row once. It also stores the age of
the oldest open receipts and the number of new dead letters, for the health signals.
"""

from __future__ import annotations

import asyncio
import math

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.domain.telemetry.maintenance import ReportingEnded, rest_seconds
from relay.store.history.signals import ADDED_UP_AT_ONCE, Signals
from relay.store.maintenance.health import REPORTING_EVERY_SECONDS, Health, Promises, Reporting

EVERY_SECONDS, LONGEST_SECONDS = REPORTING_EVERY_SECONDS, 30.0
"""The maximum is shorter than the idle timeout of the session that holds the lock."""

KEPT_EVERY_SECONDS = 60.0
"""Interval between stored samples of the age of the oldest open receipts."""


class Reporter:
    """The loop that reports queue metrics while this process holds the reporting lock."""

    def __init__(
        self, *, store: Health, signals: Signals, promises: Promises, ambient: Ambient, emit: Listener
    ) -> None:
        self._store = store
        self._signals = signals
        self._promises = promises
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Try to take the lock, and report while holding it, until canceled. Raises `StoreUnavailable`."""
        while True:
            async with self._store.reporting() as reporting:
                if reporting is not None:
                    await self._report(reporting)
            self._emit(LoopSucceeded(Loop.REPORTER))
            await self._ambient.sleep(EVERY_SECONDS)

    async def _report(self, reporting: Reporting) -> None:
        due, before = -math.inf, 0.0
        try:
            while True:
                began = self._ambient.monotonic()
                self._emit(await reporting.measure(self._promises))
                if began >= due:
                    await reporting.keep_oldest_open()
                    due = began + KEPT_EVERY_SECONDS
                while await self._signals.add_up_dead_letters() == ADDED_UP_AT_ONCE:
                    pass
                self._emit(LoopSucceeded(Loop.REPORTER))
                took = self._ambient.monotonic() - began
                rest, before = rest_seconds(took, before=before, every=EVERY_SECONDS, longest=LONGEST_SECONDS), took
                await self._rest(reporting, rest)
        finally:
            self._emit(ReportingEnded())

    async def _rest(self, reporting: Reporting, seconds: float) -> None:
        """Wait until the next measurement is due or the lock is lost."""
        waits = [asyncio.ensure_future(each) for each in (self._ambient.sleep(seconds), reporting.lost())]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for each in waits:
                each.cancel()
