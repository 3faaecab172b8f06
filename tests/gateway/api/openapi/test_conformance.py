"""Fuzz every operation with schemathesis: responses must match the OpenAPI document and never be a 5xx."""

import asyncio
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import Future
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.gateway.api.v1.receipts import MAX_WAIT_SECONDS
from relay.store.maintenance.health import DISPATCHER
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, Harness, new_id
from tests.gateway.api.openapi_document import DOCUMENT
from tests.support.asgi import served
from tests.support.credentials import bearer
from tests.support.tools import downloaded

FUZZER = Path(__file__).with_name("fuzzer.py")
PATHS = list(DOCUMENT["paths"])
SLOW_PARTS = 8


@dataclass
class Target:
    """The API's address, its credentials, and the IDs of existing resources."""

    base_url: str
    headers: dict[str, str]
    ids: dict[str, Sequence[str]] = field(default_factory=dict)


@pytest.fixture(scope="module")
def target(shared_dsn: str) -> Iterator[Target]:
    """Serve the API on a real socket in its own thread, because the test blocks while the fuzzer runs."""
    target: Future[Target] = Future()
    stop: Future[None] = Future()
    thread = threading.Thread(target=lambda: asyncio.run(_serve(shared_dsn, target, stop)))
    thread.start()
    try:
        yield target.result(60)
    finally:
        stop.set_result(None)
        thread.join()


async def _serve(dsn: str, target: Future[Target], stop: Future[None]) -> None:
    try:
        async with Harness.start(dsn) as harness, served(harness.app) as (host, port):
            # The first key ends anonymous access.
            harness.default_headers.append(bearer((await harness.credentials.key("operator")).secret))
            target.set_result(Target(f"http://{host}:{port}", dict(harness.default_headers), await _seed(harness)))
            stopped = asyncio.wrap_future(stop)
            while not stopped.done():
                await harness.health.record_heartbeat(new_id(), DISPATCHER)
                await asyncio.wait({stopped}, timeout=5.0)
    except Exception as error:
        if target.done():
            raise
        target.set_exception(error)


async def _seed(harness: Harness) -> dict[str, Sequence[str]]:
    """Create endpoints, credentials, tenants and an event in each state, and return their IDs by path."""
    unrouted = await harness.post_event("unmatched.event")
    endpoints = [await harness.create(name=f"consumer-{number}") for number in range(20)]
    for endpoint in endpoints[1:]:
        await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": ["never.posted"]})
    acked, retried, dead = [await _post_and_attempt(harness, *attempt) for attempt in _ATTEMPTS]
    pending = await harness.post_event()
    accepted = [unrouted, acked, retried, dead, pending]
    keys = [await harness.credentials.key("read") for _ in range(10)]
    sources = [await harness.credentials.source("bearer", "hmac") for _ in range(20)]
    return {
        "/v1/keys": [ids.write(ids.KEY, key.id) for key in keys],
        "/v1/sources": [ids.write(ids.SOURCE, source.id) for source in sources],
        "/v1/tenants": [await harness.credentials.tenant(f"acct_{n}") for n in range(10)],
        "/v1/endpoints": [endpoint["id"] for endpoint in endpoints],
        "/v1/receipts": [event["receipt_id"] for event in accepted],
        "/v1/deliveries": [delivery["id"] for event in accepted for delivery in event["deliveries"]],
    }


_ATTEMPTS = [
    (DeliveryTransition.ACK, OutcomeClass.SUCCESS, None, 0.0),
    (DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, None, 600.0),
    (DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, 0.0),
]


async def _post_and_attempt(
    harness: Harness,
    move: DeliveryTransition,
    outcome_class: OutcomeClass,
    dead_reason: DeadReason | None,
    delay: float,
) -> Any:
    accepted = await harness.post_event()
    await harness.attempt(move, outcome_class, dead_reason=dead_reason, delay_seconds=delay)
    return accepted


def test_random_requests_get_documented_responses(target: Target, tmp_path: Path) -> None:
    _fuzz(target, tmp_path, paths=PATHS, examples=2, boundary_values=False)


@pytest.mark.slow
@pytest.mark.parametrize("part", range(SLOW_PARTS))
def test_boundary_values_and_many_random_requests_get_documented_responses(
    target: Target, tmp_path: Path, part: int
) -> None:
    _fuzz(target, tmp_path, paths=PATHS[part::SLOW_PARTS], examples=20, boundary_values=True)


def _fuzz(target: Target, directory: Path, **options: object) -> None:
    """Run the fuzzer with its own packages. pytest also fails if the fuzzer finds no operation."""
    job = directory / "job.json"
    limits = {"timeout": DEADLINE, "max_wait_seconds": MAX_WAIT_SECONDS}
    job.write_text(json.dumps({"document": DOCUMENT, **asdict(target), **limits, **options}))
    command = [
        *(sys.executable, "-m", "pytest", "-q", "--tb=short", "-W", "error", "--import-mode=importlib"),
        *("--config-file", os.devnull, "--rootdir", FUZZER.parent, "--noconftest", "--disable-plugin-autoload"),
        *("-p", "no:cacheprovider", "-p", "hypothesispytest", "-p", "schemathesis.pytest.plugin", FUZZER),
    ]
    environment = os.environ | {"PYTHONPATH": str(downloaded("schemathesis")), "FUZZER_JOB": str(job)}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
