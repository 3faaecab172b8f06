"""Find the mistakes that Relay accepts in an endpoint's configuration."""

from __future__ import annotations

from typing import TYPE_CHECKING

from relay.domain.endpoints.config import Endpoint, EndpointConfig, Ordering, SignatureProfile
from relay.domain.endpoints.flow import Subscriber
from relay.domain.endpoints.format_secrets import rotation_warning
from relay.domain.endpoints.operational import OperationalEvents, chat_warnings, subscription_warnings
from relay.domain.filters.warnings import filter_warnings
from relay.domain.transformations.mistakes import code_warnings
from relay.transports.registry import CHAT_TRANSPORTS, DRIVERS

if TYPE_CHECKING:
    from relay.services.deps import ServiceDeps

UNORDERED = (
    "This destination keeps messages in the order of their arrival, but Relay sends them concurrently. Events with the "
    "same ordering key can arrive out of order. If order matters, set `ordering` to `key`."
)


def endpoint_warnings(config: EndpointConfig) -> list[str]:
    warnings = filter_warnings(config.filter, config.event_types)
    if config.ordering is Ordering.NONE and DRIVERS[config.transport].keeps_order(config.url):
        warnings.append(UNORDERED)
    warnings += DRIVERS[config.transport].config_warnings(config)
    if config.transformation and config.transformation.enabled:
        warnings += code_warnings(config.transformation.script.code, latest_only=config.latest_only)
    return warnings


def operational_warnings(config: EndpointConfig, events: OperationalEvents) -> list[str]:
    warnings = subscription_warnings(Subscriber.of(config), events)
    if config.transport in CHAT_TRANSPORTS and not (config.transformation and config.transformation.enabled):
        warnings += chat_warnings(config.event_types, events)
    return warnings


def unsigned_warnings(old: EndpointConfig, new: EndpointConfig) -> list[str]:
    is_unsigned = new.signature is SignatureProfile.NONE and not (new.hmac or new.sign_as_vendor)
    return ["Without `hmac`, requests are unsigned. To sign them, set `signature`."] if old.hmac and is_unsigned else []


def describe_rotation(deps: ServiceDeps, endpoint: Endpoint, overlap_seconds: float | None = None) -> str | None:
    """Say what a rotation would do now, if the endpoint's `hmac` has only one signature."""
    until = endpoint.previous_secret_expires_at
    is_overlapping = until is not None and until > deps.runtime.now()
    overlap = deps.secret_overlap_seconds if overlap_seconds is None else overlap_seconds
    return rotation_warning(endpoint.config.signature, endpoint.config.hmac, overlap, is_overlapping=is_overlapping)
