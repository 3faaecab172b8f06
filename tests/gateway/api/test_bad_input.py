"""Tests for invalid input: it returns a problem document with a stable code and leaves no partial writes."""

import json
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from tests.gateway.api.harness import ENDPOINTS, JSON, MAX_BODY_BYTES, URL, Harness
from tests.support.asgi import Reply, call

INVALID: list[tuple[str, dict[str, Any]]] = [
    ("/url", {}),
    ("/url", {"url": None}),
    ("/url", {"url": 7}),
    ("/url", {"url": ["https://example.com"]}),
    ("/nmae", {"url": URL, "nmae": "x"}),
    ("/name", {"url": URL, "name": ""}),
    ("/name", {"url": URL, "name": " x"}),
    ("/name", {"url": URL, "name": "a\x00b"}),
    ("/name", {"url": URL, "name": "a\nb"}),
    ("/name", {"url": URL, "name": "x" * 101}),
    ("/name", {"url": URL, "name": 7}),
    ("/transport", {"url": URL, "transport": "smtp"}),
    ("/ack", {"url": URL, "ack": "later"}),
    ("/ack", {"url": URL, "ack": True}),
    ("/signature", {"url": URL, "signature": "md5"}),
    ("/event_types", {"url": URL, "event_types": []}),
    ("/event_types", {"url": URL, "event_types": "*"}),
    ("/event_types", {"url": URL, "event_types": None}),
    ("/event_types", {"url": URL, "event_types": ["a"] * 1001}),
    ("/event_types/1", {"url": URL, "event_types": ["a", "a;b"]}),
    ("/event_types/0", {"url": URL, "event_types": ["order.creat?"]}),
    ("/event_types/0", {"url": URL, "event_types": ["order.*.paid"]}),
    ("/event_types/0", {"url": URL, "event_types": ["order.%"]}),
    ("/event_types/0", {"url": URL, "event_types": [""]}),
    ("/event_types/0", {"url": URL, "event_types": [None]}),
    ("/rate_per_second", {"url": URL, "rate_per_second": 0}),
    ("/rate_per_second", {"url": URL, "rate_per_second": 1e-300}),
    ("/rate_per_second", {"url": URL, "rate_per_second": 100_001}),
    ("/rate_per_second", {"url": URL, "rate_per_second": 10**400}),
    ("/rate_per_second", {"url": URL, "rate_per_second": "10"}),
    ("/rate_per_second", {"url": URL, "rate_per_second": True}),
    ("/rate_per_second", {"url": URL, "rate_per_second": None}),
    ("/burst", {"url": URL, "burst": 0}),
    ("/burst", {"url": URL, "burst": 100_001}),
    ("/burst", {"url": URL, "burst": 1.5}),
    ("/burst", {"url": URL, "burst": 10**30}),
    ("/max_in_flight", {"url": URL, "max_in_flight": 0}),
    ("/max_in_flight", {"url": URL, "max_in_flight": 257}),
    ("/timeout_seconds", {"url": URL, "timeout_seconds": 0}),
    ("/timeout_seconds", {"url": URL, "timeout_seconds": 55.1}),
    ("/timeout_seconds", {"url": URL, "timeout_seconds": "5"}),
    ("/retry", {"url": URL, "retry": {}}),
    ("/retry", {"url": URL, "retry": "patient"}),
    ("/retry", {"url": URL, "retry": {"preset": "patient", "base_seconds": 3}}),
    ("/retry", {"url": URL, "retry": {"base_seconds": 5, "max_seconds": 4}}),
    ("/retry", {"url": URL, "retry": {"max_seconds": 1}}),
    ("/retry", {"url": URL, "retry": {"window_seconds": 1}}),
    ("/retry", {"url": URL, "retry": {"base_seconds": 3600}}),
    ("/retry", {"url": URL, "retry": {"base_seconds": 20, "window_seconds": 10}}),
    ("/retry/preset", {"url": URL, "retry": {"preset": "hasty"}}),
    ("/retry/max_attempts", {"url": URL, "retry": {"max_attempts": 0}}),
    ("/retry/max_attempts", {"url": URL, "retry": {"max_attempts": 1001}}),
    ("/retry/base_seconds", {"url": URL, "retry": {"base_seconds": 86_400.1}}),
    ("/retry/base_seconds", {"url": URL, "retry": {"base_seconds": 30 * 86_400}}),
    ("/retry/base_seconds", {"url": URL, "retry": {"base_seconds": 0}}),
    ("/retry/max_seconds", {"url": URL, "retry": {"max_seconds": 604_800.1}}),
    ("/retry/max_attempts", {"url": URL, "retry": {"max_attempts": 1.0}}),
    ("/retry/window_seconds", {"url": URL, "retry": {"window_seconds": 1e300}}),
    ("/retry/jitter", {"url": URL, "retry": {"jitter": 0.5}}),
    ("/headers", {"url": URL, "headers": []}),
    ("/headers", {"url": URL, "headers": {"Relay-Timestamp": "1"}}),
    ("/headers", {"url": URL, "headers": {"Host": "example.com"}}),
    ("/headers", {"url": URL, "headers": {"Content-Length": "1"}}),
    ("/headers", {"url": URL, "headers": {"X": "a\r\nY: b"}}),
    ("/headers", {"url": URL, "headers": {"X": "\x00"}}),
    ("/headers", {"url": URL, "headers": {"X ": "a"}}),
    ("/headers/X", {"url": URL, "headers": {"X": 7}}),
    ("/secret", {"url": URL, "secret": "short"}),
    ("/secret", {"url": URL, "secret": "x" * 20 + "\x00"}),
    ("/secret", {"url": URL, "secret": "no base64 in here at all", "signature": "standard"}),
    ("/secret", {"url": URL, "secret": 7}),
    ("/state", {"url": URL, "state": "paused"}),
    ("/id", {"url": URL, "id": "ep_1"}),
]

