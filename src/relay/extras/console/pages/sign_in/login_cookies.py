"""Keep each single sign-on login in its own cookie, so that logins in several tabs do not replace each other.

A cookie holds the login's secret and its destination, which is the page to open afterward. The cookie's name derives
from the `state` that the identity provider sends back.
"""

import hashlib
import re
from urllib.parse import quote, unquote

from starlette.requests import Request
from starlette.responses import Response

OIDC = "/console/oidc"
LOGIN_SECONDS = 600
MAX_LOGINS = 10

_MAX_VALUE_LENGTH = 4000
"""Browsers drop a longer cookie."""

_MAX_TOTAL_LENGTH = 6000
"""Proxies commonly reject a `Cookie` header of 8 KiB."""

_NAME = re.compile(r"relay_login_[0-9a-f]{16}")


def save_login(request: Request, response: Response, state: str, secret: str, destination: str) -> None:
    """Set a login's cookie. Delete the oldest login cookies if there are too many, or their total is too long."""
    value = f"{secret}:{quote(destination, safe='')}"
    if len(value) > _MAX_VALUE_LENGTH:
        value = secret
    length = len(value)
    newest_first = filter(_NAME.fullmatch, reversed(request.cookies))  # Browsers send the oldest cookie first.
    for count, name in enumerate(newest_first, start=2):  # The new cookie is number 1.
        length += len(request.cookies[name])
        if count > MAX_LOGINS or length > _MAX_TOTAL_LENGTH:
            _delete(response, name)
    response.set_cookie(_name(state), value, max_age=LOGIN_SECONDS, path=OIDC, httponly=True, samesite="lax")


def read_login(request: Request, state: str) -> tuple[str, str]:
    """Return a login's secret and destination, or empty strings. The caller must verify both."""
    secret, _, destination = request.cookies.get(_name(state), "").partition(":")
    return secret, unquote(destination)


def delete_login(response: Response, state: str) -> None:
    _delete(response, _name(state))


def _name(state: str) -> str:
    return f"relay_login_{hashlib.sha256(state.encode()).hexdigest()[:16]}"


def _delete(response: Response, name: str) -> None:
    response.delete_cookie(name, path=OIDC, httponly=True, samesite="lax")
