"""An event's ordering key: the sender's name for a series of events that ordered endpoints receive one at a time.

The key is stored among the event's forwarded headers, so it is sent with each attempt and erased with the payload.
"""

import hashlib
import re

HEADER = "relay-ordering-key"

MAX_ORDERING_KEY_CHARACTERS = 255

# Printable ASCII with no space at either end, so that a key passes through an HTTP header unchanged.
_KEY = re.compile(r"[!-~](?:[ -~]*[!-~])?")


class InvalidOrderingKey(ValueError):
    """The text cannot be an ordering key."""


def check_ordering_key(text: str) -> str:
    """Return the key unchanged, or raise `InvalidOrderingKey`."""
    if len(text) > MAX_ORDERING_KEY_CHARACTERS or not _KEY.fullmatch(text):
        raise InvalidOrderingKey(
            f"An ordering key must be 1 to {MAX_ORDERING_KEY_CHARACTERS} printable ASCII characters, without leading "
            "or trailing spaces"
        )
    return text


def nearest_ordering_key(header: bytes) -> str | None:
    """Turn any header value into a key, or into None if it is blank. An invalid key is replaced by its SHA-256."""
    value = header.strip(b" \t")
    try:
        return check_ordering_key(value.decode("latin-1")) if value else None
    except InvalidOrderingKey:
        return hashlib.sha256(value).hexdigest()


def with_ordering_key(forwarded: tuple[tuple[str, str], ...], key: str | None) -> tuple[tuple[str, str], ...]:
    """Add the ordering key, if there is one, to an event's forwarded headers."""
    return forwarded if key is None else (*forwarded, (HEADER, key))
