"""Create a file that occupies disk space."""

import errno
import os
from pathlib import Path


def allocate_file(path: Path, size: int) -> None:
    """Replace the file with one of `size` bytes. Write them if the system cannot reserve them. May raise `OSError`."""
    path.unlink(missing_ok=True)
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        if hasattr(os, "posix_fallocate"):
            try:
                os.posix_fallocate(file.fileno(), 0, size)
            except OSError as error:
                if error.errno not in (errno.EOPNOTSUPP, errno.EINVAL):
                    raise
            else:
                if os.fstat(file.fileno()).st_blocks * 512 >= size:  # ZFS reports success and reserves nothing.
                    return
        file.write(os.urandom(size))  # A file system may compress zeros.
