"""Recognize a source's handler that is written as in 0.4.0, which had no `source` field.

Such an endpoint has a filter on the source's name, holds the source's secret, or both. An entry in its metadata asks to
follow that secret. The entry alone grants nothing.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import DEFAULT_TRANSPORT, EndpointConfig
from relay.domain.endpoints.own_format import has_format
from relay.domain.endpoints.source_link import VendorSecret, has_vendor_profile

SECRET_SOURCE = "relay.secret_from"  # noqa: S105 - a name, not a secret

Vendors = Mapping[str, VendorSecret]


def filtered_source(config: EndpointConfig) -> str | None:
    """Return the one source that the endpoint's filter selects, if it has the form that 0.4.0 generated."""
    match config.filter:
        case {"metadata": {"source": str(name)}}:
            return name
        case _:
            return None


def named_sources(config: EndpointConfig) -> list[str]:
    """Return the sources that the endpoint's settings name, the most reliable first."""
    return [name for name in (config.source, filtered_source(config), config.metadata.get(SECRET_SOURCE)) if name]


def held_sources(config: EndpointConfig, secret: Secret | None, vendors: Vendors) -> list[str]:
    """Return the sources that have this secret. An endpoint that posts to a source is only its sender."""
    return [
        name
        for name, each in vendors.items()
        if each.matches(secret) and not (each.url_token and each.url_token in config.url)
    ]


def with_stored_link(config: EndpointConfig, secret: Secret, vendors: Vendors) -> EndpointConfig:
    """Link an endpoint that an earlier release stored."""
    filtered = filtered_source(config)
    return _linked(
        config, secret, vendors, held_sources(config, secret, vendors), filtered if filtered in vendors else None
    )


def with_requested_link(config: EndpointConfig, secret: Secret | None, vendors: Vendors) -> EndpointConfig:
    """Link an endpoint in a request. A filter alone stays a filter, unless the endpoint also has the source's name.

    `secret` is None if the request leaves the secret to Relay.
    """
    held = [name for name in held_sources(config, secret, vendors) if has_vendor_profile(config, vendors[name])]
    is_generated = config.name in vendors and filtered_source(config) == config.name
    return _linked(config, secret, vendors, held, config.name if is_generated else None)


def without_implied_link(config: EndpointConfig, source: str) -> EndpointConfig:
    """Remove a former source from the filter, which would otherwise match nothing, and from the metadata."""
    metadata = {name: value for name, value in config.metadata.items() if (name, value) != (SECRET_SOURCE, source)}
    kept = {key: each for key, each in (config.filter or {}).items() if (key, each) != ("metadata", {"source": source})}
    return replace(config, filter=kept or None, metadata=metadata)


def _linked(
    config: EndpointConfig, secret: Secret | None, vendors: Vendors, held: list[str], filtered: str | None
) -> EndpointConfig:
    asked = _asked_source(config, vendors)
    preferred = [name for name in (*named_sources(config), config.name) if name in held]
    if preferred or len(held) == 1:
        implied: str | None = (preferred or held)[0]
    else:
        implied = filtered or (asked if asked == filtered_source(config) else None)
    source = config.source or implied
    vendor = vendors.get(source or "")
    has_own_secret = vendor is not None and vendor.secret is not None and secret not in (None, vendor.secret)
    signs = asked is not None and asked == source and not has_own_secret and not has_format(config)
    return replace(config, source=source, sign_as_vendor=signs)


def _asked_source(config: EndpointConfig, vendors: Vendors) -> str | None:
    """Return the source whose secret 0.4.0 shares with the endpoint, unless a portal user controls its requests."""
    name = config.metadata.get(SECRET_SOURCE)
    is_trusted = not config.public_only and "transformation" not in config.portal_fields
    can_sign = config.transport == DEFAULT_TRANSPORT and has_vendor_profile(config, vendors.get(name or ""))
    return name if is_trusted and can_sign else None
