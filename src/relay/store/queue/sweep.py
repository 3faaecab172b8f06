"""Page through the endpoints with a maintenance statement, so that one endpoint's backlog cannot starve the others."""

from __future__ import annotations

import asyncpg

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.queue.scans import FIRST_ENDPOINT


class Sweep:
    """A statement that takes a batch size and an endpoint ID, and handles the deliveries of the following endpoints.

    Each row has an `endpoint_id`. It stands for one delivery, unless it has a number of `deliveries`.
    """

    def __init__(self, database: Database, statement: str) -> None:
        self._database = database
        self._statement = statement
        self._after = FIRST_ENDPOINT

    async def next_batch(self, batch: int) -> list[asyncpg.Record]:
        """Continue after the last endpoint of the previous batch, and start over if that leaves the batch short."""
        statement, after = self._statement, self._after
        async with self._database.connection() as connection:
            rows = last_read = await on(connection).fetch(statement, batch, after)
            if after != FIRST_ENDPOINT and _count(rows) < batch:
                last_read = await on(connection).fetch(statement, batch - _count(rows), FIRST_ENDPOINT)
                rows = rows + last_read
        if last_read and _count(rows) >= batch:
            self._after = max(row["endpoint_id"] for row in last_read)
        else:
            self._after = FIRST_ENDPOINT
        return rows


def _count(rows: list[asyncpg.Record]) -> int:
    return sum(row.get("deliveries", 1) for row in rows)
