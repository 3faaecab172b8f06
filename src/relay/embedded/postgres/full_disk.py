"""Find the space that a stopped server needs to start on a full volume.

Relay first releases its reserve file, which holds space back for this purpose. If that is not enough, it deletes caches
and logs. It never changes PostgreSQL's data files or WAL.
"""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from relay.domain.disk import MIB
from relay.embedded.errors import EmbeddedError
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.postmaster import Postmaster
from relay.store.disk.volume import WORKING_BYTES, Volume

_FULL_BYTES = 16 * MIB
"""A volume with less free space than this counts as full.

This is the largest WAL segment's size. PostgreSQL deletes a segment that it could not finish, which frees its space.
"""

_CACHES = ("global/pg_internal.init", "base/*/pg_internal.init")
"""PostgreSQL deletes these at each start, but only after it has written its lock file."""


def make_space_to_start(layout: ServerPaths, volume: Volume, report: Callable[[str], None]) -> None:
    """Free space if the volume is full. The caller must hold the server's lock. May raise `OSError`."""
    volume.release_reserve_if_needed()
    if volume.measure().free >= WORKING_BYTES or Postmaster.running(layout.cluster) is not None:
        return
    report("The disk is full. Removing the database's caches and logs to make space")
    for path in (layout.log, layout.log.with_name(f"{layout.log.name}.1")):
        path.unlink(missing_ok=True)
    for pattern in _CACHES:
        for path in layout.cluster.resolve().glob(pattern):
            if path.resolve() == path:  # Root must not follow a symlink in another account's directory.
                path.unlink(missing_ok=True)


@contextmanager
def explain_full_disk(layout: ServerPaths) -> Iterator[None]:
    """If a start fails on a full volume, say in its error how much space to free."""
    try:
        yield
    except EmbeddedError as error:
        try:
            space = Volume(layout.home).measure()
        except OSError:  # The directory is missing or unreadable, as the start's error says.
            space = None
        if space is None or space.free >= _FULL_BYTES:
            raise
        raise type(error)(
            f"The disk of {layout.home} is full. Free or add at least {math.ceil(space.shortfall / MIB)} MiB, "
            f"and do not delete files in that directory. {error}"
        ) from error
