"""Read and classify the responses of AWS services.

The HTTP status is not enough: throttling can be a 400, and a failure can be inside a 200. Relay therefore also reads
AWS's error code. An unknown client error counts as a configuration error, which is retried, so that it cannot
dead-letter a backlog.
"""

import json
import re
from html import unescape
from typing import NamedTuple

from relay.domain.delivery import results
from relay.domain.delivery.request import SendResult

MAX_RESPONSE_BYTES = 32 * 1024
"""Enough for a session token, or for the description of an event bus with its policy."""

ERROR_TEXT_FIELDS = ("message", "Message", "ErrorMessage")

# An element that holds only text, such as <Code>Throttling</Code>.
_XML_FIELD = re.compile(r"<(\w{1,64})>([^<]*)</\1>")
# These four patterns match AWS's error codes.
_THROTTLING = re.compile(r"Throttl|(?:Throughput|Limit)Exceeded|SlowDown|TooManyRequests")
_TEMPORARY = re.compile(r"Internal|RequestTimeout|ServiceUnavailable|OperationAborted|ConditionalRequestConflict")
_BAD_MESSAGE = re.compile(r"InvalidMessageContents|MalformedDetail|EntityTooLarge|MetadataTooLarge|MessageTooLong")
_BAD_PARAMETER = re.compile(r"InvalidParameter|ParameterValueInvalid|InvalidArgument|InvalidAttributeValue|Validation")
_ABOUT_SIZE = re.compile(
    r"'[\w.]*(?:data|detail)' failed to satisfy"
    r"|\b(?:message|records?|entry|entries|data)\b.{0,80}(?:too (?:long|large)|shorter than|exceed|over the limit)"
    r"|MessageTooLong",
    re.IGNORECASE,
)
"""Matches an error's text if it says that the message is too large.

A bad parameter can be in the message or in the configuration, and only the text says which. Relay checks a message's
content before sending it. That leaves its size, whose limit each destination sets.
"""


class Response(NamedTuple):
    """An HTTP result, and the text fields of its JSON or XML body."""

    result: SendResult
    fields: dict[str, str]

    @property
    def code(self) -> str:
        """The error code without its namespace, or an empty string."""
        code = self.fields.get("__type") or self.fields.get("ErrorCode") or self.fields.get("Code", "")
        return code.rpartition("#")[2]

    @property
    def is_complete_success(self) -> bool:
        return self.result.status_code == 200 and self.result.error_class is None and not self.code

    def confirm(self, *names: str) -> SendResult:
        """Return a success that quotes the named fields. Return a failure if the call failed or a field is missing."""
        if not self.is_complete_success or not all(map(self.fields.get, names)):
            return self.failure()
        confirmation = ", ".join([f"{name} {self.fields[name]}" for name in names])
        return results.confirmed(confirmation)._replace(phases=self.result.phases)

    def failure(self, purpose: str = "") -> SendResult:
        """Classify a failed or unconfirmed call.

        Pass `purpose` for a call that did not carry the message. The detail then starts with "cannot <purpose>".
        """
        result = self.result
        if result.status_code is not None:
            classified = self._classify(result.status_code, has_message=not purpose)
            retry_after = tuple(header for header in result.headers if header[0] == "retry-after")
            result = classified._replace(phases=result.phases, headers=retry_after)
        return result._replace(detail=f"cannot {purpose}: {result.detail}") if purpose else result

    def _classify(self, status: int, *, has_message: bool) -> SendResult:
        code = self.code
        # Keep only the first line of the error's text, because later ones can repeat the signed request.
        texts = filter(None, map(self.fields.get, ERROR_TEXT_FIELDS))
        text, _, _ = next(texts, "").partition("\n")
        detail = ": ".join(filter(None, (code or f"HTTP {status}", text)))
        if status < 300 and not code:
            return results.unconfirmed(f"the response (HTTP {status}) is incomplete or has no confirmation")
        if status == 429 or _THROTTLING.search(code):
            return results.throttled(detail)
        if status >= 500 or status in (408, 409) or _TEMPORARY.match(code):
            return results.unavailable(detail)
        is_too_large = status == 413 or (_BAD_PARAMETER.match(code) and _ABOUT_SIZE.search(text))
        if has_message and (is_too_large or _BAD_MESSAGE.match(code)):
            return results.rejected(detail)
        return results.misconfigured(detail)


def read_response(result: SendResult) -> Response:
    """Parse a result's body. An unreadable body has no fields."""
    text = result.snippet.decode(errors="replace").lstrip()
    if text.startswith("<"):
        # AWS's XML needs no general parser, which would expand the entities of a server that a tenant chose.
        return Response(result, {name: _unescape(value) for name, value in _XML_FIELD.findall(text)})
    return Response(result, _json_fields(text))


def _unescape(text: str) -> str:
    try:
        return unescape(text)
    except ValueError:  # Python rejects a character reference (`&#…;`) that has thousands of digits.
        return text


def _json_fields(text: str) -> dict[str, str]:
    """Return the string fields of a JSON object, or those of its only entry if it is a batch result with `Entries`."""
    try:
        document = json.loads(text)
    except ValueError, RecursionError:
        return {}
    match document:
        case {"Entries": [dict(fields)]} | dict(fields):
            return {name: value for name, value in fields.items() if isinstance(value, str)}
        case _:
            return {}
