"""Daily backups, their status, and `relay admin backup -`."""

import asyncio
import json
import os
import shutil
import signal
import subprocess
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from relay.admin.backup.archive import Archive
from relay.admin.backup.dump import Dump
from relay.admin.backup.schedule import Schedule
from relay.app.installation import find_installation
from relay.domain.backups import next_file
from relay.process.errors import CannotRun
from relay.settings import read
from relay.store.backup.restores import record_restore
from relay.store.backup.status import BackupStore
from tests.support.installation import RELAY, START_SECONDS, Installation, Service, api, eventually, post
from tests.support.postgres import throwaway_directory
from tests.support.volumes import private_volume

EVENT = b'{"type": "invoice.paid"}'


@pytest.fixture
def directory(tmp_path):
    return tmp_path / "backups"


@pytest.fixture
def schedule(installation, directory):
    return Schedule(read(installation.environment), directory, print, print)


@pytest.fixture
async def pool(schedule):
    async with find_installation(schedule.settings).database("test", 2) as opened:
        yield opened


@pytest.fixture
async def week(pool, directory):
    """Seven files of this installation, oldest first. The newest is a day old."""
    series = await BackupStore(pool).register(str(directory), is_embedded=False)
    directory.mkdir()
    file = None
    for days in range(7, 0, -1):
        file = next_file(series, file, datetime.now(UTC) - timedelta(days=days))
        (directory / file.name).write_text("backup")
    return files(directory)


def files(directory, pattern="*"):
    return sorted(directory.glob(pattern))


async def wait_for_files(directory, pattern):
    return await eventually(lambda: asyncio.to_thread(files, directory, pattern), START_SECONDS, f"{pattern} exists")


def doctor_level(installation):
    checks = json.loads(installation.run("doctor").stdout)["checks"]
    return next(each["level"] for each in checks if each["check"] == "backups")


def stream(installation, path):
    with Path(path).open("ab") as out:
        command = [RELAY, "admin", "backup", "-"]
        return subprocess.run(
            command,
            env=installation.environment,
            stdout=out,
            stderr=subprocess.PIPE,
            timeout=START_SECONDS,
            check=False,
        )


async def test_up_writes_a_backup_and_reports_it(installation, pool, directory):
    up = installation.up("--single-process", backup_dir=str(directory))

    async def is_recent():
        return (await BackupStore(pool).status()).state == "recent"

    await eventually(is_recent, START_SECONDS, "a backup is recorded")
    (file,) = files(directory)
    assert (file.suffix, file.stat().st_mode & 0o777) == (".dump", 0o600)
    assert (await Archive(file).inspect()).key_markers
    with api(up) as client:
        assert 'data-backups="recent"' in client.get("/console/settings").text
    assert up.stop() == 0


async def test_two_processes_write_one_backup_and_delete_only_the_oldest(schedule, directory, week):
    foreign = next_file("0" * 12, None, datetime.now(UTC)).name
    others = {directory / name for name in ("relay.dump", f"{week[0].name}.gz", ".relay-backup-x.partial", foreign)}
    for each in others:
        each.write_text("other")
    await asyncio.gather(schedule.check(datetime.now(UTC)), schedule.check(datetime.now(UTC)))
    await schedule.check(datetime.now(UTC))
    (new,) = set(files(directory)) - {*week, *others}
    assert set(files(directory)) == {*week[1:], new, *others}


async def test_an_old_backup_that_is_copied_back_stays_until_the_next_backup(schedule, directory, week):
    await schedule.check(datetime.now(UTC))
    week[0].write_text("backup")
    await schedule.check(datetime.now(UTC))
    assert week[0] in files(directory)


async def test_backup_gives_up_on_a_locked_table(schedule, pool, tmp_path):
    (file := tmp_path / "dump").touch()
    async with pool.dedicated_connection() as connection, connection.transaction():
        await connection.execute("set local idle_in_transaction_session_timeout = 0; lock table heartbeats")
        with pytest.raises(CannotRun, match="timeout"):
            await Dump(find_installation(schedule.settings), print, lock_seconds=1).to_file(file, None)


async def test_restored_installation_leaves_the_original_backups(schedule, pool, directory, week):
    await record_restore(pool, None)
    assert (await BackupStore(pool).status()).directory is None
    await schedule.check(datetime.now(UTC))
    assert set(files(directory)) > set(week)


async def test_backup_that_cannot_be_restored_displaces_none(installation, schedule, directory, week):
    await installation.fetch("create type mood as enum ('ok')")
    await installation.fetch("alter table heartbeats add mood mood")
    with pytest.raises(CannotRun):
        await schedule.check(datetime.now(UTC))
    assert files(directory) == week


