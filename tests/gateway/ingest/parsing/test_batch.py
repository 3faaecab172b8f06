"""Tests for parsing a batch and extracting the exact bytes of each payload."""

import contextlib
import json
import sys
import tracemalloc
from collections.abc import Callable
from datetime import UTC, datetime
from types import FrameType
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from relay.gateway.ingest.parsing.batch import MAX_EVENTS, BatchEvent, parse_batch
from relay.web.errors import ErrorCode, Problem, ProblemError
from tests.gateway.ingest.parsing.strategies import any_text, ignore_integer, json_values

NOW = datetime(2026, 11, 30, tzinfo=UTC)
LIMIT = 1000

TraceFunction = Callable[[FrameType, str, Any], Any]

PAYLOADS = {
    "unsorted keys": b'{"b":1,"a":2}',
    "duplicate keys": b'{"d":1,"d":2}',
    "odd spacing": b'{ "a" :\t1 ,\r\n "b":[ ] }',
    "numbers beyond float range": b"[1.0, 1e400, -0.0, 1234567890123456789012345]",
    "escapes": b'"\\u0000\\/\\u00e9\\ud83d\\ude00"',
    "lone surrogates": b'{"a":"\\ud800","\\uDC00":"\\uDFFF\\ud800x"}',
    "lone surrogate after backslashes": b'"\\\\\\\\\\ud800\\\\ud800"',
    "brackets and quotes in a string": b'"]},\\"payload\\":[{"',
    "non-ASCII text": '"é😀\u2028"'.encode(),
    "null": b"null",
    "a number": b"7",
    "empty object": b"{}",
}


def element(payload: bytes, *, before: bytes = b"", after: bytes = b"") -> bytes:
    return b'{"type":"a"%b,"payload": %b %b}' % (before, payload, after)


def payloads(elements: list[BatchEvent | Problem]) -> list[bytes]:
    return [each.payload if isinstance(each, BatchEvent) else str(each.code).encode() for each in elements]


def code_of(body: bytes, limit: int = LIMIT) -> ErrorCode | None:
    (only,) = parse_batch(b"[%b]" % body, limit, NOW)
    return only.code if isinstance(only, Problem) else None


@pytest.mark.parametrize("payload", PAYLOADS.values(), ids=PAYLOADS)
def test_payload_keeps_its_exact_bytes(payload: bytes) -> None:
    assert payloads(parse_batch(b"[%b]" % element(payload), LIMIT, NOW)) == [payload]


def test_all_payloads_in_array_keep_their_bytes() -> None:
    items = list(PAYLOADS.values())
    body = b" [\n" + b" ,\t".join(map(element, items)) + b"\r] "
    assert payloads(parse_batch(body, LIMIT, NOW)) == items


def test_payload_is_found_among_misleading_members() -> None:
    surrogate = b'"\\ud800"'
    misleading = b',"event_id":"payload","\\u0070ayload":[{"payload":1}, "\\ud800"],"payload":7'
    body = b"[%b,%b]" % (
        element(surrogate, before=misleading),
        element(surrogate, after=b',"payl\\u006fad":{"x":\\ud8ab}'),
    )
    with pytest.raises(ProblemError):
        parse_batch(body, LIMIT, NOW)
    body = b"[%b,%b]" % (
        element(surrogate, before=misleading),
        element(surrogate, after=b',"payl\\u006fad":{"x":"\\ud8ab"}'),
    )
    assert payloads(parse_batch(body, LIMIT, NOW)) == [surrogate, b'{"x":"\\ud8ab"}']


def test_lone_surrogate_does_not_affect_other_elements() -> None:
    body = b'[7,{"type":"\\ud800"},%b,%b]' % (element(b'"\\ud83d\\ude00"'), element(b'"\\ud800"'))
    assert payloads(parse_batch(body, LIMIT, NOW)) == [b"malformed", b"malformed", b'"\\ud83d\\ude00"', b'"\\ud800"']


def test_huge_integer_next_to_lone_surrogate_is_kept() -> None:
    payload = b'["\\ud800",%b]' % (b"9" * 6000)
    assert payloads(parse_batch(b"[%b]" % element(payload), 10_000, NOW)) == [payload]


def test_element_has_type_event_id_and_payload() -> None:
    read = parse_batch(b'[{"payload":{"type":"b"},"event_id":"order-17","type":"a"}]', LIMIT, NOW)
    assert read == [BatchEvent("a", "order-17", b'{"type":"b"}')]
    assert parse_batch(b'[{"type":"a","payload":1}]', LIMIT, NOW) == [BatchEvent("a", None, b"1")]


