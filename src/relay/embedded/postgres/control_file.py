"""Read a data directory's control file with `pg_controldata`, whether or not its server is running."""

import subprocess
from collections.abc import Mapping
from pathlib import Path

from relay.embedded.errors import StartFailed
from relay.embedded.programs import PostgresPrograms, program_environment

_TIMEOUT_SECONDS = 30.0


def control_data(programs: PostgresPrograms, cluster: Path) -> Mapping[str, str]:
    """Return the control file's fields by their English labels. May raise `StartFailed`."""
    command = [programs.path("pg_controldata"), f"--pgdata={cluster}"]
    try:
        result = subprocess.run(
            command, capture_output=True, text=True, check=True, timeout=_TIMEOUT_SECONDS, env=program_environment()
        )
    except (OSError, subprocess.SubprocessError) as error:
        raise StartFailed(f"Cannot read the control file of {cluster}: {error}") from error
    pairs = (line.partition(":") for line in result.stdout.splitlines())
    return {name.strip(): value.strip() for name, _, value in pairs}


def recorded_max_connections(programs: PostgresPrograms, cluster: Path) -> int:
    """Return the primary's last recorded `max_connections`. May raise `StartFailed`.

    A standby whose `max_connections` is lower than this value does not start.
    """
    return int(control_data(programs, cluster)["max_connections setting"])


def describe_checkpoint(programs: PostgresPrograms, cluster: Path) -> str:
    """Describe the last checkpoint, to help an operator choose between two primaries. May raise `StartFailed`."""
    fields = control_data(programs, cluster)
    timeline, written = fields["Latest checkpoint's TimeLineID"], fields["Time of latest checkpoint"]
    return f"timeline {timeline}, last checkpoint {written}"
