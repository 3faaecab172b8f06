"""A running Relay rejects bad input with a problem document and a stable code. It never returns 500 or stores it.

No dispatcher runs, so nothing connects to the URLs in these requests. The tables are compared when the module ends.
"""

import asyncio
import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

import pytest

from relay.web.errors import ERRORS, ErrorCode
from tests.support.installation import Installation, Service
from tests.support.payload_styles import MAX_PAYLOAD_BYTES
from tests.support.raw_http import ConnectionClosed, RawConnection, Reply, request
from tests.system.conftest import Production, borrowed

JSON = {"content-type": "application/json"}
UNKNOWN_ID = "0" * 32
ROW_COUNTS = """
    select 'journal', count(*) from journal union all select 'receipts', count(*) from receipts
    union all select 'deliveries', count(*) from deliveries union all select 'keys', count(*) from idempotency_keys
    union all select 'endpoints', count(*) from endpoints union all select 'secrets', count(*) from secrets
"""

EventCase = tuple[Mapping[str, str], bytes, ErrorCode]

EVENTS: dict[str, EventCase] = {
    "no body": (JSON, b"", ErrorCode.MALFORMED),
    "half an object": (JSON, b'{"type": "a.b"', ErrorCode.MALFORMED),
    "two objects": (JSON, b'{"type": "a.b"}{}', ErrorCode.MALFORMED),
    "an array": (JSON, b'[{"type": "a.b"}]', ErrorCode.MALFORMED),
    "a string": (JSON, b'"a.b"', ErrorCode.MALFORMED),
    "null": (JSON, b"null", ErrorCode.MALFORMED),
    "NaN": (JSON, b'{"type": "a.b", "n": NaN}', ErrorCode.MALFORMED),
    "single quotes": (JSON, b"{'type': 'a.b'}", ErrorCode.MALFORMED),
    "a comment": (JSON, b'{"type": "a.b" /* */}', ErrorCode.MALFORMED),
    "a raw line break in a string": (JSON, b'{"type": "a.b", "s": "\n"}', ErrorCode.MALFORMED),
    "a zero byte": (JSON, b'{"type": "a.b"}\0', ErrorCode.MALFORMED),
    "broken UTF-8": (JSON, b'{"type": "a.b", "s": "\xff\xfe"}', ErrorCode.MALFORMED),
    "a truncated UTF-8 sequence": (JSON, b'{"type": "a.b", "s": "\xc3"}', ErrorCode.MALFORMED),
    "a surrogate in UTF-8": (JSON, b'{"type": "a.b", "s": "\xed\xa0\x80"}', ErrorCode.MALFORMED),
    "a byte order mark": (JSON, b'\xef\xbb\xbf{"type": "a.b"}', ErrorCode.MALFORMED),
    "UTF-16": (JSON, '{"type": "a.b"}'.encode("utf-16"), ErrorCode.MALFORMED),
    "unclosed arrays": (JSON, b'{"type": "a.b", "d": ' + b"[" * 40_000, ErrorCode.MALFORMED),
    "deep objects without a type": (JSON, b'{"d":' * 10_000 + b"1" + b"}" * 10_000, ErrorCode.TYPE_MISSING),
    "deep and unclosed": (JSON, b'{"d":[' * 10_000, ErrorCode.MALFORMED),
    "no type": (JSON, b"{}", ErrorCode.TYPE_MISSING),
    "a type that is a number": (JSON, b'{"type": 5}', ErrorCode.TYPE_MISSING),
    "a type that is null": (JSON, b'{"type": null}', ErrorCode.TYPE_MISSING),
    "a type that is an object": (JSON, b'{"type": {"type": "a.b"}}', ErrorCode.TYPE_MISSING),
    "an empty type": (JSON, b'{"type": ""}', ErrorCode.TYPE_MISSING),
    "a nested type only": (JSON, b'{"data": {"type": "a.b"}}', ErrorCode.TYPE_MISSING),
    "a type with a space": (JSON, b'{"type": "a b"}', ErrorCode.MALFORMED),
    "a type with a semicolon": (JSON, b'{"type": "a;b"}', ErrorCode.MALFORMED),
    "a type that is a pattern": (JSON, b'{"type": "a.*"}', ErrorCode.MALFORMED),
    "a type with a zero character": (JSON, b'{"type": "a\\u0000b"}', ErrorCode.MALFORMED),
    "a type in another script": (JSON, '{"type": "счёт.оплачен"}'.encode(), ErrorCode.MALFORMED),
    "a type of 257 characters": (JSON, b'{"type": "%b"}' % (b"a" * 257), ErrorCode.MALFORMED),
    "an empty type header": (JSON | {"relay-event-type": ""}, b"{}", ErrorCode.TYPE_MISSING),
    "a bad type header": (JSON | {"relay-event-type": "a b"}, b"{}", ErrorCode.MALFORMED),
    "a type header in Latin-1": (JSON | {"relay-event-type": "caf\xe9"}, b"{}", ErrorCode.MALFORMED),
    "no content type": ({}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "text": ({"content-type": "text/plain"}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "a form": ({"content-type": "application/x-www-form-urlencoded"}, b"type=a.b", ErrorCode.CONTENT_TYPE),
    "no media type": ({"content-type": ";;;"}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "Latin-1": ({"content-type": "application/json; charset=latin-1"}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "no charset": ({"content-type": "application/json; charset=\xe9"}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "packed": (JSON | {"content-encoding": "gzip"}, b'{"type": "a.b"}', ErrorCode.CONTENT_TYPE),
    "an empty key": (JSON | {"idempotency-key": '""'}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "a key of 256 characters": (JSON | {"idempotency-key": "k" * 256}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "a key in Latin-1": (JSON | {"idempotency-key": "caf\xe9"}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "a key that is half quoted": (JSON | {"idempotency-key": '"k'}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "non-numeric hops": (JSON | {"relay-hops": "many"}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "negative hops": (JSON | {"relay-hops": "-1"}, b'{"type": "a.b"}', ErrorCode.MALFORMED),
    "nine hops": (JSON | {"relay-hops": "9"}, b'{"type": "a.b"}', ErrorCode.RELAY_LOOP),
    "huge hops": (JSON | {"relay-hops": "9" * 5_000}, b'{"type": "a.b"}', ErrorCode.RELAY_LOOP),
    "one byte too large": (JSON, b'{"type": "a.b"}'.ljust(MAX_PAYLOAD_BYTES + 1), ErrorCode.PAYLOAD_TOO_LARGE),
    "far too large": (JSON, b'{"type": "a.b"}'.ljust(8 * MAX_PAYLOAD_BYTES), ErrorCode.PAYLOAD_TOO_LARGE),
}

OK_URL = "http://127.0.0.1:9/hook"

FIELDS: dict[str, object] = {
    "nothing": {},
    "an array": [],
    "a string": "url",
    "null": None,
    "a url that is a number": {"url": 5},
    "a url that is null": {"url": None},
    "an unknown field": {"url": OK_URL, "colour": "red"},
    "a misspelled field": {"url": OK_URL, "eventTypes": ["a.b"]},
    "an id": {"url": OK_URL, "id": f"ep_{UNKNOWN_ID}"},
    "a tenant": {"url": OK_URL, "tenant": "acct_other"},
    "a rate of zero": {"url": OK_URL, "rate_per_second": 0},
    "a rate below zero": {"url": OK_URL, "rate_per_second": -1},
    "a rate past the limit": {"url": OK_URL, "rate_per_second": 100_001},
    "a rate as text": {"url": OK_URL, "rate_per_second": "10"},
    "a rate that is true": {"url": OK_URL, "rate_per_second": True},
    "a burst of zero": {"url": OK_URL, "burst": 0},
    "a fractional burst": {"url": OK_URL, "burst": 1.5},
    "a huge burst": {"url": OK_URL, "burst": 10**18},
    "zero max_in_flight": {"url": OK_URL, "max_in_flight": 0},
    "max_in_flight too high": {"url": OK_URL, "max_in_flight": 257},
    "no types": {"url": OK_URL, "event_types": []},
    "types that are text": {"url": OK_URL, "event_types": "a.b"},
    "a type that is a number": {"url": OK_URL, "event_types": [5]},
    "a bad pattern": {"url": OK_URL, "event_types": ["a.*.paid"]},
    "a pattern with a zero character": {"url": OK_URL, "event_types": ["a\0b"]},
    "too many patterns": {"url": OK_URL, "event_types": [f"a.b{n}" for n in range(1001)]},
    "an unknown transport": {"url": OK_URL, "transport": "ftp"},
    "an unknown ack": {"url": OK_URL, "ack": "never"},
    "an unknown signature": {"url": OK_URL, "signature": "rsa"},
    "a connection header": {"url": OK_URL, "headers": {"Host": "elsewhere"}},
    "a reserved Relay header": {"url": OK_URL, "headers": {"Relay-Signature": "v1=0"}},
    "a header with a line break": {"url": OK_URL, "headers": {"X-A": "1\r\nX-B: 2"}},
    "a header name with a colon": {"url": OK_URL, "headers": {"X-A: 1\r\nX-B": "2"}},
    "a header that is a number": {"url": OK_URL, "headers": {"X-A": 5}},
    "headers that are an array": {"url": OK_URL, "headers": [["X-A", "1"]]},
    "a weak secret": {"url": OK_URL, "secret": "x"},
    "a secret that is not base64": {"url": OK_URL, "signature": "standard", "secret": "whsec_!!!!"},
    "a secret with a zero character": {"url": OK_URL, "secret": "whsec_\0" + "a" * 40},
    "a zero timeout": {"url": OK_URL, "timeout_seconds": 0},
    "a huge timeout": {"url": OK_URL, "timeout_seconds": 1e9},
    "an unknown preset": {"url": OK_URL, "retry": {"preset": "endless"}},
    "no attempts": {"url": OK_URL, "retry": {"max_attempts": 0}},
    "an unknown retry field": {"url": OK_URL, "retry": {"tries": 3}},
    "an empty retry": {"url": OK_URL, "retry": {}},
    "an empty name": {"url": OK_URL, "name": ""},
    "a very long name": {"url": OK_URL, "name": "n" * 5_000},
    "a name with a zero character": {"url": OK_URL, "name": "a\0b"},
    "a name with a line break": {"url": OK_URL, "name": "a\nb"},
}

BODIES: dict[str, tuple[bytes, ErrorCode]] = {
    "no body": (b"", ErrorCode.MALFORMED),
    "half an object": (b'{"url": ', ErrorCode.MALFORMED),
    "NaN": (b'{"url": "%b", "burst": NaN}' % OK_URL.encode(), ErrorCode.MALFORMED),
    "broken UTF-8": (b'{"url": "\xff"}', ErrorCode.MALFORMED),
    "half a surrogate pair": (b'{"url": "%b", "name": "\\ud800"}' % OK_URL.encode(), ErrorCode.MALFORMED),
    "deep nesting": (b'{"headers":' * 5_000, ErrorCode.MALFORMED),
    "deep and well-formed": (b'{"retry":' + b"[" * 20_000 + b"]" * 20_000 + b"}", ErrorCode.MALFORMED),
}

URLS: dict[str, str] = {
    "empty": "",
    "not a URL": "not a url",
    "a path": "/hook",
    "no scheme": "//localhost/hook",
    "no host": "http://",
    "another scheme": "ftp://localhost/",
    "a script": "javascript:alert(1)",
    "a file": "file:///etc/passwd",
    "a user": "http://user:password@localhost/",
    "half an address": "http://[::1/",
    "a port out of range": "http://localhost:99999/",
    "a non-numeric port": "http://localhost:http/",
    "a space": "http://local host/",
    "a line break": "http://localhost/\r\nX-A: 1",
    "a zero character": "http://localhost/\0",
    "an address out of range": "http://256.256.256.256/",
    "a very long host": f"http://{'a' * 5_000}.example/",
}

PRIVATE_URLS: dict[str, tuple[str, str]] = {
    "plain http": ("http://localhost/", "scheme"),
    "another port": ("https://localhost:22/", "port"),
    "loopback": ("https://127.0.0.1/", "loopback"),
    "loopback as a number": ("https://2130706433/", "host"),
    "abbreviated loopback": ("https://0x7f.1/", "host"),
    "loopback in octal": ("https://0177.0.0.1/", "host"),
    "IPv6 loopback": ("https://[::1]/", "loopback"),
    "loopback, mapped": ("https://[::ffff:127.0.0.1]/", "loopback"),
    "this machine": ("https://0.0.0.0/", "unspecified"),
}

UNKNOWN: dict[str, tuple[str, str, ErrorCode]] = {
    "a receipt": ("GET", f"/v1/receipts/rcp_{UNKNOWN_ID}", ErrorCode.NOT_FOUND),
    "a payload": ("GET", f"/v1/receipts/rcp_{UNKNOWN_ID}/payload", ErrorCode.NOT_FOUND),
    "a delivery": ("GET", f"/v1/deliveries/{UNKNOWN_ID[:8]}-0000-7000-8000-{UNKNOWN_ID[:12]}", ErrorCode.NOT_FOUND),
    "an endpoint": ("GET", f"/v1/endpoints/ep_{UNKNOWN_ID}", ErrorCode.NOT_FOUND),
    "an endpoint to remove": ("DELETE", f"/v1/endpoints/ep_{UNKNOWN_ID}", ErrorCode.NOT_FOUND),
    "an endpoint to pause": ("POST", f"/v1/endpoints/ep_{UNKNOWN_ID}/pause", ErrorCode.NOT_FOUND),
    "an endpoint to resume": ("POST", f"/v1/endpoints/ep_{UNKNOWN_ID}/resume", ErrorCode.NOT_FOUND),
    "an endpoint to rotate": ("POST", f"/v1/endpoints/ep_{UNKNOWN_ID}/rotate-secret", ErrorCode.NOT_FOUND),
    "an id of another kind": ("GET", f"/v1/receipts/ep_{UNKNOWN_ID}", ErrorCode.NOT_FOUND),
    "an invalid id": ("GET", "/v1/receipts/1%27%20or%201=1", ErrorCode.NOT_FOUND),
    "an id with a zero byte": ("GET", "/v1/endpoints/%00", ErrorCode.NOT_FOUND),
    "an id in broken UTF-8": ("GET", "/v1/deliveries/%ff%fe", ErrorCode.NOT_FOUND),
    "a very long id": ("GET", "/v1/receipts/" + "a" * 5_000, ErrorCode.NOT_FOUND),
    "a path": ("GET", "/v1/nothing", ErrorCode.NOT_FOUND),
    "path traversal": ("GET", "/v1/../../etc/passwd", ErrorCode.NOT_FOUND),
    "a wrong method for events": ("GET", "/v1/events", ErrorCode.METHOD_NOT_ALLOWED),
    "a wrong method for endpoints": ("PUT", "/v1/endpoints", ErrorCode.METHOD_NOT_ALLOWED),
    "a limit of zero": ("GET", "/v1/endpoints?limit=0", ErrorCode.BAD_FILTER),
    "a limit above the maximum": ("GET", "/v1/endpoints?limit=101", ErrorCode.BAD_FILTER),
    "a non-numeric limit": ("GET", "/v1/endpoints?limit=ten", ErrorCode.BAD_FILTER),
    "a huge limit": ("GET", "/v1/endpoints?limit=" + "9" * 5_000, ErrorCode.BAD_FILTER),
    "a cursor": ("GET", "/v1/endpoints?cursor=abc", ErrorCode.BAD_CURSOR),
    "a filter": ("GET", "/v1/endpoints?colour=red", ErrorCode.BAD_FILTER),
}

MALFORMED_REQUESTS: dict[str, bytes] = {
    "not HTTP": b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n",
    "half a line": b"POST\r\n\r\n",
    "two lengths": b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-length: 5\r\ncontent-length: 6\r\n\r\nhello",
    "a length below zero": b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-length: -5\r\n\r\nhello",
    "a non-numeric length": b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-length: five\r\n\r\nhello",
    "a length and chunks": (
        b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-length: 5\r\ntransfer-encoding: chunked\r\n\r\n0\r\n\r\n"
    ),
    "a bad chunk size": b"POST /v1/events HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\nzz\r\nhello\r\n",
    "endless headers": b"GET /healthz HTTP/1.1\r\n" + b"x-padding: " + b"a" * 200_000,
}


def each(cases: Mapping[str, Any]) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("case", cases.values(), ids=cases.keys())


@pytest.fixture(scope="module")
def gateway(shared_gateways: Installation) -> Iterator[Service]:
    """A gateway that must not store anything from this module's requests."""
    with borrowed(shared_gateways) as running:
        before = asyncio.run(shared_gateways.fetch(ROW_COUNTS))
        yield running.gateway
        assert asyncio.run(shared_gateways.fetch(ROW_COUNTS)) == before


async def send(service: Service, data: bytes) -> Reply:
    async with await RawConnection.connect(service.url) as connection:
        return await connection.exchange(data)


def assert_problem(reply: Reply, code: ErrorCode) -> None:
    assert reply.headers["content-type"] == "application/problem+json"
    document = reply.json()
    assert (document["code"], document["status"]) == (code, ERRORS[code].status), document
    assert reply.status == ERRORS[code].status
    assert document["title"]
    assert document["detail"]


async def create(service: Service, body: bytes) -> Reply:
    return await send(service, request("POST", "/v1/endpoints", headers=JSON, body=body))


@each(EVENTS)
async def test_invalid_event_returns_problem(gateway: Service, case: EventCase) -> None:
    headers, body, code = case
    assert_problem(await send(gateway, request("POST", "/v1/events", headers=headers, body=body)), code)


@each(FIELDS)
async def test_invalid_endpoint_returns_error_pointers(gateway: Service, case: object) -> None:
    reply = await create(gateway, json.dumps(case).encode())
    assert_problem(reply, ErrorCode.INVALID)
    assert all({"pointer", "detail"} == error.keys() for error in reply.json()["errors"])


@each(BODIES)
async def test_non_json_endpoint_body_is_malformed(gateway: Service, case: tuple[bytes, ErrorCode]) -> None:
    body, code = case
    assert_problem(await create(gateway, body), code)


@pytest.mark.parametrize("number", [b"1e999", b"9" * 5_000, b"-0.0", b"1" + b"0" * 400, b"1e-999"])
@pytest.mark.parametrize("field", [b"burst", b"rate_per_second", b"max_in_flight", b"timeout_seconds"])
async def test_out_of_range_number_returns_problem(gateway: Service, field: bytes, number: bytes) -> None:
    reply = await create(gateway, b'{"url": "%b", "%b": %b}' % (OK_URL.encode(), field, number))
    assert reply.status in (400, 422)
    assert_problem(reply, ErrorCode(reply.json()["code"]))


@each(URLS)
async def test_invalid_url_is_rejected_with_reason(gateway: Service, case: str) -> None:
    reply = await create(gateway, json.dumps({"url": case}).encode())
    assert_problem(reply, ErrorCode.URL_REFUSED)
    assert reply.json()["reason"]


@each(PRIVATE_URLS)
async def test_private_url_is_rejected_by_default(production: Production, case: tuple[str, str]) -> None:
    url, reason = case
    headers = JSON | {"authorization": f"Bearer {production.admin_key}"}
    body = json.dumps({"url": url}).encode()
    reply = await send(production.gateway, request("POST", "/v1/endpoints", headers=headers, body=body))
    assert_problem(reply, ErrorCode.URL_REFUSED)
    assert reply.json()["reason"] == reason


@each(UNKNOWN)
async def test_unknown_resource_method_or_filter_returns_problem(
    gateway: Service, case: tuple[str, str, ErrorCode]
) -> None:
    method, path, code = case
    assert_problem(await send(gateway, request(method, path)), code)


async def test_updating_unknown_endpoint_returns_404(gateway: Service) -> None:
    change = request("PATCH", f"/v1/endpoints/ep_{UNKNOWN_ID}", headers=JSON, body=b'{"name": "new"}')
    assert_problem(await send(gateway, change), ErrorCode.NOT_FOUND)


@each(MALFORMED_REQUESTS)
async def test_malformed_http_closes_the_connection(gateway: Service, case: bytes) -> None:
    async with await RawConnection.connect(gateway.url) as connection:
        with suppress(OSError):
            await connection.write(case)
        with suppress(ConnectionClosed):
            reply = await connection.read_response()
            assert 400 <= reply.status < 500, reply
        await connection.wait_closed()
    assert (await send(gateway, request("GET", "/healthz"))).status == 200


@pytest.mark.parametrize(
    "call",
    [
        "POST /v1/events",
        "POST /v1/events/batch",
        "POST /v1/endpoints",
        "POST /v1/dead-letters/redrive",
        "POST /v1/sources",
        "PUT /v1/schemas/a.b/v1",
    ],
)
async def test_endless_body_is_rejected_soon_after_the_limit(gateway: Service, call: str) -> None:
    """The gateway responds while the body is still being sent, and then closes the connection."""
    head = f"{call} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n"
    chunk = b"4000\r\n" + b" " * 0x4000 + b"\r\n"
    # This covers the batch limit, the 32 MiB that the gateway discards, and up to 36 MiB of socket buffers.
    max_bytes = 128 * 1024 * 1024
    async with await RawConnection.connect(gateway.url) as connection:
        await connection.write(head.encode())

        async def flood() -> int:
            sent = 0
            with suppress(OSError):
                while sent < max_bytes:
                    await connection.write(chunk)
                    sent += len(chunk)
            return sent

        flooding = asyncio.create_task(flood())
        assert_problem(await connection.read_response(), ErrorCode.PAYLOAD_TOO_LARGE)
        assert await flooding < max_bytes, "the gateway did not close the connection"


async def test_oversized_content_length_is_rejected_before_the_body(gateway: Service) -> None:
    head = b"POST /v1/events HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n"
    async with await RawConnection.connect(gateway.url) as connection:
        assert_problem(await connection.exchange(head % 10**15), ErrorCode.PAYLOAD_TOO_LARGE)


async def test_disconnect_during_request_stores_nothing(gateway: Service) -> None:
    whole = request("POST", "/v1/events", headers=JSON, body=b'{"type": "a.b"}')
    for length in (10, len(whole) // 2, len(whole) - 1):
        async with await RawConnection.connect(gateway.url) as connection:
            await connection.write(whole[:length])
            connection.write_eof()
            await connection.wait_closed()
    assert (await send(gateway, request("GET", "/healthz"))).status == 200
