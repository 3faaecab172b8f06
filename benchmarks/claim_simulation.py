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
BATCH, MAX_QUEUES_PER_CLAIM, IN_FLIGHT, MAX_PER_ENDPOINT = 300, 64, 512, 50


Work = Callable[[], tuple[float, Callable[[], None]]]
"""A statement. Called when a core starts it, it returns its cost in milliseconds and a completion callback."""


@dataclass(frozen=True, slots=True)
class SimulationCase:
    """The parameters of one simulation. `rate` is in events per second."""

    dispatchers: int
    cores: int
    rate: float
    endpoints: int
    seconds: float
    seed: int = 1
    wake_all: bool = True
    """Whether an append wakes every idle dispatcher, or only one, as with a broker."""


@dataclass(slots=True)
class SimulatedDispatcher:
    """A dispatcher's claim cursor and in-flight deliveries."""

    after: int = -1
    in_flight: Counter[int] = field(default_factory=Counter)
    is_idle: bool = True

    @property
    def free_slots(self) -> int:
        return IN_FLIGHT - self.in_flight.total()


@dataclass(slots=True)
class SimulationResult:
    """The totals of one simulation."""

    delivered: int = 0
    waited_ms: list[float] = field(default_factory=list)
    claims: int = 0
    empty: int = 0
    contended: int = 0
    busy_ms: float = 0.0