REJECTED_URLS = {
    "http://example.com/": "scheme",
    "ftp://example.com/": "scheme",
    "javascript:alert(1)": "malformed",
    "": "malformed",
    "example.com": "malformed",
    "https://": "malformed",
    "https://user:pass@example.com/": "userinfo",
    "https://example.com/#x": "fragment",
    "https://example.com:8443/": "port",
    "https://example.com:0/": "port",
    "https://127.0.0.1/": "loopback",
    "https://localhost/": "loopback",
    "https://[::1]/": "loopback",
    "https://[::ffff:127.0.0.1]/": "loopback",
    "https://2130706433/": "host",
    "https://0x7f000001/": "host",
    "https://10.0.0.1/": "private",
    "https://169.254.169.254/latest": "metadata",
    "https://0.0.0.0/": "unspecified",
    "https://exa mple.com/": "malformed",
    "https://example.com/\x00": "malformed",
    "https://example.com\\@evil.test/": "malformed",
    "https://example.com/" + "x" * 9000: "too_long",
}


def assert_problem(reply: Reply) -> None:
    """Assert that the response is a 4xx problem document."""
    assert 400 <= reply.status < 500, reply
    assert reply.code


async def row_counts(harness: Harness) -> list[int]:
    """Return the row count of each table that stores part of an endpoint."""
    (counts,) = await harness.sql(
        "select (select count(*) from endpoints), (select count(*) from endpoint_state), (select count(*) from secrets)"
    )
    return list(counts)


def invalid_bodies(pointer: str) -> list[dict[str, Any]]:
    return [body for each, body in INVALID if each == pointer]


POINTERS = sorted({pointer for pointer, _ in INVALID})


@pytest.mark.parametrize("pointer", POINTERS)
async def test_invalid_field_is_reported_by_pointer(harness: Harness, pointer: str) -> None:
    before = await row_counts(harness)
    for body in invalid_bodies(pointer):
        reply = await harness.send("POST", ENDPOINTS, body)
        assert (reply.status, reply.code) == (422, "invalid"), body
        assert pointer in [error["pointer"] for error in reply.json()["errors"]], body
    assert await row_counts(harness) == before


async def test_invalid_patch_changes_nothing(harness: Harness) -> None:
    endpoint = await harness.create()
    del endpoint["secret"]
    path = f"{ENDPOINTS}/{endpoint['id']}"
    for pointer, body in INVALID:
        if pointer not in ("/url", "/secret", "/name"):
            reply = await harness.send("PATCH", path, {**body, "burst": body.get("burst", 7)})
            assert (reply.status, reply.code) == (422, "invalid"), body
            assert pointer in [error["pointer"] for error in reply.json()["errors"]], body
    assert (await harness.get(path)).json() == endpoint


