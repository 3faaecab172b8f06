"""Daily backups, their status, and `relay admin backup -`."""

import asyncio
import json
import os
import shutil
import signal
import subprocess
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from relay.app.installation import find_installation
from relay.app.wiring.runtime import background_task, system_runtime
from relay.domain.backups import next_file
from relay.embedded.programs import find_programs
from relay.operations.backup.archive import Archive
from relay.operations.backup.dump import Dump
from relay.operations.backup.schedule import Schedule, daily_backups
from relay.operations.doctor.backups import diagnose_backups
from relay.process.errors import CannotRun
from relay.settings import read
from relay.store.backup.restores import record_restore
from relay.store.backup.status import BackupStore
from relay.store.db.snapshots import SnapshotStore
from tests.support.installation import RELAY, START_SECONDS, Installation, Service, api, eventually, post
from tests.support.processes import is_stopped
from tests.support.servers.postgres import bin_dir_of, throwaway_directory
from tests.support.snapshots import age_snapshots
from tests.support.volumes import private_volume

EVENT = b'{"type": "invoice.paid"}'
PG_DUMP = find_programs().path("pg_dump")
LOCK = "set local idle_in_transaction_session_timeout = 0; lock table {}"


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
        await BackupStore(pool).record_file(series, file.name)
    return files(directory)


def files(directory, pattern="*"):
    return sorted(each for each in directory.glob(pattern) if each.suffix != ".claim")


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


async def test_metrics_show_a_failure_and_a_missing_backup(installation, pool, directory):
    await BackupStore(pool).register(str(directory), is_embedded=False)
    await BackupStore(pool).record_error("full")
    directory.write_text("not a directory")
    up = installation.up("--single-process", backup_dir=str(directory))

    async def is_reported():
        with api(up) as client:
            lines = client.get("/metrics").text.splitlines()
        values = {line.split()[0]: float(line.split()[1]) for line in lines if line.startswith("relay_backup_")}
        return values == {"relay_backup_age_seconds": float("inf"), "relay_backup_failing": 1}

    await eventually(is_reported, START_SECONDS, "the metrics show the failure")


async def test_two_processes_write_one_backup_and_delete_only_the_oldest(schedule, directory, week):
    foreign = next_file("0" * 12, None, datetime.now(UTC)).name
    unrecorded = [week[0].name.replace("-00001-", f"-{number:05}-") for number in (0, 99)]
    names = ("relay.dump", f"{week[0].name}.gz", ".relay-backup-x.partial", foreign, *unrecorded)
    others = {directory / name for name in names}
    for each in others:
        each.write_text("other")
    await asyncio.gather(schedule.check(datetime.now(UTC)), schedule.check(datetime.now(UTC)))
    await schedule.check(datetime.now(UTC))
    (new,) = set(files(directory)) - {*week, *others}
    assert set(files(directory)) == {*week[1:], new, *others}


async def copy_volume(installation, schedule):
    """Return a function that runs the check of a copy, which starts with the original's current backup status."""
    await installation.fetch("create table other_status as table backup_status")
    copy = replace(schedule, started=schedule.started + timedelta(seconds=1))
    swap = """
        with mine as (update backup_status b set (series, files, claimed_at) = (o.series, o.files, o.claimed_at)
                      from other_status o)
        update other_status o set (series, files, claimed_at) = (b.series, b.files, b.claimed_at)
        from backup_status b"""

    async def check(now):
        await installation.fetch(swap)
        await copy.check(now)
        await installation.fetch(swap)

    return check


@pytest.mark.parametrize("copy_is_first", [False, True])
async def test_a_copy_beside_the_original_keeps_its_own_backups(installation, schedule, directory, week, copy_is_first):
    now = datetime.now(UTC) - timedelta(hours=12)
    await schedule.check(now)
    check_copy = await copy_volume(installation, schedule)
    if copy_is_first:
        await check_copy(now)
    await schedule.check(now)
    for days in range(2):
        await check_copy(now + timedelta(days=days))
    copies = set(files(directory)) - set(week)
    assert (len(copies), len(files(directory))) == (2, 9)
    await schedule.check(now + timedelta(days=1))
    (new,) = set(files(directory)) - {*week, *copies}
    assert set(files(directory)) == {*week[1:], new, *copies}


async def test_a_moved_volume_continues_the_rotation(installation, schedule, directory, week):
    await schedule.check(datetime.now(UTC) - timedelta(hours=12))
    check_copy = await copy_volume(installation, schedule)
    await check_copy(datetime.now(UTC))
    moved = files(directory)
    assert moved[:-1] == week[1:]
    await replace(schedule, started=datetime.now(UTC) + timedelta(hours=1)).check(datetime.now(UTC))
    assert set(files(directory)) > set(moved), "the original returns, and writes its own backup"


