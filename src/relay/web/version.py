"""Name Relay's version in the responses to authenticated requests, so that a command can tell an older server."""

from starlette.types import Scope

from relay import __version__
from relay.web.anonymous import AUTHENTICATED
from relay.web.responses import Headers

VERSION_HEADERS: Headers = ((b"relay-version", __version__.encode()),)


def version_headers(scope: Scope) -> Headers:
    """Return the header that names the version, or no header if the request has not authenticated."""
    return VERSION_HEADERS if AUTHENTICATED in scope else ()
