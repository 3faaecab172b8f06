"""Narrow a scan of receipts to events that contain some text.

No index covers this filter, because it would slow down every write. One page therefore examines a limited number of
events and payload bytes, and its cursor continues from there.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from uuid import UUID

from relay.store.db.calls import on
from relay.store.db.database import Connection
from relay.store.db.paging import WindowScan
from relay.store.journal.payload_memory import largest_payload, turn

WINDOWS = (200, 1_000, 1_300)
"""Number of events in each successive batch that is examined to fill one page."""

MAX_BYTES = 4 * 1024 * 1024
"""A page's search stops after the payload that reaches this total."""


def only_containing(
    scan: WindowScan[UUID], connection: Connection, tenant: str, text: str, max_bytes: int
) -> WindowScan[UUID]:
    """Narrow a scan to events whose id or payload contains `text`, as it is or escaped for JSON. Ignore ASCII case."""
    escaped = (json.dumps(text, ensure_ascii=only_ascii)[1:-1] for only_ascii in (True, False))
    spellings = [each.encode() for each in {text, *escaped}]
    remaining = max_bytes

    async def read(before: UUID, window: int, _: int) -> tuple[UUID | None, Sequence[UUID]]:
        nonlocal remaining
        if remaining <= 0:
            return before, ()
        end, candidates = await scan(before, window, 2 * window)
        async with turn(tenant, await largest_payload(connection, candidates)):
            row = await on(connection).fetch_one("search_among", candidates, remaining, spellings)
        assert row is not None, "an aggregate returns one row"
        remaining -= row["bytes"] or 0
        if remaining <= 0 and row["examined"] < len(candidates):
            end = candidates[row["examined"] - 1]
        return end, row["found"] or ()

    return read
