"""A data directory that belongs to an external database, and the modes of its secrets."""

import stat

import pytest

from relay.app.volume import check_not_external, protect_secrets
from relay.domain.auth.secret import Secret
from relay.process.errors import CannotRun

DATABASE = "pg/r1/PG_VERSION"


def create(directory, names):
    for name in names:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text("text\n")


@pytest.mark.parametrize(
    ("blocking", "others"),
    [
        (["api-key"], []),
        (["external-database"], []),
        (["external-database", "api-key"], ["lost+found/1"]),
        (["external-database"], ["api-key", DATABASE]),
    ],
)
def test_refusal_names_every_file_to_move(tmp_path, blocking, others):
    create(tmp_path, blocking + others)
    with pytest.raises(CannotRun, match="DATABASE_URL") as refusal:
        check_not_external(tmp_path, None)
    assert [name for name in blocking + others if str(tmp_path / name) in str(refusal.value)] == blocking
    for name in blocking:
        (tmp_path / name).unlink()
    check_not_external(tmp_path, None)


def test_deleted_embedded_database_starts_over_unless_an_external_one_followed(tmp_path):
    create(tmp_path, ["api-key", "secret-keys"])
    check_not_external(tmp_path, None)
    create(tmp_path, ["external-database"])
    with pytest.raises(CannotRun):
        check_not_external(tmp_path, None)


def test_mounted_directory_with_the_name_of_a_secret_keeps_its_mode(tmp_path):
    (tmp_path / "secret-keys").mkdir()
    (tmp_path / "secret-keys").chmod(0o755)
    protect_secrets(tmp_path, pytest.fail)
    assert stat.S_IMODE((tmp_path / "secret-keys").stat().st_mode) == 0o755


def test_key_file_may_hold_the_initial_key(tmp_path):
    create(tmp_path, ["api-key"])
    check_not_external(tmp_path, Secret("text"))
    with pytest.raises(CannotRun):
        check_not_external(tmp_path, Secret("other"))


@pytest.mark.parametrize(("before", "after"), [(0o660, 0o600), (0o644, 0o600), (0o640, 0o640), (0o400, 0o400)])
def test_only_own_secrets_are_made_private(tmp_path, before, after):
    expected = {"api-key": after, "api-key.2": after, "secret-keys": after, "notes": before, "api-key.sh": before}
    create(tmp_path, expected)
    (tmp_path / "receiver-secrets").symlink_to("notes")
    for name in expected:
        (tmp_path / name).chmod(before)
    protect_secrets(tmp_path, pytest.fail)
    assert {name: stat.S_IMODE((tmp_path / name).stat().st_mode) for name in expected} == expected
