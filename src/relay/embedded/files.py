"""Read and extend the files in the data directory."""

import os
from pathlib import Path

from relay.portability.files import flush_to_disk


def append(path: Path, text: str) -> None:
    """Durably append to an existing file, without following a symlink. May raise `OSError`."""
    descriptor = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW)
    with os.fdopen(descriptor, "a", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        flush_to_disk(descriptor)


def read_or_none(path: Path) -> str | None:
    """Return a file's text, or None if it does not exist. May raise `OSError`."""
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError, NotADirectoryError:
        return None