class Simulation:
    """A discrete-event simulation. Times are in milliseconds."""

    def __init__(self, case: SimulationCase) -> None:
        self.case, self.result, self.now = case, SimulationResult(), 0.0
        self._rng = random.Random(case.seed)
        self._events: list[tuple[float, int, Callable[[], None]]] = []
        self._sequence = itertools.count()
        self._waiting: deque[Work] = deque()
        self._free = case.cores
        self._due: dict[int, list[float]] = {}
        self._locked: set[int] = set()
        self._weights = list(itertools.accumulate(1.0 / (rank + 1) for rank in range(case.endpoints)))
        self._dispatchers = [SimulatedDispatcher() for _ in range(case.dispatchers)]

    def run(self) -> SimulationResult:
        """Run the simulation to the end."""
        self._arrive()
        while self._events and self._events[0][0] < 1000.0 * self.case.seconds:
            self.now, _, callback = heapq.heappop(self._events)
            callback()
        return self.result

    def _after(self, ms: float, callback: Callable[[], None]) -> None:
        heapq.heappush(self._events, (self.now + ms, next(self._sequence), callback))

    def _serve(self, work: Work) -> None:
        """Run a statement as soon as a core is free."""
        if self._free:
            self._begin(work)
        else:
            self._waiting.append(work)

    def _begin(self, work: Work) -> None:
        self._free -= 1
        cost, done = work()
        self.result.busy_ms += cost

        def end() -> None:
            self._free += 1
            done()
            if self._waiting and self._free:
                self._begin(self._waiting.popleft())

        self._after(cost, end)

    def _arrive(self) -> None:
        self._after(self._rng.expovariate(self.case.rate / 1000.0), self._arrive)
        (endpoint,) = self._rng.choices(range(self.case.endpoints), cum_weights=self._weights)

        def appended() -> None:
            self._due.setdefault(endpoint, []).append(self.now)
            idle = [each for each in self._dispatchers if each.is_idle]
            for each in idle if self.case.wake_all else idle[:1]:
                each.is_idle = False
                self._after(WAKE_MS, partial(self._claim, each))

        self._serve(lambda: (APPEND_MS, appended))

    def _claim(self, dispatcher: SimulatedDispatcher) -> None:
        if dispatcher.free_slots < BATCH // 2:
            self._after(PACE_MS, lambda: self._claim(dispatcher))
            return
        started = self.now

        def work() -> tuple[float, Callable[[], None]]:
            picked, contended = self._pick(dispatcher)
            rows = sum(len(due) for due in picked.values())
            self._locked.update(picked)
            return CLAIM_MS + ROW_MS * rows, lambda: self._claimed(dispatcher, started, picked, contended)

        self._serve(work)

    def _pick(self, dispatcher: SimulatedDispatcher) -> tuple[dict[int, list[float]], bool]:
        """Return the rows that a claim takes from each endpoint, and whether it found a locked queue."""
        endpoints = sorted(self._due, key=lambda endpoint: (endpoint <= dispatcher.after, endpoint))
        contended = any(endpoint in self._locked for endpoint in endpoints[: 8 * MAX_QUEUES_PER_CLAIM])
        available = [
            endpoint
            for endpoint in endpoints
            if endpoint not in self._locked and dispatcher.in_flight[endpoint] < MAX_PER_ENDPOINT
        ][:MAX_QUEUES_PER_CLAIM]
        batch = min(BATCH, dispatcher.free_slots)
        share = -(-batch // max(len(available), 1))
        picked: dict[int, list[float]] = {}
        for endpoint in available:
            take = min(share, batch, MAX_PER_ENDPOINT - dispatcher.in_flight[endpoint])
            if take <= 0:
                break
            due = self._due[endpoint]
            picked[endpoint], remaining = due[:take], due[take:]
            batch -= len(picked[endpoint])
            dispatcher.after = endpoint
            if remaining:
                self._due[endpoint] = remaining
            else:
                del self._due[endpoint]
        return picked, contended

    def _claimed(
        self, dispatcher: SimulatedDispatcher, started: float, picked: dict[int, list[float]], contended: bool
    ) -> None:
        self._locked.difference_update(picked)
        self.result.claims += 1
        self.result.contended += contended
        self.result.empty += not picked
        rows = 0
        for endpoint, due in picked.items():
            self.result.waited_ms += [self.now - at for at in due]
            dispatcher.in_flight[endpoint] += len(due)
            rows += len(due)
        if picked:
            self._after(SEND_MS, lambda: self._record(dispatcher, picked, rows))
        if not picked and not contended and not self._due:
            self._serve(lambda: (NEXT_DUE_MS, lambda: self._go_idle(dispatcher)))
            return
        pause = CONTENDED_MS if contended else PACE_MS
        self._after(0.0 if rows >= BATCH else max(0.0, started + pause - self.now), lambda: self._claim(dispatcher))

    def _go_idle(self, dispatcher: SimulatedDispatcher) -> None:
        """Go idle, unless an event arrived during the query and its wakeup was missed."""
        dispatcher.is_idle = not self._due
        if not dispatcher.is_idle:
            self._after(PACE_MS, lambda: self._claim(dispatcher))

    def _record(self, dispatcher: SimulatedDispatcher, picked: dict[int, list[float]], rows: int) -> None:
        def recorded() -> None:
            self.result.delivered += rows
            for endpoint, due in picked.items():
                dispatcher.in_flight[endpoint] -= len(due)

        self._serve(lambda: (RECORD_MS + RECORDED_MS * rows, recorded))


def percentile(values: list[float], share: float) -> float:
    """Return the value at a quantile, or 0 if there are no values."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(share * len(ordered)))] if ordered else 0.0


def row(case: SimulationCase) -> str:
    """Simulate a case and format its table row."""
    result = Simulation(case).run()
    rows = len(result.waited_ms)
    return (
        f"| {case.dispatchers} | {case.cores} | {case.rate:,.0f} | {'all' if case.wake_all else 'one'} |"
        f" {result.delivered / case.seconds:,.0f} | {rows / max(result.claims - result.empty, 1):.0f} |"
        f" {result.empty / max(result.claims, 1):.0%} | {result.contended / max(result.claims, 1):.0%} |"
        f" {percentile(result.waited_ms, 0.5):.0f} | {percentile(result.waited_ms, 0.99):.0f} |"
        f" {result.busy_ms / (1000.0 * case.seconds * case.cores):.0%} |"
    )


HEADER = (
    "| dispatchers | cores | events/s | an append wakes | delivered/s | rows per claim | empty claims | "
    "contended claims | due to claimed p50, ms | p99, ms | server busy |\n|"
) + "---|" * 11


def main() -> int:
    """Print the table."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.claim_simulation")
    parser.add_argument("--endpoints", type=int, default=10_000)
    parser.add_argument("--seconds", type=float, default=4.0)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    print(HEADER)
    for dispatchers, cores, rate, wake_all in CASES:
        case = SimulationCase(dispatchers, cores, rate, options.endpoints, options.seconds, options.seed, wake_all)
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
