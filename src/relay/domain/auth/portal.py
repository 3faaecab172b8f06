"""Portal sessions, and the settings of an organization's portal.

A session lets one customer manage its own endpoints. It has a bearer token, and a one-time code that the portal's page
exchanges for a second token. All of them expire together.
"""

import re
from base64 import b64decode, urlsafe_b64encode
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from uuid import UUID

from relay.domain.auth.credentials import Scope
from relay.domain.auth.secret import Secret
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url

TOKEN_PREFIX = "rlp_"  # noqa: S105 - a prefix, not a secret
CODE_PREFIX = "rlc_"

ACTOR_PREFIX = "portal:"
TEST_SOURCE = "portal:test"
"""The source of the test events that portal sessions send."""

DEFAULT_SESSION_SECONDS = 3_600
MAX_SESSION_SECONDS = 604_800

MAX_USER_LENGTH = 256

MAX_LOGO_BYTES = 65_536

# The start of a normalized URL, such as "https://app.example.com:8443", up to the slash of its path.
_ORIGIN = re.compile(r"https?://(?P<host>[a-z0-9-]+(?:\.[a-z0-9-]+)*)(?::[0-9]+)?(?=/)")
_FRAGMENT = re.compile(r"[A-Za-z0-9._~!$&'()*+,;=:@/?%-]{0,1000}")
_COLOR = re.compile(r"#(?:[0-9A-Fa-f]{3}){1,2}")
_DATA_IMAGE = re.compile(r"data:image/(?:png|jpeg|gif|webp|svg\+xml);base64,(?P<data>[A-Za-z0-9+/]+={0,2})")


class PortalQuota(StrEnum):
    """A kind of request that is rate limited for a customer's portal sessions.

    The limits on script tests also apply to other callers.
    """

    CHANGES = "changes"
    TEST_EVENTS = "test events"
    REPLAYS = "replays"
    CHAT_STARTS = "chats added or resumed"
    SCRIPT_TESTS = "script tests"
    BULK_SCRIPT_TESTS = "script tests on recent events"
    CONSOLE_SIGN_INS = "console sign-ins"
    CONSOLE_FORMS = "console forms"


PER_MINUTE = {
    PortalQuota.CHANGES: 600,
    PortalQuota.TEST_EVENTS: 60,
    PortalQuota.REPLAYS: 20,
    # Each may bring a new burst, end a wait that the platform asked for, or try a deleted webhook again.
    PortalQuota.CHAT_STARTS: 3,
    PortalQuota.SCRIPT_TESTS: 120,
    PortalQuota.BULK_SCRIPT_TESTS: 20,
    PortalQuota.CONSOLE_SIGN_INS: 60,
    PortalQuota.CONSOLE_FORMS: 120,
}


@dataclass(frozen=True, slots=True)
class PortalSession:
    """An active session. `tenant`, `name` and `uid` describe its customer."""

    id: UUID
    tenant: str
    name: str
    uid: str | None
    organization: str
    read_only: bool
    expires_at: datetime
    feature_flags: Sequence[str] = ()
    """The session also sees the event types that have one of these flags."""
    user: str | None = None
    """The organization's name for the session's user, which the API calls `actor`."""

    @property
    def actor(self) -> str:
        return session_actor(self.id)

    @property
    def scopes(self) -> frozenset[Scope]:
        """The session's scopes. They apply only to the use cases that are open to portal sessions."""
        return frozenset({Scope.READ} if self.read_only else {Scope.READ, Scope.ADMIN})


@dataclass(frozen=True, slots=True)
class PortalSettings:
    """The settings of an organization's portal: who may embed it, how it looks, and what customers can use.

    `frame_ancestors` holds origins that are safe to put in a header. `color` is `#rrggbb`. `logo` is a `data:` or
    `https:` URL: show it only in an `img` element, and allow `logo_source` in the page's `img-src`.
    """

    frame_ancestors: tuple[str, ...] = ()
    name: str | None = None
    logo: str | None = None
    color: str | None = None
    transports: tuple[str, ...] = ()
    """The transports that sessions can use in addition to HTTP."""
    transformations: bool = False
    """Whether customers can write scripts, with sessions or with their own keys."""
    home_url: str | None = None
    """The page of the organization's product from which customers open the portal."""

    @property
    def logo_source(self) -> str | None:
        """The Content-Security-Policy source that allows the logo: `data:` or an origin."""
        if self.logo is None:
            return None
        return "data:" if self.logo.startswith("data:") else _origin(self.logo)


def session_actor(session_id: UUID) -> str:
    """Return a session's name in the audit log."""
    return ACTOR_PREFIX + session_id.hex


def new_portal_secret(prefix: str, entropy: bytes) -> Secret:
    return Secret(prefix + urlsafe_b64encode(entropy).rstrip(b"=").decode())


def check_user(text: str) -> str:
    """Return the name of a session's user, or raise `ValueError`."""
    if not text.strip() or not text.isprintable():
        raise ValueError("Use printable text, such as the user's ID")
    return text


def check_origin(text: str) -> str:
    """Return an origin in the form that browsers send, or raise `ValueError`."""
    target = parse_url(text)
    if isinstance(target, EgressRejection) or (origin := _origin(target.url)) is None or target.url != f"{origin}/":
        raise ValueError("Use an origin such as https://app.example.com, without a path, wildcard or IPv6 address")
    return origin


def check_color(text: str) -> str:
    """Return a color as `#rrggbb`, or raise `ValueError`."""
    if not _COLOR.fullmatch(text):
        raise ValueError("Use a hexadecimal color such as #4f46e5")
    return text if len(text) == len("#rrggbb") else "#" + "".join(2 * digit for digit in text[1:])


def check_logo(text: str) -> str:
    """Return the URL of a logo, or raise `ValueError`."""
    if image := _DATA_IMAGE.fullmatch(text):
        if len(b64decode(image["data"], validate=True)) > MAX_LOGO_BYTES:
            raise ValueError(f"The image can be at most {MAX_LOGO_BYTES:,} bytes")
        return text
    target = parse_url(text)
    if isinstance(target, EgressRejection) or target.scheme != "https" or _origin(target.url) is None:
        raise ValueError("Use an https:// URL, or a base64 data: URL of a PNG, JPEG, GIF, WebP or SVG image")
    return target.url


def check_home_url(text: str) -> str:
    """Return a normalized HTTPS URL, or raise `ValueError`. It may have a fragment, as single-page applications do."""
    if "{" in text:
        raise ValueError("Remove the placeholder. Every customer gets the same URL")
    address, mark, fragment = text.strip().partition("#")
    target = parse_url(address)
    if isinstance(target, EgressRejection) or target.scheme != "https" or not _FRAGMENT.fullmatch(fragment):
        raise ValueError("Use an HTTPS URL such as https://app.example.com/settings/webhooks")
    return target.url + mark + fragment


def _origin(normalized_url: str) -> str | None:
    """Return a URL's origin, or None if a Content-Security-Policy cannot name it."""
    found = _ORIGIN.match(normalized_url)
    return None if found is None else found[0]
