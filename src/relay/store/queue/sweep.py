"""Page through the endpoints with a maintenance statement, so that one endpoint's backlog cannot starve the others."""

import asyncpg

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.queue.scans import FIRST_ENDPOINT


class Sweep:
    """Runs a maintenance statement in batches, and remembers the endpoint at which the last batch ended.

    The statement takes a batch size and an endpoint ID, and handles the deliveries of the endpoints after that ID. Each
    row that it returns has an `endpoint_id`. A row counts as one delivery, unless its `deliveries` column has a count.
    """

    def __init__(self, database: Database, statement: str) -> None:
        self._database = database
        self._statement = statement
        self._after = FIRST_ENDPOINT

    async def next_batch(self, batch: int) -> list[asyncpg.Record]:
        """Handle the next `batch` deliveries. If too few remain, fill the batch by wrapping around to the start."""
        statement, after = self._statement, self._after
        async with self._database.connection() as connection:
            rows = last_read = await on(connection).fetch(statement, batch, after)
            if after != FIRST_ENDPOINT and _delivery_count(rows) < batch:
                last_read = await on(connection).fetch(statement, batch - _delivery_count(rows), FIRST_ENDPOINT)
                rows = rows + last_read
        if last_read and _delivery_count(rows) >= batch:
            self._after = max(row["endpoint_id"] for row in last_read)
        else:
            self._after = FIRST_ENDPOINT
        return rows


def _delivery_count(rows: list[asyncpg.Record]) -> int:
    return sum(row.get("deliveries", 1) for row in rows)
