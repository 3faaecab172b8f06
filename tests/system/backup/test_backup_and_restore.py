"""`relay admin backup`, `relay admin restore` and `relay admin mark-restored` with real processes and servers."""

import asyncio
import itertools
import json
import os
import shlex
import stat
import subprocess
import tempfile
from contextlib import ExitStack, closing
from datetime import UTC, datetime
from pathlib import Path

import asyncpg
import pytest

from benchmarks.seed import history
from relay.domain import ids
from relay.domain.delivery.backoff import PRESETS
from relay.embedded import running_dsn
from relay.embedded.account import account_for
from relay.embedded.postgres import data_directory
from relay.embedded.programs import find_programs
from relay.embedded.server import EmbeddedServer
from relay.portability.atomic_files import write_atomically
from relay.store.db.database import Database
from relay.store.db.migrate import migrations
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.destinations import Destinations
from relay.transports.aws.credentials import AWS
from tests.docs.tree import ROOT
from tests.released.database.restore import Recording
from tests.support.certificates import issue
from tests.support.doc_blocks import blocks
from tests.support.installation import RELAY, START_SECONDS, Installation, add_endpoint, api, eventually, post
from tests.support.servers.postgres import bin_dir_of, initialize_any_version, throwaway_directory
from tests.system.backup.commands import assert_fails, keys_of, run
from tests.system.conftest import fresh_database

EVENT = b'{"type": "invoice.paid"}'
TABLES = "select count(*) from pg_tables where schemaname = 'public'"
WAITING = "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
RELEASED = Path(__file__).parents[2] / "released" / "0.1.0" / "database"
BACK_UP, RESTORE, MARK, MOVE, UPGRADE = (
    each.text
    for each in blocks(ROOT / "docs/operations/backup.md")
    if not any(word in each.text for word in ("docker", "catch-up", "runuser", "pgbackrest"))
)


def run_documented(installation, script):
    environment = installation.environment | {"PATH": f"{RELAY.parent}{os.pathsep}{os.defpath}"}
    environment["TMPDIR"] = tempfile.gettempdir()  # The test's own directory can be too long for a socket path.
    result = subprocess.run(
        ["sh", "-ec", script],
        cwd=installation.directory,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
        timeout=10 * START_SECONDS,
    )
    assert result.returncode == 0, result.stdout + result.stderr


def position(service):
    response = post(service, EVENT)
    assert response.status_code == 202, response.text
    return int(response.json()["journal_pos"].partition(":")[2])


@pytest.fixture
def make(tmp_path):
    """A function that creates an installation with a DSN, or with an embedded database for None."""
    numbers = itertools.count()
    with ExitStack() as stack:

        def create(dsn, keys=None):
            directory = tmp_path / f"i{next(numbers)}"
            directory.mkdir()
            made = stack.enter_context(closing(Installation(directory, dsn)))
            if keys is not None:
                made.environment.pop("RELAY_SECRET_KEYS", None)
                made.environment |= keys
            return made

        yield create


@pytest.fixture
def empty_dsn(database_server, template_database):
    with fresh_database(database_server, "template0") as dsn:
        yield dsn


@pytest.fixture
def backup(installation, tmp_path):
    """A backup of `installation`, which holds two events."""
    gateway = installation.gateway()
    assert gateway.started
    assert [position(gateway), position(gateway)] == [1, 2]
    assert gateway.stop() == 0
    run(installation, "admin", "backup", tmp_path / "relay.dump")
    return tmp_path / "relay.dump"


async def test_restored_backup_delivers_its_backlog_with_the_same_secret(installation, make, empty_dsn, receiver):
    gateway, file = installation.gateway(), installation.directory / "relay.dump"
    script = {"code": "function handler(w) { w.payload = w.env; return w }", "variables": {"key": "value"}}
    receiver.trust(add_endpoint(gateway, receiver.url("/verify"))["secret"])
    add_endpoint(gateway, receiver.url(), transformation=script)
    issued = position(gateway)
    run(installation, "admin", "backup", file)

    target = make(empty_dsn, keys_of(installation))
    assert run(target, "admin", "restore", file)["resumed_at"] > issued
    fenced_tables = "select count(*) from pg_statistic_ext"
    assert await target.value(fenced_tables) == await installation.value(fenced_tables) > 0
    assert target.dispatcher().started
    await target.wait_until_delivered(1, START_SECONDS)
    assert {(each.body, each.status) for each in receiver.received()} == {(EVENT, 200), (b'{"key":"value"}', 200)}


