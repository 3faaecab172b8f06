"""Reject unknown and repeated query parameters.

Otherwise a misplaced `dry_run` would run the action, a misspelled filter would select everything, and one of two values
would be silently ignored.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from difflib import get_close_matches
from types import MappingProxyType

from relay.web.errors import ErrorCode, reject

_MAX_ECHOED_LENGTH = 40
_MAX_ECHOED_NAMES = 5
"""Maximum number of parameter names from the request to quote in an error message."""

_NOWHERE: Mapping[str, str] = MappingProxyType({})

TENANT_HEADER = dict.fromkeys(("tenant", "customer"), "the Relay-Tenant header")
KEY_HEADER = {"idempotency_key": "the Idempotency-Key header"}


def check_query_names(given: Iterable[str], allowed: Iterable[str], elsewhere: Mapping[str, str] = _NOWHERE) -> None:
    """Raise `ProblemError` (`bad_filter`) if a name is not allowed or is repeated.

    `elsewhere` has the names of options that belong in another part of the request, each with its place.
    """
    names, counts = list(allowed), Counter(given)
    if unknown := sorted(set(counts) - set(names)):
        shown = [name[:_MAX_ECHOED_LENGTH] for name in unknown[:_MAX_ECHOED_NAMES]]
        echoed = ", ".join(map(ascii, shown))
        suggestion = _suggest(shown, names, elsewhere)
        choices = f"Allowed: {', '.join(names)}." if names else "No query parameters are allowed here."
        raise reject(ErrorCode.BAD_FILTER, f"Unknown parameter {echoed}. {suggestion}{choices}")
    if repeated := sorted(name for name, count in counts.items() if count > 1):
        raise reject(ErrorCode.BAD_FILTER, f"Repeated parameter: {', '.join(repeated)}. Pass each parameter only once.")


def _suggest(unknown: list[str], allowed: list[str], elsewhere: Mapping[str, str]) -> str:
    """Return a sentence with the right spelling or place of the first name that resembles an option, if any does."""
    for name in unknown:
        similar = get_close_matches(name.lower(), [*allowed, *elsewhere], n=1, cutoff=0.75)
        if not similar:
            continue
        meant = similar[0]
        return f"Did you mean '{meant}'? " if meant in allowed else f"Use {elsewhere[meant]} instead. "
    return ""
