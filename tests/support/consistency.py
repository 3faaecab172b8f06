"""Check the database's consistency at the end of a test."""

import time

from relay.operations.verify import Verifier
from relay.store.db.database import Database
from relay.store.journal.verify import JournalVerifier


async def assert_consistent(dsn: str) -> None:
    """Raise `AssertionError` if `relay admin verify` would report a problem."""
    database = await Database.connect(dsn, name="relay verify", size=1)
    try:
        await assert_consistent_through(database)
    finally:
        await database.close()


async def assert_consistent_through(database: Database) -> None:
    """Like `assert_consistent`, on open connections. A new session would have to plan every statement."""
    report = await Verifier(JournalVerifier(database), clock=time.monotonic, on_progress=lambda _, __: None).run()
    assert report.ok, f"the database is inconsistent: {report}"
