"""Durable file writes that do not follow symlinks.

Not following symlinks matters when root writes into a directory that another account owns.
"""

from __future__ import annotations

import os
from pathlib import Path

from relay.portability.files import flush_to_disk


def write_atomically(path: Path, text: str, *, owner: tuple[int, int] | None = None) -> None:
    """Atomically and durably replace `path` with a file of mode 0600.

    `owner` is the (uid, gid) to assign. May raise `OSError`.
    """
    temporary = path.with_name(f"{path.name}.new")
    temporary.unlink(missing_ok=True)
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600)
    with os.fdopen(descriptor, "w", encoding="utf-8") as file:
        if owner is not None:
            os.fchown(descriptor, *owner)
        file.write(text)
        file.flush()
        flush_to_disk(descriptor)
    temporary.replace(path)
    fsync_directory(path.parent)


def append(path: Path, text: str) -> None:
    """Durably append to an existing file. May raise `OSError`."""
    descriptor = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW)
    with os.fdopen(descriptor, "a", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        flush_to_disk(descriptor)


def fsync_directory(directory: Path) -> None:
    """Flush a directory, so that a rename in it survives a power loss. May raise `OSError`."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        flush_to_disk(descriptor)
    finally:
        os.close(descriptor)


def read_or_none(path: Path) -> str | None:
    """Return a file's text, or None if it does not exist. May raise `OSError`."""
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except (FileNotFoundError, NotADirectoryError):
        return None
