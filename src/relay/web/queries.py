"""Reject unknown and repeated query parameters.

Otherwise a misspelled filter would select everything, and one of two values would be silently ignored.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from relay.web.problems import ErrorCode, refuse

_SHOWN_CHARACTERS = 40
_SHOWN_NAMES = 5
"""Limits on the client input that an error message repeats."""


def require_known(given: Iterable[str], known: Iterable[str], *, none: str) -> None:
    """Raise `Refused` (`bad_filter`) if a name is not allowed or is repeated.

    `no_parameters_hint` is the sentence to show if `allowed` is empty.
    """
    names, counted = list(known), Counter(given)
    if unknown := set(counted) - set(names):
        shown = ", ".join(ascii(name[:_SHOWN_CHARACTERS]) for name in sorted(unknown)[:_SHOWN_NAMES])
        instead = f"Allowed: {', '.join(names)}." if names else none
        raise refuse(ErrorCode.BAD_FILTER, f"Unknown parameter {shown}. {instead}")
    if twice := sorted(name for name, times in counted.items() if times > 1):
        raise refuse(ErrorCode.BAD_FILTER, f"Repeated parameter: {', '.join(twice)}. Pass each parameter only once.")
