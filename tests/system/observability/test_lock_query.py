"""Run the lock query from ``docs/operations.md`` while a dispatcher is blocked."""

import asyncpg
import pytest

from tests.support.doc_blocks import block
from tests.support.installation import Installation, eventually

pytestmark = pytest.mark.slow

STATEMENT = block("docs/operations.md", "select waiter.pid as waits").text
DEADLINE = 30.0


async def test_documented_query_finds_the_blocking_session(installation: Installation) -> None:
    holder = await asyncpg.connect(installation.dsn, server_settings={"application_name": "lock-holder"})
    pid = holder.get_server_pid()
    installation.dispatcher()
    await holder.execute("begin; lock table endpoint_state in access exclusive mode")

    async def pairs() -> set[tuple[str, str, int]]:
        rows = await installation.fetch(STATEMENT)
        return {(row["application_name"].split()[0], row["called"], row["blocked_by"]) for row in rows}

    found = await eventually(pairs, DEADLINE, "a dispatcher waits for the table")
    await holder.close()
    assert ("relay", "lock-holder", pid) in found
