"""The operations of the Svix-compatible API, in one module per resource."""

from relay.extras.svix.api.openapi import with_openapi_route
from relay.extras.svix.api.resources import (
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
