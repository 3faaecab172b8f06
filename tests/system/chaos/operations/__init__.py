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
)
from tests.system.chaos.operations.registry import OPERATIONS


def plan(rng):
    """Return the name and the function of each operation, in this seed's order."""
    shuffled = rng.sample(sorted(OPERATIONS, key=lambda each: each[0]), len(OPERATIONS))
    return [("add_customer", customers.add_customer)] * 3 + shuffled
