"""Tests for parsing a CloudEvent from a request."""

import json

import pytest

from relay.domain.events.cloudevents import CloudEvent
from relay.gateway.ingest.parsing.cloudevents import (
    MAX_HEADER_BYTES,
    ContentMode,
    ParsedCloudEvent,
    read_cloudevent,
    read_mode,
)
from relay.gateway.ingest.parsing.headers import read_headers
from relay.web.errors import ErrorCode, ProblemError

REQUIRED_HEADERS = {"ce-specversion": "1.0", "ce-id": "A-1", "ce-source": "/billing", "ce-type": "invoice.paid"}
MEMBERS: dict[str, object] = {"specversion": "1.0", "id": "A-1", "source": "/billing", "type": "invoice.paid"}
EVENT = CloudEvent("A-1", "/billing", "invoice.paid")


def raw_headers(headers: dict[str, str]) -> list[tuple[bytes, bytes]]:
    return [(name.encode(), value.encode("latin-1")) for name, value in headers.items()]


def parse_binary(changed: dict[str, str | None]) -> ParsedCloudEvent:
    """Parse a binary-mode event with these headers changed. None omits a header."""
    headers = {name: value for name, value in {**REQUIRED_HEADERS, **changed}.items() if value is not None}
    return read_cloudevent(ContentMode.BINARY, read_headers(raw_headers(headers)), b"")


def parse_structured(body: bytes) -> CloudEvent:
    read = read_cloudevent(ContentMode.STRUCTURED, read_headers([]), body)
    assert read.forwarded == ()
    return read.event


def encode(**members: object) -> bytes:
    return json.dumps({**MEMBERS, **members}).encode()


def mode_of(content_type: str, headers: dict[str, str]) -> ContentMode | None:
    return read_mode(read_headers(raw_headers({"content-type": content_type, **headers})))


def test_mode_comes_from_content_type_then_headers() -> None:
    assert mode_of("Application/CloudEvents+JSON ; charset=UTF-8", REQUIRED_HEADERS) is ContentMode.STRUCTURED
    assert mode_of("application/json", REQUIRED_HEADERS) is ContentMode.BINARY
    assert mode_of("application/json", {"ce-id": "A-1"}) is ContentMode.BINARY
    assert mode_of("application/json", {}) is None


@pytest.mark.parametrize(
    "content_type",
    [
        "application/cloudevents-batch+protobuf",
        "application/cloudevents+avro",
        "application/cloudevents",
    ],
)
def test_unsupported_format_needs_type_header(content_type: str) -> None:
    with pytest.raises(ProblemError) as raised:
        mode_of(content_type, REQUIRED_HEADERS)
    assert raised.value.problem.code is ErrorCode.CONTENT_TYPE
    assert mode_of(content_type, {"relay-event-type": "a"}) is None


def test_duplicate_header_is_rejected() -> None:
    with pytest.raises(ProblemError, match="ce-id"):
        read_cloudevent(ContentMode.BINARY, read_headers([*raw_headers(REQUIRED_HEADERS), (b"ce-id", b"A-1")]), b"")


def test_headers_are_forwarded_unchanged() -> None:
    assert parse_binary(
        {"content-type": "a/b", "ce-subject": "Euro%20%e2%82%AC", "ce-ext": '"a b"'}
    ) == ParsedCloudEvent(EVENT, (*REQUIRED_HEADERS.items(), ("ce-subject", "Euro%20%e2%82%AC"), ("ce-ext", '"a b"')))


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ({"ce-specversion": None}, "specversion"),
        ({"ce-specversion": "0.3"}, "specversion"),
        ({"ce-id": None}, "id"),
        ({"ce-id": ""}, "id"),
        ({"ce-id": "x" * 256}, "id"),
        ({"ce-source": None}, "source"),
        ({"ce-source": "my service"}, "source"),
        ({"ce-type": None}, "type"),
        ({"ce-type": "com.example made"}, "type"),
        ({"ce-datacontenttype": "text/plain"}, "datacontenttype"),
        ({"ce-subject": ""}, "subject"),
        ({"ce-subject": "%00"}, "subject"),
        ({"ce-subject": "%ff"}, "subject"),
        ({"ce-subject": "\xff"}, "subject"),
        ({"ce-time": "yesterday"}, "time"),
        ({"ce-dataschema": "/relative"}, "dataschema"),
        ({"ce-my-extension": "x"}, "my-extension"),
        ({"ce-my_extension": "x"}, "my_extension"),
        ({"ce-data": "x"}, "data"),
        ({"ce-": "x"}, "''"),
        ({"ce-long": "x" * MAX_HEADER_BYTES}, str(MAX_HEADER_BYTES)),
    ],
)
def test_binary_mode_error_names_attribute(changed: dict[str, str | None], expected: str) -> None:
    with pytest.raises(ProblemError) as raised:
        parse_binary(changed)
    assert raised.value.problem.code is ErrorCode.MALFORMED
    assert expected in raised.value.problem.detail
    assert raised.value.problem.detail.isprintable()


