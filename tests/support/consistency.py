"""Check the database's consistency at the end of a system test."""

from __future__ import annotations

import time

from relay.admin.verify import Verifier
from relay.store.db.database import Database
from relay.store.journal.verify import JournalVerifier


async def assert_consistent(dsn: str) -> None:
    """Raise `AssertionError` if `relay verify` would report a problem."""
    database = await Database.connect(dsn, name="relay verify", size=1)
    try:
        report = await Verifier(JournalVerifier(database), clock=time.monotonic, on_progress=lambda _, __: None).run()
    finally:
        await database.close()
    assert report.ok, f"the database is inconsistent: {report}"
