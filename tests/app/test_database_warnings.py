"""Relay says when a database may not be the intended one, and continues."""

import json
from contextlib import closing

import pytest

from relay.operations.database import describe_database
from relay.settings import read
from relay.settings.conninfo import split
from tests.embedded.conftest import temp_data_dir
from tests.support.installation import Installation
from tests.support.outbox import database_in


def test_new_database_is_named_in_a_warning_and_in_its_backup(tmp_path):
    with temp_data_dir() as directory, closing(Installation(tmp_path, None)) as relay:
        relay.environment["RELAY_DATA_DIR"] = str(directory)
        for is_new in (True, False):
            created = relay.run("keys", "create", "--local")
            assert created.returncode == 0
            assert (f"new database in {directory}" in created.stderr) == is_new
        backup = relay.run("admin", "backup", str(tmp_path / "relay.dump"))
        assert json.loads(backup.stdout)["database"] == str(directory)


def test_backup_uses_and_names_the_database_of_a_service_file(tmp_path, database_dsn):
    parameters = split(database_dsn)
    lines = [f"{name}={value}" for name, value in parameters.items()]
    (tmp_path / "services").write_text("\n".join(["[hooks]", *lines]))
    with closing(Installation(tmp_path, database_dsn)) as relay:
        relay.environment |= {"DATABASE_URL": "service=hooks", "PGSERVICEFILE": str(tmp_path / "services")}
        backup = relay.run("admin", "backup", str(tmp_path / "relay.dump"))
    assert backup.returncode == 0, backup.stderr
    assert json.loads(backup.stdout)["database"].endswith(f"/{parameters['dbname']}")


@pytest.mark.parametrize(
    ("url", "description"),
    [
        ("postgresql://relay:private@a:1,b:2/hooks?sslpassword=private", "a:1,b:2/hooks"),
        ("host=db user=relay password=private", "db:5432/relay"),
    ],
)
def test_external_database_is_named_without_credentials(url, description):
    assert describe_database(read({"DATABASE_URL": url})) == description


@pytest.mark.parametrize(("encoding", "warns"), [("UTF8", False), ("LATIN1", True), ("SQL_ASCII", True)])
def test_migration_and_start_warn_of_an_encoding(tmp_path, database_server, encoding, warns):
    with database_in(database_server, encoding) as dsn, closing(Installation(tmp_path, dsn)) as relay:
        migrated = relay.run("migrate")
        assert migrated.returncode == 0, migrated.stderr
        assert (encoding in migrated.stderr) == warns
        gateway = relay.gateway()
        assert gateway.stop() == 0
        assert ("database_not_utf8" in gateway.log.read_text()) == warns
