"""Tests for the socket through which `pg_dump` borrows a database session."""

import asyncio
import contextlib
import ssl
import struct

from relay.store.backup.bridge import dump_session
from relay.store.db.database import Database
from tests.support.certificates import issue
from tests.support.servers.startup_proxy import startup_proxy

STARTUP = struct.pack("!II", 8, 3 << 16)
READY_FOR_QUERY = b"Z\0\0\0\5I"
TERMINATE = b"X\0\0\0\4"


async def test_server_may_close_a_tls_session_before_the_client_does(shared_dsn, tmp_path):
    certificate, context = issue(tmp_path, "127.0.0.1"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate.certificate, certificate.key)
    async with startup_proxy(shared_dsn, context) as dsn:
        database = await Database.connect(f"{dsn}?sslmode=require", name="relay-tests", size=2)
        try:
            async with dump_session(database) as conninfo:
                directory = conninfo.split()[0].removeprefix("host=")
                reader, writer = await asyncio.open_unix_connection(f"{directory}/.s.PGSQL.5432")
                with contextlib.closing(writer):
                    writer.write(STARTUP)
                    await reader.readuntil(READY_FOR_QUERY)
                    writer.write(TERMINATE)
                    assert await reader.read() == b""
        finally:
            await database.close()
