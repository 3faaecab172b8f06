"""An event's channels: the sender's labels, such as a payload version, to which endpoints can subscribe."""

import re
from collections.abc import Iterable

HEADER = "relay-channels"

MAX_EVENT_CHANNELS = 5

CHANNEL_PATTERN = r"^[A-Za-z0-9_.:-]{1,256}$"

_CHANNEL = re.compile(CHANNEL_PATTERN)


class InvalidChannels(ValueError):
    """The value cannot be an event's channels."""


def check_channels(names: Iterable[str]) -> tuple[str, ...]:
    """Return the distinct channels in their given order, or raise `InvalidChannels`."""
    distinct = tuple(dict.fromkeys(names))
    if len(distinct) > MAX_EVENT_CHANNELS:
        raise InvalidChannels(f"An event can have at most {MAX_EVENT_CHANNELS} channels")
    if not all(map(_CHANNEL.fullmatch, distinct)):
        raise InvalidChannels("A channel must be 1 to 256 characters from A-Z a-z 0-9 _ - : and dots")
    return distinct


def split_channels(header: bytes) -> list[str]:
    """Split a header at its commas.

    Empty names stay, so that `check_channels` rejects them. One may come from an unset variable in the sender's code.
    """
    return [name.strip(" \t") for name in header.decode("latin-1").split(",")]
