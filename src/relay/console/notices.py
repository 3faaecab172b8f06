"""What a page says of what was just done.

Owns the sentences. Invariant: what stands in a url chooses one of them, and is never shown itself.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

SAID = "said"
"""The parameter of every page's url that says what was done."""

NOTICES: Mapping[str, str] = {
    "signed_in": "You are signed in.",
    "signed_out": "You are signed out.",
    "session_over": "Your session is over. Sign in again.",
    "moved": "You look at that tenant now.",
    "endpoint_changed": "The endpoint is changed: it counts from the next attempt on.",
    "endpoint_paused": "The endpoint is paused: its deliveries are held until it is resumed.",
    "endpoint_still_disabled": "Its own answer has disabled the endpoint: it stays so, and is held already.",
    "endpoint_resumed": "The endpoint is resumed: what was held goes out.",
    "endpoint_token_changed": "The new token counts from the next message on.",
    "endpoint_removed": "The endpoint is removed. What it was still owed becomes dead letters, endpoint_removed.",
    "key_revoked": "The key is revoked: its next request is refused.",
    "source_made": "The source is made: its certificate proves it from now on.",
    "source_removed": "The source is removed, with the keys that proved it: its next request is refused.",
    "source_changed": "The source is changed: its next request is judged by that.",
    "tenant_made": "The tenant is made. Keys for it are made under Keys, while you look at it.",
    "tenant_changed": "The tenant is changed.",
    "tenant_removed": "The tenant is removed. Its events stay as long as any.",
    "schema_put": "The schema is in the catalogue: events of its type are checked from now on.",
    "redriven": "The event is due again: it goes out as soon as its lanes are open.",
    "nothing_redriven": "Nothing was left to send again.",
    "discarded": "The dead letters are given up: they are not sent any more.",
    "nothing_discarded": "Nothing was given up: what the page had named was re-driven, acked or given up meanwhile.",
    "acked": "The delivery is acked.",
}
"""Every sentence, by its code."""


def notice(code: str | None) -> str | None:
    """The sentence of a code, None for anything else."""
    return NOTICES.get(code or "")


def saying(path: str, code: str) -> str:
    """The url of a page that says this."""
    assert code in NOTICES, code
    joint = "&" if "?" in path else "?"
    return f"{path}{joint}{urlencode({SAID: code})}"
