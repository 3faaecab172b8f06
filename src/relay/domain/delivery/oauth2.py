"""Build token requests and parse their responses for the OAuth2 client credentials grant (RFC 6749, section 4.4).

A token server's response can contain credentials, so nothing from it is kept except the token and the error codes.
"""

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

REPLACEMENT_INTERVAL_SECONDS = 60.0
"""Minimum time between replacements of a rejected token. Providers count issued tokens against a quota."""

FORBIDDEN_TOKEN_AGE_SECONDS = 3600.0
"""The age at which a 403 replaces a token without anyone asking. The receiver may forbid only some events."""

RESERVED_PARAMS = frozenset({"grant_type", "scope", "client_id", "client_secret"})

PUBLIC_PARAMS = frozenset({"audience", "resource"})
"""The extra parameters that only name an API. Any other may hold a secret."""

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


@dataclass(frozen=True, slots=True)
class TokenState:
    """An endpoint's token, as all dispatchers see it. Times are Unix seconds on the database's clock."""

    token: Secret | None = None
    use_until: float = 0.0
    keep_until: float = 0.0
    """Until then, the token is not replaced even if the receiver rejects it."""
    fetching_until: float = 0.0
    """The deadline of the fetch that a process has in progress."""
    retry_at: float = 0.0
    """The end of the `Retry-After` that came with `error`."""
    error: str = ""
    """The error from a failed fetch."""
    fetched_at: float = 0.0

    def usable_token(self, now: float, rejected: Secret | None) -> Secret | None:
        """Return the token, or None if a new one is needed. `rejected` is a token that the receiver has rejected."""
        needs_replacement = self.token == rejected and now >= self.keep_until
        return None if needs_replacement or now >= self.use_until else self.token

    def may_lack_new_role(self, asked_at: float, now: float) -> bool:
        """Return whether to replace the token after a 403, or to wait for the fetch that is replacing it.

        `asked_at` is when a user asked for the request, or 0 if nobody did.
        """
        is_stale = self.fetched_at < max(asked_at, now - FORBIDDEN_TOKEN_AGE_SECONDS)
        return now < self.fetching_until or (is_stale and now >= self.keep_until)


def token_request(
    options: OAuth2Options, authentication: ClientAuthentication
) -> tuple[tuple[tuple[str, str], ...], bytes]:
    """Return the headers and body of a token request."""
    headers = [("Content-Type", "application/x-www-form-urlencoded"), ("Accept", "application/json")]
    form = {"grant_type": "client_credentials", **options.params}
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
    fields = json_object(body)
    if not 200 <= status < 300:
        raise TokenError(f"the token server returned {describe_error(status, fields)}")
    token = fields.get("access_token")
    if not isinstance(token, str) or not _ACCESS_TOKEN.fullmatch(token):
        raise TokenError("the token server's response is not a JSON object with a valid access_token")
    # Some servers send the number as a string.
    expires_in = str(fields.get("expires_in"))
    lifetime = float(expires_in) if _SECONDS.fullmatch(expires_in) else DEFAULT_LIFETIME_SECONDS
    return AccessToken(Secret(token), lifetime - min(RENEWAL_MARGIN_SECONDS, lifetime / 10))


def describe_error(status: int, fields: dict[str, object]) -> str:
    """Return the status and error code, with the number that Microsoft Entra adds to identify the cause."""
    code = fields.get("error")
    if not (isinstance(code, str) and _ERROR_CODE.fullmatch(code)):
        return str(status)
    match fields.get("error_codes"):
        case [int(number), *_] if 0 < number < 10**10:
            return f"{status} ({code}, {number})"
        case _:
            return f"{status} ({code})"


def error_specificity(body: bytes) -> int:
    """Rank an error response: 0 without an error code, 1 for `invalid_client`, and 2 for any other code.

    The two lower ranks may only mean that the server expected the other `ClientAuthentication`.
    """
    vague_codes = (None, "invalid_client")  # In order of rank.
    code = json_object(body).get("error")
    return vague_codes.index(code) if code in vague_codes else len(vague_codes)


def json_object(body: bytes) -> dict[str, object]:
    """Parse a JSON object. Any other body gives an empty one."""
    try:
        value = json.loads(body)
    except ValueError, RecursionError:
        return {}
    return value if isinstance(value, dict) else {}
