"""Read the forms that the console's and the portal's pages post."""

from collections.abc import Mapping
from urllib.parse import parse_qs

from starlette.requests import Request

from relay.web.bodies import BodyReader
from relay.web.errors import ErrorCode, reject
from relay.web.middleware import ErrorMiddleware

_MAX_FIELDS = 200

KEEPS_ENTRIES = "keeps_entries"
"""The console's script adds this field. The browser then keeps typed secrets when the form comes back."""


async def read_fields(request: Request) -> dict[str, list[str]]:
    """Return each field's values. Raise `ProblemError` if the body is not a valid form."""
    if request.headers.get("content-type", "").partition(";")[0] != "application/x-www-form-urlencoded":
        raise reject(ErrorCode.CONTENT_TYPE, "Send the form as application/x-www-form-urlencoded.")
    bodies: BodyReader = request.app.state.bodies
    body = await bodies.read(request.scope[ErrorMiddleware.REQUEST_BODY])
    try:
        return parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MAX_FIELDS, errors="strict")
    except ValueError:
        raise reject(ErrorCode.MALFORMED, "The form could not be parsed.") from None


def retype_errors(submitted: Mapping[str, str], redisplayed: Mapping[str, str]) -> dict[str, str]:
    """Return an error for each field that comes back without a secret that the user typed into it."""
    if KEEPS_ENTRIES in submitted:
        return {}
    return {
        name: "Enter the secret in this field again. It is not shown a second time."
        for name, text in redisplayed.items()
        if "".join(submitted.get(name, text).split()) != "".join(text.split())
    }
