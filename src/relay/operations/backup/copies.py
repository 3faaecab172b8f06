"""Read the status of the off-site copies that `ops/server/copies` makes.

Its runs rewrite a file in the data directory. The file is empty after a success. An installation
without that file makes no copies.
"""

from datetime import UTC, datetime
from pathlib import Path

from relay.domain.backups import INTERVAL
from relay.settings import Settings


def status_file(settings: Settings) -> Path:
    return settings.data_dir.expanduser() / "copy-status"


def find_copy_problem(settings: Settings, now: datetime) -> str | None:
    try:
        status = status_file(settings).stat()
    except FileNotFoundError, NotADirectoryError, PermissionError:  # An external database needs no data directory.
        return None
    if status.st_size:
        return "The off-site copy failed. For the cause, run `journalctl -u relay-copy` on the server."
    if abs(now - datetime.fromtimestamp(status.st_mtime, UTC)) > INTERVAL:
        return "The off-site copies stopped over a day ago. To start them again, run `ops/server/install`."
    return None
