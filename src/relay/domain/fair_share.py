"""The rules by which tenants share a bounded buffer.

One tenant may fill a buffer up to its limit. A reserve beyond the limit stays open to tenants that hold little of the
buffer, so that one tenant's flood does not get the others rejected.

Anyone can send unverified requests to any number of sources, so no reserve is large enough for those. When their buffer
is full, the heaviest user loses a request instead.
"""

from collections import Counter
from collections.abc import Mapping

Owner = tuple[str, ...]
"""A user of a buffer, as a path from its widest group to itself, such as (organization, customer, source)."""

RESERVE = 1 / 2
"""The size of the reserve, as a fraction of the limit."""

SMALL_SHARE = 1 / 8
"""The most that a tenant can hold while it uses the reserve, as a fraction of the limit."""


def fits(size: int, *, held: int, total: int, limit: int) -> bool:
    """Return whether a tenant that holds `held` of the `total` in a buffer may add `size`."""
    # Beyond the limit, only a tenant with a small share may add more, until the reserve is full too.
    return total + size <= limit or (held + size <= limit * SMALL_SHARE and total + size <= limit * (1 + RESERVE))


def heaviest(held: Mapping[Owner, int]) -> Owner:
    """Return the heaviest user: choose the group that holds the most, then its member that holds the most, and so on.

    A group therefore gains nothing by having many members. `held` must not be empty.
    """
    chosen: Owner = ()
    while chosen not in held:
        totals: Counter[Owner] = Counter()
        for owner, size in held.items():
            if owner[: len(chosen)] == chosen:
                totals[owner[: len(chosen) + 1]] += size
        chosen = max(totals, key=totals.__getitem__)
    return chosen
