"""Compare the CPU time of posting a Svix message with that of posting an event: `make bench-svix`.

Both carry the same payload and an idempotency key, and go to the same customer and endpoint. The two take turns in
short rounds, so that changes in the machine's speed and in table sizes affect them equally.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import statistics
import sys
import uuid
from collections.abc import Callable
from typing import Any
from urllib.request import Request

from relay.tools.loadtest.authentication import NO_PROXY
from relay.tools.loadtest.generator.client import LoadClient, encode_request
from relay.tools.loadtest.installation import UNUSED_URL, BenchEnvironment, bench_environment
from relay.tools.loadtest.measurement.cpu import tree_seconds
from relay.tools.loadtest.processes import ChildProcess
from relay.tools.loadtest.scenarios.steady import free_port, wait_until_ready

MAX_RATIO = 1.25
CONNECTIONS = 32
TIMEOUT_SECONDS = 120.0
PAYLOAD = json.dumps({"type": "invoice.paid", "note": "x" * 260}).encode()

EVENT, MESSAGE, WITH_EVENT_ID = "`POST /v1/events`", "a message", "a message with an `eventId`"

MakeRequest = Callable[[str], bytes]
"""A function that returns a request with the given idempotency key."""


def report(line: str) -> None:
    print(line, flush=True)


def create(url: str, document: dict[str, Any], headers: dict[str, str]) -> Any:
    request = Request(url, json.dumps(document).encode(), {"content-type": "application/json", **headers})  # noqa: S310 - the benchmark's own gateway
    with NO_PROXY.open(request, timeout=TIMEOUT_SECONDS) as response:
        return json.load(response)


def prepare(url: str) -> dict[str, MakeRequest]:
    """Create an organization with one customer and endpoint, and return the requests to compare."""
    operator = create(f"{url}/v1/keys", {"name": "operator", "scopes": ["operator"]}, {})
    headers = {"authorization": f"Bearer {operator['secret']}"}
    tenant = create(f"{url}/v1/tenants", {"name": "Acme", "kind": "organization"}, headers)
    key = create(f"{url}/v1/keys", {"name": "admin", "scopes": ["admin"], "tenant": tenant["id"]}, headers)
    headers = {"authorization": f"Bearer {key['secret']}", "content-type": "application/json"}
    application = create(f"{url}/api/v1/app", {"name": "Ada", "uid": "ada"}, headers)
    in_customer = {**headers, "relay-tenant": "ada"}
    create(f"{url}/v1/endpoints", {"url": UNUSED_URL}, in_customer)

    def event(key: str) -> bytes:
        return encode_request(f"{url}/v1/events", [*in_customer.items(), ("idempotency-key", key)], PAYLOAD)

    def message(key: str, fields: bytes = b"") -> bytes:
        body = b'{"eventType":"invoice.paid",%b"payload":%b}' % (fields, PAYLOAD)
        path = f"/api/v1/app/{application['id']}/msg"
        return encode_request(url + path, [*headers.items(), ("idempotency-key", key)], body)

    return {EVENT: event, MESSAGE: message, WITH_EVENT_ID: lambda key: message(key, b'"eventId":"%b",' % key.encode())}


async def post_all(url: str, requests: list[bytes]) -> None:
    """Send the requests, `CONNECTIONS` at a time. Raise `RuntimeError` unless all of them are accepted."""
    results: asyncio.Queue[tuple[str, bytes]] = asyncio.Queue()
    client = LoadClient(
        url,
        lambda _, status, body: results.put_nowait((status, body)),
        timeout_seconds=TIMEOUT_SECONDS,
        connections=CONNECTIONS,
    )
    try:
        for index, request in enumerate(requests):
            client.post(index, request)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            for _ in requests:
                status, body = await results.get()
                if status != "202":
                    raise RuntimeError(f"a request failed with {status}: {body!r}")
    finally:
        client.close()


async def measure(
    env: BenchEnvironment, gateway: ChildProcess, url: str, make: MakeRequest, events: int
) -> tuple[float, float]:
    """Return the gateway's and the database's CPU microseconds per event."""
    requests = [make(str(uuid.uuid4())) for _ in range(events)]
    before = tree_seconds(gateway.pid), env.postgres_seconds()
    await post_all(url, requests)
    scale = 1e6 / events
    return (tree_seconds(gateway.pid) - before[0]) * scale, (env.postgres_seconds() - before[1]) * scale


async def compare(rounds: int, events: int) -> dict[str, list[tuple[float, float]]]:
    """Return each kind of request's costs in every round, after one round of warm-up."""
    with bench_environment(report) as env:
        await env.migrate()
        bind = f"127.0.0.1:{free_port()}"
        with env.gateway(bind, 1) as gateway:
            with env.dispatcher(1):  # Readiness needs one, but its work is not measured.
                await wait_until_ready(bind, gateway)
            url = f"http://{bind}"
            kinds = await asyncio.to_thread(prepare, url)
            costs: dict[str, list[tuple[float, float]]] = {name: [] for name in kinds}
            for number in range(rounds + 1):
                report(f"round {number} of {rounds}" if number else "warming up")
                for name in list(kinds)[:: -1 if number % 2 else 1]:
                    costs[name].append(await measure(env, gateway, url, kinds[name], events))
    return {name: samples[1:] for name, samples in costs.items()}


def main() -> int:
    """Print the median costs. Fail if a message costs more than `MAX_RATIO` times as much as an event."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--events", type=int, default=5_000, help="events of each kind in a round")
    options = parser.parse_args()
    costs = asyncio.run(compare(options.rounds, options.events))
    report("| | gateway CPU, µs | database CPU, µs | ratio of the totals |\n|---|---|---|---|")
    ratios = {}
    for name, samples in costs.items():
        ratios[name] = statistics.median(sum(a) / sum(b) for a, b in zip(samples, costs[EVENT], strict=True))
        gateway, database = map(statistics.median, zip(*samples, strict=True))
        report(f"| {name} | {gateway:.0f} | {database:.0f} | {ratios[name]:.2f} |")
    if max(ratios.values()) > MAX_RATIO:
        report(f"A message may cost at most {MAX_RATIO} times as much as an event.")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