async def test_a_damaged_claim_deletes_nothing(schedule, directory, week):
    await schedule.check(datetime.now(UTC) - timedelta(hours=12))
    next(directory.glob("*.claim")).write_bytes(b"\xff")
    await schedule.check(datetime.now(UTC))
    assert set(files(directory)) > set(week)


async def test_an_old_backup_that_is_copied_back_stays_until_the_next_backup(schedule, directory, week):
    await schedule.check(datetime.now(UTC))
    week[0].write_text("backup")
    await schedule.check(datetime.now(UTC))
    assert week[0] in files(directory)


@pytest.mark.parametrize("table", ["heartbeats", "journal"])
async def test_backup_names_a_locked_table_and_outlasts_it(installation, schedule, pool, tmp_path, table):
    (file := tmp_path / "dump").touch()
    dump = Dump(find_installation(schedule.settings), print, lock_seconds=2)
    waiters = set()

    async def has_waited():
        waiters.update(await installation.fetch("select pid from pg_locks where not granted"))
        return table in dump.describe_progress() and (table == "journal" or len(waiters) > 1)

    async with pool.dedicated_connection() as connection, connection.transaction():
        await connection.execute(LOCK.format(table))
        task = asyncio.create_task(dump.to_file(file, None))
        await eventually(has_waited, START_SECONDS, "the backup waits, and starts again if pg_dump gives up")
    assert await task == []
    assert (await Archive(file).inspect()).migrations


async def test_backup_lets_a_statement_pass_that_is_queued_between_its_sessions(installation, schedule, pool, tmp_path):
    (file := tmp_path / "dump").touch()
    (program := tmp_path / "pg_dump").write_text(
        f'#!/bin/sh\ncd {tmp_path}; touch started; until [ -e go ]; do sleep 0.1; done\nexec {PG_DUMP} "$@"'
    )
    program.chmod(0o700)
    task = asyncio.create_task(Dump(find_installation(schedule.settings), print, program, 1).to_file(file, None))
    await wait_for_files(tmp_path, "started")
    statement = asyncio.create_task(installation.fetch("do $$ begin lock table journal; end $$"))
    await eventually(lambda: installation.fetch("select 1 from pg_locks where not granted"), START_SECONDS, "queued")
    (tmp_path / "go").touch()
    await statement
    assert await task == []


@pytest.mark.slow
async def test_server_newer_than_pg_dump_reports_the_setting_that_fixes_it(schedule, pool):
    outdated = replace(schedule, settings=replace(schedule.settings, postgres_bin=bin_dir_of("15")))
    current = replace(schedule, settings=replace(schedule.settings, postgres_bin=Path(PG_DUMP).parent))

    with pytest.raises(CannotRun):
        await outdated.check(datetime.now(UTC))
    assert "RELAY_POSTGRES_BIN" in (await BackupStore(pool).status()).error

    await current.check(datetime.now(UTC))
    assert (await BackupStore(pool).status()).state == "recent"


async def test_stalled_backup_is_ended_reported_and_retried(schedule, pool, directory, week, tmp_path):
    """The first `pg_dump` is a wrapper whose child is frozen. Both hold the output pipe."""
    (program := tmp_path / "pg_dump").write_text(f"""#!/bin/sh
        [ -e {tmp_path}/frozen ] && exec {PG_DUMP} "$@"
        sh -c 'echo $$ > {tmp_path}/frozen; kill -STOP $$'""")
    program.chmod(0o700)
    stalling = replace(schedule, settings=replace(schedule.settings, postgres_bin=tmp_path), stall_seconds=5)
    statuses = asyncio.Queue()

    async def sleep(_seconds):
        statuses.put_nowait((await BackupStore(pool).status(), files(directory)))
        if len(files(directory, "*-00008-*")):
            await asyncio.Event().wait()

    async with background_task(stalling.run(replace(system_runtime(), sleep=sleep)), name="backups"):
        await statuses.get()
        status, found = await asyncio.wait_for(statuses.get(), START_SECONDS)
        assert (status.state, status.failing_since is not None, found) == ("failing", True, week)
        assert not is_stopped(int((tmp_path / "frozen").read_text()))
        async with asyncio.timeout(START_SECONDS):
            while status.state == "failing":  # On a busy machine, a retry can also exceed the short limit.
                status, found = await statuses.get()
    assert (status.state, found[:-1]) == ("recent", week[1:])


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
    await BackupStore(pool).record_error("another cause")
    assert (await BackupStore(pool).status()).failing_since == status.failing_since
    assert (status.state, status.age, status.failing_since is not None) == ("failing", None, True)
    assert doctor_level(installation) == "warning"
    directory.unlink()
    await schedule.check(datetime.now(UTC))
    status = await BackupStore(pool).status()
    assert (status.state, status.failing_since) == ("recent", None)


