"""Compare the rates of pulling and pushing the same backlog: `make bench-pull`.

One dispatcher process pushes to a sink. One gateway process serves consumers that decode and acknowledge events.
The two take turns, so that changes in the machine's speed and in table sizes affect them equally.
"""

from __future__ import annotations

import argparse
import asyncio
import statistics
import sys
import time
from base64 import b64decode

import httpx

from relay.domain import ids
from relay.tools.loadtest import backlog
from relay.tools.loadtest.backlog import BacklogShape
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.processes import child_process
from relay.tools.loadtest.scenarios.bench import wait_for_drain
from relay.tools.loadtest.scenarios.steady import free_port, wait_until_ready

MIN_RATIO = 1.0
PAYLOAD_BYTES = 300
TIMEOUT_SECONDS = 120.0


def report(line: str) -> None:
    print(line, flush=True)


async def push_rate(env: BenchEnvironment, shape: BacklogShape) -> float:
    with child_process("relay.tools.loadtest.sink") as sink:
        await env.fill(sink_url(sink), shape)
        with env.dispatcher(1) as dispatcher:
            seconds, _ = await wait_for_drain(env, shape.deliveries, sink=sink, dispatcher=dispatcher)
    return shape.deliveries / seconds


async def consume(http: httpx.AsyncClient, endpoint: str, batch: int) -> int:
    """Acknowledge deliveries until none is left, and return their number."""
    path, count = f"/v1/endpoints/{endpoint}", 0
    while items := (await http.post(f"{path}/receive", json={"max": batch})).raise_for_status().json()["data"]:
        leases = [each["lease"] for each in items if len(b64decode(each["payload_base64"])) == PAYLOAD_BYTES]
        count += (await http.post(f"{path}/ack", json={"leases": leases})).raise_for_status().json()["applied"]
    return count


async def pull_rate(env: BenchEnvironment, http: httpx.AsyncClient, shape: BacklogShape, batch: int) -> float:
    """Drain a backlog with one consumer per endpoint. Raise `RuntimeError` unless every delivery is acknowledged."""
    created = [await http.post("/v1/endpoints", json={"transport": "pull"}) for _ in range(shape.endpoints)]
    endpoints = [each.raise_for_status().json()["id"] for each in created]
    async with env.database(size=2) as database:
        await backlog.fill(database, env.vault, [ids.parse(ids.ENDPOINT, each) for each in endpoints], shape)
    started = time.monotonic()
    acked = sum(await asyncio.gather(*(consume(http, each, batch) for each in endpoints)))
    seconds = time.monotonic() - started
    if acked != shape.deliveries or await env.count_pending():
        raise RuntimeError(f"{acked} of {shape.deliveries} deliveries were acknowledged")
    return acked / seconds


async def compare(rounds: int, shape: BacklogShape, batch: int) -> list[tuple[float, float]]:
    """Return the push and pull rates of each round."""
    rates = []
    with bench_environment(report) as env:
        await env.migrate()
        bind = f"127.0.0.1:{free_port()}"
        with env.gateway(bind, 1) as gateway:
            with env.dispatcher(1):  # Readiness needs one.
                await wait_until_ready(bind, gateway)
            async with httpx.AsyncClient(base_url=f"http://{bind}", timeout=TIMEOUT_SECONDS, trust_env=False) as http:
                for number in range(1, rounds + 1):
                    push, pull = await push_rate(env, shape), await pull_rate(env, http, shape, batch)
                    report(f"round {number} of {rounds}: push {push:,.0f}/s, pull {pull:,.0f}/s")
                    rates.append((push, pull))
    return rates


def main() -> int:
    """Print the median ratio of the pull rate to the push rate. Fail if it is below `MIN_RATIO`."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--events", type=int, default=20_000, help="the size of each backlog")
    parser.add_argument("--endpoints", type=int, default=4)
    parser.add_argument("--batch", type=int, default=500, help="deliveries per call to receive")
    options = parser.parse_args()
    shape = BacklogShape(options.events, options.endpoints, PAYLOAD_BYTES)
    ratio = statistics.median(pull / push for push, pull in asyncio.run(compare(options.rounds, shape, options.batch)))
    report(f"pull / push: {ratio:.2f} (the minimum is {MIN_RATIO:.2f})")
    return int(ratio < MIN_RATIO)


if __name__ == "__main__":
    sys.exit(main())
