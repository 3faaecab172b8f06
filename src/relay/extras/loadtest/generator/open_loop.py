"""An open-loop load generator, which sends requests on a fixed schedule.

A closed-loop generator waits for each response, so it sends fewer requests when the server stalls and underreports
latency (coordinated omission). This generator measures latency from each request's scheduled time.

Run it as `python -m relay.extras.loadtest.generator.open_loop --url … --rate …`. It prints JSON progress lines, writes
each delivery's scheduled time to a file, and prints a final JSON line with the results.
"""

import argparse
import asyncio
import gc
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import msgspec
import uvloop

from relay.domain.auth.credentials import Proof
from relay.extras.loadtest.authentication import RequestAuthenticator, build_authenticator
from relay.extras.loadtest.backlog import EVENT_TYPE, event_type, payload
from relay.extras.loadtest.generator.client import SWEEP_SECONDS, LoadClient, encode_request
from relay.extras.loadtest.generator.schedule import Arrivals, Schedule
from relay.extras.loadtest.measurement.histogram import Histogram
from relay.extras.loadtest.processes import print_json
from relay.extras.loadtest.receivers import ALL_HEALTHY, ReceiverBehavior

TICK_SECONDS = 0.001
TIMEOUT_SECONDS = 30.0

ACCEPTED = "202"

GC_THRESHOLD = 50_000
"""A high garbage collection threshold, so that collection pauses rarely distort the measured latencies."""


MAX_PREBUILT_BYTES = 64 * 1024 * 1024
"""Requests are built in advance if their bodies total at most this size."""


class _Delivery(msgspec.Struct):
    id: str
    consumer: str


class _Accepted(msgspec.Struct):
    deliveries: list[_Delivery]


_RESPONSE_DECODER = msgspec.json.Decoder(_Accepted)


