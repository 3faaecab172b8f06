"""A full connection limit is reported as one, with its remedy."""

from urllib.parse import urlsplit
from uuid import uuid4

import asyncpg
import pytest

from relay.app.installation import database_error
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable, TooManyConnections, translate_errors
from relay.web.outages import outage_problem


@pytest.mark.parametrize("limited", ["role", "database"])
@pytest.mark.own_database
async def test_limit_reached_while_running(database_server, database_dsn, limited):
    parts, role = urlsplit(database_dsn), f"crowded_{uuid4().hex}"
    dsn = parts._replace(netloc=f"{role}:pw@{parts.netloc.rpartition('@')[2]}").geturl()
    await database_server.run(f"create role {role} login password 'pw'")
    database = await Database.connect(dsn, name="tests", size=2)
    try:
        await database_server.run(f"alter {limited} {role if limited == 'role' else parts.path[1:]} connection limit 1")
        with pytest.raises(TooManyConnections, match="CONNECTION LIMIT") as raised:
            async with database.connection(), database.connection():
                pass
    finally:
        await database.close()
        await database_server.run(f"drop role {role}")
    problem, generic = outage_problem(raised.value), outage_problem(StoreUnavailable())
    assert problem.code == generic.code
    assert "connection limit" in problem.detail
    assert str(database_error(raised.value)).count("RELAY_DATABASE_POOL") == 1


def test_pgbouncer_limit():
    with pytest.raises(TooManyConnections, match="max_client_conn"), translate_errors():
        raise asyncpg.ProtocolViolationError("no more connections allowed (max_client_conn)")
