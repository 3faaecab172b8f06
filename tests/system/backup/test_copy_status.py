"""A failed or stopped off-site copy is a backup problem, and does not stop the daily backups."""

import os
from datetime import UTC, datetime

import pytest

from relay.app.installation import find_installation
from relay.operations.backup.schedule import Schedule
from relay.settings import read
from relay.store.backup.status import BackupStore


@pytest.mark.parametrize(("outcome", "hours_ago"), [("failed\n", 0), ("", 25)], ids=["failed", "stopped"])
async def test_problem_lasts_until_a_copy_succeeds(installation, tmp_path, outcome, hours_ago):
    settings = read(installation.environment | {"RELAY_DATA_DIR": str(tmp_path)})
    schedule, now = Schedule(settings, tmp_path / "backups", print, print), datetime.now(UTC)
    file, written_at = tmp_path / "copy-status", now.timestamp() - hours_ago * 3600
    file.write_text(outcome)
    os.utime(file, (written_at, written_at))

    async with find_installation(settings).database("test", 1) as database:
        await schedule.check(now)
        assert (await BackupStore(database).status()).problem_since is not None
        assert len(list(schedule.directory.glob("*.dump"))) == 1

        file.write_text("")
        await schedule.check(now)
        assert (await BackupStore(database).status()).problem_since is None
