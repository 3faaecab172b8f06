"""Spell the header names of a handler's request, because some handlers compare them exactly.

A proxy can change a name's case, so a documented or configured spelling wins over the one that arrived.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

from relay.domain.vendors.provider import Provider

_HEADER_PLACE = re.compile(r"header:([\w.-]+)")
_PLACE_OPTIONS = ("type_from", "id_from", "subject_from", "ordering_key_from")


def by_lowercase(names: Iterable[str]) -> dict[str, str]:
    return {name.lower(): name for name in names}


_DOCUMENTED = by_lowercase((
    "Authorization", "User-Agent",
    "ElevenLabs-Signature",
    "Linear-Event",
    "telnyx-signature-ed25519", "telnyx-timestamp",
    "WorkOS-Signature",
    *(f"X-DocuSign-Signature-{number}" for number in range(1, 5)),
    "X-GitHub-Hook-ID", "X-GitHub-Hook-Installation-Target-ID",
    "X-Gitlab-Event-UUID", "X-Gitlab-Webhook-UUID",
    "X-HubSpot-Signature", "X-HubSpot-Signature-v3", "X-HubSpot-Signature-Version",
    "x-line-signature",
    "X-PagerDuty-Signature",
    "X-PM-Webhook-Trace-Id",
    "x-razorpay-event-id",
    "X-Shopify-API-Version",
    "X-Slack-Retry-Num", "X-Slack-Retry-Reason",
    "x-square-hmacsha256-signature", "x-square-signature",
    "x-twitter-webhooks-signature", "X-Twitter-Webhooks-Signature-OAuth2",
    *(f"X-WC-Webhook-{part}" for part in ("Delivery-ID", "Event", "ID", "Resource", "Signature", "Source", "Topic")),
))  # fmt: skip
"""The documented names that have irregular capitals, or that no provider declares."""


@lru_cache(maxsize=1_024)
def usual_spelling(name: str) -> str:
    """Return the documented spelling of a lowercase name, or else the conventional one."""
    if name in _DOCUMENTED or name.startswith(("ce-", "shopify-", "svix-", "webhook-", "x-zm-")):
        return _DOCUMENTED.get(name, name)
    return "-".join(map(str.capitalize, name.split("-"))).replace("Github", "GitHub").replace("Hubspot", "HubSpot")


def known_spellings(provider: Provider, overrides: Mapping[str, Any]) -> dict[str, str]:
    """Return a source's documented and configured spellings by lowercase name. `overrides` must be valid."""
    hmac = overrides.get("hmac", {})
    places = [hmac.get("signed_text") or "", *(overrides.get(option, "") for option in _PLACE_OPTIONS)]
    named = [*_HEADER_PLACE.findall(" ".join(places)), *overrides.get("forward_headers", ())]
    own_scheme = filter(None, (hmac.get("header"), hmac.get("timestamp_header"), overrides.get("secret_header")))
    if not provider.checked:  # A generic provider has no vendor whose documentation could correct the options.
        return _DOCUMENTED | by_lowercase([*named, *own_scheme])
    return (
        by_lowercase(named)
        | _DOCUMENTED
        | by_lowercase([*map(usual_spelling, _declared(provider)), *provider.spellings])
    )


def _declared(provider: Provider) -> list[str]:
    signed = [
        name for scheme in (*provider.schemes, *provider.also_signs) for name in (scheme.header, *scheme.signed_headers)
    ]
    return [*signed, *provider.forward_headers, *_HEADER_PLACE.findall(" ".join((*provider.types, *provider.ids)))]
