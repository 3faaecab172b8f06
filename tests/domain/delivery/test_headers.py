"""Custom headers cannot override Relay's own, and a sender's text cannot inject headers."""

from urllib.parse import unquote
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.delivery.headers import (
    MAX_BYTES,
    MAX_HEADERS,
    NO_CONTENT_TYPE_MARK,
    InvalidHeaders,
    check_custom_headers,
    encode_header_id,
    encode_header_value,
    is_reserved,
    mask_headers,
    sent_content_type,
    signature_collisions,
    unmask_headers,
)
from relay.domain.endpoints import signing
from relay.domain.endpoints.config import SignatureProfile

RESERVED_EXAMPLES = """
    Host Connection Keep-Alive TE Trailer Transfer-Encoding Upgrade Proxy-Connection Proxy-Authorization HTTP2-Settings
    Content-Length Content-Encoding Content-Digest Expect
    traceparent tracestate Relay-Delivery-Id Relay-Signature Relay-Timestamp Relay-Hops Relay-Anything
"""


def test_reserved_header_is_rejected_case_insensitively() -> None:
    for examples in (RESERVED_EXAMPLES, RESERVED_EXAMPLES.lower(), RESERVED_EXAMPLES.upper()):
        names = examples.split()
        with pytest.raises(InvalidHeaders, match="transfer-encoding") as rejected:
            check_custom_headers(dict.fromkeys(names, "x"))
        assert list(rejected.value.reserved) == names


def test_signature_headers_collide_only_with_their_own_profile() -> None:
    secret = signing.new_secret(bytes(signing.SECRET_ENTROPY_BYTES))
    signers = [signing.create_signer(profile, (secret,)) for profile in SignatureProfile]
    names = {name for signer in signers for name, _ in signer.headers(0, UUID(int=1), "invoice.paid", b"")}
    assert len(names) == 12
    for signer in signers:
        own = {name for name, _ in signer.headers(0, UUID(int=1), "invoice.paid", b"")}
        assert set(signature_collisions(names, signer.profile)) == own


def test_cloudevents_header_can_be_custom_but_is_not_a_vendors():
    assert check_custom_headers({"Ce-Type": "a"}) == (("Ce-Type", "a"),)
    assert is_reserved("Ce-Type")


def test_headers_that_collide_with_nothing_are_allowed():
    names = "User-Agent Content-Type Content-Language Cookie Accept-Encoding Webhook-Source X-GitHub-Hook-ID"
    assert [name for name in names.split() if is_reserved(name)] == []


def test_custom_headers_keep_order_and_spelling() -> None:
    own = {
        "Authorization": "Bearer a.b-c",
        "X-Api-Key": "k",
        "accept": "application/json",
        "X-Empty": "",
        "X-Tabs": "a\tb c",
    }
    assert check_custom_headers(own) == tuple(own.items())
    assert check_custom_headers({}) == ()


def test_invalid_header_name_is_rejected() -> None:
    for name in [
        "",
        " ",
        "X Y",
        "X:",
        ":X",
        "Host\r\nX",
        "Host\n",
        "X\0",
        "Ünicode",
        "X(1)",
        "x" * 257,
        "\ud800",
        "relay-\n",
    ]:
        with pytest.raises(InvalidHeaders) as rejected:
            check_custom_headers({name: "x"})
        assert rejected.value.reserved == ()
        assert str(rejected.value).isprintable()


def test_invalid_header_value_is_rejected() -> None:
    for value in ["a\r\nHost: b", "a\nb", "a\rb", "a\0b", " a", "a ", "\ta", "a\x7f", "\ud800", "\n"]:
        with pytest.raises(InvalidHeaders, match="X-Key"):
            check_custom_headers({"X-Key": value})


def test_error_does_not_leak_header_value() -> None:
    with pytest.raises(InvalidHeaders) as rejected:
        check_custom_headers({"Host": "hunter2", "X Y": "hunter2", "X-Key": "hunter2\n"})
    assert "hunter2" not in str(rejected.value)


