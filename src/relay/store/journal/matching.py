"""Read stored events in order to match them against routing rules, as re-drives, replays and filter tests do."""

from collections.abc import Sequence
from uuid import UUID

import asyncpg
import msgspec

from relay.domain import ids
from relay.domain.filters.event import FilterInput
from relay.store.db.calls import Queryable, on
from relay.store.db.database import Database
from relay.store.journal import payload_memory
from relay.store.journal.samples import Samples
from relay.store.journal.withholding import find_withheld

MAX_BYTES = 2 * 1024 * 1024
"""Payload bytes after which one read stops. It always returns at least one event."""


async def read_events(
    connection: Queryable, tenant: str, receipts: Sequence[UUID]
) -> tuple[dict[UUID, FilterInput], Sequence[UUID]]:
    """Read events in order, up to `MAX_BYTES`. Return them by receipt ID, and the receipts left for another call.

    Erased, pruned and withheld events are omitted.
    """
    await payload_memory.reserve_for(connection, tenant, receipts)
    days = [ids.day_of(receipt) for receipt in receipts]
    rows = await on(connection).fetch("read_filter_inputs", tenant, list(receipts), days, MAX_BYTES)
    withheld = await find_withheld(connection, receipts)
    events = {row["receipt_id"]: _filter_input(row) for row in rows if row["receipt_id"] not in withheld}
    # `found` counts the events before the size limit is applied. `ordinal` is a position in `receipts`, from 1.
    is_cut_short = bool(rows) and len(rows) < rows[0]["found"]
    if not is_cut_short:
        return events, ()
    examined = rows[-1]["ordinal"]
    return events, receipts[examined:]


async def find_vendor_events(
    connection: Queryable, tenant: str, receipts: Sequence[UUID]
) -> dict[UUID, tuple[str, str]]:
    """Return the type and source of each of these events that a vendor sent. Read no payload."""
    days = [ids.day_of(receipt) for receipt in receipts]
    rows = await on(connection).fetch("find_vendor_events", tenant, list(receipts), days) if receipts else []
    return {row["receipt_id"]: (row["type"], row["source"]) for row in rows}


def _filter_input(row: asyncpg.Record) -> FilterInput:
    return FilterInput(
        row["event_id"],
        row["type"],
        row["source"],
        row["received_at"],
        row["payload"],
        channels=row["channels"] or (),
        content_type=row["content_type"],
        forwarded=msgspec.json.decode(row["forwarded"] or "[]", type=tuple[tuple[str, str], ...]),
        is_from_vendor=row["is_from_vendor"],
    )


class StoredEvents:
    """Reads a tenant's events outside a transaction."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self.samples = Samples(database)

    async def read(self, tenant: str, receipts: Sequence[UUID]) -> tuple[dict[UUID, FilterInput], Sequence[UUID]]:
        """See `read_events`."""
        return await read_events(self._database, tenant, receipts)
