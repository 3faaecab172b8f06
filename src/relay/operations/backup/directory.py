"""Read and change the files of one series in the backup directory.

A series is the numbered backups of one installation. A copy of that installation has the same series ID, so both could
write the same series. To prevent that, the owner keeps renewing a claim file in the directory. The file holds the time
of the renewal and the start time of the owner's process.

A partial file is one that is still being written.
"""

import os
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from relay.domain import backups
from relay.domain.backups import BackupFile, Claim, Series
from relay.operations.backup.files import new_file
from relay.portability.atomic_files import PARTIAL_SUFFIX
from relay.portability.paths import is_regular_file
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.disk.volume import Volume

_CLAIM_FORMAT = "%Y%m%dT%H%M%S.%f%z"


def is_on_database_disk(directory: Path, settings: Settings) -> bool:
    """Return whether the directory shares a file system with the embedded database. May block, or raise `OSError`."""
    if settings.database_url is not None:
        return False
    clusters = Volume(settings.data_dir.expanduser() / "pg").clusters()
    return any(cluster.stat().st_dev == directory.stat().st_dev for cluster in clusters)


@dataclass(frozen=True, slots=True)
class SeriesDirectory:
    """The files of a series in a directory. Its methods block, and can raise `CannotRun` or `OSError`."""

    path: Path
    series: Series

    @property
    def partial_prefix(self) -> str:
        return f".relay-{self.series.id}-"

    @property
    def _claim_file(self) -> Path:
        return self.path / f".relay-{self.series.id}.claim"

    def backups(self) -> list[BackupFile]:
        """List the backups that the database has recorded and that are on disk.

        A file's time is the one in its name or its modification time, whichever is earlier.
        """
        files = []
        for path in self.path.iterdir():
            if path.name not in self.series.files:
                continue
            file = backups.parse_file(self.series.id, path.name)
            if file is None or not is_regular_file(path):
                continue
            status = path.stat()
            if status.st_size > 0:
                modified_at = datetime.fromtimestamp(status.st_mtime, UTC)
                files.append(replace(file, at=min(file.at, modified_at)))
        return files

    def prepare(self) -> None:
        """Create the directory. Check now that it is writable, so that the error does not wait for the next backup."""
        with suppress(FileExistsError):  # If it is not a directory, using it gives a clearer error.
            self.path.mkdir(mode=0o700, parents=True)
        if not os.access(self.path, os.W_OK):
            raise CannotRun(f"Cannot write to {self.path}. Check its owner, its mode and how it is mounted.")

    def read_claim(self) -> Claim | None:
        try:
            words = self._claim_file.read_text().split()
            at, started = (datetime.strptime(word, _CLAIM_FORMAT) for word in words)  # noqa: DTZ007 - The format has a zone.
        except FileNotFoundError:
            return None
        except ValueError:
            # A damaged claim may be another copy's, so return one that beats every other: the latest possible claim,
            # from the process that started earliest.
            return Claim(at=datetime.max.replace(tzinfo=UTC), started=datetime.min.replace(tzinfo=UTC))
        return Claim(at, started)

    def write_claim(self, claim: Claim) -> None:
        with new_file(self._claim_file, overwrite=True, prefix=self.partial_prefix) as file:
            file.write_text(f"{claim.at:{_CLAIM_FORMAT}} {claim.started:{_CLAIM_FORMAT}}\n")

    def delete_partial_files(self) -> None:
        for leftover in self.path.glob(f"{self.partial_prefix}*{PARTIAL_SUFFIX}"):
            leftover.unlink(missing_ok=True)

    def rotate(self) -> None:
        for file in backups.expired_files(self.backups()):
            (self.path / file.name).unlink(missing_ok=True)
