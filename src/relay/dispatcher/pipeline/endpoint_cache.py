"""Cache endpoint configuration by id and revision.

Each claim returns its endpoints' current revisions, and an entry is reloaded when a claim has a newer one. A delivery
is therefore never sent with configuration older than its claim.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from uuid import UUID

from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.endpoints.config import AckMode, Destination
from relay.store.endpoints.config import Destinations
from relay.transports.base import Prepared

ADDRESSES_KEPT = 20_000
"""Maximum number of cached endpoints. The cache is cleared when it would exceed this."""


@dataclass(frozen=True, slots=True)
class Address:
    """An endpoint's configuration, prepared for building requests."""

    endpoint_id: UUID
    tenant: str
    revision: int
    consumer: str
    ack: AckMode
    retry: RetryPolicy
    ready: Prepared


@dataclass(frozen=True, slots=True)
class Unusable:
    """An endpoint that cannot be used now, for example because its secret cannot be decrypted."""

    endpoint_id: UUID
    why: str


Prepare = Callable[[Destination], Prepared]


class Directory:
    """The endpoints that this process has loaded."""

    def __init__(self, destinations: Destinations, prepare: Prepare) -> None:
        self._destinations = destinations
        self._prepare = prepare
        self._known: dict[UUID, Address] = {}

    async def addresses(self, claimed: Iterable[ClaimedDelivery]) -> Mapping[UUID, Address | Unusable]:
        """Return each delivery's endpoint, at the claimed revision or newer. Raises `StoreUnavailable`."""
        wanted: dict[UUID, int] = {}
        for delivery in claimed:
            wanted[delivery.endpoint_id] = delivery.endpoint_revision
        if len(self._known) + len(wanted) > ADDRESSES_KEPT:
            self._known.clear()
        stale = [endpoint for endpoint, revision in wanted.items() if not self._knows(endpoint, revision)]
        unusable = await self._read(stale) if stale else {}
        return {endpoint: unusable.get(endpoint) or self._known[endpoint] for endpoint in wanted}

    def forget(self) -> None:
        """Empty the cache. After a failover, a revision number may refer to different configuration."""
        self._known.clear()

    def _knows(self, endpoint: UUID, revision: int) -> bool:
        known = self._known.get(endpoint)
        return known is not None and known.revision >= revision

    async def _read(self, endpoints: list[UUID]) -> dict[UUID, Unusable]:
        found = await self._destinations.read(endpoints)
        unusable = {}
        for endpoint in endpoints:
            entry = self._address(endpoint, found.get(endpoint))
            if isinstance(entry, Unusable):
                unusable[endpoint] = entry
            else:
                self._known[endpoint] = entry
        return unusable

    def _address(self, endpoint: UUID, found: Destination | Exception | None) -> Address | Unusable:
        if found is None:
            return Unusable(endpoint, "the endpoint is not in the database")
        if isinstance(found, Exception):
            return Unusable(endpoint, str(found))
        try:
            ready = self._prepare(found)
        except ValueError as fault:
            return Unusable(endpoint, str(fault))
        return Address(endpoint, found.tenant, found.revision, found.name, found.ack, found.retry, ready)
