"""Tests for cleaning up the metrics directories that a killed parent leaves behind."""

import os
import tempfile
from pathlib import Path

import pytest

from relay.process.metrics_dir import lock_directory, metrics_directory

PREFIX = "relay-tried-"


@pytest.fixture(autouse=True)
def temp_root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Redirect temporary directories to `tmp_path`."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


def make_leftover(temp_root: Path, *, age: float) -> Path:
    directory = temp_root / f"{PREFIX}left"
    directory.mkdir()
    (directory / "in-use").touch()
    now = (directory / "in-use").stat().st_mtime
    os.utime(directory / "in-use", (now - age, now - age))
    return directory


def test_stale_directory_is_removed_on_next_start(temp_root: Path) -> None:
    directory = make_leftover(temp_root, age=3600)
    with metrics_directory(PREFIX) as ours:
        assert not directory.exists()
        assert ours.is_dir()
    assert not ours.exists()


def test_directory_in_use_is_kept(temp_root: Path) -> None:
    directory = make_leftover(temp_root, age=3600)
    held = lock_directory(directory)
    with metrics_directory(PREFIX):
        assert directory.exists()
    os.close(held)


def test_recently_created_directory_is_kept(temp_root: Path) -> None:
    directory = make_leftover(temp_root, age=0)
    with metrics_directory(PREFIX):
        assert directory.exists()


def test_unrelated_directory_with_same_prefix_is_kept(temp_root: Path) -> None:
    unrelated = temp_root / f"{PREFIX}stranger"
    unrelated.mkdir()
    with metrics_directory(PREFIX):
        assert unrelated.exists()


def test_directory_is_private() -> None:
    with metrics_directory("relay-private-") as directory:
        assert directory.stat().st_mode & 0o777 == 0o700
