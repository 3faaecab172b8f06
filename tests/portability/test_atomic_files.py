"""Files that get their name only when they are complete."""

from pathlib import Path

import pytest

from relay.portability.atomic_files import write_atomically


def test_write_leaves_no_temporary_file(tmp_path: Path) -> None:
    write_atomically(tmp_path / "made.json", "{}\n")
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"made.json": "{}\n"}


def test_existing_file_is_not_overwritten(tmp_path: Path) -> None:
    (tmp_path / "made.json").write_text("earlier")
    with pytest.raises(FileExistsError):
        write_atomically(tmp_path / "made.json", "{}\n", overwrite=False)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"made.json": "earlier"}


def test_existing_file_is_replaced(tmp_path: Path) -> None:
    (tmp_path / "made.json").write_text("earlier")
    write_atomically(tmp_path / "made.json", "{}\n")
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"made.json": "{}\n"}


def test_failed_write_leaves_no_file(tmp_path: Path) -> None:
    with pytest.raises(UnicodeEncodeError):
        write_atomically(tmp_path / "made.json", "\ud800")
    assert not list(tmp_path.iterdir())
