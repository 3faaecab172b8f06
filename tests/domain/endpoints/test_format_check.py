"""Test reading a captured request, and comparing a format with it."""

import hmac
from base64 import b64encode

import pytest

from relay.domain.endpoints.format_check import compare_format, other_headers
from relay.domain.endpoints.own_format import parse_format
from relay.domain.files.http_request import MAX_REQUEST_BYTES, CapturedRequest, decode_request
from relay.domain.files.text import InvalidFile
from relay.domain.vendors.option_fields import OptionField

FORMAT = {"header": "sig", "prefix": "v1=", "signed_text": "{timestamp}.{body}", "timestamp_header": "time"}
TIME = "1500000000"


def digest(text=TIME + ".{}", key=b"abcd", algorithm="sha256"):
    return hmac.digest(key, text.encode(), algorithm)


HEADERS = {"sig": f"v1={digest().hex()}", "time": TIME, "id": "e1"}


def compare(headers, body=b"{}", **fields):
    captured = CapturedRequest(HEADERS | headers, body)
    found = compare_format(FORMAT | fields, ["id"], captured, "abcd", "")
    return [(each.code, each.suggestion) for each in found]


def test_old_request_matches():
    assert compare({}) == compare({}, b"{}\n") == []
    assert compare({"sig": "v1=" + b64encode(digest()).decode()}, encoding="base64") == []


@pytest.mark.parametrize(
    ("signature", "suggestion"),
    [
        (b64encode(digest(algorithm="sha1")).decode(), {"algorithm": "sha1", "encoding": "base64"}),
        (digest(key=b"\xab\xcd").hex(), {"key_encoding": "hex"}),
        (digest(f"e1:{TIME}:{{}}").hex(), {"signed_text": "{header:id}:{timestamp}:{body}"}),
        (digest().hex().upper(), {"encoding": "hex_uppercase"}),
        (digest(key=b"another").hex(), None),
    ],
)
def test_mismatch_names_the_fields_that_would_match(signature, suggestion):
    headers = {"sig": f"v1={signature}"}
    assert compare(headers) == [("signature_mismatch", suggestion)]
    assert suggestion is None or compare(headers, **suggestion) == []


@pytest.mark.parametrize(
    "headers",
    [
        {"sig": f"sha256={digest().hex()}"},
        {"sig": f"key=7,v1={digest().hex()}"},
        {"sig": f"v1={digest().hex()},v1={digest(key=b'old').hex()}"},
        {"sig": f"v1={digest(TIME + '123.{}').hex()}", "time": TIME + "123"},
        {"time": "1500000001", "signed-time": TIME},
    ],
)
def test_right_signature_in_another_spelling_differs(headers):
    assert compare(headers) == [("header_differs", None)]


def test_second_timestamp_has_its_own_format():
    headers = {"sig": f"t={TIME},v1={digest().hex()}", "time": TIME + "123"}
    assert compare(headers, timestamp_prefix="t=") == [("header_differs", None)]
    assert compare(headers, timestamp_prefix="t=", timestamp_header_format="milliseconds") == []


def test_missing_and_other_headers_are_reported():
    assert compare({}, header="absent") == [("header_missing", None)]
    assert other_headers(parse_format(FORMAT), [], CapturedRequest(HEADERS | {"host": "h"}, b"")) == ["id"]


@pytest.mark.parametrize(
    "data",
    [
        b"POST /x HTTP/1.1\r\nA: 1, 2\r\nContent-Length: 4\r\n\r\n{\n\n}\n",
        b"\xef\xbb\xbfa:1\nA: 2\n\n{\n\n}",
        b"A: 1, 2\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{\n\r\n2\r\n\n}\r\n0\r\n\r\n",
        b"A: 1, 2\nTransfer-Encoding: chunked\n\n{\n\n}",
    ],
)
def test_captured_body_keeps_its_bytes(data):
    headers, body = decode_request(data)
    assert (headers["a"], body) == ("1, 2", b"{\n\n}")


@pytest.mark.parametrize(
    "data",
    [
        b"{}",
        b"A: 1\nB\n\n",
        b"Content-Length: 2\n\n{ }",
        b"Content-Length: 3\n\n{}",
        b"Transfer-Encoding: chunked\n\n9\n{}",
        pytest.param(b"A: 1\n\n" + b"x" * MAX_REQUEST_BYTES, id="large"),
    ],
)
def test_damaged_capture_is_rejected(data):
    with pytest.raises(InvalidFile):
        decode_request(data)


def test_explicit_menu_has_every_choice():
    assert [value for value, _ in OptionField("", "", "", choices=("a", "b")).explicit_menu] == ["", "a", "b"]
