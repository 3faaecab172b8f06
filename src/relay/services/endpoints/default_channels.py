"""Warn about the event types that new endpoints would miss after an organization changes its default `channels`.

An endpoint with channels gets only the events that have one of them. The check samples recent events of each type.
"""

from collections.abc import Sequence

from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.services.context import Context
from relay.store.auth.tenants import TenantRow
from relay.store.db.errors import StoreUnavailable
from relay.store.journal.matching import StoredEvents
from relay.store.journal.samples import SampledEvent
from relay.store.journal.type_samples import MAX_PROBES, MAX_TYPES, find_types, sample_types, types_without
from relay.wording.impact import list_names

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
    samples = ctx.deps.store(StoredEvents).samples
    try:
        tenants_by_type, is_complete = await find_types(samples, tenant.id, max_probes, max_types)
        events = await sample_types(samples, tenants_by_type)
    except StoreUnavailable:  # The change may already be saved, so this must not report a failure.
        return [f"{_UNCHECKED}: the database is unavailable."]
    warnings = _describe(events, channels)
    if not is_complete:
        warnings.append(f"{_UNCHECKED}: there are too many customers and types. Check the rare types yourself.")
    return warnings


def _describe(events: Sequence[SampledEvent], channels: Sequence[str]) -> list[str]:
    """Warn about the types of which no event has one of `channels`, and about those whose events are all erased."""
    readable_types = {event.type for event in events if not event.is_erased}
    warnings = []
    if missing := sorted(types_without(channels, events)):
        warnings.append(
            f"No recent event of type {list_names(missing, _MAX_NAMED)} has the channel {' or '.join(channels)}. "
            "New endpoints will not get these types until their producers add it."
        )
    if erased := sorted({event.type for event in events} - readable_types):
        names = list_names(erased, _MAX_NAMED)
        warnings.append(f"{_UNCHECKED}: the channels of {names} have expired or were erased with the payloads.")
    return warnings
