"""The operations that a seed shuffles. To cover a new feature, add a function with a decorator from `registry`.

An operation chooses its arguments, notes them, and wraps its API call in the model's change. Draw only from `world.rng`
or `world.deal`, and never let a response or an arrival affect a draw, so that a seed always makes the same operations.
"""

from tests.system.chaos.operations import (  # noqa: F401 - importing a module registers its operations
    acks,
    allowed_hosts,
    canceling,
    channels,
    crashes,
    customers,
    endpoints,
    erasure,
    events,
    outages,
    pull,
    redrives,
    scheduling,
    schemas,
    vendors,
)
from tests.system.chaos.operations.registry import OPERATIONS

INSTALLATIONS = 6
"""Seeds cycle through three process modes, with and without the broker."""

_FIRST = (channels.pin_new_endpoints, customers.add_customers, vendors.add_own_source, allowed_hosts.restrict_ports)
_LAST = (allowed_hosts.use_allowed_host, vendors.remove_own_handlers)
"""The shuffled operations have restarted every process by then."""


def plan(seed, rng):
    """Return each operation's name, its function and whether it publishes in batches, in this seed's order.

    The runs of one operation alternate between batches and single posts. The next seed swaps the two ways, and so does
    each new cycle of installations.
    """
    by_name = enumerate(sorted(OPERATIONS, key=lambda each: each[0]), start=seed + seed // INSTALLATIONS)
    runs = [(name, function, index % 2 == 0) for index, (name, function) in by_name]
    first = [(function.__name__, function, False) for function in _FIRST]
    last = [(function.__name__, function, seed % 2 == 0) for function in _LAST]
    return [*first, *rng.sample(runs, len(runs)), *last]
