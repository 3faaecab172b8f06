"""The outcome of each kind of response, from the receiver's bytes to the stored delivery and attempt."""

import socket
import ssl
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from email.utils import format_datetime
from pathlib import Path
from uuid import UUID

import pytest

from relay.domain.delivery.backoff import FIRST_THROTTLED_SECONDS
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass
from relay.domain.endpoints.config import EndpointState
from relay.domain.telemetry.events import AttemptsRecorded, ReceiptsClosed
from relay.net import SendLimits
from relay.net.limits import ResolverLimits
from relay.store.receipts.receipts import AttemptView, DeliveryView
from tests.net.certificate_authority import CertificateAuthority
from tests.support.dispatching import DEADLINE, LONG_TIMEOUTS, DispatchHarness
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_dns import DnsResponse, NoResponse, NxDomain, Records, ScriptedDns, ServFail
from tests.support.servers.scripted_server import OK, Peer, Script, ScriptedServer, responding
from tests.support.variants import slow_after

LONG_RETRY = {"base_seconds": 600.0, "max_seconds": 600.0}
"""A retry delay that outlasts any test."""

ACCEPTED = (200, 201, 202, 204, 206, 207, 226, 299)
REDIRECTED = (300, 301, 304, 307)
REJECTED = (400, 401, 403, 404, 405, 409, 413, 415, 418, 421, 422, 423, 426, 428, 451, 499)
RETRYABLE = (408, 425, 429, 500, 501, 502, 503, 504, 507, 511, 520, 522, 524, 530, 599, 600)


@dataclass(frozen=True, slots=True)
class FirstAttempt:
    """One delivery after its first attempt."""

    delivery: DeliveryView
    attempt: AttemptView


async def after_one_attempt(
    harness: DispatchHarness, urls: dict[str, str], limits: SendLimits = LONG_TIMEOUTS
) -> dict[str, FirstAttempt]:
    """Send one event to each URL and return the state after the first attempts."""
    endpoints = {name: await harness.endpoint(url, retry=LONG_RETRY) for name, url in urls.items()}
    async with harness.dispatching(limits=limits):
        receipts = {name: await harness.event(endpoint) for name, endpoint in endpoints.items()}
        await harness.until(
            lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == len(urls), 30.0
        )
    return {name: await read_first_attempt(harness, receipt) for name, receipt in receipts.items()}


async def read_first_attempt(harness: DispatchHarness, receipt: UUID) -> FirstAttempt:
    delivery = await harness.delivery(receipt)
    (attempt,) = await harness.receipts.attempts(delivery)
    assert (attempt.attempt, delivery.attempts) == (1, 1)
    return FirstAttempt(delivery, attempt)


async def test_each_status_code_has_expected_outcome(harness: DispatchHarness, receiver: Receiver) -> None:
    status_600 = responding(b"HTTP/1.1 600 Odd\r\nContent-Length: 0\r\n\r\n")
    with ScriptedServer(status_600) as server:
        urls = {str(status): receiver.url(f"/status/{status}") for status in (*ACCEPTED, *REDIRECTED, *REJECTED, 410)}
        urls |= {str(status): receiver.url(f"/status/{status}") for status in RETRYABLE if status != 600}
        urls["600"] = server.url()
        found = await after_one_attempt(harness, urls)

    actual = {
        int(name): (
            each.attempt.status_code,
            each.attempt.outcome_class,
            each.delivery.status,
            each.delivery.dead_reason,
        )
        for name, each in found.items()
    }
    dead = (OutcomeClass.PERMANENT, DeliveryStatus.DEAD, DeadReason.PERMANENT_FAILURE)
    expected: dict[int, tuple[int | None, OutcomeClass, DeliveryStatus, DeadReason | None]] = {
        status: (status, OutcomeClass.SUCCESS, DeliveryStatus.DELIVERED, None) for status in ACCEPTED
    }
    expected |= {status: (status, *dead) for status in (*REDIRECTED, *REJECTED, 410)}
    expected |= {status: (status, OutcomeClass.RETRYABLE, DeliveryStatus.PENDING, None) for status in RETRYABLE}
    assert actual == expected
    states = {name: each.delivery.endpoint_state for name, each in found.items()}
    assert {name for name, state in states.items() if state is not EndpointState.ACTIVE} == {"410"}


def responds_with(status: int, *retry_after: str) -> Script:
    lines = "".join(f"Retry-After: {value}\r\n" for value in retry_after)
    return responding(f"HTTP/1.1 {status} Word\r\n{lines}Content-Length: 0\r\n\r\n".encode())


def in_120_seconds(form: Callable[[datetime], str]) -> str:
    return form(datetime.now(UTC) + timedelta(seconds=120))


