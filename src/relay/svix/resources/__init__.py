"""The operations of the Svix-compatible API, in one module per resource."""

from relay.svix.resources import applications, authentication, event_types, health, messages

_MODULES = (
    applications,
    authentication,
    event_types,
    health,
    messages,
)

ROUTES = [route for module in _MODULES for route in module.router.routes]
