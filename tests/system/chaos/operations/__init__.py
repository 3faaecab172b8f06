"""The operations that a seed shuffles. To cover a new feature, add a function with a decorator from `registry`.

An operation chooses its arguments, notes them, and wraps its API call in the model's change. Draw only from `world.rng`
or `world.deal`, and never let a response or an arrival affect a draw, so that a seed always makes the same operations.
"""

from tests.system.chaos.operations import (  # noqa: F401 - importing a module registers its operations
    crashes,
    customers,
    endpoints,
    erasure,
    events,
    outages,
    pull,
    redrives,
    scheduling,
)
from tests.system.chaos.operations.registry import OPERATIONS

INSTALLATIONS = 6
"""Seeds cycle through three process modes, with and without the broker."""


def plan(seed, rng):
    """Return each operation's name, its function and whether it publishes in batches, in this seed's order.

    The runs of one operation alternate between batches and single posts. The next seed swaps the two ways, and so does
    each new cycle of installations.
    """
    by_name = enumerate(sorted(OPERATIONS, key=lambda each: each[0]), start=seed + seed // INSTALLATIONS)
    runs = [(name, function, index % 2 == 0) for index, (name, function) in by_name]
    return [("add_customers", customers.add_customers, False), *rng.sample(runs, len(runs))]
