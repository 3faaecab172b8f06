"""What a browser says of the page that a request comes from, where nothing else says who asks.

Owns the reading of `Host`, `Origin`, `Sec-Fetch-Site` and `Accept-Language`. Pure. While Relay has no key, whatever
reaches it on this machine may do everything, and a browser on this machine brings requests of pages from anywhere: of
forms that need no permission, and of a page whose own name was led to 127.0.0.1. Invariant: a request with none of
`Origin`, `Sec-Fetch-Site` and `Accept-Language` is never refused here; one with any of them is judged as a browser's.
"""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import ip_address
from urllib.parse import urlsplit

HOST = b"host"
ORIGIN = b"origin"
SITE = b"sec-fetch-site"

LANGUAGE = b"accept-language"
"""Every browser sends it, whatever a page does, and so do some programs. Node's `fetch` says `*`, but a page may say
that too, so no value tells them apart."""

HEADERS = frozenset({HOST, ORIGIN, SITE, LANGUAGE})
"""Every header that is looked at here, in lower case."""

_OF_BROWSERS = frozenset({LANGUAGE, ORIGIN, SITE})

_NOBODYS_ZONES = (".localhost", ".internal")
"""Reserved: nobody has a name beneath them in the public DNS (RFC 6761, 6.3; ICANN resolution 2024.07.29.06)."""

_OWN_PAGES = frozenset({b"same-origin", b"none"})
"""A page of ours, and somebody who typed the address."""


def is_own_name(host: str) -> bool:
    """Whether a `Host` is an address, a name in a reserved zone or one without a dot, as machines and containers have
    among themselves: any other name is of a zone whose owner may have led it here.
    """
    try:
        name = urlsplit(f"//{host}").hostname or ""
        if name.endswith(_NOBODYS_ZONES) or (name and "." not in name and ":" not in name):
            return True
        ip_address(name)
    except ValueError:
        return False
    return True


def is_of_own_page(headers: Mapping[bytes, bytes]) -> bool:
    """Whether a request is of a page of ours, as far as its browser says; it tells the site only over TLS and to this
    machine. The origin names the host that the browser knows, which a proxy may have renamed, so it counts where there
    is nothing better.
    """
    site = headers.get(SITE)
    if site is not None:
        return site in _OWN_PAGES
    origin = headers.get(ORIGIN)
    if origin is None:
        return True
    try:
        return urlsplit(origin.decode("ascii")).netloc.encode() == headers.get(HOST)
    except ValueError:  # no browser says such a thing
        return False


def is_from_elsewhere(headers: Mapping[bytes, bytes]) -> bool:
    """Whether a page from elsewhere had a browser make the request, or may have."""
    if not is_of_own_page(headers):
        return True
    is_browser = not headers.keys().isdisjoint(_OF_BROWSERS)
    return is_browser and not is_own_name(headers.get(HOST, b"").decode("latin-1"))
