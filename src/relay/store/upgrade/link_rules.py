"""Find the link that an endpoint implies if it was stored before the fields `source` and `sign_as_vendor` existed.

Relay chooses the vendor source that has the same secret and signature profile as the endpoint, or else the source that
the endpoint's filter names. The endpoint also gets `sign_as_vendor` if its `relay.secret_from` metadata names that
source. The metadata alone grants nothing.

Throughout, `vendors` holds the tenant's vendor sources by name.
"""

from dataclasses import replace
from typing import Any

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.implied_links import SECRET_SOURCE, Vendors, gets_api_events, held_sources
from relay.domain.endpoints.own_format import has_format
from relay.domain.endpoints.routing_warnings import SourceRouting
from relay.domain.endpoints.signing import STANDARD_PROFILES
from relay.domain.endpoints.source_link import VendorSecret, filtered_source, has_vendor_profile
from relay.domain.filters.warnings import can_match_source
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.signatures.schemes import StandardWebhooks
from relay.transports.registry import WEBHOOKS


def handled_sources(config: EndpointConfig, secret: Secret | None, vendors: Vendors) -> list[str]:
    """Return the sources for which a stored endpoint is a handler.

    The endpoint must have the source's secret and sign in the vendor's format. It must also be able to get that
    source's events, unless its settings name any of the vendor sources.
    """
    names_vendor = bool(vendors.keys() & _named_sources(config))
    names = []
    for name in held_sources(config.url, secret, vendors):
        vendor = vendors[name]
        if _signs_like(config, vendor) and (names_vendor or _gets_events_of(config, vendor)):
            names.append(name)
    return names


def with_stored_link(config: EndpointConfig, secret: Secret | None, vendors: Vendors) -> EndpointConfig:
    """Return the configuration with the link that it implies.

    A handler of several sources that names none of them cannot be linked. If it could also get events from API keys,
    it gets a filter that limits it to those sources.
    """
    handled = handled_sources(config, secret, vendors)
    filtered = filtered_source(config.filter)
    filters_on_vendor = filtered in vendors or filtered == _metadata_source(config, vendors)
    source_from_filter = filtered if filters_on_vendor else None
    if source := _choose_source(config, handled) or source_from_filter:
        return _with_link(config, source, secret, vendors)
    if not handled or not gets_api_events(config):
        return config
    condition: dict[str, object] = {"metadata": {"source": {"$in": sorted(handled)}}}
    if not config.filter:
        return replace(config, filter=condition)
    existing: dict[str, Any] = config.filter
    return replace(config, filter={**existing, "$and": [*existing.get("$and", ()), condition]})


def compared_sources(config: EndpointConfig, vendors: Vendors) -> list[str]:
    """Return the sources whose secret must be compared with the endpoint's to find its link."""
    signs_as = config.source if config.sign_as_vendor else None
    return [name for name, vendor in vendors.items() if name == signs_as or _signs_like(config, vendor)]


def _named_sources(config: EndpointConfig) -> list[str]:
    """Return the sources that the endpoint's settings name, the most reliable first."""
    return [
        name for name in (config.source, filtered_source(config.filter), config.metadata.get(SECRET_SOURCE)) if name
    ]


def _signs_like(config: EndpointConfig, vendor: VendorSecret) -> bool:
    provider = PROVIDERS.get(vendor.provider)
    is_standard = provider is not None and any(isinstance(scheme, StandardWebhooks) for scheme in provider.schemes)
    return has_vendor_profile(config, vendor) or (is_standard and config.signature in STANDARD_PROFILES)


def _gets_events_of(config: EndpointConfig, vendor: VendorSecret) -> bool:
    source = SourceRouting(vendor.name, vendor.type_prefix or vendor.provider)
    is_subscribed = any(map(source.can_send, config.event_types))
    return is_subscribed and not config.channels and can_match_source(config.filter, source.name, source.start)


def _choose_source(config: EndpointConfig, candidates: list[str]) -> str | None:
    """Return the only candidate. Of several, return the first that the endpoint names or is named after, if any."""
    if len(candidates) == 1:
        return candidates[0]
    return next((name for name in (*_named_sources(config), config.name) if name in candidates), None)


def _with_link(config: EndpointConfig, source: str, secret: Secret | None, vendors: Vendors) -> EndpointConfig:
    """Set `source`. Also set `sign_as_vendor` if the metadata names that source.

    An endpoint with its own secret or signature format keeps signing with those instead.
    """
    vendor = vendors.get(source)
    has_own_secret = vendor is not None and vendor.secret is not None and secret not in (None, vendor.secret)
    is_in_metadata = source == _metadata_source(config, vendors)
    sign_as_vendor = is_in_metadata and not has_own_secret and not has_format(config)
    return replace(config, source=source, sign_as_vendor=sign_as_vendor)


def _metadata_source(config: EndpointConfig, vendors: Vendors) -> str | None:
    """Return the source that `relay.secret_from` names, whose secret the endpoint was meant to share.

    Return None if the endpoint cannot sign like that vendor, or if a restricted customer, such as a portal user,
    chose its URL or its script.
    """
    name = config.metadata.get(SECRET_SOURCE)
    is_trusted = not config.public_only and "transformation" not in config.portal_fields
    can_sign = config.transport in WEBHOOKS and has_vendor_profile(config, vendors.get(name or ""))
    return name if is_trusted and can_sign else None
