"""Write result files atomically, so that readers never see a partial file."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from relay.portability.files import flush_to_disk


def write_atomically(path: Path, text: str, *, replace: bool = False) -> None:
    """Write a file atomically. Raise `FileExistsError` if it exists and `replace` is false, or another `OSError`."""
    descriptor, name = tempfile.mkstemp(prefix=f".{path.name}.", dir=path.parent)
    temporary = Path(name)
    try:
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(text)
            file.flush()
            flush_to_disk(descriptor)
        temporary.chmod(0o644)
        if replace:
            temporary.replace(path)
        else:
            os.link(temporary, path)  # Unlike a rename, a hard link fails if the path exists.
    finally:
        temporary.unlink(missing_ok=True)
