"""Warn about sources that no endpoint receives, and endpoints that ask for events that their source cannot send.

A `Flow` holds a tenant's sources (`Producer`) and endpoints (`Subscriber`), reduced to the settings that decide
routing. It is incomplete for a very large tenant, and its `unchecked` then returns a warning that says so. Operational
events are those that Relay itself publishes. `relay.domain.endpoints.flow` has the rules.

The steps of `relay apply` (`is_planned`) are not checked here, because it checks its whole plan at once.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from uuid import UUID

from relay.domain.auth.tenants import TenantKind
from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.flow import Flow, Producer, Subscriber, latest_only_warnings, link_warnings
from relay.domain.endpoints.operational import OperationalEvents, operational_patterns
from relay.domain.endpoints.pinning import default_warnings
from relay.services.context import Context, query
from relay.services.endpoints.source_links import rules as source_rules
from relay.services.endpoints.source_links import vendor_conflicts
from relay.services.endpoints.warnings import operational_warnings
from relay.services.parsing import not_found
from relay.store.auth.credentials import NoSuchSource
from relay.store.auth.tenants import TenantStore
from relay.store.db.errors import StoreUnavailable
from relay.store.sources.source_rows import SourceRow


@query(portal=True)
async def endpoint_removal_warnings(ctx: Context, endpoint_id: UUID) -> list[str]:
    """Warn about the sources that only this endpoint receives."""
    endpoint = await ctx.endpoints.get(ctx.tenant, endpoint_id)
    if endpoint is None:
        raise not_found("endpoint")
    flow = await _load_if_sources(ctx)
    unchecked = flow.unchecked(_received(flow, endpoint), without=endpoint.config.name)
    after_removal = flow.with_endpoint(endpoint.config.name, None)
    return after_removal.unreceived_since(flow) + unchecked


@query()
async def source_removal_warnings(ctx: Context, source_id: UUID) -> list[str]:
    """Warn about the endpoints that receive only this source."""
    try:
        source = await ctx.sources.source(ctx.tenant, source_id)
    except NoSuchSource:
        raise not_found("source") from None
    return [
        f'{endpoint.name}: It gets no events without the source "{source.name}". Change its source, or remove it too.'
        for endpoint in (await ctx.deps.endpoints.flows.endpoints(ctx.tenant)).values()
        if endpoint.source == source.name
    ]


async def check_endpoints(ctx: Context, endpoints: Sequence[Endpoint]) -> list[list[str]]:
    """Check each endpoint against its source and its tenant."""
    flows = ctx.deps.endpoints.flows
    links: set[tuple[str, str]] = set()
    tenants_with_operational: set[str] = set()
    tenants_with_latest_only: set[str] = set()
    for endpoint in endpoints:
        if endpoint.config.source:
            links.add((endpoint.tenant, endpoint.config.source))
        elif endpoint.config.latest_only and not ctx.is_portal:
            tenants_with_latest_only.add(endpoint.tenant)
        if operational_patterns(endpoint.config.event_types):
            tenants_with_operational.add(endpoint.tenant)
    linked_sources = await flows.find_sources(links)
    operational_events = await flows.operational_events(tenants_with_operational)
    sources_by_tenant = {tenant: await flows.sources(tenant) for tenant in tenants_with_latest_only}
    all_conflicts = await vendor_conflicts.check_endpoints(ctx, endpoints)

    results = []
    for endpoint, conflicts in zip(endpoints, all_conflicts, strict=True):
        tenant, config = endpoint.tenant, endpoint.config
        linked_source = linked_sources.get((tenant, config.source or ""))
        possible_sources = {} if config.source else sources_by_tenant.get(tenant, {})
        results.append(
            link_warnings(subscriber(endpoint), linked_source)
            + latest_only_warnings(subscriber(endpoint), possible_sources.values())
            + conflicts
            + operational_warnings(config, operational_events.get(tenant, OperationalEvents.ON))
        )
    return results


async def check_endpoint(ctx: Context, endpoint: Endpoint, before: Endpoint | None = None) -> list[str]:
    """Check an endpoint against its source. After a change, also name the sources that nothing receives any more."""
    if ctx.client.is_planned:
        return []
    with _collecting() as warnings:
        warnings.extend((await check_endpoints(ctx, [endpoint]))[0])
        warnings.extend(await source_rules.format_warnings(ctx, endpoint))
        if before is not None and subscriber(before) != subscriber(endpoint):
            flow = await _load_if_sources(ctx)
            old_flow = flow.with_endpoint(endpoint.config.name, subscriber(before))
            warnings.extend(flow.unreceived_since(old_flow))
            warnings.extend(flow.unchecked(_received(flow, before)))
    return warnings


async def check_default_channels(ctx: Context, endpoint: Endpoint) -> list[str]:
    """Check a new endpoint whose request had no `channels`."""
    if ctx.is_portal or not endpoint.config.channels:
        return []
    with _collecting() as warnings:
        sources = await ctx.deps.endpoints.flows.sources(ctx.tenant)
        warnings.extend(default_warnings(subscriber(endpoint), sources.values()))
    return warnings


async def check_source(ctx: Context, source: SourceRow, before: SourceRow | None = None) -> list[str]:
    """Check a source and its endpoints. After a change, also name the other endpoints that it has lost."""
    if ctx.client.is_planned:
        return []
    with _collecting() as warnings:
        flow = await load_flow(ctx, source.tenant)
        warnings.extend(flow.source_warnings(source.name) + flow.unchecked([source.name]))
        old_flow = flow.with_source(source.name, producer(before or source))
        warnings.extend(flow.disconnected_since(old_flow))
    return warnings


async def load_flow(ctx: Context, tenant: str) -> Flow:
    row = await ctx.deps.store(TenantStore).get(tenant)
    is_organization = row is not None and row.config.kind is TenantKind.ORGANIZATION
    return await ctx.deps.endpoints.flows.flow(tenant, is_organization=is_organization)


def subscriber(endpoint: Endpoint) -> Subscriber:
    return Subscriber.of(endpoint.config, endpoint.state)


def producer(source: SourceRow) -> Producer:
    vendor = source.vendor
    if vendor is None:
        return Producer(source.name)
    # Sources created since 0.5.0 get their provider's current event types, unless `type_from` overrides them.
    has_new_types = vendor.created_since_0_5 and "type_from" not in vendor.overrides
    lacks_ordering_key = "ordering_key_from" not in vendor.overrides
    return Producer(source.name, vendor.type_prefix, vendor.provider, has_new_types, lacks_ordering_key)


def _received(flow: Flow, endpoint: Endpoint) -> Iterator[str]:
    """Yield the sources that match the endpoint, whatever its filter."""
    unfiltered = replace(subscriber(endpoint), filter=None)
    return (name for name, source in flow.sources.items() if unfiltered.receives(source))


async def _load_if_sources(ctx: Context) -> Flow:
    """Load the tenant's flow. It is empty for a portal session, and without sources, as for nearly every customer."""
    has_sources = not ctx.is_portal and await ctx.deps.endpoints.flows.sources(ctx.tenant)
    return await load_flow(ctx, ctx.tenant) if has_sources else Flow({}, {})


@contextmanager
def _collecting() -> Iterator[list[str]]:
    """Yield a list for warnings, and turn a database outage into one.

    The request must not fail, because its change may already be saved, and a new secret is shown only once.
    """
    warnings: list[str] = []
    try:
        yield warnings
    except StoreUnavailable:
        warnings.append("The database is unavailable, so Relay could not check that each source reaches an endpoint.")
