"""Find a place for temporary files that do not count toward the memory limit."""

import os
from collections.abc import Sequence
from pathlib import Path

_USUAL = ("/tmp", "/var/tmp")  # noqa: S108 - Callers create their files with `tempfile`.
_MOUNTS = Path("/proc/self/mountinfo")


def disk_directory(usual: Sequence[str] = _USUAL, mounts: Path = _MOUNTS) -> str | None:
    """Return `TMPDIR` or the first usual directory that is writable and is not known to be in memory."""
    try:
        lines = mounts.read_bytes().splitlines()
    except OSError:  # Only Linux has this file.
        lines = []
    # The device numbers of the in-memory file systems, such as b"0:25".
    in_memory = set()
    for line in lines:
        if b" - tmpfs " in line or b" - ramfs " in line:
            major_and_minor = line.split()[2]
            in_memory.add(major_and_minor)
    for directory in (os.environ.get("TMPDIR", ""), *usual):
        if os.access(directory, os.W_OK | os.X_OK):
            device = Path(directory).stat().st_dev
            if b"%d:%d" % (os.major(device), os.minor(device)) not in in_memory:
                return directory
    return None
