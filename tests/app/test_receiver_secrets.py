"""Tests for the file that stores the test receiver's signing secrets."""

import stat
from pathlib import Path

import pytest

from relay.app.receiver_secrets import read_receiver_secrets, write_receiver_secrets
from relay.domain.auth.secret import Secret
from relay.process.errors import CannotRun

SECRETS = {"": (Secret("shared"),), "demo": (Secret("newest"), Secret("older"))}


def test_secrets_round_trip(tmp_path: Path) -> None:
    write_receiver_secrets(tmp_path / "secrets", SECRETS)
    assert read_receiver_secrets(tmp_path / "secrets") == SECRETS


def test_missing_file_means_no_secrets(tmp_path: Path) -> None:
    assert read_receiver_secrets(tmp_path / "secrets") == {}


def test_file_and_directory_are_private(tmp_path: Path) -> None:
    file = tmp_path / "folder" / "secrets"
    write_receiver_secrets(file, SECRETS)
    assert [stat.S_IMODE(each.stat().st_mode) for each in (file, file.parent)] == [0o600, 0o700]


@pytest.mark.parametrize("text", ["", "{", "[]", '{"demo": "secret"}'])
def test_corrupt_file_error_names_path_but_not_contents(tmp_path: Path, text: str) -> None:
    file = tmp_path / "secrets"
    file.write_text(text)
    with pytest.raises(CannotRun) as caught:
        read_receiver_secrets(file)
    assert str(file) in str(caught.value)
    assert "demo" not in str(caught.value)


def test_unreadable_file_is_reported(tmp_path: Path) -> None:
    (tmp_path / "secrets").mkdir()
    with pytest.raises(CannotRun, match="Is a directory"):
        read_receiver_secrets(tmp_path / "secrets")