@pytest.mark.parametrize("is_embedded", [True, False])
async def test_backup_gives_back_its_events_without_the_key(installation, make, empty_dsn, receiver, is_embedded):
    gateway, file = installation.gateway(), installation.directory / "relay.dump"
    endpoint = add_endpoint(gateway, receiver.url())
    receipt = post(gateway, EVENT).json()["receipt_id"]
    run(installation, "admin", "backup", file)
    target = make(None if is_embedded else empty_dsn, {})
    refused = target.run("admin", "restore", str(file))
    assert refused.returncode != 0
    assert "--give-up" in refused.stderr

    if not is_embedded:
        target.environment["RELAY_SECRET_KEYS"] = new_key().expose()
    result = run(target, "admin", "restore", file, "--give-up")

    assert [each["id"] for each in result["unreadable"]] == [endpoint["id"]]
    service = target.up()
    assert service.started
    with api(service) as client:
        assert client.get(f"/v1/receipts/{receipt}/payload").content == EVENT
        client.post(f"/v1/endpoints/{endpoint['id']}/rotate-secret", json={}).raise_for_status()


@pytest.mark.slow
@pytest.mark.parametrize("release", ["0.3.0", "0.4.0", "0.11.0"])
async def test_old_releases_backup_is_restored_without_the_key(make, empty_dsn, release):
    target = make(empty_dsn, {"RELAY_SECRET_KEYS": new_key().expose()})
    file = RELEASED.parents[1] / release / "database" / "backup.dump"
    assert run(target, "admin", "restore", file, "--give-up")["unreadable"]
    assert target.gateway().started


@pytest.mark.slow
async def test_access_key_survives_reencryption_and_a_restore(installation, make, empty_dsn, receiver):
    old, new = installation.environment["RELAY_SECRET_KEYS"], new_key()
    aws = {"access_key_id": "AKIDEXAMPLE", "secret_access_key": "hunter", "endpoint_url": receiver.url("/")}
    gateway, file = installation.gateway(), installation.directory / "relay.dump"
    endpoint = add_endpoint(gateway, "s3://events/?region=eu-west-1", aws=aws)
    assert gateway.stop() == 0
    installation.environment["RELAY_SECRET_KEYS"] = f"{new.expose()},{old}"
    assert installation.gateway().started
    assert run(installation, "admin", "reencrypt")["reencrypted"] == 2
    run(installation, "admin", "backup", file)
    run(make(empty_dsn, {"RELAY_SECRET_KEYS": new.expose()}), "admin", "restore", file)

    database = await Database.connect(empty_dsn, name="test", size=1)
    try:
        destinations = Destinations(database, Vault([new]), default_retry=PRESETS["patient"])
        (restored,) = (await destinations.read([ids.parse(ids.ENDPOINT, endpoint["id"])])).values()
    finally:
        await database.close()
    assert (restored.transport, AWS.read(restored.credentials).secret_access_key.expose()) == ("s3", "hunter")


