"""Which of a vendor's bodies Relay can read, and in which charset."""

from uuid import uuid4

import pytest

from relay.domain.auth.vendor_sources import SeenTypes
from relay.domain.delivery.vendor_retries import VENDOR_MARK
from relay.domain.vendors.forms import URL_ENCODED, readable_payload, searched_texts
from relay.domain.vendors.options import parse_options
from relay.domain.vendors.receive import UNREADABLE_MARK, read_event
from relay.domain.vendors.request import VendorRequest

JSON = "application/json"


def read(body, content_type, type_from="body:event"):
    options = parse_options("token", {"type_from": type_from, "subject_from": "body:city"})
    return read_event(options, VendorRequest("POST", "", [(b"content-type", content_type.encode())], body))


@pytest.mark.parametrize(
    ("body", "content_type", "is_unreadable"),
    [
        (b'{"event":"down","msg":"two\nlines"}', JSON, True),
        (b'{"event":"down","msg":"two\nlines"}', URL_ENCODED, True),
        (b'payload={"event":"down",}', URL_ENCODED, True),
        (b"<event>down</event>", "text/xml", True),
        (b"--b", "multipart/form-data; boundary=b", True),
        (b'payload={"ping":1}', URL_ENCODED, False),
        (b"ping=1", URL_ENCODED, False),
        (b"{}", JSON, False),
        (b"", JSON, False),
    ],
)
def test_body_is_unreadable_only_if_it_should_have_the_type(body, content_type, is_unreadable):
    assert (UNREADABLE_MARK in read(body, content_type).forwarded) is is_unreadable
    assert UNREADABLE_MARK not in read(body, content_type, "header:x-event").forwarded


@pytest.mark.parametrize(
    ("codec", "content_type", "city"),
    [("cp1252", JSON, "Köln"), ("utf-8", f"{JSON}; charset=latin1", "Köln"), ("sjis", f"{JSON}; charset=sjis", "表")],
)
def test_only_a_vendors_json_is_decoded(codec, content_type, city):
    text = f'{{"city":"{city}"}}'
    body = text.encode(codec)
    event = read(body, content_type)
    assert (event.subject, event.payload) == (city, body)
    assert readable_payload(body, content_type, [VENDOR_MARK])[0] == text.encode()
    assert readable_payload(body, content_type, [])[0] == body
    assert text.encode() in searched_texts(body, content_type)


@pytest.mark.parametrize("content_type", [JSON, f"{JSON}; charset=utf-8", f"{JSON}; charset=latin1"])
@pytest.mark.parametrize(("damaged", "text"), [(b"\xc3", "Ã"), (b"\xe2\x82", "â\u201a"), (b"\x81\xff\xfe", "\x81ÿþ")])
def test_damaged_character_leaves_the_valid_text_alone(content_type, damaged, text):
    body = '{"city":"Zürich","cut":"'.encode() + damaged + b'"}'
    decoded = f'{{"city":"Zürich","cut":"{text}"}}'.encode()
    assert read(body, content_type).subject == "Zürich"
    assert readable_payload(body, content_type, [VENDOR_MARK])[0] == decoded
    assert decoded in searched_texts(body, content_type)


def test_later_event_does_not_hide_an_unreadable_one():
    broken, ping = {"a.unknown": uuid4()}, {"a.unknown": uuid4()}
    assert SeenTypes(broken, broken).plus(SeenTypes(ping)) == SeenTypes(ping, broken)
