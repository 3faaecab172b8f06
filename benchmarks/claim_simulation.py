"""Simulate how many dispatchers one database can feed: `make simulate-claims`.

The model covers the server's cores, endpoint queue locks, wakeups and claim pacing. The same seed produces the same
table. It assumes:

- The server runs one statement per core and queues the rest. Disk, network and planning are free.
- A claim costs `CLAIM_MS` plus `ROW_MS` per row. Recording costs `RECORD_MS` plus `RECORDED_MS` per row. An append
  costs `APPEND_MS`, and a next-due query costs `NEXT_DUE_MS`. These are CPU times from `make bench-scale` and `make
  bench`.
- A claim resumes after the endpoint where its dispatcher's previous claim ended. It locks up to 64 unlocked endpoint
  queues that have due rows and takes an equal share of the batch from each. If it skips a locked queue, the next claim
  follows after 3 ms instead of 10.
- Events arrive at random, with endpoints following Zipf's law. Each append wakes every idle dispatcher after 1 ms.
- A request takes 20 ms. A dispatcher has at most 512 in flight, and at most 50 per endpoint.
"""

from __future__ import annotations

import argparse
import heapq
import itertools
import random
import sys
from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

CLAIM_MS, ROW_MS = 0.6, 0.024
RECORD_MS, RECORDED_MS = 0.4, 0.035
APPEND_MS, NEXT_DUE_MS = 0.06, 0.2
PACE_MS, CONTENDED_MS, WAKE_MS, SEND_MS = 10.0, 3.0, 1.0, 20.0
BATCH, OPEN_LANES, IN_FLIGHT, PER_LANE = 300, 64, 512, 50


Work = Callable[[], tuple[float, Callable[[], None]]]
"""A statement. Called when a core starts it, it returns its cost in milliseconds and a completion callback."""


@dataclass(frozen=True, slots=True)
class Case:
    """The parameters of one simulation. `rate` is in events per second."""

    dispatchers: int
    cores: int
    rate: float
    lanes: int
    seconds: float
    seed: int = 1
    woken: bool = True
    """Whether an append wakes every idle dispatcher, or only one, as with a broker."""


@dataclass(slots=True)
class Dispatcher:
    """A dispatcher's claim cursor and in-flight deliveries."""

    after: int = -1
    under_way: Counter[int] = field(default_factory=Counter)
    rests: bool = True

    @property
    def room(self) -> int:
        return IN_FLIGHT - self.under_way.total()


@dataclass(slots=True)
class Seen:
    """The totals of one simulation."""

    delivered: int = 0
    waited_ms: list[float] = field(default_factory=list)
    claims: int = 0
    empty: int = 0
    contended: int = 0
    busy_ms: float = 0.0


