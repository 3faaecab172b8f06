"""Tests for reading an event's type from its payload."""

import contextlib
import json

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from relay.domain.events.unicode import replace_lone_surrogates
from relay.gateway.ingest.parsing.payload import read_event_type
from relay.web.errors import ErrorCode, ProblemError
from tests.gateway.ingest.parsing.strategies import any_text, ignore_integer, json_values

ACCEPTED = {
    "a number beyond float range": b'{"type":"a","x":1e400}',
    "an exponent of twenty digits": b'{"type":"a","x":1e99999999999999999999}',
    "an integer of 5,000 digits": b'{"type":"a","x":' + b"9" * 5000 + b"}",
    "minus zero": b'{"type":"a","x":-0.0}',
    "a lone high surrogate": b'{"type":"a","x":"\\ud800"}',
    "a lone low surrogate": b'{"type":"a","x":"\\udc00abc"}',
    "surrogates in the wrong order": b'{"type":"a","x":"\\udc00\\ud800"}',
    "a lone surrogate before another escape": b'{"type":"a","x":"\\ud83d\\u0041"}',
    "a lone surrogate as a key": b'{"\\ud800":1,"type":"a"}',
    "a lone surrogate after a backslash": b'{"x":"\\\\\\ud800","type":"a"}',
    "a surrogate pair": b'{"x":"\\ud83d\\ude00","type":"a"}',
    "an escaped backslash before ud800": b'{"x":"\\\\ud800","type":"a"}',
    "a duplicate key": b'{"type":"a","x":1,"x":2}',
    "an escaped NUL": b'{"type":"a","x":"\\u0000"}',
    "an escaped key": b'{"\\u0074ype":"a"}',
    "line separators": '{"type":"a","x":"\u2028\u2029"}'.encode(),
    "the delete character": b'{"type":"a","x":"\x7f"}',
    "moderate nesting": b'{"type":"a","x":' + b"[" * 500 + b"]" * 500 + b"}",
    "deep nesting": b'{"type":"a","x":' + b"[" * 20_000 + b"]" * 20_000 + b"}",
    "deep nesting of objects": b'{"type":"a","x":' + b'{"a":' * 20_000 + b"1" + b"}" * 20_000 + b"}",
    "surrounding whitespace": b' \t\r\n{"type":"a"}\n ',
}

MALFORMED = {
    "nothing": b"",
    "white space": b"  ",
    "an array": b"[]",
    "a string": b'"type"',
    "two values": b'{"type":"a"} {}',
    "a form feed": b'{"type":"a"}\x0c',
    "a zero byte": b'{"type":"a"}\x00',
    "a trailing comma": b'{"type":"a",}',
    "a comment": b'{"type":"a"/* no */}',
    "not a number": b'{"type":"a","x":NaN}',
    "infinity": b'{"type":"a","x":Infinity}',
    "a leading zero": b'{"type":"a","x":01}',
    "a bare point": b'{"type":"a","x":1.}',
    "an unknown escape": b'{"type":"a","x":"\\x"}',
    "a raw control character": b'{"type":"a","x":"\x01"}',
    "a truncated escape": b'{"type":"a","x":"\\ud8',
    "invalid syntax after a lone surrogate": b'{"type":"a","x":"\\ud800"]',
    "an unclosed object": b'{"type":"a"',
    "single quotes": b"{'type':'a'}",
    "a bad byte in a skipped value": b'{"type":"a","x":"\xff"}',
    "a bad byte in a key": b'{"type":"a","\xff":1}',
    "an encoded surrogate": b'{"type":"a","x":"\xed\xa0\x80"}',
    "an overlong form": b'{"type":"a","x":"\xc0\x80"}',
    "utf-16": '{"type":"a"}'.encode("utf-16"),
    "a byte order mark": b'\xef\xbb\xbf{"type":"a"}',
    "endless nesting": b'{"type":"a","x":' + b"[" * 1_000_000,
    "nesting beyond the stack": b'{"type":"a","x":' + b"[" * 2_000_000 + b"]" * 2_000_000 + b"}",
    "a type with a space": b'{"type":"a b"}',
    "a type with a NUL": b'{"type":"a\\u0000"}',
    "a type with a lone surrogate": b'{"type":"\\ud800"}',
    "a non-ASCII type": '{"type":"rechnung.bezählt"}'.encode(),
    "a type that is too long": b'{"type":"' + b"a" * 257 + b'"}',
    "a type with a semicolon": b'{"type":"a;b"}',
}

WITHOUT_A_TYPE = {
    "no members": b"{}",
    "a nested type only": b'{"x":{"type":"a"}}',
    "a number": b'{"type":1}',
    "null": b'{"type":null}',
    "an object": b'{"type":{"a":"b"}}',
    "an empty string": b'{"type":""}',
}


def code_of(raised: pytest.ExceptionInfo[ProblemError]) -> ErrorCode:
    return raised.value.problem.code


@pytest.mark.parametrize("payload", ACCEPTED.values(), ids=ACCEPTED)
def test_unusual_but_valid_json_is_accepted(payload: bytes) -> None:
    assert read_event_type({}, payload) == "a"


