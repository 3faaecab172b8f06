"""Check whether a path exists, without taking an unreadable path for a missing one.

`Path.exists`, `is_file` and `is_dir` return False for every error. These functions raise `OSError` if the answer is
unknown, for example if the user may not enter a directory on the way.
"""

import stat
from pathlib import Path


def is_present(path: Path, *, follow_symlinks: bool = True) -> bool:
    return _file_type(path, follow_symlinks=follow_symlinks) is not None


def is_regular_file(path: Path) -> bool:
    return _file_type(path) == stat.S_IFREG


def is_directory(path: Path) -> bool:
    return _file_type(path) == stat.S_IFDIR


def _file_type(path: Path, *, follow_symlinks: bool = True) -> int | None:
    try:
        return stat.S_IFMT(path.stat(follow_symlinks=follow_symlinks).st_mode)
    except FileNotFoundError, NotADirectoryError, ValueError:  # No file can have a name such as one with a NUL.
        return None