@pytest.mark.slow
async def test_backup_under_load_restores_twice_without_repeating_a_position(make, empty_dsn, receiver, tmp_path):
    source, file = make(None), tmp_path / "relay.dump"
    service = source.up()
    assert service.started
    endpoint = add_endpoint(service, receiver.url("/verify"))
    receiver.trust(endpoint["secret"])
    with api(service) as client:
        client.post(f"/v1/endpoints/{endpoint['id']}/pause").raise_for_status()
    issued = [position(service) for _ in range(5)]
    backing_up = asyncio.create_task(asyncio.to_thread(run, source, "admin", "backup", file))
    while not backing_up.done():
        issued.append(await asyncio.to_thread(position, service))
    assert (await backing_up)["bytes"] == file.stat().st_size
    lost_at = datetime.now(UTC)
    issued += [position(service) for _ in range(5)]
    assert service.stop() == 0

    for target in (make(None, keys_of(source)), make(empty_dsn, keys_of(source))):
        receiver.clear()
        restore = run(target, "admin", "restore", file)
        service = target.up()
        assert service.started
        new = [position(service) for _ in range(3)]
        assert min(new) == restore["resumed_at"] > max(issued)
        issued += new
        with api(service) as client:
            client.post(f"/v1/endpoints/{endpoint['id']}/resume").raise_for_status()
        report = run(target, "admin", "verify")
        assert (report["ok"], report["gapless"], report["restores"]) == (True, True, [restore])
        assert [(each["partition"], each["pruned"]) for each in report["partitions"]] == [(6, 0)]
        assert datetime.fromisoformat(restore["since"]) < lost_at < datetime.fromisoformat(restore["until"])
        assert report["events"] >= 8
        arrivals = await receiver.wait_for_async(report["events"], START_SECONDS)
        assert {(each.status, each.refusal) for each in arrivals} == {(200, None)}
        assert len({each.header("relay-journal-position") for each in arrivals}) == report["events"]
        assert service.stop() == 0


@pytest.mark.slow
def test_backup_beside_replicas_keeps_customers_and_ends_portal_sessions(make, receiver, tmp_path):
    source, file = make(None), tmp_path / "relay.dump"
    service = source.up("--replicas", "3")
    assert service.started
    add_endpoint(service, receiver.url("/ok"), channels=["eu"], uid="ledger")
    with api(service) as client:

        def create(path, headers, **body):
            return client.post(path, json=body, headers=headers).raise_for_status().json()

        root = {"authorization": f"Bearer {create('/v1/keys', {}, name='root', scopes=['operator'])['secret']}"}
        create("/v1/tenants", root, id="acct_org", name="Org", kind="organization")
        organization = root | {"relay-tenant": "acct_org"}
        create("/v1/tenants", organization, uid="cus_42", name="Initech")
        portal = {"authorization": f"Bearer {create('/v1/tenants/cus_42/portal-sessions', organization)['token']}"}
        assert client.get("/v1/endpoints", headers=portal).status_code == 200
        external_id = client.get("/v1/aws-identity", headers=organization).json()["external_id"]
    assert post(service, EVENT, relay_subject="user_1", **root).status_code == 202
    run(source, "admin", "backup", file)
    assert service.stop() == 0

    target = make(None, keys_of(source))
    restore = run(target, "admin", "restore", file)
    service = target.up("--replicas", "3")
    assert service.started
    accepted = post(service, EVENT, relay_subject="user_1", **root).raise_for_status().json()
    assert accepted["journal_pos"].endswith(f":{restore['resumed_at']}")
    with api(service) as client:
        assert client.get("/v1/tenants/cus_42", headers=organization).json()["name"] == "Initech"
        assert client.get("/v1/endpoints", headers=portal).status_code == 401
        assert client.get("/v1/aws-identity", headers=organization).json()["external_id"] == external_id
    assert run(target, "admin", "verify")["events"] == 2


@pytest.mark.slow
def test_documented_commands_work_on_a_stopped_embedded_database(make, empty_dsn):
    embedded = make(None)
    del embedded.environment["RELAY_DATA_DIR"]
    run(embedded, "keys", "create", "--local")
    move = MOVE.replace("postgresql://relay@db.example.com/relay", shlex.quote(empty_dsn))
    # In one shell, the later commands act on the restored directory, so the last database has all three restores.
    run_documented(embedded, f"{BACK_UP}\n{RESTORE}\n{MARK}\n{move}")
    assert embedded.processes() == []
    external = make(empty_dsn, {"RELAY_SECRET_KEYS_FILE": str(embedded.directory / ".relay" / "secret-keys")})
    assert len(run(external, "admin", "verify")["restores"]) == 3