async def test_failure_is_a_warning_until_a_backup_succeeds(installation, schedule, pool, directory):
    directory.write_text("not a directory")
    with pytest.raises(CannotRun):
        await schedule.check(datetime.now(UTC))
    status = await BackupStore(pool).status()
    assert (status.state, status.age, status.failing_since is not None) == ("failing", None, True)
    assert doctor_level(installation) == "warning"
    directory.unlink()
    await schedule.check(datetime.now(UTC))
    status = await BackupStore(pool).status()
    assert (status.state, status.failing_since) == ("recent", None)


async def test_stream_is_a_backup_and_counts_only_if_it_was_written(installation, pool, tmp_path):
    failed = stream(installation, "/dev/full")
    assert (failed.returncode, b"Traceback" in failed.stderr) == (1, False)
    assert (await BackupStore(pool).status()).age is None
    written = stream(installation, tmp_path / "streamed")
    assert written.returncode == 0, written.stderr
    assert (await Archive(tmp_path / "streamed").inspect()).migrations
    assert (await BackupStore(pool).status()).age is not None


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
async def test_interrupted_backup_displaces_none_and_is_repeated(installation, pool, directory, week, number):
    await installation.fetch("create table obstacle ()")
    blocked = "select count(*) from pg_locks where relation = 'obstacle'::regclass and not granted"
    async with pool.dedicated_connection() as connection, connection.transaction():
        await connection.execute("set local idle_in_transaction_session_timeout = 0; lock table obstacle")
        up = installation.up("--single-process", backup_dir=str(directory))
        await eventually(lambda: installation.value(blocked), START_SECONDS, "pg_dump holds its other locks")
        assert post(up, EVENT).status_code == 202
        up.signal(number)
        assert up.wait() == (0 if number == signal.SIGTERM else -number)
    assert files(directory, "*.dump") == week
    assert len(files(directory, "*.partial")) == (number == signal.SIGKILL)
    up.start()
    await wait_for_files(directory, "*-00008-*.dump")
    assert files(directory, "*.partial") == []


@pytest.mark.slow
async def test_backup_does_not_fill_the_data_volume(tmp_path):
    with (
        throwaway_directory() as root,
        private_volume(root / "volume", 400) as volume,
        closing(Installation(tmp_path, None, {"RELAY_DATA_DIR": str(volume.path / "data")})) as relay,
    ):
        up = Service("up", ("up", "--single-process"), relay.environment, tmp_path / "up.log", volume.enter)
        relay.services.append(up)
        up.configure(bind="127.0.0.1:0", metrics_bind="127.0.0.1:0", backup_dir=str(volume.path / "backups"))
        up.start()
        (good,) = await wait_for_files(volume.outside / "backups", "*.dump")
        for _ in range(40):
            assert post(up, json.dumps({"type": "a", "data": os.urandom(400_000).hex()}).encode()).status_code == 202
        assert up.stop() == 0

        os.utime(good, (0, 0))
        usage = shutil.disk_usage(volume.outside)
        # The next backup can start, but not finish.
        (volume.outside / "other").write_bytes(bytes(usage.free - usage.total // 4 - 5_000_000))
        up.start()

        async def is_failing():
            with api(up) as client:
                return 'data-backups="failing"' in client.get("/console/settings").text

        await eventually(is_failing, START_SECONDS, "the console shows the failure")
        assert files(good.parent) == [good]
        assert post(up, EVENT).status_code == 202


@pytest.mark.slow
async def test_full_directory_keeps_its_backups(schedule, pool, directory, week):
    with private_volume(directory.with_name("volume"), 1) as volume:
        full = shutil.copytree(directory, volume.outside / "backups")
        volume.fill()
        with pytest.raises(CannotRun):
            await Schedule(schedule.settings, full, print, print).check(datetime.now(UTC))
        assert [each.name for each in files(full)] == [each.name for each in week]
    assert (await BackupStore(pool).status()).state == "failing"


async def test_unwritable_directory_is_reported_before_a_backup_is_due(schedule, pool, directory, week, monkeypatch):
    before_due = datetime.now(UTC) - timedelta(hours=12)
    await schedule.check(before_due)
    monkeypatch.setattr(os, "access", lambda path, _: path != directory)  # No mode stops root.
    with pytest.raises(CannotRun):
        await schedule.check(before_due)
    assert ((await BackupStore(pool).status()).state, files(directory)) == ("failing", week)
