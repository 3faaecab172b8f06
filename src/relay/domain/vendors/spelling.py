"""Choose the capitalization of the vendor's header names that Relay forwards to a handler.

Some handlers compare header names case-sensitively. A proxy can change a name's case, so a documented or configured
spelling wins over the one that arrived.
"""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import chain
from typing import Any

from relay.domain.vendors.providers import PROVIDERS, Provider

_HEADER_REFERENCE = re.compile(r"header:([\w.-]+)")
"""Matches a reference to a header in an option's value, such as `header:X-Event-Type`."""

_OPTIONS_WITH_REFERENCES = ("type_from", "id_from", "subject_from", "ordering_key_from")

_LOWERCASE_PREFIXES = ("ce-", "shopify-", "svix-", "webhook-", "x-zm-")
"""Headers that start with these are documented in lowercase."""


def by_lowercase(names: Iterable[str]) -> dict[str, str]:
    return {name.lower(): name for name in names}


_DOCUMENTED = by_lowercase(
    chain(("Authorization", "User-Agent"), *(each.documented_headers for each in PROVIDERS.values()))
)
"""The documented names that have irregular capitals, or that no scheme or option names."""


@lru_cache(maxsize=1_024)
def usual_spelling(name: str) -> str:
    """Return the documented spelling of a lowercase name, or else the conventional one."""
    if name in _DOCUMENTED:
        return _DOCUMENTED[name]
    if name.startswith(_LOWERCASE_PREFIXES):
        return name
    capitalized = "-".join(map(str.capitalize, name.split("-")))
    return capitalized.replace("Github", "GitHub").replace("Hubspot", "HubSpot")


def known_spellings(provider: Provider, overrides: Mapping[str, Any]) -> dict[str, str]:
    """Return a source's header spellings by lowercase name. `overrides` holds the source's validated options."""
    configured = by_lowercase(_configured_headers(overrides))
    is_generic = not provider.checked_against  # Only a real vendor's provider records how its scheme was checked.
    if is_generic:
        # There is no vendor's documentation to follow, so the source's own spellings win.
        return _DOCUMENTED | configured | by_lowercase(_configured_auth_headers(overrides))
    # The vendor's spellings win over the source's.
    declared = by_lowercase(map(usual_spelling, _provider_headers(provider)))
    return configured | _DOCUMENTED | declared | by_lowercase(provider.spellings)


def _configured_headers(overrides: Mapping[str, Any]) -> list[str]:
    """Return the headers that a source's options refer to or forward."""
    signed_text = overrides.get("hmac", {}).get("signed_text") or ""
    names = _HEADER_REFERENCE.findall(signed_text)
    for option in _OPTIONS_WITH_REFERENCES:
        names += _HEADER_REFERENCE.findall(overrides.get(option, ""))
    names += overrides.get("forward_headers", ())
    return names


def _configured_auth_headers(overrides: Mapping[str, Any]) -> list[str]:
    """Return the headers that a source's options name for the signature, the timestamp and the secret."""
    hmac = overrides.get("hmac", {})
    names = (hmac.get("header"), hmac.get("timestamp_header"), overrides.get("secret_header"))
    return [name for name in names if name]


def _provider_headers(provider: Provider) -> list[str]:
    """Return the headers that a provider uses for signatures, forwards, or reads an event's type or id from."""
    names: list[str] = []
    for scheme in (*provider.schemes, *provider.also_signs):
        names.append(scheme.header)
        names += scheme.signed_headers
    names += provider.forward_headers
    for location in (*provider.types, *provider.ids):
        names += _HEADER_REFERENCE.findall(location)
    return names
