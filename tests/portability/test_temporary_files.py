"""Temporary files avoid file systems that are in memory."""

import os

import pytest

from relay.portability.temporary_files import disk_directory


@pytest.mark.parametrize(("kind", "is_usable"), [("ext4", True), ("tmpfs", False), (None, True)])
def test_a_missing_or_memory_backed_directory_is_skipped(tmp_path, monkeypatch, kind, is_usable):
    monkeypatch.setenv("TMPDIR", str(tmp_path / "absent"))
    device, mounts = tmp_path.stat().st_dev, tmp_path / "mountinfo"
    if kind:
        mounts.write_text(f"30 1 {os.major(device)}:{os.minor(device)} / /a rw - {kind} none rw\n")
    assert disk_directory([str(tmp_path)], mounts) == (str(tmp_path) if is_usable else None)
