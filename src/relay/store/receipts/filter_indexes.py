"""Find the receipts of a rare state, type or source through that filter's index, in one tenant or many.

The general scan reads receipts newest first, and tests each one. It fills a page quickly if matches are common, and an
index does if they are rare. Nothing tells in advance which filter is rare, so the general scan and each filter's index
take turns. Each of them finds every match in the range that it covers, and the next one continues from there.

One batch looks up several keys in an index. The keys are tenants in the state index, pairs of a tenant and a type in
the type index, and source names in the source index. A batch's `floor` is the receipt ID at which it ended, or None if
no older receipts remain.
"""

from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.domain.delivery.lifecycle import FAILED_STATES
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX
from relay.store.db.calls import Connection, on
from relay.store.db.filters import ReceiptFilter, type_match
from relay.store.db.paging import WindowScan
from relay.store.receipts.all_tenants import MAX_MERGED

MAX_KEYS = 50_000
"""The most tenants to look up in an index, and the most event types, over all tenants, to compare with a pattern."""


class _Index(Enum):
    STATE = auto()
    TYPE = auto()
    SOURCE = auto()


_STATEMENTS = {
    _Index.STATE: "candidate_open_receipts",
    _Index.TYPE: "candidate_receipts_of_types",
    _Index.SOURCE: "candidate_receipts_of_sources",
}


@dataclass
class IndexedScan:
    """Scans batches of receipts for `scan_page`, from newer ones down to the receipt `first`.

    All of its calls must use the same database snapshot.

    Attributes:
        general: The general scan.
        matching: Takes the receipt IDs that an index found, and a limit. Returns those that pass all the filters.
        max_merged: The most index entries to read in one batch. The keys share them equally.
    """

    connection: Connection
    scope: str | AllTenants
    filters: ReceiptFilter
    first: UUID
    general: WindowScan[UUID]
    matching: Callable[[Sequence[UUID], int], Awaitable[Sequence[UUID]]]
    max_merged: int = MAX_MERGED
    max_keys: int = MAX_KEYS

    def __post_init__(self) -> None:
        self._turns = deque(_turns(self.scope, self.filters))
        # Each index's remaining keys, found on its first turn. None means too many, so the general scan takes its turn.
        self._keys: dict[_Index, Sequence[object] | None] = {}

    async def __call__(self, before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        """Scan one batch of size `window`, below the ID `before`. Return its floor and at most `limit` matches."""
        if before <= self.first:
            return None, ()
        index = self._turns[0]
        self._turns.rotate(-1)
        if index is not None and index not in self._keys:
            self._keys[index] = await self._find_keys(index)
        if index is None or (keys := self._keys[index]) is None:
            return await self.general(before, window, limit)
        arguments: dict[str, Any] = {"before_id": before, "from_id": self.first, "window": window}
        arguments |= self._arguments(index, before)
        while True:
            share = self._share(keys, window)
            (row,) = await on(self.connection).fetch(_STATEMENTS[index], keys=keys, share=share, **arguments)
            keys = self._keys[index] = row["keys"]  # The keys that may still have entries.
            # Dropping the keys without entries leaves a larger share for the others. If it has doubled, read again.
            if row["floor"] is None or self._share(keys, window) < 2 * share:
                return row["floor"], await self.matching(row["found"], limit)

    def _arguments(self, index: _Index, before: UUID) -> dict[str, Any]:
        """Return the arguments that only this index's statement takes."""
        if index is _Index.STATE:
            wanted = (self.filters.delivery_state, self.filters.event_status, self.filters.delivery_status)
            only_failed = self.filters.failed or any(state in FAILED_STATES for state in wanted)
            return {"last_delivery": ids.last_delivery_before(before), "only_failed": only_failed}
        if index is _Index.TYPE:
            return {}
        if isinstance(self.scope, str):
            return {"tenant": self.scope, "organization": None}
        return {"tenant": None, "organization": self.scope.organization}

    def _share(self, keys: Sequence[object], window: int) -> int:
        """Return the number of index entries to read for each key."""
        return max(1, min(window, self.max_merged // max(len(keys), 1)))

    async def _find_keys(self, index: _Index) -> Sequence[object] | None:
        """Return the index's keys for the filter, or None if there are too many."""
        if index is _Index.SOURCE:
            # A test event's source is shown without its prefix.
            return [self.filters.source, f"{EXAMPLE_SOURCE_PREFIX}{self.filters.source}"]
        fetch = on(self.connection).fetch_value
        if isinstance(self.scope, str):
            tenants = [self.scope]
        else:
            # Fetch one more than the limit, to learn whether there are too many.
            tenants = await fetch("tenants_in_scope", self.scope.organization, self.max_keys + 1)
        match = type_match(self.filters.type)
        keys: Sequence[object] | None
        if len(tenants) > self.max_keys:
            keys = None
        elif index is _Index.STATE:
            keys = tenants
        elif match.exact is not None:
            keys = await fetch("keys_of_type", tenants, match.exact)
        else:
            keys = await fetch("keys_of_type_pattern", tenants, match.like, self.max_keys)
        return keys


def _turns(scope: str | AllTenants, filters: ReceiptFilter) -> list[_Index | None]:
    """Return the order in which the indexes are used. None stands for the general scan."""
    turns: list[_Index | None] = [None]
    if filters.event_id is not None:
        return turns
    match = type_match(filters.type)
    if filters.open:
        # Few receipts are open. The general scan skips closed ones only within one tenant, so only then is it first.
        turns = [None, _Index.STATE] if isinstance(scope, str) else [_Index.STATE, None]
    if filters.source is not None:
        turns.append(_Index.SOURCE)
    if match.exact is not None:
        turns.append(_Index.TYPE)
    elif match.like is not None:
        # Finding a pattern's types is expensive, so the general scan gets two more turns first.
        turns += [None, None, _Index.TYPE]
    return turns
