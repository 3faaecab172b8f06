"""The two baselines: the HTTP client without a queue, and the queue without HTTP.

`bench` runs as many of these processes as it runs dispatchers. The slower baseline is the rate that an ideal dispatcher
could reach. Run it as `python -m relay.tools.loadtest.scenarios.floors client|queue …`. It prints one JSON line with
`done`, `seconds`, `cpu_seconds` and `closed`.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import uvloop

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeliveryMove
from relay.domain.delivery.outcome import LaneNotice, OutcomeClass
from relay.domain.delivery.request import OutboundRequest, Phases, SendFacts
from relay.domain.egress.policy import EgressPolicy
from relay.net import HttpSender, SendLimits
from relay.store.db.database import Commits, Database
from relay.store.queue.deliveries import FIRST_LANE, Queue
from relay.tools.loadtest.backlog import new_id, payload

HEADERS = tuple((f"Relay-Filler-{place:02d}", "x" * 32) for place in range(14))
"""Headers of about the same number and size as a real delivery's."""


async def client(url: str, requests: int, in_flight: int, payload_bytes: int, authority: Path | None) -> None:
    """Send identical requests, `in_flight` at a time. `ca_file` is the CA certificate of a TLS server."""
    finished = asyncio.Event()
    request = OutboundRequest(url, url, HEADERS, payload(payload_bytes), 10.0)
    left = requests
    under_way = 0

    def landed(batch: Sequence[tuple[int, SendFacts]]) -> None:
        nonlocal under_way
        failed = [facts for _, facts in batch if facts.status_code != 200]
        if failed:
            raise SystemExit(f"a request to the sink failed: {failed[0]}")
        under_way -= len(batch)
        launch()
        if not under_way:
            finished.set()

    def launch() -> None:
        nonlocal left, under_way
        number = min(in_flight - under_way, left)
        if number:
            left -= number
            under_way += number
            sender.submit([(0, request)] * number)

    sender: HttpSender[int] = HttpSender(
        policy=EgressPolicy(allow_private=True, require_https=False, allowed_ports=None),
        limits=SendLimits(ca_file=authority),
        clock=time.monotonic,
        deliver=landed,
    )
    await sender.start()
    began = _Instant()
    launch()
    await finished.wait()
    _report(requests, began)
    await sender.close(within=1.0)


async def queue(dsn: str, batch: int) -> None:
    """Claim and record deliveries until none are due."""
    claims = await Database.connect(dsn, name="relay-floor", size=1, commits=Commits.LAZY)
    records = await Database.connect(dsn, name="relay-floor", size=1)
    store = Queue(claims, records)
    done, closed, after, began = 0, 0, FIRST_LANE, _Instant()
    while True:
        claim = await store.claim_due(after=after, batch=batch, token=new_id(), lease_seconds=60)
        if not claim.deliveries and after == claim.resume_after == FIRST_LANE:
            break
        after = claim.resume_after
        if claim.deliveries:
            recorded = await store.record([delivered(each) for each in claim.deliveries])
            done += len(claim.deliveries)
            closed += len(recorded.closed)
    _report(done, began, closed)
    await claims.close()
    await records.close()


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
        move=DeliveryMove.ACK,
        delay_seconds=0.0,
        dead_reason=None,
        reason=None,
        status_code=200,
        error_class=None,
        snippet="ok",
        phases=Phases(0.1, 0.0, 0.1, 0.5, 0.6),
        display_url="http://127.0.0.1:9099/ok",
        lane=LaneNotice(answered=True),
    )


class _Instant:
    """The wall-clock and CPU times at the start of the work, so that process startup is excluded."""

    def __init__(self) -> None:
        self.monotonic = time.monotonic()
        self.cpu = time.process_time()


def _report(done: int, began: _Instant, closed: int = 0) -> None:
    seconds, cpu_seconds = time.monotonic() - began.monotonic, time.process_time() - began.cpu
    json.dump({"done": done, "seconds": seconds, "cpu_seconds": cpu_seconds, "closed": closed}, sys.stdout)
    sys.stdout.write("\n")
    sys.stdout.flush()


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m relay.tools.loadtest.scenarios.floors", description="Run one process of a baseline measurement."
    )
    commands = parser.add_subparsers(dest="floor", required=True)
    bare = commands.add_parser("client", help="send requests without a queue")
    bare.add_argument("--url", required=True)
    bare.add_argument("--requests", type=int, required=True)
    bare.add_argument("--in-flight", type=int, default=128)
    bare.add_argument("--payload-bytes", type=int, default=300)
    bare.add_argument("--authority", type=Path, help="CA certificate in PEM format; defaults to the system's")
    claims = commands.add_parser("queue", help="claim and record deliveries in DATABASE_URL")
    claims.add_argument("--batch", type=int, default=300)
    options = parser.parse_args()
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        if options.floor == "client":
            runner.run(
                client(options.url, options.requests, options.in_flight, options.payload_bytes, options.authority)
            )
        else:
            runner.run(queue(os.environ["DATABASE_URL"], options.batch))


if __name__ == "__main__":
    main()
