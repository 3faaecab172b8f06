"""Receivers that try to slow down, flood or trick a dispatcher, and their effect on other deliveries."""

from dataclasses import replace
from ipaddress import ip_network
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.egress.policy import EgressPolicy
from relay.domain.telemetry.events import AttemptsRecorded, DeadLettered, ReceiptsClosed
from relay.net import SendLimits
from tests.support.dispatching import DEADLINE, LONG_TIMEOUTS, RETRY, TUNING, DispatchHarness
from tests.support.forbidden import EMBEDDED, FORBIDDEN_IPV4, FORBIDDEN_IPV6, block_sockets, samples
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_dns import DnsResponse, NoResponse, Records, ScriptedDns
from tests.support.servers.scripted_server import ScriptedServer, responding
from tests.support.variants import slow_after

STRICT = EgressPolicy(require_https=False, allowed_ports=None)
HIGH_CONCURRENCY = replace(TUNING, concurrency=256, drain_seconds=0.2)
UNLIMITED = {"rate_per_second": 100_000.0, "burst": 100_000}
FAILED = b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"
PUBLIC = "93.184.215.14"


def limits_with_dns(dns: ScriptedDns, **resolver: float) -> SendLimits:
    """Return send limits that use only the given DNS server."""
    return replace(
        LONG_TIMEOUTS,
        resolver=replace(LONG_TIMEOUTS.resolver, servers=(dns.address,), second_family_seconds=DEADLINE, **resolver),
    )


def count_attempts(harness: DispatchHarness, consumer: str) -> int:
    return sum(each.consumer == consumer for event in harness.emitted(AttemptsRecorded) for each in event.attempts)


async def breaker(harness: DispatchHarness, endpoint: UUID) -> tuple[str, int]:
    """Return the state and failure count of the endpoint's circuit breaker."""
    async with harness.database.connection() as connection:
        row = await connection.fetchrow(
            "select breaker::text, failures from endpoint_state where endpoint_id = $1", endpoint
        )
    assert row is not None
    return row["breaker"], row["failures"]


@pytest.mark.parametrize("step", slow_after(1, [10, 1]), ids=["some addresses", "all addresses"])
async def test_hostname_in_forbidden_range_is_never_dialed(
    harness: DispatchHarness, monkeypatch: pytest.MonkeyPatch, step: int
) -> None:
    """Check the first, middle and last address of each range, alone and together with a public address.

    These addresses belong to other hosts, so the sender gets a socket factory that opens nothing.
    """
    opened = block_sockets(monkeypatch)
    alone = [ip for network in (*FORBIDDEN_IPV4, *FORBIDDEN_IPV6) for ip in samples(network)] + EMBEDDED
    responses = [[ip] for ip in alone[::step]] + [[PUBLIC, ip] for ip in EMBEDDED[::step]] + [["10.0.0.1", PUBLIC]]

    def zone(name: str, _query_count: int) -> DnsResponse:
        return Records(responses[int(name.partition(".")[0].removeprefix("n"))], ttl=60)

    with ScriptedDns(zone) as dns:
        endpoints = [await harness.endpoint(f"http://n{n}.range.test:9/", name=f"n{n}") for n in range(len(responses))]
        async with harness.dispatching(policy=STRICT, limits=limits_with_dns(dns)):
            receipt = await harness.event(*endpoints)
            await harness.until(lambda: sum(each.count for each in harness.emitted(DeadLettered)) == len(responses))
    deliveries = (await harness.receipt(receipt)).deliveries
    assert {(each.status, each.dead_reason, each.attempts) for each in deliveries} == {
        (DeliveryStatus.DEAD, DeadReason.REFUSED, 1)
    }
    assert {(await harness.receipts.attempts(each))[0].error_class for each in deliveries} == {"refused_address"}
    assert opened == []
    assert len(alone) > 3 * 40


async def test_dns_rebinding_is_rejected_on_retry(harness: DispatchHarness) -> None:
    """The hostname resolves to an allowed address for the first attempt and a forbidden one for the retry."""

    def zone(_name: str, query_count: int) -> DnsResponse:
        return Records(["127.0.0.2"] if query_count == 0 else ["127.0.0.1"], ttl=0)

    policy = replace(STRICT, allow_cidrs=(ip_network("127.0.0.2/32"),))
    with (
        ScriptedServer(responding(FAILED), host="127.0.0.2") as allowed,
        ScriptedServer(responding(FAILED), port=allowed.port) as forbidden,
        ScriptedDns(zone) as dns,
    ):
        endpoint = await harness.endpoint(allowed.url(host="rebinding.test"))
        async with harness.dispatching(policy=policy, limits=limits_with_dns(dns, min_ttl=0.0)):
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(DeadLettered)))
        assert (len(allowed.requests), forbidden.connections) == (1, 0)
    delivery = await harness.delivery(receipt)
    assert (delivery.dead_reason, delivery.attempts) == (DeadReason.REFUSED, 2)


