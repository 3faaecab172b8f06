"""Leave out the values of an endpoint that Relay rejects, so that the rest can be imported.

Each such value is a gap: a part that could not be copied, and that pauses the endpoint. `copy` is the endpoint that
Relay already has, if any. `known_gaps` are the IDs of the gaps that earlier imports found.

The URL and the filters cannot be left out. An endpoint needs a URL, and without a filter it would queue messages that
it must never get. These fields get placeholders, which send nothing and match nothing.
"""

from __future__ import annotations

import json
from collections.abc import Collection

from relay.extras.svix.importer.client import Json, Rejected
from relay.extras.svix.importer.copies import Copies
from relay.extras.svix.rules.endpoints import digest
from relay.extras.svix.rules.urls import split_url

PLACEHOLDER_URL = "https://not-imported.invalid/"
PLACEHOLDER_NAME = "not-imported"

_OPTIONAL = "Enable the endpoint if it works without it."


class RejectedValues:
    """One endpoint's rejected values. `remove_from` fills in the public attributes."""

    def __init__(self, copies: Copies, copy: Json, known_gaps: Collection[str]) -> None:
        self.gaps: dict[str, str] = {}  # The explanation of each gap, by ID.
        self.fields: set[str] = set()  # The names of the rejected fields.
        self.headers: set[str] = set()  # The lowercase names of the rejected headers.
        self._copies = copies
        self._copy = copy
        self._known_gaps = known_gaps
        self._url = ""

    def remove_from(self, wanted: Json, secret: str | None, headers: Json) -> None:
        """Change `wanted` to fields that Relay accepts, and normalize its URL."""
        self._url = wanted["url"]
        try:
            url = self._copies.check({**wanted, "secret": secret, "headers": headers})["url"]
        except Rejected:
            url = self._url = self._accepted_url()
            self._remove_fields(wanted)
            self._find_headers(headers)
            if reason := self.why_rejected({"secret": secret}):
                self.fields.add("secret")
                self._add_gap("secret", secret, "Give the receiver a new one, then enable the endpoint.", reason)
        if wanted["url"] != self._copy.get("url"):
            wanted["url"] = url

    def why_rejected(self, values: Json) -> str | None:
        try:
            self._copies.check({"url": self._url, **values})
        except Rejected as rejection:
            return str(rejection)
        return None

    def _accepted_url(self) -> str:
        """Return the URL to store: the original's, or if Relay rejects that, the copy's or the placeholder.

        Raise `Rejected` if the copy has a real URL and the gap is new, because that URL must not get the new
        credentials.
        """
        try:
            return str(self._copies.check({"url": self._url})["url"])
        except Rejected as rejection:
            address, current = split_url(self._url)[0], str(self._copy.get("url", PLACEHOLDER_URL))
            if current == PLACEHOLDER_URL:
                try:
                    self._copies.check({"url": current})
                except Rejected:
                    raise rejection from None
            elif _gap("URL", address) not in self._known_gaps:
                raise
            self.fields.add("url")
            self._add_gap("URL", address, "Allow it and import again, or set another URL.", str(rejection))
            return current

    def _remove_fields(self, wanted: Json) -> None:
        for name in ("description", "metadata", "uid", "throttleRate"):
            if reason := self.why_rejected({name: wanted[name]}):
                self.fields.add(name)
                self._add_gap(name, None, _OPTIONAL, reason)
                del wanted[name]
        for name in ("eventTypes", "channels"):
            if reason := self.why_rejected({name: wanted[name]}):
                self.fields.add(name)
                names, part = wanted.pop(name), f"full list of {name}"
                self._add_gap(part, names, "Check Relay's list, then enable the endpoint.", reason)
                # A user may have completed the list since an earlier import.
                if _gap(part, names) not in self._known_gaps:
                    wanted[name] = self._accepted_names(name, [], names) or [PLACEHOLDER_NAME]

    def _accepted_names(self, field: str, accepted: list[str], names: list[str]) -> list[str]:
        """Return `accepted` and those of `names` that Relay accepts with them. Find the others by halving the list."""
        if not self.why_rejected({field: accepted + names}):
            return accepted + names
        if not (half := len(names) // 2):
            return accepted
        return self._accepted_names(field, self._accepted_names(field, accepted, names[:half]), names[half:])

    def _find_headers(self, headers: Json) -> None:
        accepted: Json = {}
        for name, value in sorted(headers.items()):
            if reason := self.why_rejected({"headers": {**accepted, name: value}}):
                self.headers.add(name.lower())
                self._add_gap(f"header {name.lower()}", None, _OPTIONAL, reason)
            else:
                accepted[name] = value

    def _add_gap(self, part: str, value: object, remedy: str, reason: str) -> None:
        """Store a gap. If its `value` changes in Svix, it is a new gap, which pauses the endpoint again."""
        self.gaps[_gap(part, value)] = f"Its {part} was not copied. {remedy} {reason}"


def _gap(part: str, value: object) -> str:
    return digest(json.dumps([part, value]))
