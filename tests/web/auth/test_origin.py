"""Tests for detecting cross-site and DNS rebinding requests from their headers."""

from __future__ import annotations

import pytest

from relay.web.auth.origin import is_cross_site

OWN = b"127.0.0.1:8080"
BROWSER = {b"accept-language": b"en"}


@pytest.mark.parametrize(
    "headers",
    [
        {},  # HTTP/1.0, so not a browser.
        {b"host": OWN},
        {b"host": b"localhost"},
        {b"host": b"relay"},
        {b"host": b"relay", **BROWSER},
        {b"host": b"relay.example"},  # Not a browser.
        {b"host": b"relay.localhost:80"},
        {b"host": b"host.docker.internal:8080", b"accept-language": b"*"},  # Node's fetch in a container.
        {b"host": b"[::1]:8080"},
        {b"host": OWN, b"origin": b"http://127.0.0.1:8080"},
        {b"host": OWN, b"sec-fetch-site": b"same-origin", b"origin": b"https://relay.example"},
        {b"host": OWN, b"sec-fetch-site": b"none"},
    ],
)
def test_local_request_is_not_cross_site(headers: dict[bytes, bytes]) -> None:
    assert not is_cross_site(headers)


@pytest.mark.parametrize(
    "headers",
    [
        {b"host": b"evil.example", **BROWSER},
        {b"host": b"127.0.0.1.evil.example:8080", **BROWSER},
        {b"host": b"localhost.evil.example", **BROWSER},
        {b"host": b"127.0.0.1, evil.example", **BROWSER},
        {b"host": b"evil.example", b"accept-language": b"*"},  # A page can set this value.
        {b"host": b"docker.internal.evil.example", **BROWSER},
        {b"host": b"evil.notinternal", **BROWSER},
        {b"host": b"host.docker.internal", b"origin": b"http://evil.example"},
        {b"host": b"", **BROWSER},
        {b"host": b"[::1", **BROWSER},
        {b"host": b"\xff.example", **BROWSER},
        {b"host": b"relay.", **BROWSER},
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
def test_foreign_browser_request_is_cross_site(headers: dict[bytes, bytes]) -> None:
    assert is_cross_site(headers)
