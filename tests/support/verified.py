"""Check the database's consistency at the end of a system test."""

from __future__ import annotations

import time

from relay.admin.verify import Walk
from relay.store.db.database import Database
from relay.store.journal.verify import Verifying


async def assert_right(dsn: str) -> None:
    """Raise `AssertionError` if `relay verify` would report a problem."""
    database = await Database.connect(dsn, name="relay verify", size=1)
    try:
        found = await Walk(Verifying(database), clock=time.monotonic, tell=lambda _, __: None).run()
    finally:
        await database.close()
    assert found.ok, f"the database is inconsistent: {found}"
