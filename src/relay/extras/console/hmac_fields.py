"""Convert between the custom signature format (`hmac`) of a source or endpoint and its form fields."""

from collections.abc import Iterable, Mapping
from typing import Any

from relay.domain.vendors.option_fields import ENDPOINT_HMAC_FIELDS
from relay.extras.console.forms import Form

_NAMES = tuple(field.name for field in ENDPOINT_HMAC_FIELDS)
ENDPOINT_FIELDS = tuple(f"hmac_{name}" for name in _NAMES)


def form_values(hmac: Mapping[str, Any] | None) -> dict[str, str]:
    options = hmac or {}
    return {f"hmac_{name}": _escape(options.get(name) or "") for name in _NAMES}


def submitted(form: Form, names: Iterable[str]) -> dict[str, str]:
    """Return the submitted values of these options, without the empty ones."""
    options = {}
    for name in names:
        if text := form.raw(f"hmac_{name}"):
            options[name] = _unescape(text)
    return options


def edited_body(form: Form, stored: Mapping[str, Any] | None) -> dict[str, Any]:
    """Return an endpoint's `hmac` as a request field, if the user edited it. Clearing `header` sets it to None."""
    edited = []
    for field, stored_text in form_values(stored).items():
        if form.has(field) and form.raw(field) != stored_text:
            edited.append(field.removeprefix("hmac_"))
    if not edited:
        return {}
    if not stored:
        return {"hmac": submitted(form, edited)}
    unedited = {name: text for name, text in stored.items() if name not in edited}
    hmac = unedited | submitted(form, edited)
    return {"hmac": hmac if "header" in hmac else None}


def _escape(text: str) -> str:
    """Spell out line breaks, which some vendors sign and a text input would drop."""
    return text.replace("\r", r"\r").replace("\n", r"\n")


def _unescape(text: str) -> str:
    return text.replace(r"\r", "\r").replace(r"\n", "\n")
