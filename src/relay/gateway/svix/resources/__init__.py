"""The operations of the Svix-compatible API, in one module per resource."""

from relay.gateway.svix.openapi import with_openapi_route
from relay.gateway.svix.resources import (
    applications,
    attempts,
    authentication,
    endpoint_activity,
    endpoint_credentials,
    endpoints,
    event_types,
    health,
    imports,
    messages,
    tasks,
    transformations,
)

_MODULES = (
    applications,
    attempts,
    authentication,
    endpoint_activity,
    endpoint_credentials,
    endpoints,
    event_types,
    health,
    imports,
    messages,
    tasks,
    transformations,
)

ROUTES = with_openapi_route([route for module in _MODULES for route in module.router.routes])
