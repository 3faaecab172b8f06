"""The rule by which tenants share a bounded buffer.

One tenant may fill a buffer up to its limit. A reserve beyond the limit stays open to tenants that hold little of the
buffer, so that one tenant's flood does not get the others rejected.
"""

from __future__ import annotations

RESERVE = 1 / 2
"""The size of the reserve, as a fraction of the limit."""

SMALL_SHARE = 1 / 8
"""The most that a tenant can hold while it uses the reserve, as a fraction of the limit."""


def fits(size: int, *, held: int, total: int, limit: int) -> bool:
    """Return whether a tenant that holds `held` of the `total` in a buffer may add `size`."""
    return total + size <= limit or (held + size <= limit * SMALL_SHARE and total + size <= limit * (1 + RESERVE))
