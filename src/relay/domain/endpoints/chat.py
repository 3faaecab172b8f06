"""URLs and tokens of chat endpoints.

A chat URL identifies only the chat, as in `telegram://-1001234567890` or `discord://4711`. The token is the endpoint's
secret, and the platform's base URL is a setting. A platform's own URL contains the token, so it is rejected.

The chat ID and the token are inserted into a request path, so only forms that need no escaping are accepted.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from hashlib import sha256
from urllib.parse import unquote

from relay.domain.auth.secret import Secret
from relay.domain.egress.rejection import Refusal, RefusalReason
from relay.domain.egress.url import Target, read_target
from relay.domain.endpoints.config import Transport
from relay.domain.endpoints.signing import InvalidSecret

CHAT_TRANSPORTS = frozenset({Transport.TELEGRAM, Transport.DISCORD})

LONGEST_TOKEN = 256

_SCHEME = re.compile(r"([A-Za-z][A-Za-z0-9+.-]*)://")
_NUMBER = re.compile(r"-?[1-9][0-9]{0,19}")
_CHANNEL = re.compile(r"@[A-Za-z][A-Za-z0-9_]{3,31}")
_HIGHEST_CHAT = 2**63 - 1
_HIGHEST_SNOWFLAKE = 2**64 - 1

_HOW_TO_WRITE = {
    Transport.TELEGRAM: "use telegram:// followed by the chat ID or a channel's @name, such as telegram://-1001234567890",
    Transport.DISCORD: "use discord:// followed by the webhook ID, such as discord://1234567890123456789",
}


@dataclass(frozen=True, slots=True)
class Chat:
    """The destination of a chat endpoint. `chat_id` is a chat ID, a webhook ID or a channel's @name."""

    transport: Transport
    place: str

    @property
    def url(self) -> str:
        """The normalized URL that is stored and displayed."""
        return f"{self.transport}://{self.place}"


@dataclass(frozen=True, slots=True)
class _TokenForm:
    """A platform's token format. `secret_part` is the regex group that must stay secret."""

    pattern: re.Pattern[str]
    secret_part: int
    sentence: str


_PUBLIC_BASES = {
    Transport.TELEGRAM: ("https://api.telegram.org",),
    Transport.DISCORD: ("https://discord.com/api", "https://discordapp.com/api"),
}
"""The platforms' public base URLs. Subdomains such as `ptb.discord.com` also match."""

_WITH_A_TOKEN = {
    Transport.TELEGRAM: re.compile(r"/+(?:file/+)?bot(?P<place>)[^/]+"),
    Transport.DISCORD: re.compile(r"/+(?:v[0-9]+/+)?webhooks/+(?P<place>[^/]+)/+[^/]+", re.IGNORECASE),
}
"""Patterns for the path after the base URL when it contains a token."""

_HOW_TO_GIVE = {
    Transport.TELEGRAM: (
        "this Telegram URL would expose the bot token: use telegram:// followed by the chat ID or a channel's "
        "@name, and pass the token as `secret` (--secret-file)"
    ),
    Transport.DISCORD: "this Discord URL exposes the token: use {}, and pass the token as `secret` (--secret-file)",
}


_TOKENS = {
    Transport.TELEGRAM: _TokenForm(
        re.compile(r"[0-9]+:([A-Za-z0-9_-]+)"),
        1,
        (
            "the secret of a Telegram endpoint must be the bot token from BotFather: digits, a colon, then "
            "letters, digits, _ and -"
        ),
    ),
    Transport.DISCORD: _TokenForm(
        re.compile(r"[A-Za-z0-9_-]+"),
        0,
        (
            "the secret of a Discord endpoint must be the webhook token, which is the last part of its URL: "
            "letters, digits, _ and -"
        ),
    ),
}


def transport_of(url: str) -> Transport:
    """Return the chat transport for a URL's scheme, or `http` for any other scheme."""
    scheme = _SCHEME.match(url)
    name = scheme[1].lower() if scheme else ""
    return Transport(name) if name in CHAT_TRANSPORTS else Transport.HTTP


def read_chat(transport: Transport, url: str) -> Chat | Refusal:
    """Parse a chat endpoint's URL. Never raises."""
    scheme = _SCHEME.match(url)
    if scheme is None or scheme[1].lower() != transport:
        return Refusal(RefusalReason.SCHEME, _HOW_TO_WRITE[transport])
    place = url[scheme.end() :]
    if not (_is_chat(place) if transport is Transport.TELEGRAM else _is_snowflake(place)):
        return Refusal(RefusalReason.HOST, _HOW_TO_WRITE[transport])
    return Chat(transport, place)


def refuse_token_in_url(target: Target, bases: Mapping[Transport, str]) -> Refusal | None:
    """Reject an HTTP URL that contains a chat platform's token, without quoting the token.

    `bases` holds the platform base URLs configured for this installation.
    """
    path = unquote(target.path.partition("?")[0])
    for transport, pattern in _WITH_A_TOKEN.items():
        for base_path in _base_paths(target, (*_PUBLIC_BASES[transport], bases[transport])):
            if path.startswith(base_path) and (found := pattern.match(path, len(base_path))):
                chat = f"discord://{found['place']}" if _is_snowflake(found["place"]) else "discord://ID"
                return Refusal(RefusalReason.CREDENTIAL, _HOW_TO_GIVE[transport].format(chat))
    return None


def _base_paths(target: Target, bases: tuple[str, ...]) -> Iterator[str]:
    """Yield the paths of the base URLs that match the target's host."""
    for base in map(read_target, bases):
        if isinstance(base, Target) and (target.host == base.host or target.host.endswith(f".{base.host}")):
            yield base.path.rstrip("/")


def _is_chat(place: str) -> bool:
    if _CHANNEL.fullmatch(place):
        return True
    return _NUMBER.fullmatch(place) is not None and -_HIGHEST_CHAT - 1 <= int(place) <= _HIGHEST_CHAT


def _is_snowflake(place: str) -> bool:
    return _NUMBER.fullmatch(place) is not None and 0 < int(place) <= _HIGHEST_SNOWFLAKE


def check_token(transport: Transport, text: str) -> Secret:
    """Validate a chat token, or raise `InvalidSecret` without quoting it."""
    form = _TOKENS[transport]
    if len(text) > LONGEST_TOKEN or not form.pattern.fullmatch(text):
        raise InvalidSecret(f"{form.sentence}; at most {LONGEST_TOKEN} characters")
    return Secret(text)


def secret_part(transport: Transport, token: Secret) -> str:
    """Return the secret part of a token, without a Telegram bot's public ID."""
    form = _TOKENS[transport]
    found = form.pattern.fullmatch(token.expose())
    return token.expose() if found is None else found[form.secret_part]


def credential_of(transport: Transport, secret: Secret) -> bytes | None:
    """Return a one-way hash of a chat token, or None for HTTP endpoints.

    Endpoints with the same hash share a token, so a 429 for one of them applies to all.
    """
    if transport not in CHAT_TRANSPORTS:
        return None
    return sha256(f"{transport}:{secret.expose()}".encode()).digest()
