"""Find the event types that an endpoint would not get at all after a change to its channels.

A preview counts the events that an endpoint would lose, but that count does not reveal this mistake. Joining a channel
loses nothing, even if the filter excludes all of its events. Leaving one loses its events on purpose.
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
    """Return the types that the filter excludes in a new channel, and those that no new channel carries.

    `old` and `new` are the endpoint's channels. `old` is None for a new endpoint.
    """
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
        # An existing endpoint without channels was already getting the events of every channel.
        is_first_subscription = channel in joined and (old is None or bool(old))
        # Report only the types that the endpoint gets today, unless it would get nothing from a channel that it joins.
        if passing_types or not is_first_subscription:
            excluded_types &= received_types
        if excluded_types:
            types = sorted(excluded_types)
            found.append(ImpactUnreached(endpoint=endpoint, cause="filter", channels=[channel], types=types))
    offered_types = {routed.event.type for routed in events if not set(new).isdisjoint(routed.event.channels)}
    if absent_types := sorted(received_types - offered_types):
        found.append(ImpactUnreached(endpoint=endpoint, cause="channels", channels=sorted(new), types=absent_types))
    return found