@pytest.mark.parametrize("payload", MALFORMED.values(), ids=MALFORMED)
def test_invalid_payload_is_malformed(payload: bytes) -> None:
    with pytest.raises(ProblemError) as raised:
        read_event_type({}, payload)
    assert code_of(raised) is ErrorCode.MALFORMED
    assert raised.value.problem.detail.isprintable()


@pytest.mark.parametrize("payload", WITHOUT_A_TYPE.values(), ids=WITHOUT_A_TYPE)
def test_missing_type_error_mentions_header(payload: bytes) -> None:
    with pytest.raises(ProblemError) as raised:
        read_event_type({}, payload)
    assert code_of(raised) is ErrorCode.TYPE_MISSING
    assert "Relay-Event-Type" in raised.value.problem.detail


types = st.lists(
    st.tuples(
        st.sampled_from([b"type", b"\\u0074ype", b"x"]),
        st.sampled_from(
            [b'"a"', b'"b"', b'"c d"', b'""', b"5", b"9" * 5000, b"null", b'{"type":"a"}', b'["a"]', b'"\\ud800"']
        ),
    ),
    max_size=4,
)


@example([(b"type", b"5"), (b"type", b'"b"')])
@example([(b"type", b'"a"'), (b"type", b"5")])
@example([(b"type", b'"bad type"'), (b"type", b'"b"')])
@given(types)
def test_last_duplicate_type_wins(members: list[tuple[bytes, bytes]]) -> None:
    """The result matches Python's `json` module."""
    payload = b"{%b}" % b",".join(b'"%b": %b' % each for each in members)
    last = json.loads(payload, parse_int=ignore_integer).get("type")
    if last in ("a", "b"):
        assert read_event_type({}, payload) == last
        return
    with pytest.raises(ProblemError) as raised:
        read_event_type({}, payload)
    is_text = isinstance(last, str) and last != ""
    assert code_of(raised) is (ErrorCode.MALFORMED if is_text else ErrorCode.TYPE_MISSING)


def test_json_after_non_string_type_is_still_validated() -> None:
    with pytest.raises(ProblemError) as raised:
        read_event_type({}, b'{"type":5,"x":NaN}')
    assert code_of(raised) is ErrorCode.MALFORMED


@pytest.mark.parametrize("payload", [b"", b"\x00\xff", b"{", b'{"type":"b"}'])
def test_type_header_overrides_payload(payload: bytes) -> None:
    assert read_event_type({b"relay-event-type": b"a"}, payload) == "a"


@pytest.mark.parametrize(
    ("value", "code"),
    [
        (b"", ErrorCode.TYPE_MISSING),
        (b"a b", ErrorCode.MALFORMED),
        (b"a, b", ErrorCode.MALFORMED),
        (b"\xe9", ErrorCode.MALFORMED),
    ],
)
def test_invalid_type_header_is_rejected(value: bytes, code: ErrorCode) -> None:
    with pytest.raises(ProblemError) as raised:
        read_event_type({b"relay-event-type": value}, b"{}")
    assert code_of(raised) is code


def test_megabyte_of_backslashes_is_parsed() -> None:
    payload = b'{"type":"a","x":"' + b"\\\\" * 500_000 + b'\\ud800"}'
    assert read_event_type({}, payload) == "a"


@given(st.dictionaries(any_text, json_values, max_size=5))
def test_any_object_with_type_is_accepted(members: dict[str, object]) -> None:
    assert read_event_type({}, json.dumps({**members, "type": "a.b"}).encode()) == "a.b"


@given(st.dictionaries(st.text(), st.text(), max_size=5))
def test_unescaped_characters_are_accepted(members: dict[str, str]) -> None:
    assert read_event_type({}, json.dumps({**members, "type": "a.b"}, ensure_ascii=False).encode()) == "a.b"


@given(st.binary(max_size=200) | st.binary(max_size=60).map(lambda tail: b'{"type":"a","x":"' + tail))
def test_any_bytes_yield_type_or_rejection(payload: bytes) -> None:
    with contextlib.suppress(ProblemError):
        read_event_type({}, payload)


@given(st.binary(max_size=200) | st.binary(max_size=60).map(lambda tail: b'{"type":"a","x":"' + tail + b'"}'))
def test_accepted_payload_is_valid_for_json_module(payload: bytes) -> None:
    try:
        read_event_type({}, payload)
    except ProblemError:
        return
    assert isinstance(json.loads(payload.decode()), dict)


pieces = st.sampled_from(["\\ud800", "\\uDBff", "\\udc00", "\\uDFFF", "\\\\", "a", "\\n", "\\u0041", "ud800", "é"])


@given(st.lists(pieces, max_size=8).map("".join))
def test_only_lone_surrogates_are_replaced_and_length_is_kept(text: str) -> None:
    replaced = replace_lone_surrogates(f'"{text}"'.encode())
    assert len(replaced) == len(f'"{text}"'.encode())
    original = json.loads(f'"{text}"')
    assert json.loads(replaced) == "".join("\uffff" if "\ud800" <= each <= "\udfff" else each for each in original)
