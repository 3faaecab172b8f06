"""The reporter: measures the queue for the gauges, in one process at a time.

Owns the reporting lock's loop, and keeps for the signals how old the oldest open receipts are and how many dead letters
there came. Invariant: of all dispatchers, only the lock's holder reports, so a sum over instances
counts each row once.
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
"""The longest rest is shorter than the server bears with a silent holder of the lock."""

KEPT_EVERY_SECONDS = 60.0
"""How often it is kept how old the oldest open receipts are."""


class Reporter:
    """Reports for one process, while it holds the lock."""

    def __init__(
        self, *, store: Health, signals: Signals, promises: Promises, ambient: Ambient, emit: Listener
    ) -> None:
        self._store = store
        self._signals = signals
        self._promises = promises
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Try for the lock, then report while holding it, until cancelled. Raises `StoreUnavailable`."""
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
        """Until the next measurement, or until the lock is gone: from then on another one reports."""
        waits = [asyncio.ensure_future(each) for each in (self._ambient.sleep(seconds), reporting.lost())]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for each in waits:
                each.cancel()