@dataclass(frozen=True, slots=True)
class EventBodies:
    """A repeating sequence of event bodies, with one body for each combination of event type and payload size."""

    sizes: tuple[int, ...]
    types: int = 0  # The number of numbered event types, or 0 to use only `EVENT_TYPE`.

    def __len__(self) -> int:
        return max(1, self.types) * len(self.sizes)

    def __getitem__(self, index: int) -> bytes:
        types = max(1, self.types)
        size = self.sizes[index // types % len(self.sizes)]  # The size changes after each cycle through the types.
        return payload(size, event_type(index % types) if self.types else EVENT_TYPE)

    @property
    def fit_in_memory(self) -> bool:
        return sum(self.sizes) * max(1, self.types) <= MAX_PREBUILT_BYTES


@dataclass(slots=True)
class LoadResults:
    """The results of one run of the load generator."""

    latencies: Histogram = field(default_factory=Histogram)
    """The time from each request's scheduled time to its 202 response."""
    due_at: dict[str, float] = field(default_factory=dict)
    """The scheduled time of the request that created each delivery, by delivery ID."""
    statuses: Counter[str] = field(default_factory=Counter)
    undeliverable: int = 0
    """The number of deliveries to endpoints that refuse connections."""
    max_lag: float = 0.0
    """The furthest that sending fell behind schedule, in seconds."""


class LoadGenerator:
    """Sends events on a fixed schedule, without waiting for responses."""

    def __init__(
        self,
        url: str,
        schedule: Schedule,
        bodies: EventBodies,
        authenticator: RequestAuthenticator,
        *,
        receivers: ReceiverBehavior = ALL_HEALTHY,
    ) -> None:
        self._url = url
        self._schedule = schedule
        self._bodies = bodies
        self._authenticator = authenticator
        self._is_dead = receivers.is_dead if receivers.dead else None
        self._prebuilt: list[bytes] = []
        if authenticator.is_reusable and bodies.fit_in_memory:
            self._prebuilt = [self._build_request(index) for index in range(len(bodies))]
        self._results = LoadResults()
        self._completed = 0
        self._done = asyncio.Event()
        self._started_at = 0.0

    async def run(self, report: Callable[[dict[str, float]], None], parts: int) -> LoadResults:
        """Send all requests and wait for their results. Report progress `parts` times."""
        client = LoadClient(self._url, self._on_result, timeout_seconds=TIMEOUT_SECONDS)
        timeouts = asyncio.create_task(_time_out_requests(client))
        try:
            self._started_at = time.monotonic()
            sent, total = 0, len(self._schedule)
            while sent < total:
                elapsed = time.monotonic() - self._started_at
                due_count = self._schedule.until(elapsed, sent)
                if due_count > sent:
                    self._results.max_lag = max(self._results.max_lag, elapsed - self._schedule.due(sent))
                    for index in range(sent, due_count):
                        client.post(index, self._request(index))
                    # Report whenever the load enters the next of its equal parts.
                    if due_count * parts // total > sent * parts // total:
                        report(self._progress(due_count, elapsed))
                    sent = due_count
                await asyncio.sleep(TICK_SECONDS)
            async with asyncio.timeout(TIMEOUT_SECONDS + 5.0):
                await self._done.wait()
        finally:
            timeouts.cancel()
            client.close()
        return self._results

    def _progress(self, posted: int, elapsed: float) -> dict[str, float]:
        results = self._results
        return {
            "posted": posted,
            "share": posted / len(self._schedule),
            "elapsed": elapsed,
            "completed": self._completed,
            "deliveries": len(results.due_at),
            "undeliverable": results.undeliverable,
            "late": results.max_lag,
        }

    def _request(self, index: int) -> bytes:
        return self._prebuilt[index % len(self._prebuilt)] if self._prebuilt else self._build_request(index)

    def _build_request(self, index: int) -> bytes:
        auth_headers, body = self._authenticator.authenticate(self._bodies[index], index)
        return encode_request(self._url, (("Content-Type", "application/json"), *auth_headers), body)

    def _on_result(self, index: int, status: str, body: bytes) -> None:
        results = self._results
        due_at = self._started_at + self._schedule.due(index)
        results.statuses[status] += 1
        if status == ACCEPTED:
            results.latencies.record(time.monotonic() - due_at)
            for delivery in _RESPONSE_DECODER.decode(body).deliveries:
                # An endpoint's name ends in its index, as in `sink-3`. A dead one refuses connections.
                if self._is_dead is not None and self._is_dead(int(delivery.consumer.rpartition("-")[2])):
                    results.undeliverable += 1
                else:
                    results.due_at[delivery.id] = due_at
        self._completed += 1
        if self._completed == len(self._schedule):
            self._done.set()


async def _time_out_requests(client: LoadClient) -> None:
    while True:
        await asyncio.sleep(SWEEP_SECONDS)
        client.sweep(time.monotonic())


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m relay.extras.loadtest.generator.open_loop", description="Send events on a fixed schedule."
    )
    parser.add_argument("--url", required=True, help="URL to post events to")
    parser.add_argument("--rate", type=float, required=True, help="requests per second")
    parser.add_argument("--number", type=int, required=True, help="total number of requests")
    parser.add_argument("--arrivals", type=Arrivals, default=Arrivals.CONSTANT, help="distribution of request times")
    parser.add_argument("--seed", type=int, default=0, help="random seed")
    parser.add_argument(
        "--payload-bytes",
        type=int,
        action="append",
        help="payload size in bytes; repeat the option to cycle through several sizes",
    )
    parser.add_argument("--types", type=int, default=0, help="number of event types to cycle through; 0 for one type")
    parser.add_argument("--dead", type=float, default=0.0, help="fraction of endpoints that refuse connections")
    parser.add_argument("--parts", type=int, default=1, help="number of progress lines")
    parser.add_argument(
        "--due-at", type=Path, required=True, help="JSON file to write each delivery's scheduled time to"
    )
    parser.add_argument("--auth", type=Proof, help="authentication method; the secret comes from the environment")
    return parser.parse_args()


def main() -> None:
    options = _options()
    generator = LoadGenerator(
        options.url,
        Schedule(options.rate, options.number, options.arrivals, options.seed),
        EventBodies(tuple(options.payload_bytes or [500]), options.types),
        build_authenticator(options.auth),
        receivers=ReceiverBehavior(dead=options.dead),
    )
    gc.freeze()
    gc.set_threshold(GC_THRESHOLD)
    before = time.process_time()  # Exclude startup from the reported CPU time.
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        results = runner.run(generator.run(print_json, options.parts))
    options.due_at.write_bytes(msgspec.json.encode(results.due_at))
    print_json(
        {
            "statuses": results.statuses,
            "latencies": results.latencies.encode(),
            "undeliverable": results.undeliverable,
            "late": results.max_lag,
            "cpu_seconds": time.process_time() - before,
        }
    )


if __name__ == "__main__":
    main()
