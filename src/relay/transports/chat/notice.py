"""Read a notice for display in a chat, and shorten it to a platform's limit.

A notice's text is plain, and its indented lines are commands. Shortening keeps the link, and never cuts a command.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import groupby
from textwrap import dedent
from typing import NamedTuple

import msgspec

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.events.operational import is_notice
from relay.transports.chat.text import ELLIPSIS, LengthUnit, show_controls, truncate

_MAX_PAYLOAD_BYTES = 32 * 1024
_MAX_PARTS = 32
_MIN_PROSE_LENGTH = 80
_URL = re.compile(r"https?://[^\s<>\x00-\x1f]{1,1000}")


class Part(NamedTuple):
    """Consecutive lines of prose, or of commands without their indentation."""

    text: str
    is_code: bool = False


_OMITTED = Part(ELLIPSIS)


@dataclass(frozen=True, slots=True)
class ChatNotice:
    """A notice's text, in at least one part, and its link."""

    parts: tuple[Part, ...]
    url: str | None

    @property
    def plain_text(self) -> str:
        return "\n\n".join(filter(None, [*(part.text for part in self.parts), self.url]))

    def shortened_until(self, fits: Callable[[ChatNotice], bool]) -> ChatNotice:
        """Return a notice that `fits`. Shorten the longest prose first, and then omit parts from the end."""
        notice = self
        while notice.parts != (_OMITTED,) and not fits(notice):
            parts = list(notice.parts)
            prose_lengths = [0 if part.is_code else len(part.text) for part in parts]
            max_length, index = max((length, position) for position, length in enumerate(prose_lengths))
            if max_length > _MIN_PROSE_LENGTH:
                parts[index] = Part(truncate(parts[index].text, max_length * 9 // 10, LengthUnit.CODE_POINTS))
            else:
                # Replace the last remaining part with the ellipsis, and keep only one ellipsis.
                if parts[-1] == _OMITTED:
                    parts.pop()
                parts[-1] = _OMITTED
            notice = replace(notice, parts=tuple(parts))
        return notice


class _Payload(msgspec.Struct, forbid_unknown_fields=True):
    kind: str
    text: str
    url: str | None = None


def read_notice(claimed: ClaimedDelivery) -> ChatNotice | None:
    """Parse a delivery's notice. Return None for any other event, or if a script has turned it into other data."""
    if not is_notice(claimed.type, claimed.source) or len(claimed.payload) > _MAX_PAYLOAD_BYTES:
        return None
    try:
        payload = msgspec.json.decode(claimed.payload, type=_Payload)
    except msgspec.DecodeError:
        return None
    parts = []
    all_lines = show_controls(payload.text).split("\n")
    for is_code, lines in groupby(all_lines, lambda line: line.startswith((" ", "\t"))):
        if text := dedent("\n".join(lines)).strip("\n"):
            parts.append(Part(text, is_code))
    if len(parts) > _MAX_PARTS:
        parts = [*parts[:_MAX_PARTS], _OMITTED]
    has_valid_link = payload.url is None or _URL.fullmatch(payload.url)
    return ChatNotice(tuple(parts), payload.url) if parts and has_valid_link else None
