"""Convert between an endpoint and its form values. The endpoint service validates the values.

A submitted value that may be a credential is never displayed again. An update request contains only the fields that the
user edited.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from relay.console.pages.endpoints import advanced_fields
from relay.console.requests import Form
from relay.domain.delivery.backoff import PRESETS
from relay.domain.delivery.headers import mask_headers
from relay.domain.egress.masking import MASK, mask_endpoint_url, mask_url
from relay.domain.endpoints.config import OPTIONS
from relay.domain.endpoints.options import Option, format_value
from relay.services.deps import ServiceDeps
from relay.transports.interface import TransportDriver, ValidUrl
from relay.transports.registry import (
    CHAT_TRANSPORTS,
    DRIVERS,
    describe_default,
    option_errors,
    transport_for_url,
    unsupported_fields,
)
from relay.ui import credential_fields

RETRY_NUMBERS = ("max_attempts", "base_seconds", "max_seconds", "window_seconds")
_OPTION_NAMES = tuple(option.name for option in OPTIONS)
FIELDS = (
    "name",
    "url",
    "transport",
    *_OPTION_NAMES,
    "event_types",
    "retry",
    *RETRY_NUMBERS,
    "headers",
    "secret",
    *advanced_fields.FIELDS,
    *credential_fields.FIELDS,
)

DEFAULT, CUSTOM = "", "own"
"""The options in the form's retry policy menu: use the server's default policy, or the values entered in the form."""

REENTER = f"{MASK}type-again{MASK}"
"""The placeholder for credentials in a submitted URL when the form is redisplayed with errors.

It differs from `MASK` so that a newly entered URL is never mistaken for the unchanged, masked URL of the endpoint.
"""

_AFTER_CHAT_SCHEME = "|".join(f"(?<=^{name}://)" for name in CHAT_TRANSPORTS)
_URL_CREDENTIALS = re.compile(
    rf"(?<=://)[^/?#]*(?=@[^/?#])(?<!://)|(?:{_AFTER_CHAT_SCHEME})[^/:]*[/:].+", re.IGNORECASE
)
"""Matches credentials in a URL: a user and password, or a token next to a chat ID. Such URLs are rejected."""

_NAME_END = re.compile(r"[\s=]")
_NUMBER = re.compile(r"-?\d{1,15}(?:\.\d{1,20})?(?:e-\d{1,3})?", re.ASCII)


def _select_choices(option: Option, driver: TransportDriver | None) -> list[tuple[str, str]]:
    """Return an option's menu. `driver` is None for a new endpoint."""
    default = [("", "Default")] if driver is None or option.nullable else []
    supported = (
        each for each in option.choices if driver is None or not any(option_errors(driver, {option.name: each}))
    )
    return default + [(value, value) for value in supported]


def _describe_default(option: Option, inherited: Mapping[str, object]) -> str:
    if option.name in inherited:
        return f"The organization's default: {format_value(inherited[option.name])}."
    return describe_default(option)


FORM_CONTEXT: Mapping[str, Any] = {
    "options": OPTIONS,
    "url_formats": [each for each in DRIVERS.values() if not each.is_pulled],
    "describe_default": _describe_default,
    "select_choices": _select_choices,
    "retries": [
        (DEFAULT, "default policy"),
        *((name, f"preset: {name}") for name in PRESETS),
        (CUSTOM, "custom: use the values below"),
    ],
    "transports": [
        ("", "Detect from the URL"),
        *((name, f"{name}: {each.description}") for name, each in DRIVERS.items()),
    ],
}
"""The template variables that the endpoint form needs to render its options and menus."""


def form_values(endpoint: Mapping[str, Any]) -> dict[str, str]:
    retry = endpoint["retry"] or {}
    rule = DEFAULT if not retry else str(retry["preset"]) if "preset" in retry else CUSTOM
    return {
        **{name: str(endpoint[name]) for name in ("name", "transport")},
        "url": mask_endpoint_url(endpoint["url"]),
        # An input holds one line, so a description's line breaks appear as spaces.
        **{name: " ".join(format_value(endpoint[name]).split()) for name in _OPTION_NAMES},
        **advanced_fields.form_values(endpoint),
        **credential_fields.form_values(endpoint),
        "event_types": "\n".join(endpoint["event_types"]),
        "retry": rule,
        **{name: format_value(retry.get(name)) for name in RETRY_NUMBERS},
        "headers": "\n".join(f"{name}: {value}" for name, value in endpoint["headers"].items()),
        "secret": "",
    }


def submitted_values(form: Form, deps: ServiceDeps) -> dict[str, str]:
    """Return the submitted values for redisplay, without credentials."""
    values = {name: form.text(name) for name in FIELDS} | advanced_fields.cleared_secrets(form)
    values["token_url"] = _redact_url(values["token_url"])
    values |= credential_fields.cleared_secrets(values)
    driver = DRIVERS[transport_for_url(values["url"])]
    if driver.is_webhook or not isinstance(driver.validate_url(values["url"], deps.egress, deps.platforms), ValidUrl):
        values["url"] = _redact_url(values["url"])
    return {**values, "headers": "\n".join(_without_credentials(form)), "secret": ""}


