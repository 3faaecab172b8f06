"""The fields of an endpoint as a form has them, and back.

Owns the two ways: from what the API answers to texts in fields, and from what was typed to a body for the API. What a
field may be is the API's to say. Pure. Invariants: what was typed and may be a credential is never shown again; and a
change has what was changed and nothing else, so that what nobody touched is not written back.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from relay.console.calls import Json
from relay.console.requests import Form
from relay.domain.delivery.headers import HIDDEN, shown_headers
from relay.transports.http import display_url

PLAIN = ("name", "ack", "signature")
NUMBERS = ("rate_per_second", "burst", "max_in_flight", "timeout_seconds")
RETRY_NUMBERS = ("max_attempts", "base_seconds", "max_seconds", "window_seconds")
FIELDS = (*PLAIN, "url", "transport", *NUMBERS, "event_types", "retry", *RETRY_NUMBERS, "headers", "secret")
"""What a fault can be about."""

DEFAULT, OWN = "", "own"
"""Choices of the retry rule beside the presets: the installation's, and one of four numbers."""

AGAIN = f"{HIDDEN}type-again{HIDDEN}"
"""Stands in a url for what was typed and is not shown again. Stars alone would pass for the url that is stored."""

_BEFORE_THE_HOST = re.compile(
    r"(?<=://)[^/?#]*(?=@[^/?#])(?<!://)|(?:(?<=^telegram://)|(?<=^discord://))[^/:]*[/:].+", re.IGNORECASE
)
"""A user and a password, and a chat's token beside its number. Such urls are refused."""

_NAME = re.compile(r"[\s=]")
_NUMBER = re.compile(r"-?\d{1,15}(?:\.\d{1,20})?(?:e-\d{1,3})?", re.ASCII)


def filled(endpoint: Json) -> dict[str, str]:
    """The fields of an endpoint that is there."""
    retry = endpoint["retry"] or {}
    rule = DEFAULT if not retry else str(retry["preset"]) if "preset" in retry else OWN
    return {
        **{name: str(endpoint[name]) for name in (*PLAIN, "transport")},
        "url": display_url(str(endpoint["url"])),
        **{name: _written(endpoint[name]) for name in NUMBERS},
        "event_types": "\n".join(endpoint["event_types"]),
        "retry": rule,
        **{name: _written(retry.get(name)) for name in RETRY_NUMBERS},
        "headers": "\n".join(f"{name}: {value}" for name, value in endpoint["headers"].items()),
        "secret": "",
    }


def typed(form: Form) -> dict[str, str]:
    """What stands in the form, for the same form again: without its secret, and without what its headers open."""
    shown = {name: form.text(name) for name in FIELDS}
    return {**shown, "url": _url_again(shown["url"]), "headers": "\n".join(_without_credentials(form)), "secret": ""}


def _url_again(url: str) -> str:
    shown = display_url(_BEFORE_THE_HOST.sub(HIDDEN, url))
    return url if shown == url else shown.replace(HIDDEN, AGAIN)


def _without_credentials(form: Form) -> Iterator[str]:
    for line in _lines(form, "headers"):
        name, colon, value = (part.strip() for part in line.partition(":"))
        if not colon:
            yield _first_word(line)
        elif value != HIDDEN and shown_headers({name: value})[name] != value:
            # without its colon it is refused if nobody types the value again
            yield name
        else:
            yield line


def _first_word(line: str) -> str:
    """Of a header without its colon: what follows the name is its value."""
    return _NAME.split(line, maxsplit=1)[0][:64]


def new_body(form: Form) -> tuple[dict[str, Any], dict[str, str]]:
    """The body of a creation, and what is wrong with it already. What was left empty is left out."""
    body: dict[str, Any] = {name: form.text(name) for name in (*PLAIN, "url", "transport") if form.text(name)}
    body |= {name: _number(form.text(name)) for name in NUMBERS if form.text(name)}
    if form.raw("secret"):
        body["secret"] = form.raw("secret")
    if types := _types(form):
        body["event_types"] = types
    headers, wrong = _headers(form)
    if headers:
        body["headers"] = headers
    retry, misplaced = _retry(form, {})
    if retry is not None:
        body["retry"] = retry
    wrong |= misplaced | _url_fault(form)
    if not form.text("name"):
        # a name of its own has a form that is sent twice make one endpoint: the second finds the name taken
        wrong["name"] = "give it a name: it is the consumer's, in every list and metric"
    return body, wrong


def change_body(form: Form, endpoint: Json) -> tuple[dict[str, Any], dict[str, str]]:
    """The body of a change of that endpoint, and what is wrong with it already."""
    before = filled(endpoint)
    body: dict[str, Any] = {name: form.text(name) for name in PLAIN if form.text(name) != before[name]}
    for name in NUMBERS:
        if (text := form.text(name)) != before[name]:
            body[name] = _number(text) if text or name != "timeout_seconds" else None
    if (types := _types(form)) != endpoint["event_types"]:
        body["event_types"] = types
    headers, wrong = _headers(form)
    if headers != endpoint["headers"]:
        body["headers"] = headers
    retry, misplaced = _retry(form, before)
    if retry != endpoint["retry"]:
        body["retry"] = retry
    if form.text("url") != before["url"]:
        body["url"] = form.text("url")
        wrong |= _url_fault(form)
    return body, wrong | misplaced


def _url_fault(form: Form) -> dict[str, str]:
    """Where stars stand for what was not shown, they would be sent as they are."""
    url = form.text("url")
    return {"url": f"write the url in full: {HIDDEN} stands for what is not shown"} if HIDDEN in url else {}


def _retry(form: Form, before: Mapping[str, str]) -> tuple[dict[str, Any] | None, dict[str, str]]:
    """The rule that is chosen, and what is wrong about the choice: numbers that nothing would come of."""
    choice = form.text("retry")
    numbers = {name: form.text(name) for name in RETRY_NUMBERS if form.text(name)}
    if choice == OWN:
        return {name: _number(text) for name, text in numbers.items()}, {}
    strays = any(before.get(name, "") != text for name, text in numbers.items())
    wrong = {"retry": "the numbers below count for a rule of its own: choose that, or empty them"} if strays else {}
    return None if choice == DEFAULT else {"preset": choice}, wrong


def _headers(form: Form) -> tuple[dict[str, str], dict[str, str]]:
    headers: dict[str, str] = {}
    faults = []
    for line in _lines(form, "headers"):
        name, colon, value = (part.strip() for part in line.partition(":"))
        if not colon:
            faults.append(f"{_first_word(line)} has no value: a line is a name, a colon and a value")
        elif name in headers:
            faults.append(f"{name[:64]} is given twice")
        headers[name] = value
    return headers, {"headers": "; ".join(faults)} if faults else {}


def _types(form: Form) -> list[str]:
    return [each for line in _lines(form, "event_types") for each in line.replace(",", " ").split()]


def _lines(form: Form, name: str) -> list[str]:
    return [line.strip() for line in form.raw(name).splitlines() if line.strip()]


def _number(text: str) -> float | int | str:
    """The number that is written; what is none stays text, and the API says what it should be."""
    if not _NUMBER.fullmatch(text):
        return text
    return float(text) if not text.lstrip("-").isdigit() else int(text)


def _written(value: float | None) -> str:
    return "" if value is None else repr(value).removesuffix(".0")


def told(wrong: Mapping[str, str]) -> dict[str, str]:
    """What is said beside the fields, and above the form that nothing was done."""
    return {"": "Nothing was changed. See what is said beside the fields.", **wrong}
