"""Warn about sources that no endpoint receives, and endpoints that ask for events that their source cannot send.

A `TenantRouting` holds a tenant's sources and endpoints, reduced to the settings that decide routing. Its methods
named `*_since` compare it with an earlier routing, and warn about the differences. A very large tenant's routing is
incomplete, so the method `unchecked` warns about the given sources for which it shows no endpoint.
`relay.domain.endpoints.routing_warnings` has the rules.

The steps of `relay apply` (`is_apply_step`) are not checked here, because an apply checks its whole plan at once.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from uuid import UUID

from relay.domain.auth.tenants import TenantKind
from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.endpoints.operational import OperationalEvents, operational_patterns
from relay.domain.endpoints.routing_warnings import (
    EndpointRouting,
    SourceRouting,
    TenantRouting,
    latest_only_warnings,
    link_warnings,
    unlinked_warnings,
)
from relay.domain.warnings import AnyWarning
from relay.services.context import Context, query
from relay.services.endpoints.credentials.pem import expiry_warnings
from relay.services.endpoints.snapshot import TenantSnapshot
from relay.services.endpoints.source_links import rules as source_rules
from relay.services.endpoints.source_links import vendor_conflicts
from relay.services.endpoints.warnings import operational_warnings
from relay.services.parsing import not_found
from relay.store.auth.tenants import TenantStore
from relay.store.db.errors import StoreUnavailable
from relay.store.sources.source_rows import SourceRow


@query(portal=True)
async def endpoint_removal_warnings(ctx: Context, endpoint_id: UUID) -> list[str]:
    """Warn about the sources that only this endpoint receives."""
    endpoint = await ctx.endpoints.get(ctx.tenant, endpoint_id)
    if endpoint is None:
        raise not_found("endpoint")
    routing = await _load_if_sources(ctx)
    unchecked = routing.unchecked(_sources_matching(routing, endpoint), without=endpoint.config.name)
    after_removal = routing.with_endpoint(endpoint.config.name, None)
    return after_removal.unreceived_since(routing) + unchecked


async def check_endpoints(ctx: Context, endpoints: Sequence[Endpoint]) -> list[list[AnyWarning]]:
    """Return a list of warnings for each endpoint, after checking it against its source and its tenant."""
    reader = ctx.deps.endpoints.routing
    links: set[tuple[str, str]] = set()  # (tenant, source name)
    tenants_with_operational: set[str] = set()
    tenants_with_vendors: set[str] = set()
    for endpoint in endpoints:
        if endpoint.config.source:
            links.add((endpoint.tenant, endpoint.config.source))
        elif endpoint.has_vendor_source and depends_on_vendors(ctx, endpoint.config):
            tenants_with_vendors.add(endpoint.tenant)
        if operational_patterns(endpoint.config.event_types):
            tenants_with_operational.add(endpoint.tenant)
    linked_sources = await reader.find_sources(links)
    operational_events = await reader.operational_events(tenants_with_operational)
    sources_by_tenant = {tenant: await reader.sources(tenant) for tenant in tenants_with_vendors}
    all_conflicts = await vendor_conflicts.check_endpoints(ctx, endpoints)

    results = []
    for endpoint, conflicts in zip(endpoints, all_conflicts, strict=True):
        tenant, config = endpoint.tenant, endpoint.config
        if config.source:
            linked = linked_sources.get((tenant, config.source))
            sources = [linked] if linked else []
        else:
            sources = list(sources_by_tenant.get(tenant, {}).values())
        events = operational_events.get(tenant, OperationalEvents.ON)
        results.append(tenant_warnings(ctx, config, endpoint_routing(endpoint), sources, events) + conflicts)
    return results


def depends_on_vendors(ctx: Context, config: EndpointConfig) -> bool:
    """Return whether an endpoint without a `source` can have warnings about the tenant's vendors."""
    has_former_type = any(pattern.endswith(".unknown") for pattern in config.event_types)
    return not ctx.is_portal and bool(config.latest_only or config.filter or has_former_type)