@pytest.mark.parametrize(
    ("body", "code"),
    [
        (b"7", "malformed"),
        (b"null", "malformed"),
        (b"[]", "malformed"),
        (b"{}", "type_missing"),
        (b'{"payload":{"type":"a"}}', "type_missing"),
        (b'{"type":7,"payload":1}', "type_missing"),
        (b'{"type":null,"payload":1}', "type_missing"),
        (b'{"type":"","payload":1}', "type_missing"),
        (b'{"type":"a b","payload":1}', "malformed"),
        (b'{"type":"a"}', "malformed"),
        (b'{"type":"a","payload":1,"id":"x"}', "malformed"),
        (b'{"type":"a","payload":1,"Event_id":"x"}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":7}', "malformed"),
        (b'{"type":"a","payload":1,"tenant":null}', "malformed"),
        (b'{"type":"a","payload":1,"schema":"a"}', "malformed"),
        (b'{"type":"a","payload":1,"schema":1}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":""}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":"a b"}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":"\xc3\xa9"}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":"\\ud800"}', "malformed"),
        (b'{"type":"a","payload":1,"event_id":"%b"}' % (b"x" * 256), "malformed"),
        (b'{"type":"a","payload":"%b"}' % (b"x" * (LIMIT - 1)), "payload_too_large"),
    ],
)
def test_invalid_element_fails_alone(body: bytes, code: str) -> None:
    first, bad, last = parse_batch(b"[%b,%b,%b]" % (element(b"1"), body, element(b"2")), LIMIT, NOW)
    assert isinstance(bad, Problem)
    assert bad.code == code
    assert bad.detail.isprintable()
    assert payloads([first, last]) == [b"1", b"2"]


def test_unknown_member_is_named() -> None:
    (bad,) = parse_batch(b'[{"type":"a","payload":1,"idempotency_key":"x"}]', LIMIT, NOW)
    assert isinstance(bad, Problem)
    assert "'idempotency_key'" in bad.detail


def test_event_id_and_payload_at_limit_are_accepted() -> None:
    assert code_of(b'{"type":"a","payload":1,"event_id":"%b"}' % (b"x" * 255)) is None
    assert code_of(b'{"type":"a","payload":"%b"}' % (b"x" * (LIMIT - 2))) is None


@pytest.mark.parametrize(
    "body", [b"", b"{}", b'{"type":"a"}', b"7", b"null", b"[", b"[,]", b"[1 2]", b"[1]x", b'["\xff"]', b"[" * 100_000]
)
def test_non_array_body_is_malformed(body: bytes) -> None:
    with pytest.raises(ProblemError) as raised:
        parse_batch(body, LIMIT, NOW)
    assert raised.value.problem.code is ErrorCode.MALFORMED


def test_event_count_limit_is_exact() -> None:
    assert len(parse_batch(b"[%b]" % b",".join([element(b"1")] * MAX_EVENTS), LIMIT, NOW)) == MAX_EVENTS
    with pytest.raises(ProblemError) as raised:
        parse_batch(b"[%b]" % b",".join([b"1"] * (MAX_EVENTS + 1)), LIMIT, NOW)
    assert raised.value.problem.code is ErrorCode.PAYLOAD_TOO_LARGE
    assert raised.value.problem.extra == {"limit_events": MAX_EVENTS}


def test_huge_array_is_rejected_with_bounded_memory() -> None:
    body = b"[%b1]" % (b"1," * 500_000)
    tracemalloc.start()
    try:
        with pytest.raises(ProblemError) as raised:
            parse_batch(body, LIMIT, NOW)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert raised.value.problem.code is ErrorCode.PAYLOAD_TOO_LARGE
    assert peak < 1_000_000


BLANKS = b" " * 100_000


@pytest.mark.parametrize(
    "body",
    [
        b"[%b%b]" % (BLANKS, element(b'"\\ud800"')),
        b"[%b]" % element(b'"\\ud800"', before=BLANKS),
        b"[%b,%b%b]" % (element(b'"\\ud83d\\ude00"'), BLANKS, element(b"1")),
    ],
    ids=["between elements", "inside an element", "next to a surrogate pair"],
)
def test_whitespace_is_skipped_in_bulk(body: bytes) -> None:
    lines = 0

    def count(_: FrameType, event: str, __: object) -> TraceFunction:
        nonlocal lines
        lines += event == "line"
        return count

    traced = sys.gettrace()
    sys.settrace(count)
    try:
        elements = parse_batch(body, LIMIT, NOW)
    finally:
        sys.settrace(traced)
    assert 0 < lines < len(BLANKS) // 10
    assert [each for each in elements if isinstance(each, Problem)] == []


