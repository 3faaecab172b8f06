"""Convert an endpoint's filter, channels, success statuses, metadata, TLS and OAuth2 to and from form values."""

import json
from collections.abc import Mapping
from typing import Any

import msgspec

from relay.domain.delivery.oauth2 import PUBLIC_PARAMS
from relay.domain.egress.masking import MASK
from relay.extras.console.forms import Form

_TLS = ("ca", "client_certificate", "client_key")
_OAUTH2 = ("token_url", "client_id", "client_secret", "scopes", "params")
_GROUPS = {
    "filter": ("filter",),
    "channels": ("channels",),
    "wildcard_sources": ("wildcard_sources",),
    "success_statuses": ("success_statuses",),
    "metadata": ("metadata",),
    "tls": _TLS,
    "oauth2": _OAUTH2,
}
"""The form fields that make up each field of the request body."""

FIELDS = tuple(name for names in _GROUPS.values() for name in names)

_BAD_PAIRS = "Write each line as name=value."
_STATUS_DIGITS = 3


def form_values(endpoint: Mapping[str, Any]) -> dict[str, str]:
    tls, oauth2 = endpoint["tls"] or {}, endpoint["oauth2"] or {}
    return {
        "filter": filter_text(endpoint["filter"]),
        "channels": ", ".join(endpoint["channels"]),
        "wildcard_sources": ", ".join(endpoint["wildcard_sources"]),
        "success_statuses": ", ".join(map(str, endpoint["success_statuses"])),
        "metadata": _pairs_text(endpoint["metadata"]),
        **{name: tls.get(name) or "" for name in _TLS},
        **{name: oauth2.get(name, "") for name in _OAUTH2},
        "scopes": " ".join(oauth2.get("scopes", ())),
        "params": _pairs_text(oauth2.get("params", {})),
    }


def cleared_secrets(form: Form) -> dict[str, str]:
    """Return replacements for the submitted values that hold a secret, so that the form does not display it again.

    A secret becomes empty, but the mask of a stored one stays. In `params`, only the secret values are removed.
    """
    params, _ = _read_pairs(form, "params", {})
    for name, value in params.items():
        if name not in PUBLIC_PARAMS and value != MASK:
            params[name] = ""
    cleared = {"params": _pairs_text(params)}
    for name in ("client_key", "client_secret"):
        if form.text(name) != MASK:
            cleared[name] = ""
    for name in _TLS:
        if "PRIVATE KEY" in form.text(name):
            cleared[name] = ""
    return cleared


def edited_body(
    form: Form, before: Mapping[str, str], endpoint: Mapping[str, Any]
) -> tuple[dict[str, Any], dict[str, str]]:
    """Return a request body with only the fields that the user edited, and any errors by form field.

    `before` has the form's values before the edit. `endpoint` is the stored endpoint.
    """
    oauth2 = form.filled(*_OAUTH2)
    pattern, errors = read_filter(form)
    metadata, is_metadata_valid = _read_pairs(form, "metadata", endpoint.get("metadata", {}))
    params, are_params_valid = _read_pairs(form, "params", (endpoint.get("oauth2") or {}).get("params", {}))
    values = {
        "filter": pattern,
        "channels": form.text("channels").replace(",", " ").split(),
        "wildcard_sources": form.text("wildcard_sources").replace(",", " ").split(),
        "success_statuses": [_status(word) for word in form.text("success_statuses").replace(",", " ").split()],
        "metadata": metadata,
        "tls": form.filled(*_TLS) or None,
        "oauth2": {**oauth2, "scopes": form.text("scopes").split(), "params": params} if oauth2 else None,
    }
    body = {}
    for field, names in _GROUPS.items():
        if any(_is_edited(form, name, before) for name in names):
            body[field] = values[field]
    if "metadata" in body and not is_metadata_valid:
        errors["metadata"] = _BAD_PAIRS
    if "oauth2" in body and not are_params_valid:
        errors["params"] = _BAD_PAIRS
    return body, errors


def _is_edited(form: Form, name: str, before: Mapping[str, str]) -> bool:
    # Browsers submit line breaks as CRLF, so compare lines.
    return _split_lines(form.text(name)) != _split_lines(before.get(name, "").strip())


def _read_pairs(form: Form, field: str, stored: Mapping[str, str]) -> tuple[dict[str, str], bool]:
    """Parse a text area's `name=value` lines. Return the pairs, and whether every nonblank line has that form.

    A `stored` pair that the user did not edit is copied instead of parsed. Parsing would damage a pair that has line
    breaks, outer spaces, or `=` in its name.
    """
    text = _as_whole_lines(form.raw(field))
    pairs = {}
    for name, value in stored.items():
        stored_lines = _as_whole_lines(f"{name}={value}")
        if stored_lines in text:
            pairs[name] = value
            text = text.replace(stored_lines, "\n", 1)
    is_valid = True
    for line in text.split("\n"):
        if line.strip():
            name, equals, value = line.partition("=")
            pairs[name.strip()] = value.strip()
            if not equals:
                is_valid = False
    return pairs, is_valid


def _as_whole_lines(text: str) -> str:
    """Put a line feed before and after every line, so that a substring search matches only whole lines."""
    return "\n" + "\n".join(_split_lines(text)) + "\n"


def _pairs_text(pairs: Mapping[str, str]) -> str:
    return "\n".join(f"{name}={value}" for name, value in pairs.items())


def filter_text(pattern: Mapping[str, object] | None) -> str:
    return json.dumps(pattern, ensure_ascii=False, indent=2) if pattern else ""


def read_filter(form: Form) -> tuple[object, dict[str, str]]:
    """Return the JSON value of the `filter` field, or None if it is empty, and any errors by field."""
    try:
        return msgspec.json.decode(form.text("filter") or "null"), {}
    except (msgspec.DecodeError, RecursionError) as error:
        return None, {"filter": f"Enter a JSON object. {error}."}


def _status(word: str) -> int | str:
    """Parse a status code. Other text is returned unchanged, so that validation reports it."""
    return int(word) if word.isdecimal() and len(word) <= _STATUS_DIGITS else word


def _split_lines(text: str) -> list[str]:
    """Split a text area's value. `str.splitlines` would also split at characters that a value may contain."""
    return text.replace("\r\n", "\n").replace("\r", "\n").split("\n")
