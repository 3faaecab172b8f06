"""A script's body matches its content type, or the script fails."""

import json

import pytest

from relay.domain.transformations.body import MAX_FORM_FIELDS, InvalidBody, encode_body
from relay.domain.transformations.output import check_output
from relay.domain.transformations.script import FailureKind
from tests.support.scripts import script_input

FORM = "application/x-www-form-urlencoded"
LATIN_XML = '<?xml version="1.0" encoding="ISO-8859-1"?><a>é</a>'


def check(content_type, value, **changes):
    properties = json.dumps({"headers": {"content-TYPE": content_type}}).encode()
    return check_output(script_input(**changes), properties, json.dumps(value).encode(), max_body_bytes=100)


@pytest.mark.parametrize(
    ("content_type", "value", "body"),
    [
        (FORM, "text=a%20b", b"text=a%20b"),
        (
            FORM,
            {"a b": "é&", "n": [2**53 + 1, 1.5], "t": True, "z": None},
            b"a+b=%C3%A9%26&n=9007199254740993&n=1.5&t=true&z=",
        ),
        (f"{FORM.upper()}; charset=ISO-8859-1", {"a": "é"}, b"a=%E9"),
        ("text/plain", 'é "a"\n', 'é "a"\n'.encode()),
        ("text/plain", "", b""),
        ("text/plain", 12, b"12"),
        ("text/plain", {"a": 1}, b'{"a": 1}'),
        ('text/csv; charset="utf-16le"', "é", b"\xe9\0"),
        ("text/plain; charset=punycode", "a", b"a"),
        ("application/soap+xml", "<a/>", b"<a/>"),
        ("application/xml", LATIN_XML, LATIN_XML.encode("latin-1")),
        ("application/x-ndjson", "1\n2\n", b"1\n2\n"),
        ("application/x-ndjson", {"a": 1}, b'{"a": 1}'),
        *((each, "a", b'"a"') for each in ("application/json", "a/b+JSON; v=1", "application/x-amz-json-1.1")),
    ],
)
def test_body_is_encoded_for_its_type(content_type, value, body):
    assert check(content_type, value).body == body


@pytest.mark.parametrize(
    ("content_type", "value"),
    [
        *((FORM, value) for value in ({"a": {"b": 1}}, {"a": [[1]]}, [1], {}, 1, None, {"a": "/" * 40})),
        *((each, {"a": 1}) for each in ("text/xml", "image/svg+xml", "text/csv", "multipart/form-data; boundary=a")),
        ("text/plain; charset=iso-8859-1", "€"),
        ("text/plain; charset=punycode", "é"),
    ],
)
def test_body_that_cannot_match_its_type_fails(content_type, value):
    assert check(content_type, value).kind is FailureKind.INVALID_OUTPUT


def test_form_has_a_limit_of_fields():
    assert encode_body(json.dumps({"a": [1] * MAX_FORM_FIELDS}).encode(), FORM)[0].count(b"a=1") == MAX_FORM_FIELDS
    with pytest.raises(InvalidBody):
        encode_body(json.dumps({"a": [1] * MAX_FORM_FIELDS, "b": 1}).encode(), FORM)


def test_output_is_shown_in_its_charset():
    assert check("text/plain; charset=windows-1252", "€").text == "€"


def test_scripts_type_replaces_the_endpoints():
    assert check("application/json", {"a": 1}, endpoint_content_type=FORM).body == b'{"a": 1}'


@pytest.mark.parametrize(
    ("of_event", "of_endpoint", "payload", "body"),
    [(FORM, FORM, b'{"a": 1.10}', b"a=1.10"), ("text/plain", "text/plain", b'"a"', b'"a"')],
)
def test_unchanged_payload_is_encoded_unless_it_is_plain_text(of_event, of_endpoint, payload, body):
    given = script_input(payload=payload, content_type=of_event, endpoint_content_type=of_endpoint)
    assert check_output(given, b"{}", None, max_body_bytes=100).body == body


def test_half_a_character_is_replaced():
    assert encode_body(rb'"a\ud83d"', "text/plain")[0].decode() == "a\ufffd"
    assert encode_body(rb'{"a": "\ud83d"}', "application/x-www-form-urlencoded")[0] == b"a=%EF%BF%BD"
