"""Find the events that an endpoint would not get on its new channels.

The counts cannot show them. Joining a channel removes nothing, and leaving one removes the old copies on purpose.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from relay.services.preview.models import ImpactUnreached
from relay.store.journal.samples import SampledEvent


class Routed(NamedTuple):
    """A checked event of the changed endpoint's types and source.

    `before` says whether the endpoint gets it now, and `after` whether the new channels and filter match it.
    """

    event: SampledEvent
    before: bool
    after: bool


def find_unreached(
    endpoint: str, old: Collection[str] | None, new: Collection[str], events: Sequence[Routed]
) -> list[ImpactUnreached]:
    """Compare an endpoint's `old` and `new` channels. `old` is None for a new endpoint."""
    if not new or set(old or ()) == set(new):
        return []
    received = [routed.event for routed in events if routed.before]
    received_types = {event.type for event in received if event.channels}
    joined = set(new).difference(old or ())
    found = []
    for channel in sorted(joined or new):
        in_channel = [routed for routed in events if channel in routed.event.channels]
        passing_types = {routed.event.type for routed in in_channel if routed.after}
        excluded_types = {routed.event.type for routed in in_channel} - passing_types
        # An endpoint without channels was already subscribed to this one.
        is_first_subscription = channel in joined and (old is None or bool(old))
        if passing_types or not is_first_subscription:
            excluded_types &= received_types
        if excluded_types:
            types = sorted(excluded_types)
            found.append(ImpactUnreached(endpoint=endpoint, cause="filter", channels=[channel], types=types))
    offered_types = {routed.event.type for routed in events if not set(new).isdisjoint(routed.event.channels)}
    if absent_types := sorted(received_types - offered_types):
        found.append(ImpactUnreached(endpoint=endpoint, cause="channels", channels=sorted(new), types=absent_types))
    return found