def tenant_warnings(
    ctx: Context,
    config: EndpointConfig,
    routing: EndpointRouting,
    sources: Sequence[SourceRouting],
    operational_events: OperationalEvents,
) -> list[AnyWarning]:
    """Check an endpoint against its tenant and the clock. `sources` has its own source, or else the tenant's."""
    if config.source:
        warnings = link_warnings(routing, sources[0] if sources else None)
    else:
        warnings = [text for source in sources for text in unlinked_warnings(routing, source)]
        warnings += latest_only_warnings(routing, sources)
    warnings += expiry_warnings(config.tls.client_certificate if config.tls else None, ctx.deps.runtime.now())
    return warnings + operational_warnings(config, operational_events)


async def check_endpoint(ctx: Context, endpoint: Endpoint) -> list[AnyWarning]:
    """Check a stored endpoint against its source and its tenant."""
    with _collecting() as warnings:
        warnings.extend((await check_endpoints(ctx, [endpoint]))[0])
        warnings.extend(await source_rules.format_warnings(ctx, endpoint, endpoint.config, None, TenantSnapshot(ctx)))
    return warnings


async def check_unreceived(ctx: Context, before: Endpoint, after: Endpoint) -> list[AnyWarning]:
    """Name the sources that nothing receives any more, after a stored change of an endpoint."""
    if ctx.client.is_apply_step or endpoint_routing(before) == endpoint_routing(after):
        return []
    with _collecting() as warnings:
        routing = await _load_if_sources(ctx)
        old_routing = routing.with_endpoint(after.config.name, endpoint_routing(before))
        warnings.extend(routing.unreceived_since(old_routing))
        warnings.extend(routing.unchecked(_sources_matching(routing, before)))
    return warnings


async def check_source(ctx: Context, source: SourceRow, before: SourceRow | None) -> list[AnyWarning]:
    """Check a source, and name the endpoints that stop getting its events. A new one has no `before`."""
    if ctx.client.is_apply_step:
        return []
    with _collecting() as warnings:
        routing = await load_routing(ctx, source.tenant)
        warnings.extend(routing.source_warnings(source.name) + routing.unchecked([source.name]))
        old_routing = routing.with_source(source.name, source_routing(before or source))
        warnings.extend(routing.disconnected_since(old_routing))
    return warnings


async def load_routing(ctx: Context, tenant: str) -> TenantRouting:
    row = await ctx.deps.store(TenantStore).get(tenant)
    is_organization = row is not None and row.config.kind is TenantKind.ORGANIZATION
    return await ctx.deps.endpoints.routing.read(tenant, is_organization=is_organization)


def endpoint_routing(endpoint: Endpoint) -> EndpointRouting:
    return EndpointRouting.of(endpoint.config, endpoint.state)


def source_routing(source: SourceRow) -> SourceRouting:
    vendor = source.vendor
    if vendor is None:
        return SourceRouting(source.name)
    has_former_types = not vendor.created_since_0_5
    return SourceRouting.of_vendor(source.name, vendor.provider, vendor.overrides, has_former_types=has_former_types)


def _sources_matching(routing: TenantRouting, endpoint: Endpoint) -> Iterator[str]:
    """Yield the sources that match the endpoint, whatever its filter."""
    unfiltered = replace(endpoint_routing(endpoint), filter=None)
    return (name for name, source in routing.sources.items() if unfiltered.receives(source))


async def _load_if_sources(ctx: Context) -> TenantRouting:
    """Load the tenant's routing. It is empty for a portal session or without sources, as for nearly every customer."""
    has_sources = not ctx.is_portal and await ctx.deps.endpoints.routing.sources(ctx.tenant)
    return await load_routing(ctx, ctx.tenant) if has_sources else TenantRouting({}, {})


@contextmanager
def _collecting() -> Iterator[list[AnyWarning]]:
    """Yield a list for warnings, and turn a database outage into one.

    The request must not fail, because its change may already be saved, and a new secret is shown only once.
    """
    warnings: list[AnyWarning] = []
    try:
        yield warnings
    except StoreUnavailable:
        warnings.append("The database is unavailable, so Relay could not check that each source reaches an endpoint.")
