"""Read stored events in order to match them against routing rules, as re-drives, replays and filter tests do."""

from __future__ import annotations

from collections.abc import Sequence
from uuid import UUID

from relay.domain import ids
from relay.domain.filters.event import FilterInput
from relay.store.db import statements
from relay.store.db.database import Connection

MAX_BYTES = 2 * 1024 * 1024
"""Payload bytes after which one read stops. It always returns at least one event."""


async def read_events(
    connection: Connection, tenant: str, receipts: Sequence[UUID], *, with_payloads: bool
) -> tuple[dict[UUID, FilterInput], Sequence[UUID]]:
    """Return the first events by receipt ID, and the receipts that are left for another call.

    Erased and pruned events are omitted. Without `with_payloads`, all payloads are empty.
    """
    days = [ids.day_of(receipt) for receipt in receipts]
    rows = await connection.fetch(
        statements.text("read_filter_inputs"), tenant, list(receipts), days, with_payloads, MAX_BYTES
    )
    events = {
        row["receipt_id"]: FilterInput(row["event_id"], row["type"], row["source"], row["received_at"], row["payload"])
        for row in rows
    }
    return events, receipts[rows[-1]["ordinal"] :] if rows and len(rows) < rows[0]["found"] else ()
