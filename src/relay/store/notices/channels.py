"""Find the event types that subscribed endpoints miss, because they lack the organization's default channels.

The search starts from the sample that a change of those channels checks. A type counts only if a "pinned" endpoint,
which has a default channel, really missed one of its events.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from uuid import UUID

import msgspec

from relay.domain.auth.credentials import KEY_ACTOR_PREFIX
from relay.domain.events.routing import subscribes
from relay.domain.notices.rejections import MissedType
from relay.store.db.database import Database
from relay.store.journal.samples import SampledEvent, Samples
from relay.store.journal.type_samples import find_types, sample_types, types_without

CHECK_INTERVAL = timedelta(minutes=15)

_COPY_TIME = timedelta(minutes=1)
"""The time that a producer has to publish an event's other version, before a notice counts it as missed."""

_RECENT_TIME = timedelta(days=1)
"""Only this much of a type's history counts, so that old events cannot hide that it has lost a channel."""

_CONFIRMING_EVENTS = 2_000
_MAX_ORGANIZATIONS = 20
_MAX_ENDPOINTS = 10_000


@dataclass(frozen=True, slots=True)
class PinnedEndpoint:
    """The subscription of an endpoint that has a default channel."""

    id: UUID
    tenant: str
    event_types: list[str]
    channels: list[str]
    source: str | None
    created_at: datetime

    def excludes(self, event: SampledEvent) -> bool:
        """Return whether it subscribes to the event's type and source, but to none of its channels."""
        if self.source not in (None, event.source) or not set(self.channels).isdisjoint(event.channels):
            return False
        return self.created_at <= event.received_at and subscribes(self.event_types, event.type, event.source)


def _alternates(events: Sequence[SampledEvent], defaults: Sequence[str]) -> bool:
    """Return whether a type's last event on a default channel had no copy on another channel.

    Its channels are then alternatives, such as projects or regions, and any of them can be quiet for days.
    """
    on_default = [event for event in events if set(event.channels).intersection(defaults)]
    if not on_default:
        return False
    last = max(on_default, key=lambda event: event.received_at)
    for event in events:
        is_simultaneous = event.tenant == last.tenant and abs(event.received_at - last.received_at) <= _COPY_TIME
        if is_simultaneous and set(event.channels).difference(defaults):
            return False
    return True


class ChannelChecks:
    """The checks of all organizations. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._samples = Samples(database)

    async def check_next(self) -> bool:
        """Check one organization and store the result. Return False if none is due."""
        rows = await self._database.fetch("start_channel_check", CHECK_INTERVAL, _COPY_TIME)
        if not rows:
            return False
        organization, now, channels, stored = rows[0]
        started = {each.event_type: each.since for each in msgspec.json.decode(stored, type=list[MissedType])}
        found = await self._find(organization, channels, until=now - _COPY_TIME)
        found = [replace(each, since=started.get(each.event_type, each.since)) for each in found]
        await self._database.execute("finish_channel_check", organization, msgspec.json.encode(found).decode())
        return True

    async def check_now(self, tenant: str | None) -> dict[str, list[MissedType]]:
        """Check one tenant or the first organizations, without storing the result."""
        rows = await self._database.fetch("list_default_channels", tenant, _MAX_ORGANIZATIONS)
        return {row["id"]: await self._find(row["id"], row["channels"], until=row["at"]) for row in rows}

    async def _find(self, organization: str, channels: Sequence[str], until: datetime) -> list[MissedType]:
        tenants_by_type, _ = await find_types(self._samples, organization)
        first_sample = await sample_types(self._samples, tenants_by_type)
        examples = {event.type: event for event in await self._lacking(organization, first_sample, channels)}
        if not examples:
            return []
        pinned = await self._pinned({tenant for each in examples for tenant in tenants_by_type[each]}, channels)
        # Few customers may be on the default channel, so take a second sample from those alone.
        affected: dict[str, list[str]] = {}
        for event_type, example in examples.items():
            for tenant in tenants_by_type[event_type]:
                if any(endpoint.excludes(example) for endpoint in pinned[tenant]):
                    affected.setdefault(event_type, []).append(tenant)
        sampled = await sample_types(self._samples, affected)
        sampled += await sample_types(self._samples, affected, until)  # A frequent type's newest are all too new.
        events = await self._lacking(organization, sampled, channels)
        # An endpoint may have got an event before it changed its channels.
        rows = await self._database.fetch("list_routed_endpoints", [event.receipt for event in events])
        routed = {(row["receipt_id"], row["endpoint_id"]) for row in rows}
        first_missed: dict[str, SampledEvent] = {}
        for event in events:
            skipped = [endpoint for endpoint in pinned[event.tenant] if (event.receipt, endpoint.id) not in routed]
            if event.received_at <= until and any(endpoint.excludes(event) for endpoint in skipped):
                first_missed.setdefault(event.type, event)
        missed = []
        for event in first_missed.values():
            history = await self._history(event, [*first_sample, *sampled])
            if not _alternates(history, channels) and await self._lacking(organization, history, channels):
                missed.append(MissedType(event.type, event.source, tuple(channels), event.received_at))
        return missed

    async def _history(self, event: SampledEvent, sampled: Sequence[SampledEvent]) -> list[SampledEvent]:
        """Extend the sample of an event's type, because a producer may publish each version in its own batch."""
        pair = event.tenant, event.type
        receipts = await self._samples.of_types([pair], _CONFIRMING_EVENTS)
        history = [other for other in sampled if other.type == event.type]
        history += await self._samples.describe([event.tenant], receipts.get(pair, []))
        return history

    async def _pinned(self, tenants: set[str], channels: Sequence[str]) -> dict[str, list[PinnedEndpoint]]:
        pinned: dict[str, list[PinnedEndpoint]] = {tenant: [] for tenant in tenants}
        endpoints = await self._database.fetch(
            "list_pinned_endpoints", sorted(tenants), channels, _MAX_ENDPOINTS, into=PinnedEndpoint
        )
        for endpoint in endpoints:
            pinned[endpoint.tenant].append(endpoint)
        return pinned

    async def _lacking(
        self, organization: str, sampled: Sequence[SampledEvent], channels: Sequence[str]
    ) -> list[SampledEvent]:
        """Return the recent events of the types that lack the channels, oldest first. Omit customers' own events."""
        customers = {event.tenant for event in sampled} - {organization}
        rows = await self._database.fetch("list_source_names", list(customers))
        sources = {(row["tenant"], row["name"]) for row in rows}
        events = []
        for event in sorted(sampled, key=lambda event: event.received_at):
            has_customers_key = event.tenant in customers and event.source.startswith(KEY_ACTOR_PREFIX)
            if not (event.is_erased or has_customers_key or (event.tenant, event.source) in sources):
                events.append(event)
        newest_at = {event.type: event.received_at for event in events}
        recent = [event for event in events if event.received_at > newest_at[event.type] - _RECENT_TIME]
        lacking = types_without(channels, recent)
        return [event for event in recent if event.type in lacking]
