"""Find the space that a stopped server needs to start on a full volume.

The reserve file usually provides it. Without that file, Relay deletes caches and logs, and compresses the database
`template0`, which nothing connects to. That frees about 6 MB. Events and WAL are never touched.
"""

from __future__ import annotations

import gzip
import os
from collections.abc import Callable
from pathlib import Path

from relay.domain.disk import MIB
from relay.portability.files import flush_to_disk
from relay.store.disk.volume import Volume, file_size
from relay.tools.embedded.files import fsync_directory
from relay.tools.embedded.layout import ServerPaths
from relay.tools.embedded.postgres.postmaster import Postmaster

START_BYTES = 6 * MIB
"""Enough for the lock files, the settings and two new WAL segments."""

_TEMPLATE0 = "base/4"
_CACHES = ("global/pg_internal.init", "base/*/pg_internal.init", f"{_TEMPLATE0}/*_fsm")
"""PostgreSQL rebuilds these files when it needs them."""


def make_space_to_start(layout: ServerPaths, volume: Volume, report: Callable[[str], None]) -> None:
    """Free space if the volume is full. The caller must hold the server's lock. May raise `OSError`."""
    volume.release_reserve_if_needed()
    if volume.measure().free >= START_BYTES:
        return
    report("The disk is full. Removing caches and the database's old log to make space")
    layout.log.with_name(f"{layout.log.name}.1").unlink(missing_ok=True)
    for pattern in _CACHES:
        for path in _files(layout.cluster, pattern):
            path.unlink(missing_ok=True)
    if (file_size(layout.log) > MIB or not volume.measure().free) and Postmaster.running(layout.cluster) is None:
        layout.log.unlink(missing_ok=True)
    # Each file makes space for the next larger one.
    for path in sorted(_files(layout.cluster, f"{_TEMPLATE0}/*"), key=file_size):
        if path.name[0].isdigit() and not path.suffix and file_size(path) and not path.with_suffix(".gz").exists():
            _convert(path, path.with_suffix(".gz"), gzip.compress)


def restore_template(cluster: Path) -> None:
    """Undo the compression of `template0`, if any. May raise `OSError`."""
    for path in _files(cluster, f"{_TEMPLATE0}/*.gz"):
        _convert(path, path.with_suffix(""), gzip.decompress)


def _files(cluster: Path, pattern: str) -> list[Path]:
    """Return the matches that no symlink leads to, because root may be working in another account's directory."""
    return [path for path in cluster.resolve().glob(pattern) if path.resolve() == path]


def _convert(source: Path, target: Path, convert: Callable[[bytes], bytes]) -> None:
    """Replace a file with its converted form. After a crash, at least one of the two is complete."""
    with os.fdopen(os.open(source, os.O_RDONLY | os.O_NOFOLLOW), "rb") as original:
        content, status = convert(original.read()), os.fstat(original.fileno())
    temporary = source.with_name("relay.new")
    temporary.unlink(missing_ok=True)
    with os.fdopen(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        if os.geteuid() == 0:
            os.fchown(file.fileno(), status.st_uid, status.st_gid)
        file.write(content)
        file.flush()
        flush_to_disk(file.fileno())
    temporary.replace(target)
    fsync_directory(target.parent)
    source.unlink()
