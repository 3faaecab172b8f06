"""Regenerate `schema.sql` from the migrations: `python -m scripts.dump_schema`.

The dump is normalized so that it depends only on the migrations. It omits comments, session settings, owners, output
specific to newer versions of `pg_dump`, and the daily partitions and their indexes.
"""

from __future__ import annotations

import asyncio
import re
import subprocess
from pathlib import Path
from urllib.parse import urlsplit, urlunsplit

from relay.store.db.database import Database
from relay.store.db.migrate import migrate
from relay.tools.embedded.programs import environment, find_programs
from tests.support.postgres import throwaway_server

SCHEMA = Path(__file__).parents[1] / "src" / "relay" / "store" / "schema.sql"

_HEAD = """\
-- The schema that the migrations produce, for reference only. Regenerate it with `make schema`; a test checks it.
-- Daily partitions are omitted. Each partitioned table has one per UTC day.

"""
_DAY = re.compile(r"\b(?:journal|delivery_attempts)_[0-9]{8}(?![0-9])")
_NAMED_NOT_NULL = re.compile(r"\bCONSTRAINT \w+_not_null NOT NULL\b")
_NOISE = ("set ", "select pg_catalog.", "\\restrict", "\\unrestrict", "--")
_LIMIT_SECONDS = 60.0


def dump(dsn: str) -> str:
    """Return the database's normalized schema. Raise `CalledProcessError` if `pg_dump` fails."""
    parts = urlsplit(dsn)
    bare = urlunsplit(parts._replace(netloc=parts.netloc.replace(f":{parts.password}@", "@")))
    answer = subprocess.run(
        [find_programs().path("pg_dump"), "--schema-only", "--no-owner", "--no-privileges", "--schema=public", bare],
        capture_output=True,
        text=True,
        check=True,
        timeout=_LIMIT_SECONDS,
        env=environment(PGPASSWORD=parts.password or ""),
    )
    return normal(answer.stdout)


def normal(text: str) -> str:
    """Remove everything from a dump that depends on the PostgreSQL version, the owner or the date."""
    lines = [line for line in text.splitlines() if not line.lower().startswith(_NOISE)]
    statements = re.split(r"\n{2,}", _NAMED_NOT_NULL.sub("NOT NULL", "\n".join(lines)).strip("\n"))
    kept = [each for each in statements if each and not _DAY.search(each) and " SCHEMA public" not in each]
    return _HEAD + "\n\n".join(kept) + "\n"


async def _migrate(dsn: str) -> None:
    database = await Database.connect(dsn, name="relay-schema", size=1)
    try:
        await migrate(database)
    finally:
        await database.close()


def main() -> None:
    """Migrate an empty temporary database and write its schema."""
    with throwaway_server() as server:
        asyncio.run(_migrate(server.dsn))
        SCHEMA.write_text(dump(server.dsn), encoding="utf-8")


if __name__ == "__main__":
    main()