class Simulation:
    """A discrete-event simulation. Times are in milliseconds."""

    def __init__(self, case: Case) -> None:
        self.case, self.seen, self.now = case, Seen(), 0.0
        self._draw = random.Random(case.seed)
        self._events: list[tuple[float, int, Callable[[], None]]] = []
        self._numbers = itertools.count()
        self._waiting: deque[Work] = deque()
        self._free = case.cores
        self._due: dict[int, list[float]] = {}
        self._held: set[int] = set()
        self._weights = list(itertools.accumulate(1.0 / (place + 1) for place in range(case.lanes)))
        self._fleet = [Dispatcher() for _ in range(case.dispatchers)]

    def run(self) -> Seen:
        """Run the simulation to the end."""
        self._arrive()
        while self._events and self._events[0][0] < 1000.0 * self.case.seconds:
            self.now, _, happen = heapq.heappop(self._events)
            happen()
        return self.seen

    def _after(self, ms: float, happen: Callable[[], None]) -> None:
        heapq.heappush(self._events, (self.now + ms, next(self._numbers), happen))

    def _serve(self, work: Work) -> None:
        """Run a statement as soon as a core is free."""
        if self._free:
            self._begin(work)
        else:
            self._waiting.append(work)

    def _begin(self, work: Work) -> None:
        self._free -= 1
        cost, done = work()
        self.seen.busy_ms += cost

        def end() -> None:
            self._free += 1
            done()
            if self._waiting and self._free:
                self._begin(self._waiting.popleft())

        self._after(cost, end)

    def _arrive(self) -> None:
        self._after(self._draw.expovariate(self.case.rate / 1000.0), self._arrive)
        (lane,) = self._draw.choices(range(self.case.lanes), cum_weights=self._weights)

        def appended() -> None:
            self._due.setdefault(lane, []).append(self.now)
            resting = [each for each in self._fleet if each.rests]
            for each in resting if self.case.woken else resting[:1]:
                each.rests = False
                self._after(WAKE_MS, partial(self._claim, each))

        self._serve(lambda: (APPEND_MS, appended))

    def _claim(self, by: Dispatcher) -> None:
        if by.room < BATCH // 2:
            self._after(PACE_MS, lambda: self._claim(by))
            return
        began = self.now

        def work() -> tuple[float, Callable[[], None]]:
            picked, contended = self._pick(by)
            rows = sum(len(due) for due in picked.values())
            self._held.update(picked)
            return CLAIM_MS + ROW_MS * rows, lambda: self._claimed(by, began, picked, contended)

        self._serve(work)

    def _pick(self, by: Dispatcher) -> tuple[dict[int, list[float]], bool]:
        """Return the rows that a claim takes from each endpoint, and whether it found a locked queue."""
        lanes = sorted(self._due, key=lambda lane: (lane <= by.after, lane))
        contended = any(lane in self._held for lane in lanes[: 8 * OPEN_LANES])
        opened = [lane for lane in lanes if lane not in self._held and by.under_way[lane] < PER_LANE][:OPEN_LANES]
        batch = min(BATCH, by.room)
        share = -(-batch // max(len(opened), 1))
        picked: dict[int, list[float]] = {}
        for lane in opened:
            take = min(share, batch, PER_LANE - by.under_way[lane])
            if take <= 0:
                break
            due = self._due[lane]
            picked[lane], left = due[:take], due[take:]
            batch -= len(picked[lane])
            by.after = lane
            if left:
                self._due[lane] = left
            else:
                del self._due[lane]
        return picked, contended

    def _claimed(self, by: Dispatcher, began: float, picked: dict[int, list[float]], contended: bool) -> None:
        self._held.difference_update(picked)
        self.seen.claims += 1
        self.seen.contended += contended
        self.seen.empty += not picked
        rows = 0
        for lane, due in picked.items():
            self.seen.waited_ms += [self.now - at for at in due]
            by.under_way[lane] += len(due)
            rows += len(due)
        if picked:
            self._after(SEND_MS, lambda: self._record(by, picked, rows))
        if not picked and not contended and not self._due:
            self._serve(lambda: (NEXT_DUE_MS, lambda: self._rest(by)))
            return
        pause = CONTENDED_MS if contended else PACE_MS
        self._after(0.0 if rows >= BATCH else max(0.0, began + pause - self.now), lambda: self._claim(by))

    def _rest(self, by: Dispatcher) -> None:
        """Go idle, unless an event arrived during the query and its wakeup was missed."""
        by.rests = not self._due
        if not by.rests:
            self._after(PACE_MS, lambda: self._claim(by))

    def _record(self, by: Dispatcher, picked: dict[int, list[float]], rows: int) -> None:
        def recorded() -> None:
            self.seen.delivered += rows
            for lane, due in picked.items():
                by.under_way[lane] -= len(due)

        self._serve(lambda: (RECORD_MS + RECORDED_MS * rows, recorded))


def percentile(values: list[float], share: float) -> float:
    """Return the value at a quantile, or 0 if there are no values."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(share * len(ordered)))] if ordered else 0.0


def row(case: Case) -> str:
    """Simulate a case and format its table row."""
    seen = Simulation(case).run()
    rows = len(seen.waited_ms)
    return (
        f"| {case.dispatchers} | {case.cores} | {case.rate:,.0f} | {'all' if case.woken else 'one'} |"
        f" {seen.delivered / case.seconds:,.0f} | {rows / max(seen.claims - seen.empty, 1):.0f} |"
        f" {seen.empty / max(seen.claims, 1):.0%} | {seen.contended / max(seen.claims, 1):.0%} |"
        f" {percentile(seen.waited_ms, 0.5):.0f} | {percentile(seen.waited_ms, 0.99):.0f} |"
        f" {seen.busy_ms / (1000.0 * case.seconds * case.cores):.0%} |"
    )


HEAD = (
    "| dispatchers | cores | events/s | an append wakes | delivered/s | rows per claim | empty claims | "
    "contended claims | due to claimed p50, ms | p99, ms | server busy |\n|"
) + "---|" * 11


def main() -> int:
    """Print the table."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.claim_simulation")
    parser.add_argument("--lanes", type=int, default=10_000)
    parser.add_argument("--seconds", type=float, default=4.0)
    parser.add_argument("--seed", type=int, default=1)
    asked = parser.parse_args()
    print(HEAD)
    for dispatchers, cores, rate, woken in CASES:
        case = Case(dispatchers, cores, rate, asked.lanes, asked.seconds, asked.seed, woken)
        print(row(case), flush=True)
    return 0


CASES = (
    (1, 8, 500.0, True),
    (1, 8, 5_000.0, True),
    (10, 8, 500.0, True),
    (10, 8, 5_000.0, True),
    (10, 32, 20_000.0, True),
    (100, 32, 500.0, True),
    (100, 32, 5_000.0, True),
    (100, 32, 20_000.0, True),
    (100, 32, 500.0, False),
    (100, 32, 5_000.0, False),
    (100, 32, 20_000.0, False),
)
"""Dispatchers, cores, events per second, and whether an append wakes all dispatchers."""


if __name__ == "__main__":
    sys.exit(main())
