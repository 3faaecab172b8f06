"""A worker process that measures a baseline (a "floor"): the HTTP client alone, or the queue without HTTP.

A dispatcher needs both, so the slower baseline is an upper bound on its delivery rate. `bench` starts as many of these
workers as dispatchers.

Run it as `python -m relay.extras.loadtest.scenarios.floors client|queue …`. It prints one JSON line with `done`
(requests or deliveries), `seconds`, `cpu_seconds` and `closed` (receipts).
"""

import argparse
import asyncio
import os
import time
from collections.abc import AsyncIterator, Sequence

import uvloop

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.domain.delivery.request import OutboundRequest, PhaseTimings, SendResult
from relay.domain.egress.policy import EgressPolicy
from relay.extras.loadtest.backlog import new_id, payload
from relay.extras.loadtest.processes import print_json
from relay.net import HttpSender, SendLimits
from relay.store.db.database import CommitMode, Database
from relay.store.queue.claims import MAX_ENDPOINTS_PER_CLAIM, Claim
from relay.store.queue.deliveries import Queue
from relay.store.queue.scans import FIRST_ENDPOINT

HEADERS = tuple((f"Relay-Filler-{index:02d}", "x" * 32) for index in range(14))
"""Headers of about the same number and size as a real delivery's."""


async def client(url: str, requests: int, in_flight: int, payload_bytes: int) -> None:
    """Send identical requests, `in_flight` at a time."""
    finished = asyncio.Event()
    request = OutboundRequest(url, url, HEADERS, payload(payload_bytes), 10.0)
    remaining = requests
    active = 0

    def on_results(batch: Sequence[tuple[int, SendResult]]) -> None:
        nonlocal active
        failed = [result for _, result in batch if result.status_code != 200]
        if failed:
            raise SystemExit(f"a request to the sink failed: {failed[0]}")
        active -= len(batch)
        launch()
        if not active:
            finished.set()

    def launch() -> None:
        nonlocal remaining, active
        number = min(in_flight - active, remaining)
        if number:
            remaining -= number
            active += number
            sender.submit([(0, request)] * number)

    sender: HttpSender[int] = HttpSender(
        policy=EgressPolicy(allow_private=True, require_https=False, allowed_ports=None),
        limits=SendLimits(),
        clock=time.monotonic,
        on_results=on_results,
    )
    await sender.start()
    started = _StartTime()
    launch()
    await finished.wait()
    _report(requests, started)
    await sender.close(timeout=1.0)


async def queue(dsn: str, batch: int) -> None:
    """Claim deliveries and record them as delivered, without sending them, until none are due."""
    claims = await Database.connect(dsn, name="relay-floor", size=1, commits=CommitMode.LAZY)
    records = await Database.connect(dsn, name="relay-floor", size=1)
    store = Queue(claims, records)
    done, closed, started = 0, 0, _StartTime()
    async for claim in claims_of(store, batch):
        if claim.deliveries:
            recorded = await store.record([delivered(delivery) for delivery in claim.deliveries])
            done += len(claim.deliveries)
            closed += len(recorded.closed)
    _report(done, started, closed)
    await claims.close()
    await records.close()


async def claims_of(store: Queue, batch: int) -> AsyncIterator[Claim]:
    """Claim from the endpoints in turn, as a dispatcher does, until a whole scan finds nothing due."""
    endpoints_per_claim = min(MAX_ENDPOINTS_PER_CLAIM, batch)
    # A scan reads the endpoints page by page. The cursor `after` returns to `FIRST_ENDPOINT` after the last page.
    # `is_idle` is true while the current scan has found nothing due.
    after, is_idle = FIRST_ENDPOINT, True
    while True:
        page = await store.scans.page(after)
        due = page.due
        is_only_page = after == page.resume_after
        after = page.resume_after
        if due:
            is_idle = False
        while due:
            claim = await store.claims.claim(due[:endpoints_per_claim], batch=batch, token=new_id(), lease_seconds=600)
            due = due[endpoints_per_claim:]
            # No other page is waiting, so return at once to the endpoints that still have due deliveries.
            if is_only_page:
                due += [endpoint for endpoint, remainder in claim.remainders.items() if remainder.seconds <= 0]
            yield claim
        if after == FIRST_ENDPOINT:
            if is_idle:
                return
            is_idle = True


def delivered(claimed: ClaimedDelivery) -> AttemptRecord:
    """Build the record of an attempt that was acknowledged immediately."""
    return AttemptRecord(
        delivery_id=claimed.id,
        lease_token=claimed.lease_token,
        receipt_id=claimed.receipt_id,
        endpoint_id=claimed.endpoint_id,
        claimed_at=claimed.claimed_at,
        attempt=claimed.attempt,
        generation=claimed.generation,
        outcome_class=OutcomeClass.SUCCESS,
        move=DeliveryTransition.ACK,
        delay_seconds=0.0,
        dead_reason=None,
        reason=None,
        status_code=200,
        error_class=None,
        snippet="ok",
        phases=PhaseTimings(0.1, 0.0, 0.1, 0.5, 0.6),
        display_url="http://127.0.0.1:9099/ok",
        endpoint_feedback=EndpointFeedback(responded=True),
    )


class _StartTime:
    """The wall-clock and CPU times at which the measured work began. Measuring from here excludes process startup."""

    def __init__(self) -> None:
        self.monotonic = time.monotonic()
        self.cpu = time.process_time()


def _report(done: int, started: _StartTime, closed: int = 0) -> None:
    seconds, cpu_seconds = time.monotonic() - started.monotonic, time.process_time() - started.cpu
    print_json({"done": done, "seconds": seconds, "cpu_seconds": cpu_seconds, "closed": closed})


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m relay.extras.loadtest.scenarios.floors",
        description="Run one process of a baseline measurement.",
    )
    commands = parser.add_subparsers(dest="floor", required=True)
    client_parser = commands.add_parser("client", help="send requests without a queue")
    client_parser.add_argument("--url", required=True)
    client_parser.add_argument("--requests", type=int, required=True)
    client_parser.add_argument("--in-flight", type=int, default=128)
    client_parser.add_argument("--payload-bytes", type=int, default=300)
    queue_parser = commands.add_parser(
        "queue", help="claim deliveries from the database at DATABASE_URL and record them without sending"
    )
    queue_parser.add_argument("--batch", type=int, default=300)
    options = parser.parse_args()
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        if options.floor == "client":
            runner.run(client(options.url, options.requests, options.in_flight, options.payload_bytes))
        else:
            runner.run(queue(os.environ["DATABASE_URL"], options.batch))


if __name__ == "__main__":
    main()
