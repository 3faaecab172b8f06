"""Find the settings of an endpoint that do not work together with `sign_as_vendor`.

A change that adds such a setting turns `sign_as_vendor` off, unless the request also names that option or `source`.
Either way, the response has a warning. `relay.domain.endpoints.vendor_conflicts` has the rules.
"""

from __future__ import annotations

from collections.abc import Sequence

from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.vendor_conflicts import added_conflicts, describe_conflict, find_conflicts, has_public_key
from relay.domain.vendors.signing import SigningSource
from relay.services.context import Context
from relay.services.endpoints.models import EndpointChange
from relay.store.endpoints.config import ConfigChange

_CAN_CONFLICT = ("transformation", "signature", "headers", "oauth2")


async def check_endpoints(ctx: Context, endpoints: Sequence[Endpoint]) -> list[list[str]]:
    """Return the warnings of each endpoint."""
    warnings = []
    for endpoint, source in zip(endpoints, await _load_sources(ctx, endpoints), strict=True):
        conflicts = find_conflicts(endpoint.config, source.options, source.secret)
        warnings.append([describe_conflict(conflict, is_signing=True) for conflict in conflicts])
    return warnings


async def reasons_to_stop(ctx: Context, old: Endpoint, update: ConfigChange, change: EndpointChange) -> list[str]:
    """Return why the change must turn off `sign_as_vendor`, as warnings. The list is empty if it need not.

    `change` is the request, and `update` is the function that applies it to a configuration.
    """
    given = change.model_fields_set
    if not old.config.sign_as_vendor or given & {"source", "sign_as_vendor"} or given.isdisjoint(_CAN_CONFLICT):
        return []
    (source,) = await _load_sources(ctx, [old])
    conflicts = added_conflicts(old.config, update(old.config), source.options, source.secret)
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
