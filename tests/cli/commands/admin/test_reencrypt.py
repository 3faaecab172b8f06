"""Tests for `relay admin reencrypt` and `relay admin secret-key --add`, which work without a running Relay."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from relay.app.wiring.key_warnings import key_warnings
from relay.domain.auth.secret import Secret
from relay.store.db.database import Database
from relay.store.encryption.keys import register_keys
from relay.store.encryption.vault import Vault, new_key
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.store.harness import TENANT, UNLIMITED, Harness, new_id
from tests.support.messages import numbers

OLD, NEW, LOST = new_key(), new_key(), new_key()


def shell_with(dsn: str, *keys: Secret) -> Shell:
    return Shell(DATABASE_URL=dsn, RELAY_SECRET_KEYS=",".join(key.expose() for key in keys))


async def add_endpoint(database: Database, *keys: Secret, name: str) -> None:
    """Create an endpoint as a process with these keys would."""
    vault = Vault(keys)
    await register_keys(database, vault)
    await Harness.for_database(database, vault=vault).add_endpoint(replace(UNLIMITED, name=name))


def fingerprint(key: Secret) -> str:
    return Vault([key]).newest.hex()[:8]


async def test_terminal_lists_retired_keys(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    shown = run_on_terminal(shell_with(database_dsn, NEW, OLD), "admin", "reencrypt")
    summary, retired = shown.splitlines()
    assert numbers(summary)[0] == 1
    assert (fingerprint(OLD) in retired, fingerprint(NEW) in shown) == (True, False)


async def test_never_used_key_is_not_listed_as_retired(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    shell = shell_with(database_dsn, OLD, NEW)
    done = shell.run("admin", "reencrypt")
    assert done.returncode == 0
    assert fingerprint(NEW) in only_line(done.stderr)
    assert [each["state"] for each in json.loads(done.stdout)["keys"]] == ["in_force", "never_used"]
    # The key appears in the warning, and not again in a line about retired keys.
    assert run_on_terminal(shell, "admin", "reencrypt").count(fingerprint(NEW)) == 1


async def test_only_previously_used_key_is_listed_as_retired(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    shell = shell_with(database_dsn, NEW, LOST, OLD)
    _, retired, warning = run_on_terminal(shell, "admin", "reencrypt").splitlines()
    assert (fingerprint(OLD) in retired, fingerprint(LOST) in retired) == (True, False)
    assert (fingerprint(OLD) in warning, fingerprint(LOST) in warning) == (False, True)


async def test_single_key_needs_no_reencryption(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    shown = run_on_terminal(shell_with(database_dsn, OLD), "admin", "reencrypt")
    (line,) = shown.splitlines()
    assert "RELAY_SECRET_KEYS" in line
    assert fingerprint(OLD) not in line


async def test_retired_key_listed_first_is_rejected(database_dsn: str, database: Database) -> None:
    await register_keys(database, Vault([OLD]))
    assert shell_with(database_dsn, NEW, OLD).run("admin", "reencrypt").returncode == 0
    done = shell_with(database_dsn, OLD, NEW).run("admin", "reencrypt")
    assert done.returncode == 1
    assert only_line(done.stderr)
    keys = shell_with(database_dsn, NEW, OLD).run_json("admin", "reencrypt")["keys"]
    assert [each["state"] for each in keys] == ["in_force", "retired"]


async def test_terminal_shows_progress(database_dsn: str, database: Database) -> None:
    await register_keys(database, Vault([OLD]))
    ciphertext = Vault([OLD]).encrypt(Secret("whsec_one"))
    async with database.connection() as connection:
        await connection.execute(
            "insert into secrets (id, ciphertext) select gen_random_uuid(), $1 from generate_series(1, 3000)",
            ciphertext,
        )
    shown = run_on_terminal(shell_with(database_dsn, NEW, OLD), "admin", "reencrypt")
    assert "3000/3000" in shown
    assert 3_000 in numbers(shown.splitlines()[-2])
    piped = shell_with(database_dsn, NEW, OLD).run("admin", "reencrypt")
    assert (piped.returncode, piped.stderr) == (0, b"")


async def test_json_output_has_counts_and_key_states(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    found = shell_with(database_dsn, NEW, OLD).run_json("admin", "reencrypt")
    assert found == {
        "reencrypted": 1,
        "unreadable": [],
        "unreadable_unused": 0,
        "lost_keys": 0,
        "given_up_keys": 0,
        "keys": [
            {"position": 1, "fingerprint": Vault([NEW]).newest.hex(), "state": "in_force"},
            {"position": 2, "fingerprint": Vault([OLD]).newest.hex(), "state": "retired"},
        ],
    }


async def test_undecryptable_secret_fails_and_names_its_owner(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    await add_endpoint(database, LOST, OLD, name="forlorn")
    done = shell_with(database_dsn, NEW, OLD).run("admin", "reencrypt")
    assert done.returncode == 1
    assert all(part in only_line(done.stderr) for part in ("forlorn", "acct_default", "--give-up"))
    found = json.loads(done.stdout)
    assert (found["reencrypted"], found["lost_keys"]) == (1, 1)
    assert [(each["kind"], each["name"], each["secret"]) for each in found["unreadable"]] == [
        ("endpoint", "forlorn", "current")
    ]
    given_up = shell_with(database_dsn, NEW, OLD).run("admin", "reencrypt", "--give-up")
    assert given_up.returncode == 0
    assert "relay endpoints rotate-secret" in only_line(given_up.stderr)
    counts = json.loads(given_up.stdout)
    assert (counts["lost_keys"], counts["given_up_keys"]) == (1, 1)


async def test_succeeds_after_giving_up_lost_key_and_rotating_secret(database_dsn: str, database: Database) -> None:
    """This holds even during the overlap in which the lost secret would still sign."""
    await add_endpoint(database, OLD, name="ledger")
    await register_keys(database, Vault([LOST, OLD]))
    endpoint_id = await Harness.for_database(database, vault=Vault([LOST, OLD])).add_endpoint(
        replace(UNLIMITED, name="forlorn")
    )
    shell = shell_with(database_dsn, NEW, OLD)
    assert shell.run("admin", "reencrypt", "--give-up").returncode == 0
    await Harness.for_database(database, vault=Vault([NEW])).endpoints.rotate_secret(
        TENANT, endpoint_id, secret_id=new_id(), secret=Secret("whsec_new"), overlap_seconds=3600
    )
    done = shell.run("admin", "reencrypt")
    assert (done.returncode, done.stderr) == (0, b"")
    assert json.loads(done.stdout)["unreadable"] == []
    assert await key_warnings(database, Vault([NEW]), identify_keys=True) == []


async def test_unrelated_keys_give_one_line_error(database_dsn: str, database: Database) -> None:
    await add_endpoint(database, OLD, name="ledger")
    done = shell_with(database_dsn, LOST).run("admin", "reencrypt")
    assert done.returncode == 1
    assert "RELAY_SECRET_KEYS" in only_line(done.stderr)
    assert "`relay admin reencrypt --give-up`" in only_line(done.stderr)


def test_add_prepends_key_to_existing_file(tmp_path: Path) -> None:
    shell = Shell(RELAY_DATA_DIR=str(tmp_path))
    missing = shell.run("admin", "secret-key", "--add")
    assert (missing.returncode, "`relay up`" in only_line(missing.stderr)) == (1, True)
    file = tmp_path / "secret-keys"
    file.write_text(f"{OLD.expose()}\n")
    done = shell.run("admin", "secret-key", "--add")
    assert done.returncode == 0
    newest, old = file.read_text().split()
    assert old == OLD.expose()
    assert newest.encode() not in done.stdout
    assert file.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("setting", ["RELAY_SECRET_KEYS", "DATABASE_URL"])
def test_add_is_rejected_when_key_file_is_unused(tmp_path: Path, setting: str) -> None:
    value = OLD.expose() if setting == "RELAY_SECRET_KEYS" else "postgresql://relay@127.0.0.1:1/relay"
    done = Shell(RELAY_DATA_DIR=str(tmp_path), **{setting: value}).run("admin", "secret-key", "--add")
    assert done.returncode == 2
    assert "RELAY_SECRET_KEYS" in only_line(done.stderr)
