"""An unreadable path is never taken for a missing one."""

import ast
import errno
import os
import re

import pytest

from relay.broker.address import InvalidBrokerUrl, parse_broker_url
from relay.embedded.replication.configuration import REPLICAS
from relay.embedded.replication.roles import ServerRoles, read_roles
from relay.net import CaBundleNotFound, ca_bundle
from relay.portability.paths import is_directory, is_present, is_regular_file
from relay.settings.conninfo import InvalidConninfo, with_defaults
from tests.cli.conftest import Shell
from tests.docs.tree import SOURCE, modules
from tests.support.permissions import unreadable

CHECKS = (is_present, is_regular_file, is_directory)
DENIED = os.strerror(errno.EACCES)

HIDES_ERRORS = re.compile(r"exists|lexists|is_file|is_dir|isfile|isdir|F_OK")
EXEMPT = {
    # These read only Relay's own package.
    ("operations/ops/__init__.py", "_read_ops_files"),
    ("operations/ops/__init__.py", "_read_runbooks"),
    ("cli/bundled_client.py", "use_bundled_client"),
    ("cli/bundled_client.py", "copy_client"),
    ("sandbox/javascript/time_zones.py", "_read_directory"),
    # These say nothing of a missing path, and the step that uses the path reports its error.
    ("operations/ops/__init__.py", "write_ops_files"),
    ("app/volume.py", "check_data_directory"),
    ("cli/commands/admin/export_attempts.py", "command"),
    ("cli/main.py", "_is_undecodable"),
    ("embedded/permissions.py", "make_private"),
    # This already returns None for unknown.
    ("portability/processes.py", "working_directory"),
}


def hidden_errors(source):
    """Yield the top-level function or class of each check that returns False if it cannot read its path."""
    for definition in ast.parse(source).body:
        for node in ast.walk(definition):
            match node:
                case ast.Attribute(attr=name) | ast.alias(name=name) if HIDES_ERRORS.fullmatch(name):
                    yield getattr(definition, "name", "")


def test_source_uses_no_check_that_hides_errors():
    found = set()
    for path in modules():
        if HIDES_ERRORS.search(text := path.read_text()):
            found |= {(str(path.relative_to(SOURCE)), name) for name in hidden_errors(text)}
    assert found == EXEMPT, "Use the functions of relay.portability.paths."


@pytest.mark.parametrize(
    "source",
    ["a.exists()", "run(a.is_file)", "os.path.isdir(a)", "os.access(a, os.F_OK)", "from os.path import exists"],
)
def test_the_ban_finds_each_kind_of_use(source):
    assert len(list(hidden_errors(source))) == 1


def test_only_a_missing_path_is_absent(tmp_path):
    (tmp_path / "file").touch()
    (tmp_path / "dangling").symlink_to("missing")
    assert [check(tmp_path / "file") for check in CHECKS] == [True, True, False]
    assert [check(tmp_path) for check in CHECKS] == [True, False, True]
    for name in ("missing", "file/child", "dangling", "\0"):
        assert [check(tmp_path / name) for check in CHECKS] == [False, False, False]
    assert is_present(tmp_path / "dangling", follow_symlinks=False)


@pytest.mark.parametrize("check", CHECKS)
def test_an_unknown_answer_raises(tmp_path, check):
    with unreadable(tmp_path), pytest.raises(PermissionError):
        check(tmp_path / "file")


@pytest.mark.parametrize("denied", ["data", "data/pg", "data/pg/r1"])
@pytest.mark.parametrize(
    "command", ["admin backup {directory}/relay.dump", "admin verify", "admin reencrypt", "migrate", "doctor"]
)
def test_commands_report_an_unreadable_database(tmp_path, command, denied):
    (tmp_path / "data/pg/r1").mkdir(parents=True)
    (tmp_path / "data/pg/r1/PG_VERSION").touch()
    with unreadable(tmp_path / denied):
        done = Shell(RELAY_DATA_DIR=str(tmp_path / "data")).run(*command.format(directory=tmp_path).split())
    assert done.returncode == 1
    assert re.search(rf"for a database.*{DENIED}", (done.stdout + done.stderr).decode()), done


def test_a_restore_reports_an_unreadable_backup(tmp_path):
    (backups := tmp_path / "backups").mkdir()
    (backups / "relay.dump").touch()
    with unreadable(backups):
        done = Shell(RELAY_DATA_DIR=str(tmp_path / "data")).run("admin", "restore", str(backups / "relay.dump"))
    assert done.returncode == 1
    assert f"user {os.geteuid()}" in done.stderr.decode()


@pytest.mark.parametrize(
    ("read", "error"),
    [
        (lambda path: parse_broker_url(f"rediss://cache?ssl_ca_certs={path}"), InvalidBrokerUrl),
        (ca_bundle.find, CaBundleNotFound),
        (lambda path: with_defaults("service=relay", {"PGSERVICEFILE": str(path)}), InvalidConninfo),
    ],
    ids=["broker's CA", "CA bundle", "service file"],
)
def test_a_setting_reports_its_unreadable_file(tmp_path, read, error):
    (tmp_path / "file").touch()
    with unreadable(tmp_path), pytest.raises(error, match=DENIED):
        read(tmp_path / "file")


def test_an_unreadable_server_is_not_gone(tmp_path):
    for name in REPLICAS:
        (tmp_path / "pg" / name / "global").mkdir(parents=True)
        (tmp_path / "pg" / name / "global/pg_control").touch()
    for name in ("r2", "r3"):
        (tmp_path / "pg" / name / "standby.signal").touch()
    with unreadable(tmp_path / "pg/r1"), pytest.raises(PermissionError):
        read_roles(tmp_path, REPLICAS, programs=None)
    with unreadable(tmp_path / "pg/r2"):
        assert read_roles(tmp_path, REPLICAS, programs=None) == ServerRoles("r1", standbys=("r3",), gone=())
