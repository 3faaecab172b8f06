"""Tests for the stored form of response headers."""

from relay.domain.delivery.response_headers import MAX_CHARACTERS, MAX_VALUE_CHARACTERS, from_text, to_text


def test_credentials_are_masked_and_request_ids_are_kept():
    lines = (
        b"Set-Cookie: id=1\nX-Echo: Bearer abc\nWWW-Authenticate: Bearer realm=x\nX-Request-Id: 8f3a9c2e7b1d4f60\n"
        b"Location: https://me:pw@example.com/in?code=abc#t=1\nVia: a\nVia: \xff\x00"
    )
    assert from_text(to_text(lines)) == {
        "set-cookie": "***",
        "x-echo": "***",
        "www-authenticate": "Bearer realm=x",
        "x-request-id": "8f3a9c2e7b1d4f60",
        "location": "https://***@example.com/in?code=***#***",
        "via": "a, \ufffd",
    }


def test_size_is_bounded():
    text = to_text(b"\n".join(b"x-%d: %b" % (number, b"v" * 1000) for number in range(20)))
    assert len(text) <= MAX_CHARACTERS
    assert len(from_text(text)["x-0"]) == MAX_VALUE_CHARACTERS


def test_no_headers_store_nothing():
    assert (to_text(b""), from_text(None)) == (None, {})
