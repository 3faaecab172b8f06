"""Build token requests and parse their responses for the OAuth2 client credentials grant (RFC 6749, section 4.4).

A token server's response can contain credentials, so nothing from it is kept except the token and the error code.
"""

from __future__ import annotations

import json
import re
from base64 import b64encode
from dataclasses import dataclass
from enum import Enum, auto
from urllib.parse import quote, urlencode

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import OAuth2Options

MAX_RESPONSE_BYTES = 64 * 1024

DEFAULT_LIFETIME_SECONDS = 3600.0
"""The lifetime of a token whose response has no valid `expires_in`."""

RENEWAL_MARGIN_SECONDS = 30.0
"""A token is replaced this long before it expires, or after 90% of its lifetime if that is later."""

_ACCESS_TOKEN = re.compile(r"[!-~]{1,16384}")
_ERROR_CODE = re.compile(r"[a-z_]{1,40}")
_SECONDS = re.compile(r"[0-9]{1,10}(?:\.[0-9]+)?")


class ClientAuthentication(Enum):
    """Where a token request carries the client's credentials (RFC 6749, section 2.3.1)."""

    BASIC = auto()
    BODY = auto()


class TokenError(ValueError):
    """The token server's response has no usable token."""


@dataclass(frozen=True, slots=True)
class AccessToken:
    """A bearer token, and how long to use it after it was requested."""

    value: Secret
    use_for_seconds: float


def token_request(
    options: OAuth2Options, authentication: ClientAuthentication
) -> tuple[tuple[tuple[str, str], ...], bytes]:
    """Return the headers and body of a token request."""
    headers = [("Content-Type", "application/x-www-form-urlencoded"), ("Accept", "application/json")]
    form = {"grant_type": "client_credentials"}
    if options.scopes:
        form["scope"] = " ".join(options.scopes)
    if authentication is ClientAuthentication.BASIC:
        headers.append(("Authorization", f"Basic {basic_credentials(options)}"))
    else:
        form |= {"client_id": options.client_id, "client_secret": options.client_secret.expose()}
    return tuple(headers), urlencode(form).encode()


def basic_credentials(options: OAuth2Options) -> str:
    """Encode the client's ID and secret for Basic authentication. OAuth2 requires percent-encoding them first."""
    pair = f"{quote(options.client_id, safe='')}:{quote(options.client_secret.expose(), safe='')}"
    return b64encode(pair.encode()).decode()


def parse_token_response(status: int, body: bytes) -> AccessToken:
    """Return the token in a token server's response, or raise `TokenError`."""
    fields = _json_object(body)
    if not 200 <= status < 300:
        code = fields.get("error")
        suffix = f" ({code})" if isinstance(code, str) and _ERROR_CODE.fullmatch(code) else ""
        raise TokenError(f"the token server returned {status}{suffix}")
    token = fields.get("access_token")
    if not isinstance(token, str) or not _ACCESS_TOKEN.fullmatch(token):
        raise TokenError("the token server's response is not a JSON object with a valid access_token")
    # Some servers send the number as a string.
    expires_in = str(fields.get("expires_in"))
    lifetime = float(expires_in) if _SECONDS.fullmatch(expires_in) else DEFAULT_LIFETIME_SECONDS
    return AccessToken(Secret(token), lifetime - min(RENEWAL_MARGIN_SECONDS, lifetime / 10))


def _json_object(body: bytes) -> dict[str, object]:
    try:
        value = json.loads(body)
    except (ValueError, RecursionError):
        return {}
    return value if isinstance(value, dict) else {}
