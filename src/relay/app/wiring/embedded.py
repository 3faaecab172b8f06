"""Find the embedded database that `relay up` runs."""

import os
from pathlib import Path

from relay.embedded import EmbeddedError, running_dsn
from relay.process.errors import CannotRun

SERVICE_SETTINGS_ADVICE = (
    "Run the command on the server. If ops/server/install built it, run `relay` as root. Otherwise, set the service's "
    "DATABASE_URL or RELAY_DATA_DIR. For separate systemd units, export the settings in /etc/relay/relay.env, "
    "DATABASE_URL_FILE=/etc/relay/database-url and RELAY_SECRET_KEYS_FILE=/etc/relay/secret-keys."
)


class NoDatabase(CannotRun):
    """DATABASE_URL is not set, and no embedded server is running."""


def names_a_server() -> bool:
    """Return whether the shell is set up as the client of a Relay that already exists."""
    return any(os.environ.get(name) for name in ("RELAY_URL", "RELAY_API_KEY", "RELAY_API_KEY_FILE"))


def embedded_dsn(directory: Path) -> str:
    """Return the connection string of the server that runs in a data directory. Raise `CannotRun` if there is none."""
    try:
        dsn = running_dsn(directory)
    except EmbeddedError as error:
        raise CannotRun(" ".join(str(error).split())) from error
    if dsn is None:
        advice = "Set DATABASE_URL, run `relay up`, or set RELAY_DATA_DIR to the directory of a running server."
        raise NoDatabase(
            f"DATABASE_URL is not set and no embedded server is running in {directory}. "
            f"{SERVICE_SETTINGS_ADVICE if names_a_server() else advice}"
        )
    return dsn
