"""Tests for a database connection that dies silently: the request times out, and a retry stores one event."""

import asyncio
from functools import partial

import pytest

from tests.gateway.ingest.harness import Harness, event
from tests.store.timeouts import until_available
from tests.support.installation import eventually
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.variants import slow_after

STATEMENT_TIMEOUT_SECONDS = 0.5
DEADLINE = 30.0
"""Far longer than the statement timeout. Without that timeout, the gateway would hang forever."""

STATEMENTS = {
    "append": b"append_events",
    "read routing rules": b"rule_changes",
    "read schema catalog": b"::text as types",
    "read credentials": b"describe_credentials",
}


async def post_until_accepted(harness: Harness, key: str) -> list[tuple[int, str]]:
    """Repeat a request until it returns 202, and return the errors before that.

    A slow machine can exceed the pool's short timeout on a healthy link too.
    """
    errors = []
    async with asyncio.timeout(DEADLINE):
        while (reply := await harness.post(event(), ("Idempotency-Key", key))).status != 202:
            errors.append((reply.status, reply.code))
    return errors


@pytest.mark.parametrize("marker", slow_after(2, STATEMENTS.values()), ids=STATEMENTS)
async def test_connection_lost_mid_statement_returns_503_and_retry_stores_once(
    database_dsn: str, marker: bytes
) -> None:
    """The server executes the statement, but its response never arrives."""
    async with FaultyProxy(database_dsn) as link, Harness.start(link.dsn, timeout=STATEMENT_TIMEOUT_SECONDS) as harness:
        link.blackhole_next(marker)
        assert set(await post_until_accepted(harness, "once")) == {(503, "database_unavailable")}
        assert link.blackholed_statements == 1
        assert await until_available(partial(harness.count, "journal")) == 1


async def test_connection_lost_during_wakeup_does_not_affect_sender(database_dsn: str) -> None:
    async with FaultyProxy(database_dsn) as link, Harness.start(link.dsn) as harness:
        await harness.subscribe("*")
        link.blackhole_next(b"pg_notify")

        async def stranded() -> bool:
            return link.blackholed_statements == 1

        async with asyncio.timeout(DEADLINE):
            assert [(await harness.post(event())).status for _ in range(3)] == [202] * 3
            await eventually(stranded, DEADLINE, "the connection died during a wake-up")
            assert (await harness.post(event())).status == 202
        link.cut()  # Otherwise the drain waits for the wake-up.
