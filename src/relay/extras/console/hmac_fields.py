"""Convert between the `hmac` of a source or endpoint and its form fields."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from relay.domain.vendors.option_fields import ENDPOINT_HMAC_FIELDS
from relay.extras.console.requests import Form

_NAMES = tuple(each.name for each in ENDPOINT_HMAC_FIELDS)
ENDPOINT_FIELDS = tuple(f"hmac_{name}" for name in _NAMES)


def form_values(hmac: Mapping[str, Any] | None) -> dict[str, str]:
    return {f"hmac_{name}": _escape((hmac or {}).get(name) or "") for name in _NAMES}


def submitted(form: Form, names: Iterable[str]) -> dict[str, str]:
    return {name: _unescape(text) for name in names if (text := form.raw(f"hmac_{name}"))}


def edited_body(form: Form, stored: Mapping[str, Any] | None) -> dict[str, Any]:
    """Return an endpoint's `hmac` as a request field, if the user edited it. Clearing its header removes it."""
    shown = form_values(stored)
    edited = [each.removeprefix("hmac_") for each in shown if form.has(each) and form.raw(each) != shown[each]]
    if not edited:
        return {}
    hmac = {name: text for name, text in (stored or {}).items() if name not in edited} | submitted(form, edited)
    return {"hmac": None if stored and "header" not in hmac else hmac}


def _escape(text: str) -> str:
    """Spell out line breaks, which some vendors sign and a text input would drop."""
    return text.replace("\r", r"\r").replace("\n", r"\n")


def _unescape(text: str) -> str:
    return text.replace(r"\r", "\r").replace(r"\n", "\n")