@pytest.mark.slow
async def test_terminated_backup_leaves_no_file(installation):
    blocker = await asyncpg.connect(installation.dsn)
    await blocker.execute("begin; lock table receipts")
    file = installation.directory / "relay.dump"
    process = await asyncio.create_subprocess_exec(RELAY, "admin", "backup", file, env=installation.environment)
    try:
        await eventually(lambda: installation.value(WAITING), START_SECONDS, "pg_dump waits for the table")
    finally:
        process.terminate()
        await process.wait()
        await blocker.close()
    assert process.returncode == 130
    assert (list(installation.directory.iterdir()), installation.processes()) == ([], [])


@pytest.mark.slow
def test_backup_is_private_and_replaces_a_file_only_when_forced(installation, backup, make, empty_dsn):
    assert stat.S_IMODE(backup.stat().st_mode) == 0o600
    backup.write_bytes(b"precious")
    assert_fails(installation, "admin", "backup", backup)
    assert_fails(make(empty_dsn), "admin", "backup", backup, "--force")
    without_database = make(None)
    assert_fails(without_database, "admin", "backup", backup, "--force")
    assert_fails(installation, "admin", "backup", backup.parent / "missing" / "relay.dump")
    assert list(without_database.directory.iterdir()) == []
    assert backup.read_bytes() == b"precious"
    run(installation, "admin", "backup", backup, "--force")
    assert backup.read_bytes().startswith(b"PGDMP")
    assert list(backup.parent.glob("*.partial")) == []


