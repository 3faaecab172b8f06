"""Find the credentials in an HTTP endpoint's URL, headers and signatures."""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Iterable
from urllib.parse import quote, unquote, unquote_plus

from relay.domain.egress.masking import url_credentials
from relay.domain.endpoints.config import Destination
from relay.transports.redaction import MIN_PREFIX_LENGTH, Redactor

_MIN_CREDENTIAL_LENGTH = 8
"""Minimum length of a header or query value that is redacted from responses. Shorter ones are often ordinary words."""

SIGNATURE = re.compile(
    rb"(?P<kept>\b(?:v1[=,]|v[12]a,|sha256=))"
    rb"(?:[0-9A-Za-z+/]{86}==|[0-9a-f]{64}|[0-9A-Za-z+/]{43}=|[0-9a-f]{8,63}\Z|[0-9A-Za-z+/]{8,86}=?\Z)"
)
"""Matches a request signature in any of Relay's formats.

Signatures are redacted because a leaked one lets anyone replay the request, and some formats never expire. The pattern
also matches a signature that is cut off at the end of the stored response, because the rest might be guessed.
"""


def mask_signatures(text: bytes) -> bytes:
    return SIGNATURE.sub(rb"\g<kept>***", text)


def build_redactor(destination: Destination) -> Redactor:
    """Return a redactor for the secrets, custom header values, query values and any token in the URL's path."""
    values = [destination.secret.expose(), *url_credentials(destination.url)]
    if destination.previous_secret is not None:
        values.append(destination.previous_secret.expose())
    for _, value in destination.headers:
        values += [value, value.partition(" ")[2]]  # Both `Bearer <token>` and the token alone.
        values += _basic_credentials(value)
    values = [each for each in values if len(each) >= _MIN_CREDENTIAL_LENGTH]
    values += _path_tokens(destination.url.partition("?")[0])
    return redactor_for(values)


def redactor_for(values: Iterable[str]) -> Redactor:
    """Return a redactor for these values, in every form in which a receiver may echo them."""
    return Redactor(spelling for value in values for spelling in _spellings(value))


def _basic_credentials(value: str) -> list[str]:
    """Return the user name and password in a Basic header value. Either can be the secret."""
    scheme, _, encoded = value.partition(" ")
    try:
        return b64decode(encoded).decode().split(":", 1) if scheme.lower() == "basic" else []
    except ValueError:  # A custom header can hold any text.
        return []


def _path_tokens(url: str) -> list[str]:
    """Return the tokens in a URL without a query. A token too short to redact alone includes the text before it."""
    tokens: list[str] = []
    for token in url_credentials(url):
        missing = max(0, MIN_PREFIX_LENGTH + 1 - len(token))
        tokens += re.findall(f".{{{missing}}}{re.escape(token)}(?=/|$)", url) if missing else [token]
    return tokens


def _spellings(value: str) -> set[str]:
    """Return the forms in which a receiver may echo a value: as sent, decoded, percent-encoded or escaped for JSON."""
    decoded = unquote(value)
    return {value, decoded, unquote_plus(value), quote(decoded, safe=""), decoded.replace("/", "\\/")}
