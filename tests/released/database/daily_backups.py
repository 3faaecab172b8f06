"""A week of daily backups, with the database that wrote them.

They share one archive, which keeps the files' times and modes, and stores their common schema only once.
"""

import asyncio
import json
import tarfile
from datetime import UTC, datetime, timedelta

import asyncpg

from relay.operations.backup.schedule import Schedule
from relay.settings import read
from tests.support.installation import post

ARCHIVE = "daily_backups.tar.xz"
DAYS = 7

# An upgrade keeps the database's OID. Loading a dump does not, so Relay would take the database for a copy.
_KEEP_IDENTITY = """
    update public.backup_status set lineage = regexp_replace(lineage, '^[0-9]+', d.oid::text)
    from pg_database d where d.datname = current_database()
"""


def check_schedule(relay, now):
    """Run one round of `relay up`'s backup schedule at the given time, and return its warnings."""
    warnings = []
    asyncio.run(Schedule(read(relay.environment), relay.directory / "backups", print, warnings.append).check(now))
    return warnings


def record(relay, dump, target):
    """Post an event before each day's backup of an empty installation, and write the archive to `target`."""
    assert relay.run("migrate").returncode == 0
    gateway, now, events = relay.gateway(), datetime.now(UTC), {}
    for age in reversed(range(DAYS)):
        payload = json.dumps({"type": "day.ended", "age": age})
        events[post(gateway, payload.encode()).raise_for_status().json()["receipt_id"]] = payload
        assert not check_schedule(relay, now - timedelta(days=age))
    gateway.stop()
    manifest = {
        "recorded_at": datetime.now(UTC).isoformat(),
        "secret_keys": relay.environment["RELAY_SECRET_KEYS"],
        "events": events,
    }
    (relay.directory / "manifest.json").write_text(json.dumps(manifest))
    (relay.directory / "dump.sql").write_text(dump(relay.dsn), encoding="utf-8")
    with tarfile.open(target / ARCHIVE, "x:xz") as archive:
        for name in ("manifest.json", "dump.sql", "backups"):
            archive.add(relay.directory / name, name)


def unpack(recorded_files, directory):
    """Unpack the archive, and return its manifest."""
    with tarfile.open(recorded_files / ARCHIVE) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)  # Python 3.11.4 added the filters.
        archive.extractall(directory)  # noqa: S202 - the archive is part of the repository
    return json.loads((directory / "manifest.json").read_text())


async def load_database(relay):
    connection = await asyncpg.connect(relay.dsn)
    try:
        await connection.execute((relay.directory / "dump.sql").read_text(encoding="utf-8"))
        await connection.execute("reset all")  # The dump clears search_path.
        await connection.execute(_KEEP_IDENTITY)
    finally:
        await connection.close()
