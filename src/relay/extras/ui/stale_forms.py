"""Stop a form from undoing a change that its user did not see.

A form that edits something has the hidden field `shown`, with a digest of each value that was stored when it opened.
If one of those values has changed, the form is stale. Nothing is saved, and the form comes back with the new values and
the user's other edits. A form without the field is saved as it is.

A masked secret looks the same after a change. So a form with secrets also has a revision, in the hidden field `seen`.
"""

import hashlib
from collections.abc import Mapping
from typing import NamedTuple

SHOWN, SEEN = "shown", "seen"

STALE_FORM = "Nothing was saved, because this changed after you opened the page. Check it, then try again."
_CHANGED_FIELD = "Someone changed this. It now shows the saved value."


class Stale(NamedTuple):
    """The values that replace a stale form's own, and the errors to show with them. Both are keyed by field name."""

    values: dict[str, str]
    errors: dict[str, str]


def with_shown(stored: Mapping[str, str]) -> dict[str, str]:
    """Return the values with which a form opens: the stored ones, and `shown`."""
    return {**stored, SHOWN: " ".join(_digest(name, text) for name, text in stored.items())}


def was_shown(form: Mapping[str, str], name: str, text: str) -> bool:
    """Return whether the form opened with this text in the field."""
    return _digest(name, text) in form.get(SHOWN, "").split()


def find_stale(form: Mapping[str, str], stored: Mapping[str, str], revision: str | None = None) -> Stale | None:
    """Compare a submitted form with the values that are stored now. Return None if it can be saved."""
    has_old_revision = revision is not None and form.get(SEEN) != revision
    if not form.get(SHOWN) and not has_old_revision:
        return None
    changed = {name: stored[name] for name in edited_fields(form, stored) if not was_shown(form, name, stored[name])}
    if not changed and not has_old_revision:
        return None
    hidden = {SHOWN: with_shown(stored)[SHOWN]}
    if revision is not None:
        hidden[SEEN] = revision
    return Stale(changed | hidden, {"": STALE_FORM} | dict.fromkeys(changed, _CHANGED_FIELD))


def edited_fields(form: Mapping[str, str], stored: Mapping[str, str]) -> list[str]:
    """Return the fields that a save would change. Save only these, so that a simultaneous change to another stays."""
    return [name for name, text in stored.items() if form.get(name, "").replace("\r\n", "\n") != text]


def _digest(name: str, text: str) -> str:
    """Start with the field's name, from which forms.js learns which entries it must not put back."""
    return f"{name}:{hashlib.blake2s(text.encode(), digest_size=8).hexdigest()}"