@pytest.mark.slow
async def test_rejected_restore_changes_nothing(installation, backup, make, empty_dsn, tmp_path):
    content, bad = backup.read_bytes(), tmp_path / "bad.dump"
    target = make(empty_dsn, keys_of(installation))
    for damaged in (b"", b"create table t ();", content[:100], content[: len(content) // 2], content[:-20]):
        bad.write_bytes(damaged)
        assert_fails(target, "admin", "restore", bad)
    await asyncio.to_thread(subprocess.run, [find_programs().path("pg_dump"), "-Fc", "-f", bad, empty_dsn], check=True)
    assert_fails(target, "admin", "restore", bad)
    assert_fails(make(empty_dsn), "admin", "restore", backup)
    assert await target.value(TABLES) == 0

    for keys in ({}, {"RELAY_SECRET_KEYS": new_key().expose()}):
        embedded = make(None, keys)
        assert_fails(embedded, "admin", "restore", backup)
        assert list(embedded.directory.iterdir()) == []

    assert_fails(installation, "admin", "restore", backup)
    assert await installation.value("select count(*) from restores") == 0

    await installation.fetch("insert into schema_migrations values (9999, 'future', 'x')")
    run(installation, "admin", "backup", bad, "--force")
    await installation.fetch("delete from schema_migrations where number = 9999")
    assert_fails(target, "admin", "restore", bad)
    assert await target.value(TABLES) == 0


@pytest.mark.slow
async def test_killed_restore_leaves_the_database_empty_and_can_be_repeated(installation, backup, make, empty_dsn):
    target = make(empty_dsn, keys_of(installation))
    # The restore waits for this uncommitted name after it has created the other tables.
    blocker = await asyncpg.connect(empty_dsn)
    await blocker.execute("begin; create table deliveries_pkey ()")
    process = await asyncio.create_subprocess_exec(RELAY, "admin", "restore", backup, env=target.environment)
    try:
        await eventually(lambda: target.value(WAITING), START_SECONDS, "the restore has loaded its rows")
    finally:
        process.kill()
        await process.wait()
    await blocker.close()
    assert await target.value(TABLES) == 0
    run(target, "admin", "restore", backup)
    assert run(target, "admin", "verify")["events"] == 2


@pytest.mark.slow
async def test_backup_of_the_released_schema_is_migrated(make, empty_dsn, tmp_path):
    recording = Recording(RELEASED, "http://127.0.0.1:9")
    await recording.restore(empty_dsn)
    source = make(empty_dsn, {})
    await source.fetch("update deliveries set owed_by = '4000000000'")
    run(source, "admin", "backup", tmp_path / "relay.dump")
    assert await source.value("select count(*) from schema_migrations") < len(migrations())
    events = await source.value("select count(*) from receipts where void_at is null")
    await source.fetch("drop schema public cascade")
    await source.fetch("create schema public")
    target = make(empty_dsn, {"RELAY_SECRET_KEYS": recording.secret_keys})
    run(target, "admin", "restore", tmp_path / "relay.dump")
    report = run(target, "admin", "verify")
    assert (report["events"], len(report["restores"])) == (events, 1)
    assert await target.value("select count(*) from deliveries where owed_by is not null or lease_until > now()") == 0


@pytest.mark.slow
async def test_mark_restored_needs_a_stopped_relay_and_hides_no_real_gap(installation, backup, make, empty_dsn):
    assert_fails(make(empty_dsn), "admin", "mark-restored")
    assert_fails(make(installation.dsn), "admin", "mark-restored")
    restore = run(installation, "admin", "mark-restored", "--since", "2026-01-31T10:00:00+01:00")
    assert restore["since"] == "2026-01-31T09:00:00.000Z"
    gateway = installation.gateway()
    assert gateway.started
    assert position(gateway) == restore["resumed_at"]
    assert_fails(installation, "admin", "mark-restored")
    assert run(installation, "admin", "verify")["restores"] == [restore]

    await installation.fetch("update journal_heads set next_number = next_number + 1 where partition = 6")
    faults = json.loads(installation.run("admin", "verify").stdout)["faults"]
    assert faults == [{"fault": "missing_position", "count": 1, "first": [f"p06:{restore['resumed_at'] + 1}"]}]
    await installation.fetch("update journal_heads set next_number = next_number - 1 where partition = 6")


@pytest.mark.slow
async def test_half_pruned_day_is_restored_and_finished(installation, make, empty_dsn, receiver, tmp_path):
    add_endpoint(installation.gateway(), receiver.url())
    day = history.days_ago(40)
    connection = await asyncpg.connect(installation.dsn)
    try:
        await history.events(connection, day, 100)
        await connection.execute("update receipts set closed_at = now() where event_id in ('evt_1', 'evt_2')")
        step = "select result from advance_pruning($1, $2, $3, 30, 1000, 1000000)"
        while await connection.fetchval("select phase from old_days") != "replace":
            assert await connection.fetchval(step, day, ids.first_of(day), ids.last_of(day)) == "unfinished"
    finally:
        await connection.close()
    run(installation, "admin", "backup", tmp_path / "relay.dump")
    target = make(empty_dsn, keys_of(installation))
    run(target, "admin", "restore", tmp_path / "relay.dump")
    await target.fetch("select erase_events(array(select id from receipts where event_id = 'evt_1'))")
    target.dispatcher()
    await eventually(lambda: target.value("select compacted_bytes from old_days"), START_SECONDS, "the pass to end")
    assert await target.value("select array_agg(event_id) from journal where payload <> ''") == ["evt_2"]
    assert run(target, "admin", "verify")["events"] == 2


@pytest.mark.slow
async def test_large_rows_that_look_like_the_end_of_a_table_survive(installation, backup, make, empty_dsn):
    await installation.fetch("alter table journal_heads add note text")
    for partition, note in enumerate(("\n\\.\n FROM stdin;" * 2_500_000, "\\.", "")):
        await installation.fetch("update journal_heads set note = $1 where partition = $2", note, partition)
    run(installation, "admin", "backup", backup, "--force")
    target = make(empty_dsn, keys_of(installation))
    run(target, "admin", "restore", backup)
    digests = "select md5(note) from journal_heads order by 1"
    assert await target.fetch(digests) == await installation.fetch(digests)


@pytest.fixture
def postgres_15():
    return bin_dir_of("15")


def test_backup_and_restore_use_the_configured_programs(installation, tmp_path):
    (tmp_path / "old.dump").write_bytes(b"PGDMP" + bytes(100))
    installation.environment["RELAY_POSTGRES_BIN"] = str(tmp_path)
    for command, file, program in (("backup", "new.dump", "pg_dump"), ("restore", "old.dump", "pg_restore")):
        result = installation.run("admin", command, str(tmp_path / file))
        assert (result.returncode, str(tmp_path / program) in result.stderr) == (1, True), result.stderr


@pytest.fixture
def old_data_dir(postgres_15, monkeypatch):
    """A data directory in which the first embedded server is created by PostgreSQL 15."""
    monkeypatch.setattr(data_directory, "initialize", initialize_any_version)
    with throwaway_directory() as directory:
        yield directory


@pytest.mark.slow
def test_embedded_database_is_upgraded_from_postgresql_15(make, old_data_dir, postgres_15, tmp_path):
    keys = {"RELAY_SECRET_KEYS": new_key().expose()}
    old = make(None, keys | {"RELAY_DATA_DIR": str(old_data_dir)})
    server = EmbeddedServer(old_data_dir, bin_dir=postgres_15)
    server.start()
    try:
        run(old, "migrate")
        gateway = old.gateway()
        assert gateway.started
        assert position(gateway) == 1
        assert gateway.stop() == 0
    finally:
        server.stop()
    assert_fails(old, "admin", "backup", tmp_path / "relay.dump")
    run_documented(old, UPGRADE.replace("/usr/lib/postgresql/18/bin", str(postgres_15)))
    assert running_dsn(old_data_dir) is None

    new = make(None)
    (new.directory / "data").mkdir()
    (new.directory / "data" / "secret-keys").write_text(keys["RELAY_SECRET_KEYS"])
    (new.directory / "data" / "external-database").touch()  # A restore makes the embedded database the current one.
    run(new, "admin", "restore", old.directory / "relay.dump")
    assert (new.directory / "data/pg/r1/PG_VERSION").read_text().strip() == find_programs().major
    assert new.up().started
    assert run(new, "admin", "verify")["events"] == 1


@pytest.mark.isolated  # The server listens on port 5432.
@pytest.mark.slow
def test_restore_into_and_backup_from_postgresql_15_over_tls(installation, backup, make, old_data_dir, postgres_15):
    server = EmbeddedServer(old_data_dir, bin_dir=postgres_15)
    server.start()
    server.stop()
    cluster, certificate = old_data_dir / "pg" / "r1", issue(old_data_dir, "127.0.0.1")
    for name, text in {
        "server.crt": certificate.certificate.read_text(),
        "server.key": certificate.key.read_text(),
        "tls_only.conf": "local all all scram-sha-256\nhostssl all all 127.0.0.1/32 scram-sha-256\n",
    }.items():
        write_atomically(cluster / name, text, owner=account_for(cluster).chown_ids)
    tls = {"ssl": "on", "listen_addresses": "127.0.0.1", "hba_file": str(cluster / "tls_only.conf")}
    server = EmbeddedServer(old_data_dir, settings=tls, bin_dir=postgres_15)
    server.start()
    try:
        login = server.dsn.partition("@")[0]
        target = make(
            f"{login}@127.0.0.1:5432/relay?sslmode=verify-full&sslrootcert={certificate.ca_file}", keys_of(installation)
        )
        run(target, "admin", "restore", backup)
        assert run(target, "admin", "verify")["events"] == 2
        run(target, "admin", "backup", backup, "--force")
    finally:
        server.stop()


@pytest.mark.slow
async def test_forwarded_token_survives_a_restore(installation, make, empty_dsn, receiver):
    file = installation.directory / "relay.dump"
    with api(installation.gateway()) as client:
        key = client.post("/v1/keys", json={"name": "admin", "scopes": ["admin"]}).json()["secret"]
        body = {"name": "calendar", "provider": "token", "forward_to": receiver.url(), "forward_headers": ["x-token"]}
        source = client.post("/v1/sources", json=body, headers={"authorization": f"Bearer {key}"}).json()
        client.post(source["ingest_url"], json={}, headers={"x-token": "hunter"}).raise_for_status()
    run(installation, "admin", "backup", file)
    target = make(empty_dsn, keys_of(installation))
    run(target, "admin", "restore", file)
    assert target.dispatcher().started
    await target.wait_until_delivered(1, START_SECONDS)
    assert [dict(each.headers)["x-token"] for each in receiver.received()] == ["hunter"]
