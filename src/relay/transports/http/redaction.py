"""Find the credentials in an HTTP endpoint's URL, headers and signatures."""

from __future__ import annotations

import re
from collections.abc import Iterable

from relay.domain.delivery.headers import PUBLIC_HEADERS
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.portal import KEY_PREFIX, header_field
from relay.transports.redaction import Redactor, find_credentials

SIGNATURE = re.compile(
    rb"(?P<kept>\b(?:v1[=,]|v[12]a,|sha256=))"
    rb"(?:[0-9A-Za-z+/]{86}==|[0-9a-f]{64}|[0-9A-Za-z+/]{43}=|[0-9a-f]{8,63}\Z|[0-9A-Za-z+/]{8,86}=?\Z)"
    rb"|(?<=\bsha1=)(?:[0-9a-f]{40}|[0-9a-f]{8,39}\Z)"
)
"""Matches a request signature in any of Relay's formats.

Signatures are redacted because a leaked one lets anyone replay the request, and some formats never expire. The pattern
also matches a signature that is cut off at the end of the stored response, because the rest might be guessed.
"""


def mask_signatures(text: bytes) -> bytes:
    return SIGNATURE.sub(rb"\g<kept>***", text)


def build_redactor(destination: Destination, from_script: Iterable[str] = (), *, by_customer: bool = False) -> Redactor:
    """Return a redactor for an endpoint's secrets, custom headers and URL, and for its script's values.

    A customer's values come last. One that overlaps the organization's credential could otherwise hide only its start.
    """
    owned = {each.removeprefix(KEY_PREFIX) for each in destination.portal_fields}
    first: list[str] = []
    last = [each.expose() for each in (destination.secret, destination.previous_secret) if each is not None]
    if destination.vendor is not None:
        first += [each.expose() for each in destination.vendor.secrets]
    for name, value in private_headers(destination.headers):
        (last if header_field(name) in owned else first).append(value)
    (last if by_customer else first).extend(from_script)
    first_url, last_url = ("", destination.url) if "url" in owned else (destination.url, "")
    return Redactor(find_credentials(first, first_url), find_credentials(last, last_url))


def private_headers(headers: Iterable[tuple[str, str]]) -> list[tuple[str, str]]:
    return [(name, value) for name, value in headers if name.lower() not in PUBLIC_HEADERS]
