"""Find the credentials in an HTTP endpoint's URL, headers and signatures."""

from __future__ import annotations

import re
from urllib.parse import unquote

from relay.domain.endpoints.config import Destination
from relay.transports.redaction import Redactor

_MIN_CREDENTIAL_LENGTH = 8
"""Minimum length of a credential that is redacted from responses. Shorter values are often ordinary words."""

_TOKEN_IN_PATH = re.compile(r"(?P<kept>/(?:bot[0-9]+:|webhooks/[0-9]+/|services/T[^/]*/B[^/]*/))(?P<token>[^/]+)")
"""The token in a Telegram, Discord or Slack URL that is used as a plain HTTP endpoint."""

# A leaked signature lets anyone replay the request, and some formats never expire. The pattern also matches a signature
# that is cut off at the end of the stored response, because the rest might be guessed.
SIGNATURE = re.compile(
    rb"(?P<kept>\b(?:v1[=,]|sha256=))(?:[0-9a-f]{64}|[0-9A-Za-z+/]{43}=|[0-9a-f]{8,63}\Z|[0-9A-Za-z+/]{8,43}\Z)"
)
"""Matches a request signature in any of Relay's formats, so that it can be redacted from a stored response."""


def build_redactor(destination: Destination) -> Redactor:
    """Return a redactor for the secrets, custom header values, query values and any token in the URL's path."""
    values = [destination.secret.expose()]
    if destination.previous_secret is not None:
        values.append(destination.previous_secret.expose())
    for _, value in destination.headers:
        values += [value, value.partition(" ")[2]]  # Both `Bearer <token>` and the token alone.
    path, _, query = destination.url.partition("?")
    values += [match["token"] for match in _TOKEN_IN_PATH.finditer(path)]
    for parameter in query.split("&"):
        name, equals, value = parameter.partition("=")
        values += [value, unquote(value)] if equals else [name]
    return Redactor(each for each in values if len(each) >= _MIN_CREDENTIAL_LENGTH)


def display_url(url: str) -> str:
    """Replace a URL's query values and any well-known token in its path with asterisks.

    A parameter without `=` is replaced entirely. A user and password are not handled, because such URLs are rejected.
    """
    path, mark, query = url.partition("?")
    base = _TOKEN_IN_PATH.sub(r"\g<kept>***", path)
    if not query:
        return base + mark
    return base + mark + "&".join([_redact_parameter(parameter) for parameter in query.split("&")])


def _redact_parameter(parameter: str) -> str:
    name, equals, _ = parameter.partition("=")
    return f"{name}=***" if equals else "***"