FORMS: dict[str, Callable[[datetime], str]] = {
    "IMF-fixdate": lambda at: format_datetime(at, usegmt=True),
    "RFC 850": lambda at: at.strftime("%A, %d-%b-%y %H:%M:%S GMT"),
    "asctime": lambda at: at.strftime("%a %b %e %H:%M:%S %Y"),
    "offset -0000": lambda at: at.strftime("%a, %d %b %Y %H:%M:%S -0000"),
    "naive": lambda at: at.strftime("%a, %d %b %Y %H:%M:%S"),
}
BACKOFF_SECONDS = 90.0
FIXED_RETRY = {"base_seconds": BACKOFF_SECONDS, "max_seconds": BACKOFF_SECONDS}


async def retry_delays(harness: DispatchHarness, scripts: dict[str, Script]) -> dict[str, float]:
    """Return each delivery's retry delay in seconds, measured from its recorded attempt.

    The delay starts when the attempt is recorded, so each result also includes part of this call's duration.
    """
    with ExitStack() as stack:
        servers = {name: stack.enter_context(ScriptedServer(script)) for name, script in scripts.items()}
        endpoints = {name: await harness.endpoint(server.url(), retry=FIXED_RETRY) for name, server in servers.items()}
        async with harness.dispatching():
            receipts = {name: await harness.event(endpoint) for name, endpoint in endpoints.items()}
            await harness.until(
                lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == len(endpoints)
            )
    found = {name: await read_first_attempt(harness, receipt) for name, receipt in receipts.items()}
    assert {each.delivery.status for each in found.values()} == {DeliveryStatus.PENDING}
    assert all(each.delivery.due_at > each.attempt.at for each in found.values())
    return {name: (each.delivery.due_at - each.attempt.at).total_seconds() for name, each in found.items()}


MAX_JITTER_FACTOR = 1.2
"""Jitter lengthens a Retry-After delay by up to 20% and never shortens it."""


@pytest.mark.parametrize("status", slow_after(1, [429, 503]))
async def test_every_retry_after_format_sets_next_attempt(harness: DispatchHarness, status: int) -> None:
    """An HTTP date has whole seconds, so it can be up to one second earlier than requested."""
    started = time.monotonic()
    scripts = {name: responds_with(status, in_120_seconds(form)) for name, form in FORMS.items()}
    scripts["seconds"] = responds_with(status, "120")
    found = await retry_delays(harness, scripts)
    elapsed = time.monotonic() - started
    for name, seconds in found.items():
        assert 118.0 - elapsed <= seconds <= 120.0 * MAX_JITTER_FACTOR + elapsed, (name, seconds)


@pytest.mark.parametrize("status", slow_after(1, [503, 429]))
async def test_invalid_retry_after_falls_back_to_backoff(harness: DispatchHarness, status: int) -> None:
    texts = ["-5", "-1", "1.5", "soon", "", "Sun, 06 Nov 1994 08:49:37 GMT", "Mon, 31 Nov 2026 08:51:37 GMT", "0"]
    started = time.monotonic()
    found = await retry_delays(harness, {text: responds_with(status, text) for text in texts})
    elapsed = time.monotonic() - started
    expected = FIRST_THROTTLED_SECONDS if status == 429 else BACKOFF_SECONDS
    for text, seconds in found.items():
        assert expected <= seconds <= expected + elapsed, (text, seconds)


async def test_retry_after_is_capped_and_longest_value_wins(harness: DispatchHarness) -> None:
    scripts = {"a day": responds_with(503, "86400"), "several": responds_with(503, "60", "600")}
    started = time.monotonic()
    found = await retry_delays(harness, scripts)
    elapsed = time.monotonic() - started
    assert 3600.0 <= found["a day"] <= 3600.0 * MAX_JITTER_FACTOR + elapsed
    assert 600.0 <= found["several"] <= 600.0 * MAX_JITTER_FACTOR + elapsed