def test_empty_array_has_no_elements() -> None:
    assert parse_batch(b" [ ] ", LIMIT, NOW) == []


@given(st.lists(st.tuples(json_values, st.booleans()), max_size=5))
def test_any_json_value_keeps_its_bytes(values: list[tuple[object, bool]]) -> None:
    encoded = [json.dumps(value, indent=2 if wide else None).encode() for value, wide in values]
    body = b"[%b]" % b",".join(map(element, encoded))
    assert payloads(parse_batch(body, 10_000, NOW)) == encoded


@settings(max_examples=30)
@given(st.lists(st.dictionaries(any_text | st.sampled_from(["type", "event_id", "payload"]), json_values, max_size=4)))
def test_any_object_yields_event_or_problem(objects: list[dict[str, object]]) -> None:
    assert len(parse_batch(json.dumps(objects).encode(), LIMIT, NOW)) == len(objects)


@given(st.binary(max_size=200) | st.binary(max_size=60).map(lambda tail: b'[{"type":"a","payload":"\\ud800' + tail))
def test_any_bytes_parse_or_are_rejected(body: bytes) -> None:
    with contextlib.suppress(ProblemError):
        parse_batch(body, LIMIT, NOW)


values = st.sampled_from([b"12", b"1", b"null", b'"a"', b'"\\ud800"', b'"\\ud801"', b'["\\ud800"]', b'[["\\ud800"],1]'])
members = st.lists(st.tuples(st.sampled_from([b"payload", b"payl\\u006fad"]), values), min_size=1, max_size=4)


@given(st.lists(members, min_size=1, max_size=3), st.booleans())
def test_last_duplicate_payload_wins(repeated: list[list[tuple[bytes, bytes]]], last: bool) -> None:
    def encoded(items: list[tuple[bytes, bytes]]) -> bytes:
        parts = [b'"%b" : %b' % each for each in items]
        return b"{%b}" % b" ,".join([*parts, b'"type":"a"'] if last else [b'"type":"a"', *parts])

    body = b"[%b]" % b",".join(map(encoded, repeated))
    assert payloads(parse_batch(body, LIMIT, NOW)) == [items[-1][1] for items in repeated]


names = st.sampled_from([b"type", b"t\\u0079pe", b"event_id"])
texts = st.sampled_from([b'"a"', b'"b"', b'"c d"', b'""', b"5", b"9" * 5000, b"null", b'["a"]', b'"\\ud800"'])


@example([(b"type", b"5"), (b"type", b'"b"')])
@example([(b"type", b'"a"'), (b"type", b"5")])
@example([(b"type", b'"a"'), (b"event_id", b"5"), (b"event_id", b'"b"')])
@given(st.lists(st.tuples(names, texts), max_size=5))
def test_last_duplicate_member_wins(members: list[tuple[bytes, bytes]]) -> None:
    """The type and event ID match those that Python's `json` module reads."""
    body = b"{%b}" % b",".join(b'"%b": %b' % each for each in [*members, (b"payload", b"{}")])
    read = json.loads(body, parse_int=ignore_integer)
    (found,) = parse_batch(b"[%b]" % body, LIMIT, NOW)
    if read.get("type") in ("a", "b") and read.get("event_id") in ("a", "b", None):
        assert found == BatchEvent(read["type"], read.get("event_id"), b"{}")
    else:
        assert isinstance(found, Problem)
        is_missing = not isinstance(read.get("type"), str) or read["type"] == ""
        assert (found.code is ErrorCode.TYPE_MISSING) is is_missing


@pytest.mark.parametrize("field", [b"event_id", b"ordering_key", b"subject", b"schema"])
def test_null_in_an_optional_field_means_absent(field: bytes) -> None:
    for repeated in (b"", b'"type":5,'):
        body = b'[{%b"type":"a","payload":null,"%b": null }]' % (repeated, field)
        assert parse_batch(body, LIMIT, NOW) == [BatchEvent("a", None, b"null")]
