"""Read a data directory's control file with `pg_controldata`, whether or not its server is running."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path

from relay.tools.embedded.errors import StartFailed
from relay.tools.embedded.programs import Programs, environment

_LOOK_SECONDS = 30.0


def control_data(programs: Programs, cluster: Path) -> Mapping[str, str]:
    """Return the control file's fields by their English labels. May raise `StartFailed`."""
    command = [programs.path("pg_controldata"), f"--pgdata={cluster}"]
    try:
        done = subprocess.run(
            command, capture_output=True, text=True, check=True, timeout=_LOOK_SECONDS, env=environment()
        )
    except (OSError, subprocess.SubprocessError) as fault:
        raise StartFailed(f"Cannot read the control file of {cluster}: {fault}") from fault
    pairs = (line.partition(":") for line in done.stdout.splitlines())
    return {name.strip(): value.strip() for name, _, value in pairs}


def connections_of(programs: Programs, cluster: Path) -> int:
    """Return the primary's last recorded `max_connections`. May raise `StartFailed`.

    A standby with a lower value does not start.
    """
    return int(control_data(programs, cluster)["max_connections setting"])


def story_of(programs: Programs, cluster: Path) -> str:
    """Describe the last checkpoint, to help an operator choose between two primaries. May raise `StartFailed`."""
    facts = control_data(programs, cluster)
    timeline, written = facts["Latest checkpoint's TimeLineID"], facts["Time of latest checkpoint"]
    return f"timeline {timeline}, last checkpoint {written}"
