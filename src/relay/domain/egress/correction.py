"""Guess the URL that a user meant when the one they gave cannot be parsed.

A guess is only ever shown to the user. Relay never sends to one.
"""

from __future__ import annotations

import re
from urllib.parse import unquote

_QUOTES = "<>\"'`\u2018\u2019\u201c\u201d "
# A lenient URL: it also matches "https:/example.com", "https//example.com" and "example.com/hook".
_PARTS = re.compile(
    r"(?:(?P<scheme>https?)(?::/*|//)|//)?(?:[^/?#]*@)?(?P<host>\[[^\]]*\]|[^/?#:]*)(?::0*(?P<port>[0-9]*))?"
    r"(?P<path>/[^?#]*)?(?P<query>\?[^#]*)?(?:#.*)?",
    re.IGNORECASE,
)


def guess_url(text: str) -> str | None:
    """Repair common mistakes, or return None if the text does not resemble an HTTP URL. The result may be invalid."""
    visible = "".join(filter(str.isprintable, text)).strip(_QUOTES)
    before_query, mark, query = visible.partition("?")
    parts = _PARTS.fullmatch(before_query.replace("\\", "/") + mark + query)
    if parts is None or (parts["scheme"] is None and "." not in parts["host"]):
        return None
    host = parts["host"].replace(" ", "").strip(".")
    port = f":{parts['port']}" if parts["port"] else ""
    path = _remove_dot_segments(parts["path"] or "/")
    return f"{parts['scheme'] or 'https'}://{host}{port}{path}{parts['query'] or ''}"


def _remove_dot_segments(path: str) -> str:
    kept: list[str] = []
    for segment in path.split("/")[1:]:
        if unquote(segment) == "..":
            del kept[-1:]  # Unlike `pop`, this does nothing at the root.
        elif unquote(segment) != ".":
            kept.append(segment)
    return "/" + "/".join(kept)
