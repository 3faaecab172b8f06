"""Parse a submitted form."""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import parse_qs

from starlette.requests import Request

from relay.web.bodies import BodyReader, RequestBody
from relay.web.middleware import ErrorMiddleware
from relay.web.problems import ErrorCode, reject

FORM_BYTES = 256 * 1024
"""Maximum size of a submitted form. It is large because a form may contain a JSON Schema."""

_MAX_FIELDS = 200


class Form:
    """A submitted form. Missing fields read as empty strings."""

    def __init__(self, fields: Mapping[str, list[str]]) -> None:
        self._fields = fields

    def text(self, name: str) -> str:
        """Return a field's value without surrounding whitespace."""
        return self._fields.get(name, [""])[0].strip()

    def raw(self, name: str) -> str:
        return self._fields.get(name, [""])[0]

    def many(self, name: str) -> list[str]:
        return list(self._fields.get(name, []))

    def filled(self, *names: str) -> dict[str, str]:
        """Return the values of the named fields, omitting empty values."""
        return {name: self.text(name) for name in names if self.text(name)}

    def has(self, name: str) -> bool:
        """Return whether a checkbox was selected or a button was pressed."""
        return name in self._fields

    def as_dict(self) -> dict[str, str]:
        """Return each field's text. A group of checkboxes gives its selected values, separated by spaces."""
        return {name: " ".join(values) for name, values in self._fields.items()}

    def with_values(self, values: Mapping[str, str]) -> Form:
        return Form({**self._fields, **{name: [text] for name, text in values.items()}})


async def read_form(request: Request) -> Form:
    """Parse the body as a form. Raise `ProblemError` if it is invalid."""
    if request.headers.get("content-type", "").partition(";")[0] != "application/x-www-form-urlencoded":
        raise reject(ErrorCode.CONTENT_TYPE, "Send the form as application/x-www-form-urlencoded.")
    request_body: RequestBody = request.scope[ErrorMiddleware.REQUEST_BODY]
    bodies: BodyReader = request.app.state.bodies
    body = await bodies.read(request_body)
    try:
        fields = parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MAX_FIELDS, errors="strict")
    except ValueError:
        raise reject(ErrorCode.MALFORMED, "The form could not be parsed.") from None
    return Form(fields)
