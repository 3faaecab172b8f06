"""A WAL archive of the embedded database that keeps failing is a backup problem."""

import os
from datetime import UTC, datetime

from relay.app.installation import ensure_keys, find_installation
from relay.domain.backups import ARCHIVE_DELAY
from relay.embedded.server import EmbeddedServer
from relay.operations.doctor.backups import diagnose_backups
from relay.settings import read
from relay.store.backup.status import BackupStore
from tests.support.installation import START_SECONDS, Installation, eventually


async def test_problem_lasts_from_the_delay_until_the_archive_works(tmp_path, request):
    installation = Installation(tmp_path, None)
    settings = read(installation.environment)
    server = EmbeddedServer(settings.data_dir, settings={"archive_mode": "on", "archive_command": "false"})
    request.addfinalizer(server.stop)
    server.start()
    ensure_keys(settings.data_dir)
    assert installation.run("migrate").returncode == 0
    server.client().query("SELECT pg_switch_wal()")

    async with find_installation(settings).database("test", 1) as database:
        store = BackupStore(database)
        await store.register(None, is_embedded=True, is_off=True)
        assert not (await store.status()).is_failing

        since = datetime.now(UTC).replace(microsecond=0) - ARCHIVE_DELAY
        oldest = min(settings.data_dir.glob("pg/r1/pg_wal/archive_status/*.ready"))
        os.utime(oldest, (since.timestamp(), since.timestamp()))
        status = await store.status()
        assert (status.is_failing, status.problem_since) == (True, since)
        (finding,) = await diagnose_backups(database, settings)
        assert "archive_command" in str(finding)

        server.client().query("ALTER SYSTEM SET archive_command = 'true'")
        server.client().query("SELECT pg_reload_conf()")

        async def has_recovered():
            return not (await store.status()).is_failing

        await eventually(has_recovered, START_SECONDS, "the archive has caught up")
