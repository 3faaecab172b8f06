"""Tests for a database connection that dies silently: the request times out, and a retry stores one event."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest

from tests.gateway.world import World, event
from tests.store.timeouts import until_available
from tests.support.installation import eventually
from tests.support.link import Link

WITHIN_SECONDS = 0.5
PATIENCE_SECONDS = 30.0
"""Far longer than the statement timeout. Without that timeout, the gateway would hang forever."""

STATEMENTS = {
    "append": b"append_events",
    "read routing rules": b"rule_changes",
    "read schema catalog": b"s)::text as types",
    "read credentials": b"credentials_in_force",
}


async def post_until_accepted(world: World, key: str) -> list[tuple[int, str]]:
    """Repeat a request until it returns 202, and return the errors before that.

    A slow machine can exceed the pool's short timeout on a healthy link too.
    """
    errors = []
    async with asyncio.timeout(PATIENCE_SECONDS):
        while (reply := await world.post(event(), ("Idempotency-Key", key))).status != 202:
            errors.append((reply.status, reply.code))
    return errors


@pytest.mark.parametrize("about", STATEMENTS.values(), ids=STATEMENTS)
async def test_a_link_that_dies_in_the_middle_of_a_statement_is_a_503_and_the_retry_is_one_event(
    database_dsn: str, about: bytes
) -> None:
    """The server executes the statement, but its response never arrives."""
    async with Link(database_dsn) as link, World.over(link.dsn, within=WITHIN_SECONDS) as world:
        link.strand_next(about)
        assert set(await post_until_accepted(world, "once")) == {(503, "database_unavailable")}
        assert link.strandings == 1
        assert await until_available(partial(world.count, "journal")) == 1


async def test_a_link_that_dies_in_the_middle_of_a_wake_up_is_nothing_to_the_sender(database_dsn: str) -> None:
    async with Link(database_dsn) as link, World.over(link.dsn) as world:
        await world.subscribe("*")
        link.strand_next(b"pg_notify")

        async def stranded() -> bool:
            return link.strandings == 1

        async with asyncio.timeout(PATIENCE_SECONDS):
            assert [(await world.post(event())).status for _ in range(3)] == [202] * 3
            await eventually(stranded, PATIENCE_SECONDS, "the connection died during a wake-up")
            assert (await world.post(event())).status == 202
        link.cut()  # Otherwise the drain waits for the wake-up.