@pytest.mark.parametrize(
    "field", ["url", "name", "event_types", "rate_per_second", "burst", "max_in_flight", "ack", "headers"]
)
async def test_patch_rejects_null_for_required_fields(harness: Harness, field: str) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    reply = await harness.send("PATCH", path, {field: None})
    assert [error["pointer"] for error in reply.json()["errors"]] == [f"/{field}"]


@pytest.mark.parametrize("field", ["transport", "secret", "id", "state", "created_at"])
async def test_patch_rejects_read_only_fields(harness: Harness, field: str) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    reply = await harness.send("PATCH", path, {field: "http"})
    assert [error["pointer"] for error in reply.json()["errors"]] == [f"/{field}"]


@pytest.mark.parametrize(("url", "reason"), REJECTED_URLS.items())
async def test_forbidden_url_is_rejected_with_reason(harness: Harness, url: str, reason: str) -> None:
    before = await row_counts(harness)
    reply = await harness.send("POST", ENDPOINTS, {"url": url})
    assert (reply.status, reply.code, reply.json()["reason"]) == (422, "url_refused", reason)
    assert await row_counts(harness) == before


async def test_patch_validates_url(harness: Harness) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    reply = await harness.send("PATCH", path, {"url": "https://127.0.0.1/"})
    assert (reply.status, reply.code) == (422, "url_refused")
    assert (await harness.get(path)).json()["url"] == URL


async def test_unresolvable_hostname_is_accepted(harness: Harness) -> None:
    assert (await harness.create(url="https://no-such-host.invalid/"))["url"] == "https://no-such-host.invalid/"


async def test_all_field_errors_are_reported_together(harness: Harness) -> None:
    reply = await harness.send("POST", ENDPOINTS, {"url": URL, "burst": 0, "x": 1, "event_types": ["a;b", "*", "?"]})
    assert sorted(error["pointer"] for error in reply.json()["errors"]) == [
        "/burst",
        "/event_types/0",
        "/event_types/2",
        "/x",
    ]


async def test_errors_do_not_echo_secrets(harness: Harness) -> None:
    for body in (
        {"url": URL, "secret": "hunter2hunter2 "},
        {"url": 7, "secret": "hunter2hunter2hunter2", "burst": "x"},
    ):
        reply = await harness.send("POST", ENDPOINTS, body)
        assert reply.status == 422
        assert b"hunter2" not in reply.body


@pytest.mark.parametrize(
    ("body", "status", "code"),
    [
        (b"", 400, "malformed"),
        (b"{", 400, "malformed"),
        (b"nonsense", 400, "malformed"),
        (b'{"url":"\xff"}', 400, "malformed"),
        (b'\xef\xbb\xbf{"url":"https://example.com/"}', 400, "malformed"),
        (b'{"url":"\\ud800"}', 400, "malformed"),
        (b'{"burst":NaN}', 400, "malformed"),
        (b'{"burst":1e400}', 400, "malformed"),
        (b'{"burst":' + b"9" * 5000 + b"}", 400, "malformed"),
        (b"[" * 60_000, 400, "malformed"),
        (b'{"a":' * 10_000 + b"1" + b"}" * 10_000, 400, "malformed"),
        (b"[]", 422, "invalid"),
        (b"null", 422, "invalid"),
        (b'"x"', 422, "invalid"),
        (b"7", 422, "invalid"),
        (b"{" + b",".join(b'"f%d":1' % n for n in range(5000)) + b"}", 422, "invalid"),
        (b" " * (MAX_BODY_BYTES + 1), 413, "payload_too_large"),
    ],
    ids=lambda value: repr(value[:20]) if isinstance(value, bytes) else None,
)
async def test_non_object_body_is_rejected(harness: Harness, body: bytes, status: int, code: str) -> None:
    for method, path in (("POST", ENDPOINTS), ("PATCH", f"{ENDPOINTS}/ep_{'0' * 32}")):
        for pieces in ([body], [body[:5], body[5:]]):
            reply = await call(harness.app, method, path, headers=[JSON], body=pieces, declared=len(pieces) == 1)
            assert (reply.status, reply.code) == (status, code), method
            assert len(reply.body) < 10_000


@pytest.mark.parametrize(
    "content_type", ["", "text/plain", "application/json; charset=test", "multipart/form-data; boundary=z"]
)
async def test_wrong_content_type_is_rejected_unread(harness: Harness, content_type: str) -> None:
    headers = [("Content-Type", content_type)] if content_type else []
    reply = await call(harness.app, "POST", ENDPOINTS, headers=headers, body=b'{"url":"https://example.com/"}')
    assert (reply.status, reply.code, reply.headers["connection"]) == (415, "content_type", "close")


