"""Find the mistakes that Relay accepts in an endpoint's configuration."""

from __future__ import annotations

from relay.domain.endpoints.config import EndpointConfig, Ordering
from relay.domain.filters.warnings import filter_warnings
from relay.domain.transformations.mistakes import code_warnings
from relay.transports.registry import DRIVERS

UNORDERED = (
    "This destination keeps messages in the order of their arrival, but Relay sends them concurrently. Events with the "
    "same ordering key can arrive out of order. If order matters, set `ordering` to `key`."
)


def endpoint_warnings(config: EndpointConfig) -> list[str]:
    warnings = filter_warnings(config.filter, config.event_types)
    if config.ordering is Ordering.NONE and DRIVERS[config.transport].keeps_order(config.url):
        warnings.append(UNORDERED)
    if config.transformation and config.transformation.enabled:
        warnings += code_warnings(config.transformation.script.code)
    return warnings
