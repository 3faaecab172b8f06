"""Look up the customers that requests name, and cache them for the ingest routes.

A cached customer may have been deleted, or its uid may now belong to another customer. The transaction that stores an
event detects both, so entries never expire. Unknown customers are not cached, so a new one works immediately.

A `CustomerKey` is the tenant that owns the request's credential (`home`), and the customer's id or uid (`reference`).
"""

import asyncio
import sys
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field

from relay.domain.auth.references import CustomerKey, UidOrId, is_reference
from relay.domain.auth.tenants import Customer
from relay.store.db.errors import StoreUnavailable

MAX_CACHED = 200_000
"""The customers that one process caches. Any other costs one lookup."""

FindCustomers = Callable[[Collection[CustomerKey]], Awaitable[Mapping[CustomerKey, Customer]]]


@dataclass(slots=True)
class _Lookup:
    """One query, shared by the requests that arrived before it started."""

    wanted: set[CustomerKey] = field(default_factory=set)
    result: Mapping[CustomerKey, Customer] | StoreUnavailable | None = None


class CustomerCache:
    """One process's cache of customers. When it is full, the oldest entry is evicted."""

    def __init__(self, find: FindCustomers, *, capacity: int = MAX_CACHED) -> None:
        self._find = find
        self._capacity = capacity
        self._cached: OrderedDict[CustomerKey, Customer] = OrderedDict()
        self._lock = asyncio.Lock()
        self._next = _Lookup()  # The query that has not started yet, which new requests join.

    def cached(self, key: CustomerKey) -> Customer | None:
        return self._cached.get(key)

    async def latest(self, keys: Iterable[CustomerKey]) -> Mapping[CustomerKey, Customer]:
        """Read these customers from the database. The result may include others. Raises `StoreUnavailable`.

        Concurrent calls share a query, but never one that started before the call.
        """
        wanted: set[CustomerKey] = set()
        for home, reference in keys:
            # Skip text that cannot be an id or a uid.
            if isinstance(reference, UidOrId) or is_reference(reference):
                wanted.add((home, reference))
        if not wanted:
            return {}
        lookup = self._next
        lookup.wanted |= wanted
        async with self._lock:
            if lookup.result is None:  # No other caller has finished this query.
                if lookup is self._next:
                    self._next = _Lookup()
                lookup.result = await self._load(lookup.wanted)
        if isinstance(lookup.result, StoreUnavailable):
            raise lookup.result
        return lookup.result

    async def _load(self, wanted: set[CustomerKey]) -> Mapping[CustomerKey, Customer] | StoreUnavailable:
        try:
            found = await self._find(wanted)
        except StoreUnavailable as error:
            return error
        for key in wanted:
            self._cached.pop(key, None)
        for (home, reference), customer in found.items():
            self._cached[sys.intern(home), reference] = customer
        while len(self._cached) > self._capacity:
            self._cached.popitem(last=False)
        return found
