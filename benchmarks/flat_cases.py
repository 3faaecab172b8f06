"""The cases of `make bench-flat`, and the setup of their data.

Rows are created as an append would create them. Each case differs from the plain case in only one respect.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from uuid import UUID

from relay.store.db.database import Connection, Database
from relay.store.encryption.vault import Vault, new_key
from relay.tools.loadtest import backlog
from relay.tools.loadtest.backlog import BacklogShape
from relay.tools.loadtest.installation import BenchEnvironment
from tests.store import bulk
from tests.support import history as past

MAX_COST_RATIO = 1.5
"""Maximum cost per delivery relative to the plain case. Claims have the same limit."""

MAX_BASELINE_RATIO = 1.25
"""Maximum factor by which a case may reach less of its client baseline than the plain case does."""

DAYS = 28
"""Days of history, all within the retention period."""

TIMEOUT_SECONDS = 600.0

NO_TIME = timedelta()
"""A round's deliveries are due immediately, like newly appended ones, so they sort after those already claimed."""


@dataclass(frozen=True, slots=True)
class FlatCase:
    """A benchmark case.

    Each round drains `rows` deliveries. `due` more deliveries stay due throughout, and `history` more are from past
    days. With `own_baseline`, the HTTP client alone is also slower, so the case is rated by the fraction of that rate
    it reaches.
    """

    name: str
    title: str
    rows: int = 40_000
    endpoints: int = 10
    payload_bytes: int = 300
    fan_out: int = 1
    due: int = 0
    history: int = 0
    tls: bool = False
    own_baseline: bool = False
    max_ratio: float = MAX_COST_RATIO

    def scaled(self, share: float) -> FlatCase:
        """Return a copy with a fraction of the rows, for a quick trial run."""
        rows = max(self.fan_out, int(self.rows * share))
        return replace(self, rows=rows, due=int(self.due * share), history=int(self.history * share))


PLAIN = FlatCase("plain", "10 endpoints, payloads of 300 bytes")
CASES = (
    FlatCase("due", "1,000,000 rows due", due=1_000_000),
    FlatCase("history", "10,000,000 events in 28 days of history", history=10_000_000),
    FlatCase("endpoints", "10,000 endpoints", rows=80_000, endpoints=10_000),
    FlatCase("fan-out", "1,000 deliveries per receipt", endpoints=1_000, fan_out=1_000),
    FlatCase(
        "payload",
        "payloads of 100 KiB",
        rows=4_000,
        payload_bytes=102_400,
        own_baseline=True,
        max_ratio=MAX_BASELINE_RATIO,
    ),
    FlatCase("tls", "receivers with TLS", tls=True, own_baseline=True, max_ratio=MAX_BASELINE_RATIO),
)


async def prepare(case: FlatCase, env: BenchEnvironment, database: Database, url: str) -> None:
    """Create the endpoints with one pending event each, and the case's history and standing backlog."""
    await env.fill(url, BacklogShape(case.endpoints, case.endpoints, 300))
    today = datetime.now(UTC).date()
    for days in range(DAYS if case.history else 0):
        day = today - timedelta(days=days + 1)
        await past.events(database, day, case.history // DAYS, payload=b"x" * 300)
        await past.attempts(database, day, case.history // DAYS)
    async with database.connection() as connection:
        if case.due:
            await bulk.enqueue(connection, case.due, await endpoint_ids(connection), since=NO_TIME, spacing=NO_TIME)
        await bulk.analyze(connection)


async def add_backlog(case: FlatCase, database: Database, rows: int) -> None:
    """Add `rows` pending deliveries."""
    async with database.connection() as connection:
        endpoints = await endpoint_ids(connection)
        if case.fan_out == 1:
            await bulk.enqueue(
                connection, rows, endpoints, payload=hex_payload(case.payload_bytes), since=NO_TIME, spacing=NO_TIME
            )
    if case.fan_out > 1:
        shape = BacklogShape(-(-rows // case.fan_out), len(endpoints), case.payload_bytes, fan_out=case.fan_out)
        await backlog.fill(database, Vault([new_key()]), endpoints, shape)


async def endpoint_ids(connection: Connection) -> list[UUID]:
    """Return the IDs of all endpoints that have not been removed."""
    return [row[0] for row in await connection.fetch("select id from endpoints where removed_at is null order by id")]


def hex_payload(size: int) -> bytes:
    """Return `size` bytes of hex digests, which compress only to about half."""
    digests, length = [], 0
    while length < size:
        digests.append(hashlib.sha256(length.to_bytes(8, "big")).hexdigest())
        length += 64
    return "".join(digests)[:size].encode()