def test_sensitive_header_values_are_masked() -> None:
    names = "Authorization X-Api-Key X-Auth-Token PRIVATE-TOKEN X-Session-Id X-Signature X-Password Client-Secret"
    assert set(mask_headers(dict.fromkeys(names.split(), "s3cret")).values()) == {"***"}
    plain = {"X-Team": "billing", "Accept": "application/json", "X-Empty-Token": ""}
    assert mask_headers(plain) == plain


def test_masked_headers_can_be_written_back() -> None:
    current = {"Authorization": "Bearer x", "X-Team": "billing"}
    assert unmask_headers(mask_headers(current), current) == current
    assert unmask_headers({"AUTHORIZATION": "***"}, current) == {"AUTHORIZATION": "Bearer x"}
    assert unmask_headers({"Authorization": "Bearer y", "X-Team": "***"}, current) == {
        "Authorization": "Bearer y",
        "X-Team": "***",
    }
    assert unmask_headers({}, current) == {}


@pytest.mark.parametrize("name", ["X-Api-Key", "X-Code"])
def test_mask_without_stored_value_is_rejected(name: str) -> None:
    with pytest.raises(InvalidHeaders, match=name):
        unmask_headers({name: "***"}, {"Authorization": "Bearer x"})


def test_duplicate_name_in_different_case_is_rejected() -> None:
    with pytest.raises(InvalidHeaders, match="x-a"):
        check_custom_headers({"X-A": "1", "x-a": "2"})


def test_count_and_size_are_limited() -> None:
    full = {f"X-{number:02}": "v" for number in range(MAX_HEADERS)}
    assert len(check_custom_headers(full)) == MAX_HEADERS
    with pytest.raises(InvalidHeaders, match=str(MAX_HEADERS)):
        check_custom_headers({**full, "X-More": "v"})
    largest = "v" * (MAX_BYTES - len("X-A: \r\n"))
    assert check_custom_headers({"X-A": largest}) == (("X-A", largest),)
    with pytest.raises(InvalidHeaders, match=str(MAX_BYTES)):
        check_custom_headers({"X-A": largest + "v"})


def test_all_errors_are_reported_together() -> None:
    with pytest.raises(InvalidHeaders) as rejected:
        check_custom_headers({"Host": "internal", "X Y": "1", "X-A": "1\n"})
    assert len(rejected.value.errors) == 3


SENDERS_TEXT = st.one_of(st.text(max_size=30), st.text(st.characters(exclude_categories=()), max_size=30))


@settings(max_examples=40)
@given(SENDERS_TEXT)
def test_encoded_value_is_single_line_ascii(text: str) -> None:
    encoded, encoded_id = encode_header_value(text), encode_header_id(text)
    assert all(" " <= character <= "~" or character == "\t" for character in encoded)
    assert all("!" <= character <= "~" for character in encoded_id)


@settings(max_examples=40)
@given(st.text(st.characters(exclude_characters="%", exclude_categories=["Cs"]), max_size=30))
def test_encoded_value_round_trips(text: str) -> None:
    assert unquote(encode_header_value(text), errors="strict") == text
    assert unquote(encode_header_id(text), errors="strict") == text


def test_visible_ascii_is_not_encoded() -> None:
    visible = "".join(map(chr, range(0x21, 0x7F)))
    assert encode_header_id(visible) == encode_header_value(visible) == visible
    assert encode_header_value("text/plain;\tcharset=utf-8") == "text/plain;\tcharset=utf-8"
    assert encode_header_value("a b") == "a b"


def test_other_characters_are_percent_encoded_as_utf8() -> None:
    assert encode_header_id("Euro €😀\r\n") == "Euro%20%E2%82%AC%F0%9F%98%80%0D%0A"
    assert encode_header_id("\ud83d") == "%ED%A0%BD"


def test_only_a_marked_event_is_sent_without_its_content_type():
    assert sent_content_type("text/plain", [("ce-id", "1")]) == "text/plain"
    assert sent_content_type("text/plain", [("ce-id", "1"), NO_CONTENT_TYPE_MARK]) == ""