async def test_content_encoding_is_rejected(harness: Harness) -> None:
    reply = await call(harness.app, "POST", ENDPOINTS, headers=[JSON, ("Content-Encoding", "gzip")], body=b"x")
    assert reply.code == "content_type"


@pytest.mark.parametrize(
    ("method", "path", "allowed"),
    [
        ("PUT", ENDPOINTS, "GET, HEAD, POST"),
        ("DELETE", ENDPOINTS, "GET, HEAD, POST"),
        ("POST", f"{ENDPOINTS}/ep_1", "DELETE, GET, HEAD, PATCH"),
        ("GET", f"{ENDPOINTS}/ep_1/pause", "POST"),
        ("POST", "/healthz", "GET, HEAD"),
        ("GET", "/v1/events", "POST"),
    ],
)
async def test_wrong_method_returns_allow_header(harness: Harness, method: str, path: str, allowed: str) -> None:
    reply = await call(harness.app, method, path)
    assert (reply.status, reply.code, reply.headers["allow"]) == (405, "method_not_allowed", allowed)


@pytest.mark.parametrize(
    "path", ["/", "/v1", "/v1/endpoints/", "/v1/event", "//", "/v1/endpoints/a/b/c", "/redoc", "/é"]
)
async def test_unknown_path_returns_404(harness: Harness, path: str) -> None:
    reply = await call(harness.app, "GET", path.encode().decode("latin-1"))
    assert (reply.status, reply.code) == (404, "not_found")


json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(st.characters(exclude_categories=()), max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=4), inner, max_size=3),
    max_leaves=6,
)
FIELDS = [
    "url", "name", "transport", "event_types", "rate_per_second", "burst", "max_in_flight", "retry", "ack", "signature",
    "headers", "secret", "timeout_seconds", "preset", "max_attempts", "\x00", "é",
]  # fmt: skip
objects = st.dictionaries(st.sampled_from(FIELDS), json_values, max_size=5)
objects_with_url = st.fixed_dictionaries({"url": st.just(URL)}).flatmap(
    lambda base: objects.map(lambda more: {**more, **base})
)
raw_bodies = (
    st.binary(max_size=100)
    | objects.map(lambda value: json.dumps(value).encode())
    | objects_with_url.map(lambda value: json.dumps(value).encode())
    | st.dictionaries(st.text(max_size=4), json_values, max_size=3).map(lambda value: json.dumps(value).encode())
)

fuzzed = settings(suppress_health_check=[HealthCheck.function_scoped_fixture], max_examples=25)


@fuzzed
@given(body=raw_bodies)
async def test_fuzzed_create_succeeds_or_is_rejected_cleanly(harness: Harness, body: bytes) -> None:
    before = await row_counts(harness)
    reply = await call(harness.app, "POST", ENDPOINTS, headers=[JSON], body=body)
    if reply.status == 201:
        assert (await harness.send("DELETE", f"{ENDPOINTS}/{reply.json()['id']}")).status == 204
    else:
        assert_problem(reply)
        assert await row_counts(harness) == before


@fuzzed
@given(bodies=st.lists(raw_bodies, min_size=1, max_size=3))
async def test_fuzzed_patch_leaves_endpoint_readable(harness: Harness, bodies: list[bytes]) -> None:
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    for body in bodies:
        reply = await call(harness.app, "PATCH", path, headers=[JSON], body=body)
        if reply.status != 200:
            assert_problem(reply)
    assert (await harness.get(path)).status == 200


@fuzzed
@given(
    method=st.sampled_from(["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"]),
    path=st.text(st.characters(codec="latin-1"), max_size=30).map(lambda tail: f"/v1/{tail}")
    | st.text(st.characters(codec="latin-1"), max_size=30).map(lambda tail: f"/v1/endpoints/{tail}")
    | st.text(st.characters(codec="latin-1"), max_size=30).map(lambda tail: f"/v1/receipts/{tail}"),
    body=st.binary(max_size=30),
)
async def test_fuzzed_path_never_returns_5xx(harness: Harness, method: str, path: str, body: bytes) -> None:
    reply = await call(harness.app, method, path, headers=[JSON], body=body)
    assert reply.status == 200 or 400 <= reply.status < 500
