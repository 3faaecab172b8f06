"""Reset an endpoint's options to the values that a new endpoint of the same kind would get."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from pydantic_core import to_jsonable_python

from relay.domain.delivery.backoff import whole_retry
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.default_channels import can_have_channels
from relay.domain.endpoints.default_format import usable_defaults
from relay.domain.endpoints.operational import for_own_endpoint
from relay.domain.endpoints.routing_warnings import EndpointRouting
from relay.services.context import Context
from relay.services.endpoints import validation
from relay.services.endpoints.credentials import access
from relay.services.endpoints.defaults import with_defaults
from relay.services.endpoints.models import DEFAULT_IF_NULL, EndpointChange, EndpointNew, Transport
from relay.services.endpoints.snapshot import TenantSnapshot
from relay.services.endpoints.source_links.handlers import handler_defaults
from relay.services.parsing import invalid_field, parse_body
from relay.transports.registry import DRIVERS


def initial_config(
    ctx: Context, inherited: Mapping[str, Any], old: EndpointConfig, fields: Mapping[str, Any], *, has_vendor: bool
) -> EndpointConfig:
    """Return a new endpoint of the same kind as `old`, without channels. `inherited` holds the tenant's defaults.

    Some defaults depend on other fields, such as the URL. These come from a request's `fields`, which may not be
    validated yet, or else from `old`. `has_vendor` means that the endpoint's source is a vendor's.
    """
    driver = DRIVERS[old.transport]
    given_types, given_url = fields.get("event_types"), fields.get("url")
    event_types = given_types if isinstance(given_types, list | tuple) else old.event_types
    url = given_url if isinstance(given_url, str) else old.url

    # Build a request that sets only the transport, and fill in the tenant's defaults that suit this endpoint.
    defaults = for_own_endpoint(inherited, event_types) if ctx.is_organization else inherited
    usable = usable_defaults(defaults, {"sign_as_vendor": old.sign_as_vendor, **fields}, is_webhook=driver.is_webhook)
    only_transport: dict[str, Any] = {"transport": Transport(old.transport)}
    request = with_defaults(usable, EndpointNew.model_construct(**only_transport))

    values = {**driver.defaults_for(url), **validation.given_fields(request)}
    adaptive = fields.get("adaptive_concurrency", values.get("adaptive_concurrency")) is True
    in_flight = validation.default_in_flight(ctx.deps, adaptive=adaptive)
    if has_vendor and driver.is_webhook:
        values |= handler_defaults(ctx, inherited).rules
    elif ctx.is_restricted and access.is_customers_chat(old):  # A chat's own retries may exceed the customer's caps.
        values["retry"] = inherited.get("retry")
    initial: dict[str, Any] = {"name": old.name, "url": old.url, "max_in_flight": in_flight, **values}
    return EndpointConfig(**initial)


async def with_resets(
    ctx: Context, old: EndpointConfig, change: EndpointChange, tenant: TenantSnapshot
) -> EndpointChange:
    """Give a value to each option that the change resets."""
    given = validation.given_fields(change)
    names = set(change.reset or ())
    if conflicts := sorted(names & given.keys()):
        raise invalid_field(conflicts[0], "Either reset this option or give it a value, not both.")
    if "signature" in names and given.get("sign_as_vendor", old.sign_as_vendor):
        raise invalid_field("signature", "A handler that signs as its vendor has no default signature. Name one.")
    names.update(name for name in DEFAULT_IF_NULL if name in given and given[name] is None)
    if not names:
        return change

    inherited, source = await tenant.read_defaults(), given.get("source", old.source)
    has_vendor = source is not None and source in await tenant.read_vendors()
    initial = initial_config(ctx, inherited, old, given, has_vendor=has_vendor)
    values = {name: getattr(initial, name) for name in names}
    if "retry" in names:
        values["retry"] = whole_retry(initial.retry)
    if "channels" in names:
        routing = EndpointRouting.of(replace(old, source=source, event_types=given.get("event_types", old.event_types)))
        if can_have_channels(routing, await tenant.read_sources(source)):
            values["channels"] = inherited.get("channels", ())
    parsed = parse_body(EndpointChange, to_jsonable_python(values))
    return change.model_copy(update={name: getattr(parsed, name) for name in names})
