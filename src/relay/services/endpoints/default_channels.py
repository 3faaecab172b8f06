"""Warn about the event types that new endpoints would miss after an organization changes its default `channels`.

An endpoint with channels gets only the events that have one of them. The check samples recent events of each type.
"""

from __future__ import annotations

from collections.abc import Sequence

from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.domain.events.operational import RESERVED_PREFIX
from relay.services.context import Context
from relay.store.auth.tenants import TenantRow
from relay.store.db.errors import StoreUnavailable
from relay.store.journal.matching import StoredEvents
from relay.store.journal.samples import SampledEvent, Samples
from relay.wording.impact import list_names

MAX_PROBES = 5_000
"""The limit on index lookups in the search for event types.

A search that reaches the limit also takes types from the installation's newest events.
"""

MAX_TYPES = 200
TENANTS_OF_EACH_TYPE = 5
EVENTS_OF_EACH_TENANT = 10

_MAX_NAMED = 20
_UNCHECKED = "Relay could not check that every event type has the new default `channels`"


async def missing_channel_warnings(
    ctx: Context, tenant: TenantRow, changed: TenantConfig, *, max_probes: int = MAX_PROBES, max_types: int = MAX_TYPES
) -> list[str]:
    """Return the warnings for `changed`, the tenant's new configuration. Call this outside any transaction.

    There are none unless an organization's default channels change.
    """
    channels = (changed.endpoint_defaults or {}).get("channels") or ()
    old_channels = (tenant.config.endpoint_defaults or {}).get("channels") or ()
    if changed.kind is not TenantKind.ORGANIZATION or not channels or set(channels) == set(old_channels):
        return []
    try:
        events, is_complete = await _sample(ctx.deps.store(StoredEvents).samples, tenant.id, max_probes, max_types)
    except StoreUnavailable:  # The change may already be saved, so this must not report a failure.
        return [f"{_UNCHECKED}: the database is unavailable."]
    warnings = _describe(events, channels)
    if not is_complete:
        warnings.append(f"{_UNCHECKED}: there are too many customers and types. Check the rare types yourself.")
    return warnings


async def _sample(
    samples: Samples, organization: str, max_probes: int, max_types: int
) -> tuple[list[SampledEvent], bool]:
    """Return the organization's newest events of each type, except vendors', and whether all types were found."""
    pairs, is_complete = await samples.tenants_and_types(organization, max_probes)
    tenants_by_type: dict[str, list[str]] = {}
    for tenant, event_type in pairs:
        if not event_type.startswith(RESERVED_PREFIX):
            tenants_by_type.setdefault(event_type, []).append(tenant)
    chosen: list[tuple[str, str]] = []
    for event_type in list(tenants_by_type)[:max_types]:
        chosen += [(tenant, event_type) for tenant in tenants_by_type[event_type][:TENANTS_OF_EACH_TYPE]]
    receipts = []
    for group in (await samples.of_types(chosen, EVENTS_OF_EACH_TENANT)).values():
        receipts += group
    events = await samples.describe(list({tenant for tenant, _ in chosen}), receipts)
    published = [event for event in events if not event.is_from_vendor]
    return published, is_complete and len(tenants_by_type) <= max_types


def _describe(events: Sequence[SampledEvent], channels: Sequence[str]) -> list[str]:
    """Warn about the types of which no event has one of `channels`, and about those whose events are all erased."""
    readable_types = {event.type for event in events if not event.is_erased}
    labeled_types = {event.type for event in events if not set(channels).isdisjoint(event.channels)}
    warnings = []
    if missing := sorted(readable_types - labeled_types):
        warnings.append(
            f"No recent event of type {list_names(missing, _MAX_NAMED)} has the channel {' or '.join(channels)}. "
            "New endpoints will not get these types until their producers add it."
        )
    if erased := sorted({event.type for event in events} - readable_types):
        names = list_names(erased, _MAX_NAMED)
        warnings.append(f"{_UNCHECKED}: the channels of {names} have expired or were erased with the payloads.")
    return warnings
