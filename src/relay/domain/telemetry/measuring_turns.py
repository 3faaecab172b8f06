"""Decide whose turn it is in a loop that measures tenants one after another."""

import math
from collections.abc import Collection

from relay.domain.pacing import rest_after

REST_RATIO = 2.0
"""A tenant rests this many times as long as its measurement took, so it uses at most a third of the loop's time."""

RETRY_SECONDS = 60.0
"""The rest after a measurement that failed."""


class MeasuringTurns:
    """When each tenant is next measured. Times are monotonic seconds."""

    def __init__(self) -> None:
        self._due_at: dict[str, float] = {}

    def due(self, tenants: Collection[str], now: float) -> list[str]:
        """Return the tenants that are due, starting with the one that has waited longest. Forget all but `tenants`."""
        self._due_at = {tenant: self._due_at.get(tenant, -math.inf) for tenant in tenants}
        return sorted((tenant for tenant, at in self._due_at.items() if at <= now), key=self._due_at.__getitem__)

    def record(self, tenant: str, started: float, now: float, *, failed: bool = False) -> None:
        self._due_at[tenant] = now + max(rest_after(now - started, REST_RATIO), RETRY_SECONDS if failed else 0.0)
