"""Fuzz every operation with schemathesis: responses must match the OpenAPI document and never be a 5xx."""

from __future__ import annotations

import asyncio
import threading
import zlib
from collections.abc import Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any

import pytest
import schemathesis
from hypothesis import HealthCheck, settings
from schemathesis import Case
from schemathesis.checks import not_a_server_error
from schemathesis.specs.openapi.checks import (
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    status_code_conformance,
    unsupported_method,
)

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.gateway.api.v1.receipts import MAX_WAIT_SECONDS
from relay.store.maintenance.health import DISPATCHER
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, Harness, new_id
from tests.gateway.api.openapi_document import DOCUMENT
from tests.support.asgi import served
from tests.support.credentials import bearer

CHECKS = [
    not_a_server_error,
    status_code_conformance,
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    unsupported_method,
]
"""The checks applied to each response."""

READINESS_CHECKS = [check for check in CHECKS if check is not not_a_server_error]
"""No dispatcher runs here, so after a minute the queue is late and `/readyz` correctly returns 503."""

schema = schemathesis.openapi.from_dict(DOCUMENT)

# The coverage phase sends every boundary value of every field, whatever `max_examples` is.
schema_without_coverage = schemathesis.openapi.from_dict(
    DOCUMENT, config=schemathesis.Config.from_dict({"phases": {"coverage": {"enabled": False}}})
)


@dataclass
class Target:
    """The API's address, its credentials, and the IDs of existing resources."""

    base_url: str
    headers: dict[str, str]
    ids: dict[str, Sequence[str]] = field(default_factory=dict)


@pytest.fixture(scope="module")
def target(shared_dsn: str) -> Iterator[Target]:
    """Serve the API on a real socket in its own thread, because schemathesis makes blocking calls."""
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


@schema_without_coverage.parametrize()
@settings(max_examples=2, derandomize=True, suppress_health_check=list(HealthCheck))
def test_random_requests_get_documented_responses(case: Case[Any], target: Target) -> None:
    _check(case, target)


@pytest.mark.slow
@schema.parametrize()
@settings(max_examples=20, derandomize=True, suppress_health_check=list(HealthCheck))
def test_boundary_values_and_many_random_requests_get_documented_responses(case: Case[Any], target: Target) -> None:
    _check(case, target)


def _check(case: Case[Any], target: Target) -> None:
    _use_real_id(case, target)
    _shorten_wait(case)
    checks = CHECKS if case.path != "/readyz" else READINESS_CHECKS
    case.call_and_validate(base_url=target.base_url, checks=checks, headers=_credential(case, target), timeout=DEADLINE)


def _credential(case: Case[Any], target: Target) -> dict[str, str]:
    """Return a valid credential for about nine requests in ten."""
    checksum = zlib.crc32(repr((case.query, case.body, case.path_parameters)).encode())
    return target.headers if checksum % 10 else {"Authorization": "Bearer unknown-token"}


_TO_REMOVE = 5


def _use_real_id(case: Case[Any], target: Target) -> None:
    """Replace two in three generated IDs with real ones. Otherwise every request would return 404."""
    existing = next((ids for prefix, ids in target.ids.items() if case.path.startswith(prefix)), None)
    if existing and case.path_parameters:
        # Reserve the last IDs for DELETE, so that other requests keep finding their resources.
        existing = existing[-_TO_REMOVE:] if case.method == "DELETE" else existing[:-_TO_REMOVE] or existing
        checksum = zlib.crc32(repr(case.path_parameters).encode())
        if checksum % 3:
            case.path_parameters["id"] = existing[checksum % len(existing)]


def _shorten_wait(case: Case[Any]) -> None:
    """Shorten a valid wait timeout, and leave an invalid one unchanged."""
    if not case.path.endswith("/wait"):
        return
    query = dict(case.query or {})
    try:
        seconds = float(query.get("timeout", MAX_WAIT_SECONDS))
    except (TypeError, ValueError):
        return
    if 0 <= seconds <= MAX_WAIT_SECONDS:
        case.query = {**query, "timeout": seconds / 10_000}
