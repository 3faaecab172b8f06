"""Open sessions as a guest or as another release, or with a profile of their reads."""

import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from urllib.parse import quote, urlsplit, urlunsplit

import asyncpg

from relay.store.db.database import _SESSION_SETTINGS
from tests.store.harness import Harness, single_connection
from tests.support.database import Server

FENCE = "select oldest_schema from upgrade_fence"


async def guest_dsn(dsn: str, server: Server, password: str) -> str:
    """Return a DSN for the same database as a role that owns nothing. The role's real password is `guest`."""
    await server.run(
        "do $$ begin create role relay_guest login password 'guest'; exception when duplicate_object then null; end $$"
    )
    parts = urlsplit(dsn)
    host = parts.netloc.rpartition("@")[2]
    return urlunsplit(parts._replace(netloc=f"relay_guest:{quote(password)}@{host}"))


@dataclass(frozen=True, slots=True)
class ProfiledSession:
    """A harness whose session logs the plan and buffer usage of each statement."""

    harness: Harness
    messages: list[str]

    @property
    def blocks(self) -> int:
        """Return the blocks touched by the logged statements, and clear the log."""
        plans = [json.loads(message.split("plan:", 1)[1])["Plan"] for message in self.messages if "plan:" in message]
        self.messages.clear()
        assert plans, "No statement was logged."
        return sum(int(plan["Shared Hit Blocks"] + plan["Shared Read Blocks"]) for plan in plans)


@asynccontextmanager
async def profiled_session(dsn: str) -> AsyncIterator[ProfiledSession]:
    """Open a session with the store's settings and `auto_explain` enabled."""
    connection = await asyncpg.connect(dsn, server_settings=_SESSION_SETTINGS)
    messages: list[str] = []
    await connection.execute("load 'auto_explain'; set client_min_messages = notice")
    for setting in ("log_min_duration = 0", "log_level = notice", "log_format = json", "log_timing = off"):
        await connection.execute(f"set auto_explain.{setting}")
    await connection.execute("set auto_explain.log_analyze = on; set auto_explain.log_buffers = on")
    connection.add_log_listener(lambda _, message: messages.append(str(message)))
    yield ProfiledSession(Harness.for_database(single_connection(connection)), messages)
    await connection.close()


@asynccontextmanager
async def session(dsn, **settings):
    connection = await asyncpg.connect(dsn, server_settings=settings)
    try:
        yield connection
    finally:
        await connection.close()
