"""Find the embedded database that `relay up` runs."""

from __future__ import annotations

from pathlib import Path

from relay.process.errors import CannotRun
from relay.tools.embedded import EmbeddedError, running_dsn


def embedded_dsn(directory: Path) -> str:
    """Return the connection string of the server that runs in a data directory. Raise `CannotRun` if there is none."""
    try:
        dsn = running_dsn(directory)
    except EmbeddedError as error:
        raise CannotRun(" ".join(str(error).split())) from error
    if dsn is None:
        raise CannotRun(
            f"DATABASE_URL is not set and no embedded server is running in {directory}. Set DATABASE_URL, run "
            "`relay up`, or set RELAY_DATA_DIR to the directory of a running server."
        )
    return dsn
