"""Write the backup for an extra copy: extra_backup.py FILE. This runs as the service's user, with Relay's Python.

Unlike `relay admin backup`, it stops before the disk's reserve, and does not count as the installation's last backup.
"""

import asyncio
import sys
from functools import partial
from pathlib import Path

from relay.app.installation import find_installation
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.command_errors import CommandFailed
from relay.operations.backup import dump, files, programs
from relay.process.errors import CannotRun


def write(file: Path) -> None:
    settings = read_settings(DATABASE)
    installation = find_installation(settings)
    headroom = None
    if installation.volume:
        headroom = files.Headroom(settings.data_dir, installation.volume.measure().reserve * 3 // 2)
    warn = partial(print, file=sys.stderr)
    pg_dump = programs.configured_program(settings, "pg_dump")
    backup = dump.Dump(installation, warn, pg_dump, stall_seconds=files.STALL_SECONDS)
    with dump.file_errors(file):
        file.touch(exist_ok=False)
        obstacles = asyncio.run(backup.to_file(file, headroom))
    if obstacles:
        raise CannotRun(f"The backup {dump.describe_obstacles(obstacles)}")


if __name__ == "__main__":
    try:
        with startup_errors():
            write(Path(sys.argv[1]))
    except CommandFailed as error:
        sys.exit(str(error))
