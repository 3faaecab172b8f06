"""Validation of CloudEvents attributes."""

import re
from hashlib import sha256
from urllib.parse import quote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.cloudevents import (
    MAX_ID_LENGTH,
    CloudEvent,
    InvalidCloudEvent,
    check_cloudevent,
    decode_header,
    is_uri_reference,
)
from relay.domain.events.idempotency import check_key

REQUIRED = {"specversion": "1.0", "id": "A234-1234-1234", "source": "/mycontext", "type": "com.example.someevent"}

VALID: dict[str, dict[str, str]] = {
    "required attributes only": {},
    "everything": {
        "subject": "larger-context",
        "time": "2018-04-05T17:31:00Z",
        "dataschema": "https://example.com/a.json",
        "datacontenttype": "application/json; charset=utf-8",
        "comexampleextension1": "value",
        "comexampleothervalue": "5",
    },
    "an id with spaces and other scripts": {"id": "Ré f 1 😀"},
    "an id of maximum length": {"id": "x" * MAX_ID_LENGTH},
    "a source with every URI component": {"source": "https://user@example.com:80/a;b/(c)?d=%C3%A9&e=f,g#h/[::1]"},
    "a source that is a URN": {"source": "urn:uuid:6e8bc430-9c3a-11d9-9669-0800200c9a66"},
    "a source that is a fragment": {"source": "#here"},
    "a time with fractions and an offset": {"time": "2018-04-05T17:31:00.123456789+05:30"},
    "a lowercase time": {"time": "2018-04-05t17:31:00z"},
    "a leap second": {"time": "2016-12-31T23:59:60Z"},
    "a leap day": {"time": "2024-02-29T00:00:00Z"},
    "an empty extension": {"extension": ""},
    "a name that begins with a digit": {"1st": "x"},
}

INVALID: dict[str, dict[str, str]] = {
    "another version": {"specversion": "0.3"},
    "no version": {"specversion": ""},
    "an empty id": {"id": ""},
    "an empty source": {"source": ""},
    "an empty type": {"type": ""},
    "an id that is too long": {"id": "x" * (MAX_ID_LENGTH + 1)},
    "a NUL in the id": {"id": "a\x00b"},
    "a line break": {"subject": "a\nb"},
    "a control character of latin-1": {"extension": "\x85"},
    "half of a surrogate pair": {"id": "\ud800"},
    "a noncharacter": {"id": "\uffff"},
    "a noncharacter of another plane": {"id": "\U0001fffe"},
    "a noncharacter inside the BMP": {"id": "\ufdd0"},
    "a source with a space": {"source": "my service"},
    "a source beyond ASCII": {"source": "/événements"},
    "a source with two fragments": {"source": "/a#b#c"},
    "a source with a truncated percent escape": {"source": "/a%2"},
    "a source with a truncated percent escape before a fragment": {"source": "/a%#b"},
    "a type that Relay does not allow": {"type": "com.example made"},
    "a type with a space": {"type": "made here"},
    "an empty subject": {"subject": ""},
    "a time without an offset": {"time": "2018-04-05T17:31:00"},
    "a time with a space": {"time": "2018-04-05 17:31:00Z"},
    "a time of the thirteenth month": {"time": "2018-13-05T17:31:00Z"},
    "a nonexistent date": {"time": "2023-02-29T00:00:00Z"},
    "the hour 24": {"time": "2018-04-05T24:00:00Z"},
    "a time with non-ASCII digits": {"time": "٢٠١٨-04-05T17:31:00Z"},
    "an empty time": {"time": ""},
    "a schema that is relative": {"dataschema": "/a.json"},
    "an empty schema": {"dataschema": ""},
    "a schema with a space": {"dataschema": "https://example.com/a b"},
    "an invalid content type": {"datacontenttype": "json"},
    "a name with a capital": {"myExtension": "x"},
    "a name with a dash": {"my-extension": "x"},
    "a name with an underscore": {"my_extension": "x"},
    "an empty name": {"": "x"},
    "data as an attribute": {"data": "x"},
}


@pytest.mark.parametrize("attributes", VALID.values(), ids=VALID)
def test_valid_attributes_are_accepted(attributes: dict[str, str]) -> None:
    merged = {**REQUIRED, **attributes}
    event = check_cloudevent(merged)
    assert (event.id, event.source, event.type) == (merged["id"], merged["source"], merged["type"])


@pytest.mark.parametrize("attributes", INVALID.values(), ids=INVALID)
def test_invalid_attribute_is_rejected_by_name(attributes: dict[str, str]) -> None:
    (name,) = attributes
    with pytest.raises(InvalidCloudEvent) as rejected:
        check_cloudevent({**REQUIRED, **attributes})
    assert name[:64] in str(rejected.value)
    assert str(rejected.value).isprintable()


@pytest.mark.parametrize("name", REQUIRED)
def test_missing_required_attribute_is_named(name: str) -> None:
    attributes = {known: value for known, value in REQUIRED.items() if known != name}
    with pytest.raises(InvalidCloudEvent, match=rf"\b{name}\b"):
        check_cloudevent(attributes)


def test_key_has_documented_format_and_is_valid() -> None:
    event = CloudEvent("x y 1", "https://example.com/a", "a")
    assert event.key == "cloudevent-" + sha256(b"https://example.com/a x y 1").hexdigest()
    assert check_key(event.key) == event.key


def test_key_does_not_depend_on_type() -> None:
    assert CloudEvent("1", "/a", "a").key == CloudEvent("1", "/a", "b").key


sources = st.text("abc/#?:%20", min_size=1).filter(is_uri_reference)
ids = st.text(min_size=1, max_size=MAX_ID_LENGTH).filter(lambda text: not re.search("[\ud800-\udfff]", text))


@given(st.tuples(sources, ids), st.tuples(sources, ids))
def test_keys_are_equal_only_for_equal_source_and_id(first: tuple[str, str], second: tuple[str, str]) -> None:
    keys = [CloudEvent(name, source, "a").key for source, name in (first, second)]
    assert (keys[0] == keys[1]) == (first == second)


@pytest.mark.parametrize(
    ("value", "decoded"),
    [
        ("plain", "plain"),
        ("Euro%20%E2%82%AC%20%F0%9F%98%80", "Euro € 😀"),
        ("%e2%82%ac", "€"),
        ("%41%42", "AB"),
        ("%2541", "%41"),
        ("100% sure", "100% sure"),
        ("50%", "50%"),
        ('"quoted \\"text\\" %41"', 'quoted "text" A'),
        ('"not quoted', '"not quoted'),
        ("", ""),
    ],
)
def test_header_is_decoded_once(value: str, decoded: str) -> None:
    assert decode_header(value) == decoded


@pytest.mark.parametrize("value", ["%ff", "%C3", "%ED%A0%80", "a%80"])
def test_non_utf8_header_is_rejected(value: str) -> None:
    with pytest.raises(InvalidCloudEvent, match="UTF-8"):
        decode_header(value)


@given(ids)
def test_percent_encoded_header_round_trips(text: str) -> None:
    assert decode_header(quote(text, safe="")) == text
