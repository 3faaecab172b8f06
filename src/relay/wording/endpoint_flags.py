"""Write endpoint options as arguments of `relay endpoints update`."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from relay.domain.endpoints.config import OPTIONS
from relay.domain.endpoints.options import format_value
from relay.domain.endpoints.selection import is_unset

_FLAGS = {"retry": "--retry", "hmac": "--hmac", "success_statuses": "--success-statuses", "channels": "--channels"} | {
    each.name: each.flag for each in OPTIONS
}


def bulk_command(organization: str, conditions: Mapping[str, Any], values: Mapping[str, Any]) -> str:
    """Return the command that gives these values to the customers' endpoints that meet the conditions."""
    where = (word for name, value in conditions.items() for word in ("--where", f"{name}={_text(value)}"))
    return shell_line(["relay", "endpoints", "update", "--all", *where, *flags_for(values), "--tenant", organization])


def flags_for(values: Mapping[str, Any]) -> Iterator[str]:
    """Yield the arguments that set options to exactly these values. Each option must be able to have a default."""
    for name, value in values.items():
        if is_unset(value):
            yield from ("--reset", _FLAGS[name].removeprefix("--"))
        elif name == "hmac":
            yield from ("--reset", "hmac", *(f"--hmac-{part.replace('_', '-')}={each}" for part, each in value.items()))
        elif name == "retry":
            for part, each in value.items():
                yield from ("--preset", each) if part == "preset" else ("--retry", f"{part}={_text(each)}")
        elif name == "channels":
            yield from (word for each in value for word in ("--channel", each))
        elif name == "success_statuses":
            yield from (f"--success-status={each}" for each in value)
        else:
            yield from (_FLAGS[name], _text(value))


def shell_line(words: Iterable[str]) -> str:
    """Quote words for a shell. A line break, as in a signed text, uses `$'...'` so that it survives being printed."""
    return " ".join(shlex.quote(each) if each.isprintable() else f"$'{_escaped(each)}'" for each in words)


def _escaped(word: str) -> str:
    return word.encode().decode("latin-1").encode("unicode_escape").decode().replace("'", "\\'")


def _text(value: object) -> str:
    if is_unset(value):
        return ""
    return json.dumps(value, separators=(",", ":")) if isinstance(value, dict | list) else format_value(value)
