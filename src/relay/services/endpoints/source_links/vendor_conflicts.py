"""Find the settings of an endpoint that do not work together with `sign_as_vendor`.

A change that adds such a setting turns `sign_as_vendor` off, unless the request also names that option or `source`.
Either way, the response has a warning. `relay.domain.endpoints.vendor_conflicts` has the rules.
"""

from collections.abc import Sequence

from relay.domain.auth.vendor_sources import stored_options
from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.endpoints.source_link import VendorSecret
from relay.domain.endpoints.vendor_conflicts import added_conflicts, describe_conflict, find_conflicts, has_public_key
from relay.domain.vendors.signing import SigningSource
from relay.services.context import Context
from relay.services.endpoints.models import EndpointChange
from relay.services.endpoints.snapshot import TenantSnapshot


async def check_endpoints(ctx: Context, endpoints: Sequence[Endpoint]) -> list[list[str]]:
    """Return the warnings of each endpoint."""
    warnings = []
    for endpoint, source in zip(endpoints, await _load_sources(ctx, endpoints), strict=True):
        conflicts = find_conflicts(endpoint.config, source.options, source.secret)
        warnings.append([describe_conflict(conflict, is_signing=True) for conflict in conflicts])
    return warnings


async def signing_vendor(config: EndpointConfig, tenant: TenantSnapshot) -> VendorSecret | None:
    return (await tenant.read_vendors()).get(config.source or "") if config.sign_as_vendor else None


async def current_conflicts(config: EndpointConfig, tenant: TenantSnapshot) -> list[str]:
    vendor = await signing_vendor(config, tenant)
    return find_conflicts(config, stored_options(vendor.provider, vendor.overrides), vendor.secret) if vendor else []


async def reasons_to_stop(
    old: EndpointConfig, new: EndpointConfig, change: EndpointChange, tenant: TenantSnapshot
) -> list[str]:
    """Return why the change must turn off `sign_as_vendor`, as warnings. The list is empty if it need not."""
    if not old.sign_as_vendor or change.model_fields_set & {"source", "sign_as_vendor"}:
        return []
    vendor = await signing_vendor(old, tenant)
    options = stored_options(vendor.provider, vendor.overrides) if vendor else None
    conflicts = added_conflicts(old, new, options, vendor.secret if vendor else None)
    return [describe_conflict(conflict, is_signing=False) for conflict in conflicts]


async def needs_same_body(ctx: Context, endpoint: Endpoint) -> bool:
    """Return whether only the vendor can sign, because it uses a private key. A changed body would not verify."""
    (source,) = await _load_sources(ctx, [endpoint])
    return source.options is not None and has_public_key(source.options, source.secret)


async def _load_sources(ctx: Context, endpoints: Sequence[Endpoint]) -> list[SigningSource]:
    """Return each endpoint's vendor source. An endpoint without `sign_as_vendor` gets an empty placeholder."""
    source_names = {}
    for endpoint in endpoints:
        if endpoint.config.sign_as_vendor:
            source_names[endpoint.id] = endpoint.config.source or ""
    sources = await ctx.deps.destinations.signing_sources(source_names) if source_names else {}
    return [sources.get(endpoint.id, SigningSource("", None, None)) for endpoint in endpoints]
