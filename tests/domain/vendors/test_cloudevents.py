"""The attributes that an ingest URL keeps of a binary CloudEvent."""

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import NO_CONTENT_TYPE_MARK
from relay.domain.vendors.capture import MAX_BYTES, MAX_HEADERS
from relay.domain.vendors.options import InvalidOption, parse_options
from relay.domain.vendors.receive import read_event, receive
from relay.domain.vendors.request import VendorRequest

URL = "https://relay.example.com/in/the-url-token"
ATTRIBUTES = {"ce-specversion": "1.0", "ce-id": "1", "ce-source": "/a%20b", "ce-type": "a", "ce-partitionkey": '"a b"'}
BINARY = ATTRIBUTES | {"content-type": "text/plain"}


def stored(headers, provider="token", **options):
    raw = [(name.encode(), value.encode("latin-1")) for name, value in headers.items()]
    return dict(read_event(parse_options(provider, options), VendorRequest("POST", URL, raw, b"{}")).forwarded)


def test_attributes_are_kept_and_a_missing_content_type_is_marked():
    assert stored(BINARY) == ATTRIBUTES
    assert stored(ATTRIBUTES) == ATTRIBUTES | dict([NO_CONTENT_TYPE_MARK])


@pytest.mark.parametrize("headers", [{}, {"ce-id": "1"}, BINARY | {"content-type": "Application/CloudEvents+json"}])
def test_other_events_gain_nothing(headers):
    assert stored(headers) == {}


def test_bytes_beyond_ascii_are_percent_encoded():
    assert stored(BINARY | {"ce-subject": "Malm\xf6"})["ce-subject"] == "Malm%F6"


def test_invalid_names_and_the_longest_of_too_many_bytes_are_dropped():
    assert stored(BINARY | {"ce-a_b": "1", "ce-long": "a" * MAX_BYTES}) == ATTRIBUTES


def test_required_attributes_outlast_too_many_others():
    kept = stored(BINARY | {f"ce-{number}": "1" for number in range(200)})
    assert len(kept) == MAX_HEADERS
    assert {"ce-id", "ce-source", "ce-specversion", "ce-type"} <= kept.keys()


@pytest.mark.parametrize("secret", ["s3cr3t", "the-long-secret"])
def test_a_credential_in_a_value_is_withheld(secret):
    kept = ATTRIBUTES | {"ce-subject": "Basic plan"}
    headers = BINARY | kept | {"x-key": secret, "ce-copy": secret, "ce-authorization": "Bearer abc"}
    request = VendorRequest("POST", URL, [(name.encode(), value.encode()) for name, value in headers.items()], b"{}")
    options = parse_options("api_key", {"secret_header": "x-key"})
    assert dict(receive(options, [Secret(secret)], None, request, 0).forwarded) == kept


def test_the_sources_credentials_are_not_attributes():
    headers = BINARY | {"ce-target": URL, "ce-proof": "00", "ce-token": "hunter"}
    assert stored(headers, "hmac", hmac={"header": "ce-proof"}, forward_headers=["ce-token"]) == ATTRIBUTES


@pytest.mark.parametrize(
    "option", [{"type_from": "header:CE-Type"}, {"id_from": "header:ce-id"}, {"forward_headers": ["ce-subject"]}]
)
def test_options_refuse_attributes_and_name_the_route_that_reads_them(option):
    with pytest.raises(InvalidOption, match="/v1/events"):
        parse_options("token", option)
