"""Create a backup's file. Only its owner can read it, and it gets its name only when it is complete and on disk."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from relay.operations.backup.programs import format_size
from relay.operations.threads import DaemonThreadExecutor
from relay.portability.atomic_files import atomic_file
from relay.portability.paths import is_present, is_regular_file
from relay.process.errors import CannotRun
from relay.store.disk.volume import Volume

STALL_SECONDS = 600.0
"""The time limit for one file operation. A daily backup also fails if it writes nothing for this long.

A stalled backup must end, because its locks prevent the deletion of expired events.
"""


@dataclass(frozen=True, slots=True)
class Headroom:
    """The number of bytes that a backup must leave free for the embedded database."""

    data_dir: Path
    size: int

    def check(self, directory: Path) -> None:
        """Raise `CannotRun` if writing to the directory would use this space. May raise `OSError`."""
        # If either path has enough space, the database is safe: on a shared disk, both report the same amount.
        # Comparing device numbers would miss subvolumes and overlays that share their free space.
        if max(Volume(path).measure().free for path in (directory, self.data_dir)) < self.size:
            raise CannotRun(
                f"A backup in {directory} would leave the database less than {format_size(self.size)} of free space. "
                "Write backups to another volume, or enlarge this one."
            )


@contextmanager
def new_file(path: Path, *, overwrite: bool = False, prefix: str = ".relay-backup-") -> Iterator[Path]:
    """Yield a temporary file that becomes `path` if the block succeeds. May raise `OSError`."""
    if is_present(path) and not is_regular_file(path):
        raise CannotRun(f"{path} is not a regular file. Name the file to create.")
    if is_present(path, follow_symlinks=False) and not overwrite:
        raise FileExistsError(path)
    with atomic_file(path, overwrite=overwrite, prefix=prefix) as file:
        yield Path(file.name)


@asynccontextmanager
async def new_file_in_thread(path: Path, *, prefix: str) -> AsyncIterator[Path]:
    """Like `new_file`, but raise `CannotRun` if the file system hangs."""
    manager = new_file(path, prefix=prefix)
    file = await in_thread(manager.__enter__)
    try:
        yield file
    except BaseException as error:
        await in_thread(partial(manager.__exit__, type(error), error, error.__traceback__))
        raise
    await in_thread(partial(manager.__exit__, None, None, None))


async def in_thread[T](work: Callable[[], T]) -> T:
    """Run a file operation, and raise `CannotRun` if it hangs."""
    deadline = asyncio.timeout(STALL_SECONDS)
    try:
        async with deadline:
            return await asyncio.wrap_future(DaemonThreadExecutor().submit(work))
    except TimeoutError as error:
        if not deadline.expired():
            raise
        raise CannotRun(f"The backup's destination did not respond for {STALL_SECONDS:g} s.") from error
