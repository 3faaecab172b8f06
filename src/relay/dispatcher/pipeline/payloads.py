"""Hold one copy of each large payload, within a budget that tenants share.

Small payloads arrive with the claim and are not counted here, because the concurrency limit bounds their memory.

Memory is charged to a `CapacityHolder`: one tenant's endpoints of similar health. Part of the budget is a reserve for
the holders that use little.
"""

from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from uuid import UUID

from relay.domain.delivery.shares import CapacityHolder, Shares
from relay.store.queue.claims import LargePayload

MIN_BUDGET_BYTES = 64 << 20

MIN_BUDGET_PAYLOADS = 8
"""The budget fits at least this many payloads of the maximum size, so that one of them cannot empty the reserve."""


class Payloads:
    """The large payloads of the deliveries in flight, by receipt id. They can exceed the budget by one payload.

    Each holder that uses a payload is charged for it once. Deliveries do not share a script's output, so it is stored
    by delivery instead of by receipt id.
    """

    def __init__(self, budget_bytes: int) -> None:
        # A holder with fewer than `few` bytes may use the reserve.
        self.shares = Shares(budget_bytes, few=max(1, budget_bytes // 32))
        # Each payload's content, and how many deliveries of each holder use it.
        self._held: dict[Hashable, tuple[bytes, Counter[CapacityHolder]]] = {}

    def select(
        self, holders: Mapping[UUID, CapacityHolder], wanted: Sequence[LargePayload]
    ) -> dict[LargePayload, bytes | None]:
        """Return the wanted payloads that fit the budget, each with its content, or None if it is not in memory yet."""
        selected: dict[LargePayload, bytes | None] = {}
        # Charge each selected payload now, so that the next ones have less headroom. The charges are undone below,
        # because `acquire` makes the real ones.
        planned: dict[tuple[CapacityHolder, UUID], int] = {}
        for payload in wanted:
            holder = holders[payload.endpoint_id]
            content, users = self._held.get(payload.receipt_id, (None, ()))
            if holder not in users and (holder, payload.receipt_id) not in planned:
                if not self.shares.headroom(holder):
                    continue
                planned[holder, payload.receipt_id] = payload.size
                self.shares.add(holder, payload.size)
            selected[payload] = content
        for (holder, _), size in planned.items():
            self.shares.add(holder, -size)
        return selected

    def acquire(self, holder: CapacityHolder, key: Hashable, content: bytes) -> None:
        _, users = self._held.setdefault(key, (content, Counter()))
        if holder not in users:
            self.shares.add(holder, len(content))
        users[holder] += 1

    def release(self, holder: CapacityHolder, key: Hashable) -> None:
        content, users = self._held[key]
        users[holder] -= 1
        if not users[holder]:
            del users[holder]
            self.shares.add(holder, -len(content))
        if not users:
            del self._held[key]
