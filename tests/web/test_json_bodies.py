"""Tests for JSON content types and JSON decoding."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.web.errors import ErrorCode, ProblemError
from relay.web.json_bodies import decode_json, json_content_type_error


@pytest.mark.parametrize(
    "value",
    [
        b"application/json",
        b"Application/JSON",
        b"application/json; charset=utf-8",
        b'application/json;charset="UTF-8"',
        b"application/json ; charset=utf8 ; profile=x",
        b"application/json;",
        b"application/vnd.github+json",
        b"application/cloudevents+json; charset=UTF-8",
    ],
)
def test_utf8_json_content_type_is_accepted(value: bytes) -> None:
    assert json_content_type_error(value) is None


@pytest.mark.parametrize(
    "value",
    [
        b"",
        b"json",
        b"text/json",
        b"text/plain",
        b"application/json, application/json",
        b"application/jsonp",
        b"application/json; charset=test",
        b"application/json; charset=utf-16",
        b"application/json; charset=utf-8; charset=latin-1",
        b'application/json; charset="utf-8',
        b"multipart/form-data; boundary=zz",
        b"application/x-www-form-urlencoded",
        b"application/json\xff",
        b"application/json" + b" " * 300,
    ],
)
def test_other_content_types_are_rejected(value: bytes) -> None:
    assert json_content_type_error(value)


@given(st.binary(max_size=300))
def test_content_type_check_never_raises(value: bytes) -> None:
    json_content_type_error(value)


@pytest.mark.parametrize("piece", [b";   ", b" ;", b"; a=b ", b'; a="\\"', b"\t", b";;  "])
def test_content_type_check_does_not_backtrack(piece: bytes) -> None:
    # A backtracking pattern would take hours on these inputs, so the test would time out.
    assert json_content_type_error((b"application/json" + piece * 100)[:254] + b"@") is not None


def test_non_ascii_content_type_is_rejected() -> None:
    assert json_content_type_error(b'application/json; x="\xe9"') is not None


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"{",
        b'{"a":NaN}',
        b"{'a':1}",
        b'{"a":1} x',
        b'"\xff"',
        b'"\xed\xa0\x80"',
        b"\xef\xbb\xbf{}",
        b"[" * 100_000,
    ],
    ids=lambda body: repr(body[:12]),
)
def test_invalid_json_is_malformed(body: bytes) -> None:
    with pytest.raises(ProblemError) as raised:
        decode_json(msgspec.json.decode, body)
    assert raised.value.problem.code is ErrorCode.MALFORMED


@given(st.binary(max_size=100))
def test_any_bytes_decode_or_are_rejected(body: bytes) -> None:
    try:
        decode_json(msgspec.json.decode, body)
    except ProblemError, msgspec.ValidationError:
        return
