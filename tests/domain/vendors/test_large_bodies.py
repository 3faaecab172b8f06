"""Fields of large bodies and forms."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from relay.domain.events.type_from import TypeField
from relay.domain.vendors.forms import FORM_HEADER, read_value, readable_payload
from relay.domain.vendors.request import MAX_FIELD_BYTES, VendorRequest, parse_form

FORM = "application/x-www-form-urlencoded"


def read(body, *path, content_type=FORM):
    return read_value(VendorRequest("POST", "", [(b"content-type", content_type.encode())], body), TypeField(path))


@pytest.mark.parametrize("template", [b'{"long":"%b","id":7}', b"long=%b&id=7", b'payload={"long":"%b","id":7}'])
def test_only_an_oversized_field_counts_as_absent(template):
    body = template % (b"x" * (MAX_FIELD_BYTES + 1))

    assert (read(body, "long"), read(body, "id")) == (b"", b"7")


def test_a_damaged_name_in_a_wide_object_is_no_error():
    body = b'{%b"\xff":0}' % b"".join(b'"%d":0,' % each for each in range(10_000))

    assert read(body, 'a"b') == b""


@pytest.mark.parametrize("start", [b"", b"xx", b"xxxx"])
def test_a_long_value_is_not_split_inside_an_escape(start):
    assert parse_form(b"a=" + start + b"%41" * 50_000) == [(b"a", start + b"A" * 50_000)]


def test_a_path_leads_into_repeated_fields_and_files():
    file = b'--b\r\nContent-Disposition: form-data; name="f"; filename="a.txt"\r\n\r\nhi\r\n--b--'
    parts = [
        read(file, "f", each, content_type="multipart/form-data; boundary=b") for each in ("filename", "base64", "x")
    ]

    assert parts == [b"a.txt", b"aGk=", b""]
    assert [read(b"a=x&a=y", "a", index) for index in "012"] == [b"x", b"y", b""]


def test_a_form_of_control_characters_is_not_expanded_for_a_script():
    body = b"a=" + b"\1" * 2**22

    assert readable_payload(body, FORM, [FORM_HEADER])[1] == FORM
    assert readable_payload(body[:3], FORM, [FORM_HEADER]) == (rb'{"a":"\u0001"}', "application/json")


def test_field_counts_as_absent_if_the_stack_is_too_small_for_the_body():
    members = b"".join(b'"%d":"%b",' % (number, b"x" * 100) for number in range(1_000))
    request = VendorRequest("POST", "", [], b'{%b"deep":%b%b,"id":7}' % (members, b"[" * 10_000, b"]" * 10_000))
    assert request.field("id") == "7"

    usual_size = threading.stack_size(256 * 1024)
    try:
        with ThreadPoolExecutor(1) as small_stack:
            assert small_stack.submit(request.field, "id").result() == ""
    finally:
        threading.stack_size(usual_size)
