"""Tests for detecting forwarded, cross-site and DNS rebinding requests from their headers."""

import pytest

from relay.web.auth.origin import is_for_other_machines, may_be_anonymous

OWN = b"127.0.0.1:8080"


@pytest.mark.parametrize(
    "headers",
    [
        {},  # HTTP/1.0
        {b"host": OWN},
        {b"host": b"localhost"},
        {b"host": b"relay"},
        {b"host": b"relay.test"},
        {b"host": b"LOCALHOST.:8080"},
        {b"host": b"0.0.0.0:8080"},
        {b"host": b"10.0.2.2:8080"},
        {b"host": b"[::ffff:127.0.0.1]"},
        {b"host": b"relay.localhost:80"},
        {b"host": b"host.docker.internal:8080"},
        {b"host": b"[::1]:8080"},
        {b"host": OWN, b"origin": b"http://127.0.0.1:8080"},
        {b"host": OWN, b"sec-fetch-site": b"same-origin", b"origin": b"https://relay.example"},
        {b"host": OWN, b"sec-fetch-site": b"none"},
    ],
)
def test_local_request_may_be_anonymous(headers: dict[bytes, bytes]) -> None:
    assert may_be_anonymous(headers)


@pytest.mark.parametrize(
    "headers",
    [
        {b"host": b"evil.example"},
        {b"host": b"127.0.0.1.evil.example:8080"},
        {b"host": b"localhost.evil.example"},
        {b"host": b"127.0.0.1, evil.example"},
        {b"host": b"evil.example:@localhost"},
        {b"host": b"203.0.113.7:8080"},
        {b"host": b"[2001:db8::7]"},
        {b"host": b"[::ffff:203.0.113.7]"},
        {b"host": OWN, b"x-forwarded-for": b"127.0.0.1"},
        {b"host": OWN, b"x-forwarded-proto": b"https"},
        {b"host": OWN, b"x-real-ip": b""},
        {b"host": OWN, b"via": b"1.1 proxy"},
        {b"forwarded": b"for=unknown"},
        {b"host": b"docker.internal.evil.example"},
        {b"host": b"evil.notinternal"},
        {b"host": b"host.docker.internal", b"origin": b"http://evil.example"},
        {b"host": b""},
        {b"host": b"[::1"},
        {b"host": b"\xff.example"},
        {b"host": b"relay."},
        {b"host": OWN, b"origin": b"http://evil.example"},
        {b"host": OWN, b"origin": b"null"},
        {b"host": OWN, b"origin": b"http://["},
        {b"host": OWN, b"origin": b"http://\xff"},
        {b"host": OWN, b"origin": b"http://127.0.0.1:9999"},
        {b"host": OWN, b"sec-fetch-site": b"cross-site"},
        {b"host": OWN, b"sec-fetch-site": b"same-site"},
        {b"host": b"evil.example", b"sec-fetch-site": b"same-origin", b"origin": b"http://evil.example"},
    ],
)
def test_foreign_request_needs_a_key(headers: dict[bytes, bytes]) -> None:
    assert not may_be_anonymous(headers)


@pytest.mark.parametrize(
    "url", [None, "http://localhost:81/a", "https://a.localhost", "http://127.0.0.1", "http://[::1]"]
)
def test_local_public_url(url):
    assert not is_for_other_machines(url)


@pytest.mark.parametrize("host", ["hooks.example.com", "relay.internal", "relay", "192.168.1.7", "notlocalhost"])
def test_public_url_for_other_machines(host):
    assert is_for_other_machines(f"https://{host}")