async def test_unmounted_directory_is_reported_until_it_returns(schedule, pool, directory, week, tmp_path):
    async def check():
        await schedule.check(datetime.now(UTC) - timedelta(hours=2))
        (finding,) = await diagnose_backups(pool, schedule.settings)
        return (await BackupStore(pool).status()).state, finding.level

    assert await check() == ("recent", "ok")
    (below := tmp_path / "below the mount").mkdir()
    for _ in range(2):  # The second time, the mount point has a backup from the first.
        share = directory.rename(tmp_path / "share")
        below.rename(directory)
        assert [await check(), await check()] == [("missing", "warning")] * 2
        assert len(files(directory)) == 1
        directory.rename(below)
        share.rename(directory)
        assert (await check(), files(directory)) == (("recent", "ok"), week)


@pytest.mark.usefixtures("week")
async def test_restart_without_the_directory_is_a_problem_unless_backups_are_off(installation, pool):
    for setting, state in ({}, "stopped"), ({}, "stopped"), ({"RELAY_BACKUP_DIR": "off"}, "external"), ({}, "external"):
        warnings, settings = [], read(installation.environment | setting)
        async with daily_backups(settings, container=False, log=print, warn=warnings.append):
            assert ((await BackupStore(pool).status()).state, bool(warnings)) == (state, state == "stopped")


@pytest.mark.parametrize("kind", ["gateway", "dispatcher"])
async def test_separate_service_reports_backups_truthfully(installation, pool, tmp_path, kind):
    store, directory = BackupStore(pool), tmp_path / "unused"
    await store.register(str(directory), is_embedded=False)  # As `relay up` left it.
    await store.record_manual(timedelta(days=40).total_seconds())
    installation.environment.pop("RELAY_BACKUP_DIR", None)

    async def start(**settings):
        service = getattr(installation, kind)(**settings)
        service.stop()
        has_warned = f"RELAY_BACKUP_DIR={directory}" in service.log_tail()
        finding, *_ = await diagnose_backups(pool, read(installation.environment))
        return has_warned, (await store.status()).needs_attention, finding.level

    assert await start(backup_dir=str(directory)) == (True, True, "warning")
    assert not directory.exists()
    assert await start(backup_dir="off") == (False, False, "ok")
    assert await start() == (False, False, "warning")
    await store.record_manual(0.0)
    assert await start() == (False, False, "ok")


@pytest.mark.usefixtures("week")
async def test_doctor_warns_of_backups_on_the_embedded_databases_disk(schedule, pool, tmp_path):
    (tmp_path / "data/pg/r1").mkdir(parents=True)
    embedded = replace(schedule.settings, database_url=None, data_dir=tmp_path / "data")
    for settings, levels in ((embedded, ["warning"]), (schedule.settings, [])):
        assert [each.level for each in await diagnose_backups(pool, settings) if each.check == "backup disk"] == levels


async def test_backups_own_snapshot_is_no_problem(installation, schedule, pool, monkeypatch):
    """Nothing reads the pipe at first, so `pg_dump` stops in the middle of a table."""
    await installation.fetch("create table filler as select gen_random_uuid() from generate_series(1, 100000)")
    reader, writer = os.pipe()
    with os.fdopen(reader, "rb", buffering=0) as output, os.fdopen(writer, "wb"):
        dump = Dump(find_installation(schedule.settings), print)
        async with background_task(dump.to_stream(writer), name="backup"):
            await asyncio.wait_for(asyncio.to_thread(output.read, 1), START_SECONDS)
            await age_snapshots(pool, monkeypatch)
            held = await installation.fetch(
                "select pid from pg_stat_activity where datname = current_database() and age(backend_xmin) >= 5000"
            )
            found = await SnapshotStore(pool).slowing()  # Another test's transaction may be old too.
    assert held
    assert found is None or found.pid not in [row["pid"] for row in held]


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
        await connection.execute(LOCK.format("obstacle"))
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


@pytest.mark.slow
@pytest.mark.parametrize(("free", "warning"), [(590, None), (250, "has only"), (140, "will reject")])
def test_restore_warns_if_little_space_is_left(installation, tmp_path, free, warning):
    assert installation.run("admin", "backup", str(tmp_path / "dump")).returncode == 0
    with throwaway_directory() as root, private_volume(root / "volume", 600) as volume:
        with (volume.outside / "other").open("wb") as other:
            os.posix_fallocate(other.fileno(), 0, (600 - free) * 2**20)
        environment = {name: value for name, value in installation.environment.items() if name != "DATABASE_URL"}
        command = [*volume.enter, RELAY, "admin", "restore", tmp_path / "dump", "--data", volume.path / "data"]
        result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    assert result.returncode == 0, result.stderr
    assert [each for each in ("has only", "will reject") if each in result.stderr] == ([warning] if warning else [])