@pytest.mark.slow
async def test_repeated_negative_retry_after_uses_backoff(harness: DispatchHarness) -> None:
    """Retry-After is -5, then -1. Each response counts as an attempt."""
    first, second = (f"HTTP/1.1 429 Word\r\nRetry-After: {n}\r\nContent-Length: 0\r\n\r\n".encode() for n in (-5, -1))
    with ScriptedServer(responding(first, second, OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry={"base_seconds": 0.2, "max_seconds": 0.4})
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await harness.until(lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == 3)
    delivery = await harness.delivery(receipt)
    attempts = await harness.receipts.attempts(delivery)
    assert [each.status_code for each in attempts] == [429, 429, 200]
    assert attempts[1].at - attempts[0].at >= timedelta(seconds=0.2)
    assert attempts[2].at - attempts[1].at >= timedelta(seconds=0.4)


DNS_FAILURES: dict[str, DnsResponse] = {
    "servfail.test": ServFail(),
    "nxdomain.test": NxDomain(),
    "empty.test": Records([]),
    "silent.test": NoResponse(),
}
LOOPBACK_RECORD = Records(["127.0.0.1"], ttl=60)


def zone(name: str, _query_count: int) -> DnsResponse:
    return DNS_FAILURES.get(name, LOOPBACK_RECORD)


def resetting(peer: Peer) -> None:
    peer.socket.recv(100)
    peer.reset()


def reset_after_request(peer: Peer) -> None:
    peer.read_request()
    peer.reset()


def tls_failures(ca: CertificateAuthority) -> dict[str, tuple[ssl.SSLContext | None, ErrorClass]]:
    """Return TLS contexts whose handshake fails, each with its expected error class."""
    good = ca.issue("here.test")
    old = good.context()
    with pytest.warns(DeprecationWarning, match="TLSv1"):
        old.maximum_version = ssl.TLSVersion.TLSv1
    with pytest.warns(DeprecationWarning, match="TLSv1"):
        old.minimum_version = ssl.TLSVersion.TLSv1
    old.set_ciphers("ALL:@SECLEVEL=0")
    return {
        "expired": (ca.issue("here.test", expired=True).context(), ErrorClass.TLS_CERTIFICATE),
        "wrong host": (ca.issue("other.test").context(), ErrorClass.TLS_CERTIFICATE),
        "self-signed": (ca.self_signed("here.test").context(), ErrorClass.TLS_CERTIFICATE),
        "unknown authority": (CertificateAuthority().issue("here.test").context(), ErrorClass.TLS_CERTIFICATE),
        "TLS 1.0 only": (old, ErrorClass.TLS_FAILED),
        "handshake reset": (None, ErrorClass.TLS_FAILED),
    }


async def test_network_failures_are_classified_and_retried(harness: DispatchHarness, tmp_path: Path) -> None:
    """These failures have no status code, and none is permanent."""
    ca = CertificateAuthority()
    failures = tls_failures(ca)
    expected = {name: error for name, (_, error) in failures.items()}
    expected |= dict.fromkeys(("servfail.test", "nxdomain.test", "empty.test"), ErrorClass.DNS_FAILED)
    expected |= {"silent.test": ErrorClass.DNS_TIMEOUT}
    expected |= {"refused": ErrorClass.CONNECT_REFUSED, "reset": ErrorClass.RESET}

    with ExitStack() as stack:
        dns = stack.enter_context(ScriptedDns(zone))
        closed = stack.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        urls = {name: f"https://{name}/" for name in DNS_FAILURES}
        urls["refused"] = f"http://127.0.0.1:{closed.getsockname()[1]}/"
        urls["reset"] = stack.enter_context(ScriptedServer(reset_after_request)).url()
        for name, (context, _) in failures.items():
            server = stack.enter_context(ScriptedServer(responding(OK) if context else resetting, tls=context))
            urls[name] = f"https://here.test:{server.port}/"
        resolver = ResolverLimits(timeout_seconds=2.0, servers=(dns.address,))
        limits = replace(LONG_TIMEOUTS, ca_file=ca.bundle(tmp_path), resolver=resolver)
        started = time.monotonic()
        found = await after_one_attempt(harness, urls, limits)
        elapsed = time.monotonic() - started

    assert {name: each.attempt.error_class for name, each in found.items()} == expected
    assert {each.attempt.status_code for each in found.values()} == {None}
    assert {each.attempt.outcome_class for each in found.values()} == {OutcomeClass.RETRYABLE}
    assert {each.delivery.status for each in found.values()} == {DeliveryStatus.PENDING}
    assert len({each.delivery.last_error for each in found.values()}) == len(found), (
        "each failure must have a distinct message"
    )
    for name, each in found.items():
        wait = (each.delivery.due_at - each.attempt.at).total_seconds()
        assert 600.0 <= wait <= 600.0 + elapsed, name
        assert (each.delivery.last_error or "").startswith(f"{expected[name]}: "), name


@pytest.mark.parametrize("status", slow_after(1, [410, 401]))
async def test_rejection_during_endpoint_update_is_retried(
    harness: DispatchHarness, receiver: Receiver, status: int
) -> None:
    """A receiver may reject a request that used the old secret or URL. The retry uses the new configuration."""
    async with ManualReceiver() as gate, harness.dispatching():
        endpoint = await harness.endpoint(gate.url)
        receipt = await harness.event(endpoint)
        request = await gate.next_request(DEADLINE)
        await harness.execute(
            "update endpoints set url = $2, revision = revision + 1 where id = $1", endpoint, receiver.url("/ok")
        )
        request.respond(status)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.endpoint_state) == (DeliveryStatus.DELIVERED, EndpointState.ACTIVE)
    rejected, _ = await harness.receipts.attempts(delivery)
    assert (rejected.status_code, rejected.outcome_class) == (status, OutcomeClass.RETRYABLE)


async def test_token_in_path_is_masked_in_attempt_and_echo(harness):
    path = "/hooks/k4n8x2q9wz7rb5tm3jd6yc1fhs"
    body = f"Cannot POST {path}".encode()
    with ScriptedServer(responding(b"HTTP/1.1 404 No\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))) as server:
        found = (await after_one_attempt(harness, {"chat": server.url(path)}))["chat"]
        assert server.requests[0].line == f"POST {path} HTTP/1.1"
        assert (found.attempt.display_url, found.attempt.snippet) == (
            server.url("/hooks/***"),
            "Cannot POST /hooks/***",
        )
    assert "k4n8x2" not in repr(found)