@pytest.mark.slow
async def test_unresolvable_hostnames_do_not_block_others(harness: DispatchHarness, receiver: Receiver) -> None:
    """All healthy deliveries arrive before any lookup of a dead hostname ends."""

    def zone(name: str, _query_count: int) -> DnsResponse:
        return NoResponse() if name.startswith("dead") else Records(["127.0.0.1"], ttl=1)

    with ScriptedDns(zone) as dns:
        dead = [await harness.endpoint(f"http://dead{n}.test/", name=f"dead{n}", **UNLIMITED) for n in range(10)]
        live = [
            await harness.endpoint(f"http://living{n}.test:{receiver.port}/ok", name=f"living{n}", **UNLIMITED)
            for n in range(10)
        ]
        async with harness.dispatching(HIGH_CONCURRENCY, limits=limits_with_dns(dns)):
            await harness.events(10, *dead)
            await harness.events(5, *live)
            await receiver.wait_for_async(50, DEADLINE)
            assert not any(count_attempts(harness, f"dead{n}") for n in range(10))


@pytest.mark.slow
async def test_trickling_2xx_is_delivered_and_frees_slot_at_timeout(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    """Two deliveries share one slot. The second gets it when the first reaches its total timeout."""
    endpoint = await harness.endpoint(
        receiver.url("/trickle?ms=200"), timeout_seconds=1.0, max_in_flight=1, **UNLIMITED
    )
    async with harness.dispatching():
        receipts = await harness.events(2, endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 2)
    for receipt in receipts:
        delivery = await harness.delivery(receipt)
        (attempt,) = await harness.receipts.attempts(delivery)
        assert (delivery.status, attempt.outcome_class) == (DeliveryStatus.DELIVERED, "success")
        assert (attempt.status_code, attempt.error_class) == (200, "total_timeout")
        assert attempt.total_ms is not None
        assert attempt.total_ms > 900
    assert await breaker(harness, endpoint) == ("closed", 0)


OUTCOMES = {
    "/ok": ("success", 200, None),
    "/verify": ("success", 200, None),
    "/always500": ("retryable", 500, None),
    "/status/404": ("permanent", 404, None),
    "/slow?ms=60000": ("retryable", None, "total_timeout"),
    "/flaky?pct=100": ("retryable", 500, None),
    "/429?retry_after=60": ("retryable", 429, None),
    "/bigbody?kb=20480": ("success", 200, None),
    "/bigbody?kb=20480&status=500": ("retryable", 500, None),
    "/trickle?ms=100": ("success", 200, "total_timeout"),
    "/trickle?ms=100&status=503": ("retryable", 503, "total_timeout"),
    "/hang": ("retryable", None, "total_timeout"),
    "/reset": ("success", 200, "reset"),
    "/reset?at=start": ("retryable", None, "reset"),
    "/redirect?to=/ok": ("permanent", 302, None),
    "/gzipbomb?mb=200": ("success", 200, None),
    "/toggle": ("success", 200, None),
}


async def test_each_receiver_mode_has_expected_outcome(harness: DispatchHarness, receiver: Receiver) -> None:
    """This covers every receiver mode that takes one request. `/ack-later` is tested separately."""
    names = {path: f"fate-{number}" for number, path in enumerate(OUTCOMES)}
    endpoints = {
        path: await harness.endpoint(
            receiver.url(path), name=name, timeout_seconds=2.0 if OUTCOMES[path][2] == "total_timeout" else None
        )
        for path, name in names.items()
    }
    async with harness.dispatching(HIGH_CONCURRENCY, retry=replace(RETRY, base_seconds=600.0, max_seconds=600.0)):
        receipt = await harness.event(*endpoints.values())
        await harness.until(lambda: all(count_attempts(harness, name) for name in names.values()))
    deliveries = {each.endpoint_id: each for each in (await harness.receipt(receipt)).deliveries}
    outcomes = {}
    for path, endpoint in endpoints.items():
        attempt = (await harness.receipts.attempts(deliveries[endpoint]))[0]
        outcomes[path] = (attempt.outcome_class, attempt.status_code, attempt.error_class)
        assert len(attempt.snippet or "") <= 4096
    assert outcomes == OUTCOMES
    assert {arrival.path.partition("?")[0] for arrival in receiver.received()} == {
        path.partition("?")[0] for path in OUTCOMES
    }, "no redirect may be followed"


BINARY_BODIES = [
    b"\xff\xfe\x00",
    b"ok\x00",
    b"\x00" * 5000,
    b"x" * 4095 + "\u20ac".encode(),
    b"\xed\xa0\x80",
    bytes(range(256)),
]
UNUSUAL_CHARSETS = [b"utf-8,charset=utf-8", b"\x81UTF-8", b"utf-16", b"no-such", b"idna", b"hex"]


async def test_any_body_and_charset_can_be_recorded(harness: DispatchHarness) -> None:
    """A 200 remains a success, and its stored snippet is text that PostgreSQL accepts."""
    head = b"HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=%s\r\nContent-Length: %d\r\n\r\n%s"
    responses = [head % (charset, len(body), body) for body in BINARY_BODIES for charset in UNUSUAL_CHARSETS]
    with ScriptedServer(responding(*responses)) as server:
        endpoint = await harness.endpoint(server.url(), max_in_flight=1, **UNLIMITED)
        async with harness.dispatching():
            receipts = await harness.events(len(responses), endpoint)
            await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == len(responses))
        assert len(server.requests) == len(responses)
    attempts = [await harness.receipts.attempts(await harness.delivery(receipt)) for receipt in receipts]
    assert {each.outcome_class for recorded in attempts for each in recorded} == {"success"}
    snippets = {each.snippet or "" for recorded in attempts for each in recorded}
    assert len(snippets) >= len(BINARY_BODIES)  # UTF-16 reads them in another way.
    assert not any("\x00" in each for each in snippets)


