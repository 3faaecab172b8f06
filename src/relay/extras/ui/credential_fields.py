"""Convert the credentials that transports declare to and from form values, such as `login_username`."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import DEFAULT_TRANSPORT
from relay.domain.endpoints.options import format_value
from relay.transports.credentials import Credential, CredentialField
from relay.transports.registry import CREDENTIALS, DRIVERS

FIELDS = {f"{name}_{field.name}": (name, field) for name, each in CREDENTIALS.items() for field in each.fields}
"""The credential and field behind each input."""

# A pasted password can contain any character, including `/` and `@`.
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
        return [("", "Default"), *((each, each) for each in field.choices)]


def sections(transports: Collection[str], *, is_operator: bool) -> Iterator[Section]:
    for name, credential in CREDENTIALS.items():
        if labels := [DRIVERS[each].label for each in transports if credential in DRIVERS[each].credentials]:
            inputs = {key: field for key, field in _inputs(name).items() if is_operator or not field.is_operator_only}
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
            server, mark, _ = _USERINFO.sub(_MASKED_USERINFO, form[key]).partition("?")
            cleared[key] = server + (mark and mark + MASK)
    return cleared


def mask_login(url: str) -> str:
    """Mask the username and password in a submitted connection string. An HTTP URL is returned unchanged."""
    return url if DRIVERS[DEFAULT_TRANSPORT].has_scheme(url) else _USERINFO.sub(_MASKED_USERINFO, url)


def edited_body(form: Mapping[str, str], before: Mapping[str, str]) -> dict[str, Any]:
    """Return the edited credential objects. A new URL counts as an edit, because a customer must resend them."""
    body = {}
    for name in CREDENTIALS:
        inputs = {key: field for key, field in _inputs(name).items() if key in form}
        if inputs and any(form[key] != before.get(key, "") for key in (*inputs, "url") if key in form):
            # Keep a server that the form hides, so that a new key cannot silently move the endpoint.
            values = {key: form.get(key, before.get(key) if each.is_url else "") for key, each in _inputs(name).items()}
            body[name] = {
                field.name: _parse(field, text) for key, field in _inputs(name).items() if (text := values[key])
            } or None
    return body


def refused_input(detail: str) -> str | None:
    """Return the input that a `url_refused` error is about, if it is a credential's. Such an error has no pointer."""
    key = detail.partition(": ")[0].replace(".", "_")
    return key if key in FIELDS else None


def _inputs(credential: str) -> dict[str, CredentialField]:
    return {key: field for key, (name, field) in FIELDS.items() if name == credential}


def _parse(field: CredentialField, text: str) -> object:
    return text == "true" if field.value_type is bool else text
