"""Decide from the codes of an action's stakes what to ask its user. `relay.wording.stakes` words the stakes."""

from typing import Literal

Consent = Literal["erases", "warns"]
"""The stakes that need consent. A script must consent only to erasures, and a person to every warning."""

CANCELABLE = frozenset({"excluded", "excluded_dead", "other_source"})
"""The stakes of the events that an edit excludes. The user chooses whether to cancel those events."""

_ERASURES = frozenset({"erased", "expired", "destroyed"})  # What a shorter retention erases.


def needs_consent(consent: Consent | None, code: str, *, is_warning: bool) -> bool:
    return code in _ERASURES if consent == "erases" else consent == "warns" and is_warning
