"""Create a backup's file. Only its owner can read it, and it gets its name only when it is complete and on disk."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from relay.admin.backup.programs import format_size
from relay.app.installation import link_exclusively
from relay.portability.files import flush_to_disk
from relay.process.errors import CannotRun
from relay.store.disk.volume import Volume
from relay.tools.embedded.files import fsync_directory

PARTIAL_SUFFIX = ".partial"


@dataclass(frozen=True, slots=True)
class Headroom:
    """The number of bytes that a backup must leave free for the embedded database."""

    data_dir: Path
    size: int

    def check(self, directory: Path) -> None:
        """Raise `CannotRun` if writing to the directory would use this space. May raise `OSError`."""
        # Device numbers would miss subvolumes and overlays that share their free space.
        if max(Volume(each).measure().free for each in (directory, self.data_dir)) < self.size:
            raise CannotRun(
                f"A backup in {directory} would leave the database less than {format_size(self.size)} of free space. "
                "Write backups to another volume, or enlarge this one."
            )


@contextmanager
def new_file(path: Path, *, overwrite: bool = False, prefix: str = ".relay-backup-") -> Iterator[Path]:
    """Yield a temporary file that becomes `path` if the block succeeds. May raise `OSError`."""
    if path.exists() and not path.is_file():
        raise CannotRun(f"{path} is not a regular file. Name the file to create.")
    if os.path.lexists(path) and not overwrite:
        raise FileExistsError(path)
    descriptor, name = tempfile.mkstemp(prefix=prefix, suffix=PARTIAL_SUFFIX, dir=path.parent)
    temporary = Path(name)
    try:
        yield temporary
        flush_to_disk(descriptor)
        if overwrite:
            temporary.replace(path)
        else:
            link_exclusively(path, temporary)
        fsync_directory(path.parent)
    finally:
        os.close(descriptor)
        temporary.unlink(missing_ok=True)
