"""Reject a request with a `Relay-` header that its route would ignore, so that a typo cannot drop an option."""

import re
from collections.abc import Collection
from difflib import get_close_matches

from relay.web.errors import ErrorCode, reject

PREFIXES = (b"relay-", b"relay_", b"x-relay-tenant")

_DELIVERY_ID = b"relay-delivery-id"
_MAX_NAME_LENGTH = 64
_UNPRINTABLE = re.compile(rb"[^!-~]")
# The headers that a sender may have meant, by names that do not resemble them.
_SYNONYMS = {
    b"customer": b"relay-tenant",
    b"event-id": b"idempotency-key",
    b"idempotency-key": b"idempotency-key",
    b"type": b"relay-event-type",
}


def check_header_names(names: Collection[bytes], supported: Collection[bytes]) -> None:
    """Raise `ProblemError` (`malformed`) for a `Relay-` header that is not `supported`. All names are lowercase.

    Another Relay's delivery passes with any headers, because that Relay may be newer.
    """
    if b"relay" not in b"".join(names):  # This search costs less than testing each name.
        return
    unknown = next((name for name in names if name.startswith(PREFIXES) and name not in supported), None)
    if unknown is None or _DELIVERY_ID in names:
        return
    unknown = _UNPRINTABLE.sub(b"?", unknown[:_MAX_NAME_LENGTH])
    meant = _likely_spelling(unknown, supported)
    remedy = "Remove it." if meant is None else f"Did you mean {meant.title().decode()}?"
    raise reject(ErrorCode.MALFORMED, f"This route does not support the header {unknown.title().decode()}. {remedy}")


def _likely_spelling(unknown: bytes, supported: Collection[bytes]) -> bytes | None:
    """Compare names without their common prefix, which would make them all look alike."""
    word = unknown.replace(b"_", b"-").removeprefix(b"x-").removeprefix(b"relay-")
    by_word = {name.removeprefix(b"relay-"): name for name in supported if name.startswith(b"relay-")}
    by_word |= {synonym: name for synonym, name in _SYNONYMS.items() if name in supported}
    similar = get_close_matches(word, by_word, n=1, cutoff=0.7)
    return by_word[similar[0]] if similar else None
