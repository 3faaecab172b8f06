"""Create the endpoint of a source's `forward_to`, and update a source's endpoints when the source changes."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import replace
from functools import partial

from relay.domain.endpoints.config import DEFAULT_TRANSPORT, Destination, Endpoint, EndpointConfig
from relay.domain.endpoints.implied_links import named_sources, with_requested_link
from relay.domain.endpoints.source_link import VendorSecret, follows_secret, forwarding_fields, with_prefix
from relay.services.context import Context
from relay.services.credentials.vendor_models import SourceEndpoint
from relay.services.endpoints import service, validation
from relay.services.endpoints.models import EndpointChange, EndpointNew
from relay.services.endpoints.rotation import generate_secret
from relay.services.parsing import invalid_field, parse_body
from relay.store.auth.source_rows import SourceRow, VendorRow
from relay.store.endpoints.config import EndpointStore, Rotation
from relay.web.problems import ErrorCode, ProblemError


def check_url(ctx: Context, url: str) -> str:
    """Return the URL as an endpoint stores it."""
    return validation.validate_url(ctx.deps, DEFAULT_TRANSPORT, url, public_only=ctx.is_restricted).url


async def create_first_endpoint(ctx: Context, source: SourceRow, url: str) -> SourceEndpoint:
    """Create a new source's handler, unless a deleted source of the same name left it behind."""
    if found := await _reuse_endpoint(ctx, source, url):
        return found
    try:
        return await _create_endpoint(ctx, source, url)
    except ProblemError as error:
        if error.problem.code is not ErrorCode.UPGRADE_IN_PROGRESS:
            raise
    # The request works in 0.4.0, so it must also work while a process of 0.4.0 is running.
    return await _create_endpoint(ctx, source, url, sign_as_vendor=False)


async def add_endpoint(ctx: Context, source: SourceRow, url: str) -> SourceEndpoint:
    """Give a source a handler at this URL, beside any others. Repeating this changes nothing."""
    if found := await _reuse_endpoint(ctx, source, url):
        return found
    taken = {each.config.name async for each in service.all_endpoints(ctx, source.tenant)}
    return await _create_endpoint(ctx, source, url, name=None if source.name in taken else source.name)


async def _reuse_endpoint(ctx: Context, source: SourceRow, url: str) -> SourceEndpoint | None:
    wanted = (source.name, check_url(ctx, url))
    found = [each async for each in _related(ctx, source) if (each.config.source, each.config.url) == wanted]
    if not found:
        return None
    change = parse_body(EndpointChange, {} if found[0].config.sign_as_vendor else {"sign_as_vendor": True})
    shown = (await service.change_endpoint(ctx.client, found[0].id, change)).value
    return SourceEndpoint(id=shown.id, signature=shown.signature, sign_as_vendor=True, secret=None)


async def _create_endpoint(ctx: Context, source: SourceRow, url: str, **overrides: object) -> SourceEndpoint:
    assert source.vendor is not None, "only a vendor source accepts forward_to"
    fields = forwarding_fields(source.name, source.vendor.provider, url) | overrides
    try:
        created = (await service.create_endpoint(ctx.client, parse_body(EndpointNew, fields))).value
    except ProblemError as error:
        if error.problem.code is not ErrorCode.INVALID:
            raise
        detail = f"Cannot create an endpoint named {source.name}. {error.problem.detail.removeprefix('/name: ')}"
        raise invalid_field("forward_to", detail) from None
    secret = None if "signature" in fields else created.secret
    return SourceEndpoint(
        id=created.id, signature=created.signature, sign_as_vendor=created.sign_as_vendor, secret=secret
    )


async def check_links(ctx: Context) -> None:
    """Link the handlers that an earlier release wrote, while their secrets still equal their sources'."""
    async for endpoint in service.all_endpoints(ctx, ctx.tenant):
        # An apply has locked only the endpoints that name its sources.
        if named_sources(endpoint.config) or not ctx.client.is_planned:
            await service.with_checked_link(ctx, endpoint)


async def adopt_endpoints(ctx: Context, source: SourceRow) -> None:
    """Connect a new source to the endpoints that already name it."""
    vendor = _vendor_secret(source)
    async for endpoint in _related(ctx, source):
        old, rotation = endpoint.config, None
        new = with_requested_link(old, None, {source.name: vendor}) if vendor and old.source is None else old
        has_copy = follows_secret(old, None)
        # A deleted source may have had another provider, or belonged to a customer that does not control this one.
        if vendor is None or has_copy != follows_secret(old, vendor) or (old.public_only and not vendor.by_customer):
            new = replace(new, sign_as_vendor=False)
            rotation = Rotation(ctx.new_id(), generate_secret(ctx, ed25519=False), 0.0) if has_copy else None
        if new != old and new.source == source.name:
            change = partial(replace, source=new.source, sign_as_vendor=new.sign_as_vendor)
            await _store(ctx).update(source.tenant, endpoint.id, change, rotation=rotation)
    await share_secret(ctx, source, 0.0)


async def share_secret(ctx: Context, source: SourceRow, overlap_seconds: float) -> None:
    """Copy the vendor's secret to the endpoints that follow it. Repeating this changes nothing."""
    vendor = _vendor_secret(source)
    if vendor is None or vendor.secret is None:
        return
    async for endpoint in _related(ctx, source):
        config = endpoint.config
        current = (await ctx.deps.destinations.read([endpoint.id])).get(endpoint.id)
        if isinstance(current, Destination) and current.secret == vendor.secret:
            # A script for 0.4.0 may give the endpoint the secret first.
            linked = with_requested_link(config, current.secret, {source.name: vendor})
            if linked.sign_as_vendor and linked.source == source.name and not config.sign_as_vendor:
                change = partial(replace, source=source.name, sign_as_vendor=True)
                await _store(ctx).update(source.tenant, endpoint.id, change)
        elif config.source == source.name and follows_secret(config, vendor):
            await _store(ctx).rotate_secret(
                source.tenant,
                endpoint.id,
                secret_id=ctx.new_id(),
                secret=vendor.secret,
                overlap_seconds=overlap_seconds,
                profile=config.signature,
            )


async def follow_prefix(ctx: Context, source: SourceRow, before: VendorRow) -> None:
    """Rename the event types of a source's endpoints after its `type_prefix` has changed."""
    assert source.vendor is not None, "a source's provider cannot change"
    old, new = (each.overrides.get("type_prefix") or each.provider for each in (before, source.vendor))

    def rename(config: EndpointConfig) -> EndpointConfig:
        return replace(config, event_types=with_prefix(config.event_types, old, new))

    if new != old and not ctx.client.is_planned:  # An apply plans these changes itself.
        async for endpoint in _related(ctx, source):
            if endpoint.config.source == source.name and rename(endpoint.config) != endpoint.config:
                await _store(ctx).update(source.tenant, endpoint.id, rename)


async def _related(ctx: Context, source: SourceRow) -> AsyncIterator[Endpoint]:
    async for endpoint in service.all_endpoints(ctx, source.tenant):
        if source.name in named_sources(endpoint.config):
            yield endpoint


def _vendor_secret(source: SourceRow) -> VendorSecret | None:
    if (vendor := source.vendor) is None:
        return None
    return VendorSecret(source.name, vendor.provider, vendor.secret, vendor.url_token, vendor.by_customer)


def _store(ctx: Context) -> EndpointStore:
    """Return the store for one change. Each audit entry needs its own context."""
    return Context(ctx.client, ctx.customer_access).endpoints
