"""Convert an endpoint's credentials to and from form values.

Each transport, such as a queue, declares its credentials. A credential is an object with several fields, and each field
has an input named after both. The input `login_username` holds the field `username` of `login`.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import DEFAULT_TRANSPORT
from relay.domain.endpoints.options import format_value
from relay.transports.credentials import Credential, CredentialField
from relay.transports.registry import CREDENTIALS, DRIVERS

FIELDS = {
    f"{name}_{field.name}": (name, field) for name, credential in CREDENTIALS.items() for field in credential.fields
}
"""The credential and field behind each input."""

# The `user:password@` part of a URL. A pasted password can contain any character, including `/` and `@`.
_USERINFO = re.compile(r"^([^/]*//).+@", re.DOTALL)
_MASKED_USERINFO = rf"\1{MASK}@"


class Section(NamedTuple):
    """A credential's part of a form. `transports` holds the labels of those that use it."""

    credential: Credential[Any]
    transports: list[str]
    inputs: dict[str, CredentialField]

    def menu(self, key: str) -> list[tuple[str, str]]:
        field = self.inputs[key]
        if field.value_type is bool:
            return [("", "No"), ("true", "Yes")]
        return [("", "Default"), *((choice, choice) for choice in field.choices)]


def sections(transports: Collection[str], *, is_operator: bool) -> Iterator[Section]:
    drivers = [DRIVERS[transport] for transport in transports]
    for name, credential in CREDENTIALS.items():
        labels = [driver.label for driver in drivers if credential in driver.credentials]
        if not labels:
            continue
        inputs = _inputs(name)
        if not is_operator:
            inputs = {key: field for key, field in inputs.items() if not field.is_operator_only}
        yield Section(credential, labels, inputs)


def form_values(endpoint: Mapping[str, Any]) -> dict[str, str]:
    return {key: format_value((endpoint[name] or {}).get(field.name)) for key, (name, field) in FIELDS.items()}


def facts(endpoint: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return the label and masked value of each field that is set."""
    return [(FIELDS[key][1].label, value) for key, value in form_values(endpoint).items() if value]


def cleared_secrets(form: Mapping[str, str]) -> dict[str, str]:
    """Return a replacement for each submitted value that may hold a secret, so that it is not displayed again."""
    cleared = {}
    for key, (_, field) in FIELDS.items():
        if field.is_secret and form.get(key, MASK) != MASK:
            cleared[key] = ""
        elif field.is_url and key in form:
            server, has_query, _ = _USERINFO.sub(_MASKED_USERINFO, form[key]).partition("?")
            cleared[key] = f"{server}?{MASK}" if has_query else server
    return cleared


def mask_login(url: str) -> str:
    """Mask the username and password in a submitted connection string. An HTTP URL is returned unchanged."""
    return url if DRIVERS[DEFAULT_TRANSPORT].has_scheme(url) else _USERINFO.sub(_MASKED_USERINFO, url)


def edited_body(form: Mapping[str, str], before: Mapping[str, str]) -> dict[str, Any]:
    """Return the credentials whose inputs differ from `before`, with None for one that was emptied.

    A new URL counts as an edit of every submitted credential, because a customer must then send them again.
    """
    edited = {key for key in form if form[key] != before.get(key, "")}
    body = {}
    for name in CREDENTIALS:
        submitted = _inputs(name).keys() & form.keys()
        if submitted and ("url" in edited or submitted & edited):
            body[name] = _read_credential(name, form, before) or None
    return body


def _read_credential(name: str, form: Mapping[str, str], before: Mapping[str, str]) -> dict[str, object]:
    """Return a credential's fields, without the empty ones."""
    credential = {}
    for key, field in _inputs(name).items():
        # Keep a server that the form hides, so that a new key cannot silently move the endpoint.
        fallback = before.get(key, "") if field.is_url else ""
        if text := form.get(key, fallback):
            credential[field.name] = _parse(field, text)
    return credential


def refused_input(detail: str) -> str | None:
    """Return the input that a `url_refused` error is about, or None if it is not about a credential.

    That error has no JSON Pointer. Its detail starts with `credential.field: ` instead.
    """
    key = detail.partition(": ")[0].replace(".", "_")
    return key if key in FIELDS else None


def _inputs(credential: str) -> dict[str, CredentialField]:
    return {key: field for key, (name, field) in FIELDS.items() if name == credential}


def _parse(field: CredentialField, text: str) -> object:
    return text == "true" if field.value_type is bool else text
