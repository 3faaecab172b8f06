"""Find the event types that an endpoint would not get at all after a change to its channels.

For example, an endpoint moves from channel `v1` to `v2`, but its filter matches no payload in `v2`.

A preview's count of lost events does not reveal this mistake. Joining a channel loses nothing, even if the filter
excludes all of its events. Leaving a channel is expected to lose its events.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from relay.services.preview.models import ImpactUnreached
from relay.store.journal.samples import SampledEvent


class Routed(NamedTuple):
    """A sampled event that matches the changed endpoint's event types and source.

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
    had_every_channel = old is not None and not old  # An endpoint without channels gets the events of all of them.
    joined = set(new).difference(old or ())
    found = []
    # Check the filter in each joined channel. If the endpoint only leaves channels, check the remaining ones.
    for channel in sorted(joined or new):
        in_channel = [routed for routed in events if channel in routed.event.channels]
        passing_types = {routed.event.type for routed in in_channel if routed.after}
        excluded_types = {routed.event.type for routed in in_channel} - passing_types
        is_new_to_endpoint = channel in joined and not had_every_channel
        is_useless_new_channel = is_new_to_endpoint and not passing_types
        # If a new channel would deliver nothing, report all of its types. Otherwise, report only those received today.
        if not is_useless_new_channel:
            excluded_types &= received_types
        if excluded_types:
            types = sorted(excluded_types)
            found.append(ImpactUnreached(endpoint=endpoint, cause="filter", channels=[channel], types=types))
    offered_types = {routed.event.type for routed in events if not set(new).isdisjoint(routed.event.channels)}
    if absent_types := sorted(received_types - offered_types):
        found.append(ImpactUnreached(endpoint=endpoint, cause="channels", channels=sorted(new), types=absent_types))
    return found