def _redact_url(url: str) -> str:
    redacted = mask_url(_URL_CREDENTIALS.sub(MASK, credential_fields.mask_login(url)))
    return url if redacted == url else redacted.replace(MASK, REENTER)


def _without_credentials(form: Form) -> Iterator[str]:
    for line in _lines(form, "headers"):
        name, colon, value = (part.strip() for part in line.partition(":"))
        if not colon:
            yield _first_word(line)
        elif value != MASK and mask_headers({name: value})[name] != value:
            # Without a colon, the line is rejected unless the user enters the value again.
            yield name
        else:
            yield line


def _first_word(line: str) -> str:
    """Return the first word of a malformed header line, for display. The rest is dropped because it may be a secret."""
    return _NAME_END.split(line, maxsplit=1)[0][:64]


def new_body(form: Form) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the request body for a new endpoint, without empty fields, and any errors by field."""
    body: dict[str, Any] = {name: form.text(name) for name in ("name", "url", "transport") if form.text(name)}
    body |= {option.name: _parse_option(option, text) for option in OPTIONS if (text := form.text(option.name))}
    if form.raw("secret"):
        body["secret"] = form.raw("secret")
    if types := _types(form):
        body["event_types"] = types
    headers, errors = _headers(form)
    if headers:
        body["headers"] = headers
    retry, retry_errors = _retry(form, {})
    if retry is not None:
        body["retry"] = retry
    advanced, advanced_errors = advanced_fields.edited_body(form, {})
    body |= advanced | _credentials(form, {})
    errors |= retry_errors | advanced_errors | _url_error(form)
    if not form.text("name"):
        # Names are unique, so requiring one prevents a double submission from creating two endpoints.
        errors["name"] = "Enter a name. It identifies the endpoint in lists and metrics."
    return body, errors


def change_body(form: Form, endpoint: Mapping[str, Any]) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the request body with the edited fields, and any errors by field."""
    before = form_values(endpoint)
    body: dict[str, Any] = {} if form.text("name") == before["name"] else {"name": form.text("name")}
    hidden = unsupported_fields(DRIVERS[endpoint["transport"]])
    for option in OPTIONS:
        if option.name not in hidden and (text := form.text(option.name)) != before[option.name]:
            body[option.name] = _parse_option(option, text)
    if (types := _types(form)) != endpoint["event_types"]:
        body["event_types"] = types
    headers, errors = _headers(form)
    if headers != endpoint["headers"]:
        body["headers"] = headers
    retry, retry_errors = _retry(form, before)
    if retry != endpoint["retry"]:
        body["retry"] = retry
    if form.text("url") != before["url"]:
        body["url"] = form.text("url")
        errors |= _url_error(form)
    advanced, advanced_errors = advanced_fields.edited_body(form, before)
    return body | advanced | _credentials(form, before), errors | retry_errors | advanced_errors


def _credentials(form: Form, before: Mapping[str, str]) -> dict[str, Any]:
    return credential_fields.edited_body({name: form.text(name) for name in FIELDS if form.has(name)}, before)


def _url_error(form: Form) -> dict[str, str]:
    """Return a form error if the URL still contains `MASK`, the placeholder for a hidden credential."""
    url = form.text("url")
    return {"url": f"Replace {MASK} with the real value, which is hidden here."} if MASK in url else {}


def _retry(form: Form, before: Mapping[str, str]) -> tuple[dict[str, Any] | None, dict[str, str]]:
    """Return the retry policy selected in the form, and any errors by field."""
    choice = form.text("retry")
    numbers = {name: form.text(name) for name in RETRY_NUMBERS if form.text(name)}
    if choice == CUSTOM:
        return {name: _number(text) for name, text in numbers.items()}, {}
    # Reject custom values that would be ignored because another policy is selected.
    ignored = any(before.get(name, "") != text for name, text in numbers.items())
    errors = {"retry": "Select the custom policy, or clear the values below."} if ignored else {}
    return None if choice == DEFAULT else {"preset": choice}, errors


def _headers(form: Form) -> tuple[dict[str, str], dict[str, str]]:
    headers: dict[str, str] = {}
    messages = []
    for line in _lines(form, "headers"):
        name, colon, value = (part.strip() for part in line.partition(":"))
        if not colon:
            messages.append(f"{_first_word(line)} has no value. Write each line as name: value.")
        elif name in headers:
            messages.append(f"{name[:64]} appears twice.")
        headers[name] = value
    return headers, {"headers": " ".join(messages)} if messages else {}


def _types(form: Form) -> list[str]:
    return [each for line in _lines(form, "event_types") for each in line.replace(",", " ").split()]


def _lines(form: Form, name: str) -> list[str]:
    return [line.strip() for line in form.raw(name).split("\n") if line.strip()]


def _number(text: str) -> float | int | str:
    """Parse a number. Other text is returned unchanged, so that validation reports it."""
    if not _NUMBER.fullmatch(text):
        return text
    return float(text) if not text.lstrip("-").isdigit() else int(text)


def _parse_option(option: Option, text: str) -> object:
    if option.nullable and not text:
        return None
    if option.value_type is bool:
        return {"true": True, "false": False}.get(text, text)
    return _number(text) if option.value_type in (int, float) else text


def with_summary(errors: Mapping[str, str]) -> dict[str, str]:
    return {"": "Nothing was changed. Correct the errors below.", **errors}
