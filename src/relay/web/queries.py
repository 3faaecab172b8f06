"""What an url's query may hold.

Owns that rule, for every call and page. What a parameter means is theirs. Invariant: nothing that stands in a query is
passed over: a misspelt filter must not select all, and of two values none may win in silence.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from relay.web.problems import ErrorCode, refuse

_SHOWN_CHARACTERS = 40
_SHOWN_NAMES = 5
"""How much of a client's own words an answer repeats."""


def require_known(given: Iterable[str], known: Iterable[str], *, none: str) -> None:
    """Refuse the names of what is given where one is not known, or comes twice. `none` is said where none is known.

    Raises `Refused` (`bad_filter`).
    """
    names, counted = list(known), Counter(given)
    if unknown := set(counted) - set(names):
        shown = ", ".join(ascii(name[:_SHOWN_CHARACTERS]) for name in sorted(unknown)[:_SHOWN_NAMES])
        instead = f"known are {', '.join(names)}" if names else none
        raise refuse(ErrorCode.BAD_FILTER, f"unknown here: {shown}; {instead}")
    if twice := sorted(name for name, times in counted.items() if times > 1):
        raise refuse(ErrorCode.BAD_FILTER, f"given more than once: {', '.join(twice)}")
