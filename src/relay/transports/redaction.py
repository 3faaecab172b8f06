"""Redact a request's credentials from a response that echoes them.

A failing receiver often echoes the request, and Relay stores and displays the start of the response. A credential is
redacted even if it is cut off at the end of the stored text. Encoded credentials, such as Base64, are not detected.
"""

from __future__ import annotations

from collections.abc import Iterable

from relay.domain.delivery.request import SendResult
from relay.domain.egress.masking import MASK

MIN_PREFIX_LENGTH = 6
"""How many leading characters of a secret must appear at the end of a truncated response to be redacted.

A whole secret of this length or shorter is never redacted, because it would often match by accident.
"""


class Redactor:
    """Removes an endpoint's credentials from its responses. Checking a response that contains none is cheap."""

    __slots__ = ("_prefixes", "_values")

    def __init__(self, values: Iterable[str]) -> None:
        # Replace the longest first, because one value may contain another.
        self._values = tuple(sorted({each for each in values if len(each) > MIN_PREFIX_LENGTH}, key=len, reverse=True))
        # These are not compiled to a regex, because that would take longer than the rest of loading an endpoint.
        self._prefixes = tuple({each[:MIN_PREFIX_LENGTH].encode() for each in self._values})

    def _may_contain_value(self, text: bytes) -> bool:
        for prefix in self._prefixes:  # noqa: SIM110 - `any` is twice as slow, and this runs for every response
            if text.find(prefix) >= 0:
                return True
        return False

    def redact(self, result: SendResult) -> SendResult:
        """Replace the endpoint's credentials with asterisks in the result's snippet, header lines and detail."""
        if result.header_lines and self._may_contain_value(lines := result.header_lines):
            for value in self._values:
                lines = lines.replace(value.encode(), MASK.encode())
            result = result._replace(header_lines=lines)
        snippet, detail = result.snippet, result.detail
        # Remove NUL bytes before searching. Otherwise, a credential in a UTF-16 response would be missed but would
        # still be readable when displayed.
        if 0 in snippet:
            snippet = snippet.replace(b"\0", b"")
        if self._may_contain_value(snippet):
            for value in self._values:
                snippet = _redact_value(snippet, value.encode())
        for value in self._values if detail else ():
            detail = detail.replace(value, MASK)
        if snippet is result.snippet and detail == result.detail:
            return result
        return result._replace(snippet=snippet, detail=detail)


def _redact_value(snippet: bytes, value: bytes) -> bytes:
    if value in snippet:
        snippet = snippet.replace(value, MASK.encode())
    # The snippet may end in the middle of the value.
    start = max(0, len(snippet) - len(value) + 1)
    while (start := snippet.find(value[:MIN_PREFIX_LENGTH], start)) >= 0:
        if value.startswith(snippet[start:]):
            return snippet[:start] + MASK.encode()
        start += 1
    return snippet
