"""Warn about the `Relay-` headers that a publishing route ignores, so that a typo does not silently drop an option.

The request is not rejected. The headers of Relay's own deliveries cause no warning, because one Relay can publish to
another.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from msgspec import structs

from relay.domain.delivery.headers import OWN_HEADERS
from relay.web.responses import HttpResponse

PREFIXES = (b"relay-", b"relay_")

MAX_NAMES = 5
MAX_NAME_LENGTH = 64
"""These limits keep the warning short, because proxies limit the size of a response's headers."""

_DELIVERY_HEADERS = frozenset(name.encode() for name in OWN_HEADERS)
_UNPRINTABLE = re.compile(rb"[^!-~]")


def warn_of_ignored(response: HttpResponse, names: Iterable[bytes], used: Collection[bytes]) -> HttpResponse:
    """Add `Relay-Warning` if the request has a `Relay-` header that is not in `used`. All names are lowercase."""
    ignored = set()
    for name in names:
        if name.startswith(PREFIXES) and name not in used and name not in _DELIVERY_HEADERS:
            ignored.add(name)
    if not ignored:
        return response
    listed = b", ".join(map(_show, sorted(ignored)[:MAX_NAMES]))
    if len(ignored) > MAX_NAMES:
        listed += b" and %d more" % (len(ignored) - MAX_NAMES)
    warning = b"Ignored headers: %b. Check their spelling, and that this route supports them." % listed
    return structs.replace(response, headers=(*response.headers, (b"relay-warning", warning)))


def _show(name: bytes) -> bytes:
    return _UNPRINTABLE.sub(b"?", name[:MAX_NAME_LENGTH]).title()