@pytest.mark.parametrize(
    ("charset", "real_charset", "text"),
    [
        ("ISO-8859-1", "latin-1", "Ungültige Größe"),
        ("Shift_JIS", "shift_jis", "無効です"),
        ("utf-16", "utf-16", "Šimon"),
        ("utf-16le", "utf-16le", "Šimon"),
        ("utf-16", "utf-16be", "Größe"),
        ("utf-16", "utf-8", "Größe"),
        ("ISO-8859-1", "utf-8", "Größe"),
        ("Shift_JIS", "utf-8", "無効です"),
        ("rot13", "utf-8", "Größe"),
        ("unicode_escape", "utf-8", r"Größe\N"),
    ],
)
async def test_response_is_decoded_by_its_charset_and_then_redacted(harness, charset, real_charset, text):
    token = "hT9xQ2vLm4Zp8Rw1"
    body = f"{text}{token}".encode(real_charset)
    head = f"HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset={charset}\r\nContent-Length: {len(body)}\r\n\r\n"
    with ScriptedServer(responding(head.encode() + body)) as server:
        endpoint = await harness.endpoint(server.url(), headers={"X-Api-Key": token})
        async with harness.dispatching():
            (receipt,) = await harness.events(1, endpoint)
            await harness.until(lambda: harness.emitted(ReceiptsClosed))
    (attempt,) = await harness.receipts.attempts(await harness.delivery(receipt))
    assert attempt.snippet == f"{text}***"


async def test_credentials_echoed_in_response_are_redacted(harness: DispatchHarness) -> None:
    """Some error pages print the request."""
    token, bearer = "token-in-the-url", "bearer-in-the-header"
    echo = f"Bad request to /hook?token={token} with Authorization: Bearer {bearer}".encode()
    response = b"HTTP/1.1 500 No\r\nContent-Length: %d\r\n\r\n%s" % (len(echo), echo)
    with ScriptedServer(responding(response)) as server:
        url = server.url(f"/hook?token={token}")
        endpoint = await harness.endpoint(url, headers={"Authorization": f"Bearer {bearer}"})
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
        assert server.requests[0].values("authorization") == [f"Bearer {bearer}"]
    delivery = await harness.delivery(receipt)
    attempt = (await harness.receipts.attempts(delivery))[0]
    assert attempt.snippet == "Bad request to /hook?token=*** with Authorization: ***"
    assert attempt.display_url == server.url("/hook?token=***")
    output = f"{await harness.receipt(receipt)}{attempt}{harness.emitted(AttemptsRecorded)}"
    assert token not in output
    assert bearer not in output


async def test_response_headers_are_stored_without_credentials_or_routine_ones(harness: DispatchHarness) -> None:
    routine = b"Content-Type: text/plain\r\nDate: today\r\nContent-Length: 0\r\n"
    echo = b"X-Seen: value-of-a-header v1=%s\r\nSet-Cookie: a=b\r\n" % (b"ab" * 32)
    stored = {
        b"HTTP/1.1 200 OK\r\n" + routine: None,
        b"HTTP/1.1 103 Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\n"
        + routine
        + echo: "x-seen: *** v1=***\nset-cookie: ***",
        b"HTTP/1.1 400 No\r\n" + routine: "content-type: text/plain\ndate: today\ncontent-length: 0",
    }
    async with harness.dispatching():
        for count, (response, expected) in enumerate(stored.items(), 1):
            with ScriptedServer(responding(response + b"\r\n")) as server:
                endpoint = await harness.endpoint(server.url("/"), headers={"X-Team": "value-of-a-header"})
                receipt = await harness.event(endpoint)
                await harness.until(lambda count=count: len(harness.emitted(AttemptsRecorded)) == count)
            (attempt,) = await harness.receipts.attempts(await harness.delivery(receipt))
            assert attempt.response_headers == expected