def test_percent_escape_in_source_survives_decoding() -> None:
    assert parse_binary({"ce-source": "/a%20b"}).event.source == "/a%20b"
    assert parse_binary({"ce-source": "/a%2520b"}).event.source == "/a%20b"


@pytest.mark.parametrize(
    "members",
    [
        {"specversion": None},
        {"specversion": 1.0},
        {"specversion": "1.1"},
        {"id": 7.5},
        {"id": ""},
        {"source": ["/a"]},
        {"source": ""},
        {"type": None},
        {"type": "a b"},
        {"time": 1522949460},
        {"subject": ""},
        {"datacontenttype": "json"},
        {"dataschema": "a"},
        {"myExtension": "x"},
        {"ext": {"a": 1}},
        {"ext": 2**31},
        {"ext": 1.5},
        {"data": 1, "data_base64": "AA=="},
        {"data_base64": "A"},
        {"data_base64": "A A="},
        {"data_base64": "é"},
        {"data_base64": 7},
        {"data_base64": {}},
    ],
)
def test_invalid_structured_attribute_is_malformed(members: dict[str, object]) -> None:
    with pytest.raises(ProblemError) as raised:
        parse_structured(encode(**members))
    assert raised.value.problem.code is ErrorCode.MALFORMED
    assert raised.value.problem.detail.isprintable()


@pytest.mark.parametrize(
    "members",
    [
        {"data_base64": "AP8="},
        {"data_base64": None, "data": 1},
        {"data": None},
        {"ext": -(2**31)},
        {"ext": False},
        {"time": None},
        {"data": "\ud800"},
    ],
)
def test_valid_structured_attribute_is_accepted(members: dict[str, object]) -> None:
    assert parse_structured(encode(**members)) == EVENT


@pytest.mark.parametrize(
    "body", [b"", b"[]", b"7", b"{", b"\xff", b"[" * 10_000, b'{"id":' + b"[" * 10_000, b'{"e":1e999}', b"{}x"]
)
def test_invalid_structured_body_is_malformed(body: bytes) -> None:
    with pytest.raises(ProblemError) as raised:
        parse_structured(body)
    assert raised.value.problem.code is ErrorCode.MALFORMED


def test_out_of_range_number_attribute_is_rejected() -> None:
    with pytest.raises(ProblemError, match=r"\be\b"):
        parse_structured(encode(e=7).replace(b"7", b"1e99999"))


def test_lone_surrogate_is_allowed_only_in_data() -> None:
    assert parse_structured(encode(data="\ud800", id="😀")).id == "😀"
    with pytest.raises(ProblemError, match=r"\bid\b"):
        parse_structured(encode(id="\ud800"))


@pytest.mark.parametrize("first", [b"5", b"null", b'"bad type"', b"[]", b'"\\ud800"'])
def test_last_duplicate_attribute_wins(first: bytes) -> None:
    body = encode()
    for name in MEMBERS:
        assert parse_structured(b'{"%b": %b, %b' % (name.encode(), first, body[1:])) == EVENT
        with pytest.raises(ProblemError):
            parse_structured(b'%b, "%b": [] }' % (body[:-1], name.encode()))
