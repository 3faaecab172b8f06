"""Sample the newest events of each of an organization's types, to find the types that lack a channel."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from itertools import islice

from relay.domain.events.operational import RESERVED_PREFIX
from relay.store.journal.samples import SampledEvent, Samples

MAX_PROBES = 5_000
"""The limit on index lookups in the search for event types.

A search that reaches the limit also takes types from the installation's newest events.
"""

MAX_TYPES = 200
TENANTS_OF_EACH_TYPE = 5
EVENTS_OF_EACH_TENANT = 10
"""A type's sample has this many of the newest events of each of its most recently active tenants."""


async def find_types(
    samples: Samples, organization: str, max_probes: int = MAX_PROBES, max_types: int = MAX_TYPES
) -> tuple[dict[str, list[str]], bool]:
    """Return the tenants of each type, most recently active first, and whether all types were found."""
    pairs, is_complete = await samples.tenants_and_types(organization, max_probes)
    tenants_by_type: dict[str, list[str]] = {}
    for tenant, event_type in pairs:
        if not event_type.startswith(RESERVED_PREFIX):
            tenants_by_type.setdefault(event_type, []).append(tenant)
    return dict(islice(tenants_by_type.items(), max_types)), is_complete and len(tenants_by_type) <= max_types


async def sample_types(
    samples: Samples, tenants_by_type: Mapping[str, Sequence[str]], before: datetime | None = None
) -> list[SampledEvent]:
    """Return the newest events of each type's first tenants, except vendors' events."""
    chosen: list[tuple[str, str]] = []
    for event_type, tenants in tenants_by_type.items():
        chosen += [(tenant, event_type) for tenant in tenants[:TENANTS_OF_EACH_TYPE]]
    receipts = []
    for group in (await samples.of_types(chosen, EVENTS_OF_EACH_TENANT, before)).values():
        receipts += group
    events = await samples.describe(list({tenant for tenant, _ in chosen}), receipts)
    return [event for event in events if not event.is_from_vendor]


def types_without(channels: Collection[str], events: Sequence[SampledEvent]) -> set[str]:
    """Return the types of which no event has one of `channels`. An erased event's channels are unknown."""
    readable_types = {event.type for event in events if not event.is_erased}
    return readable_types - {event.type for event in events if not set(channels).isdisjoint(event.channels)}
