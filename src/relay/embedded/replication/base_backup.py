"""Copy a running server with `pg_basebackup`.

The copy includes the WAL that it needs to be consistent, so a standby can start from it regardless of what the primary
does meanwhile.
"""

import re
import time
from collections.abc import Callable
from pathlib import Path

from relay.embedded.account import ProgramRunner
from relay.embedded.credentials import PORT, SUPERUSER
from relay.embedded.query import PsqlClient
from relay.embedded.replication.configuration import PASSWORD_FILE

COPY_TIMEOUT_SECONDS = 6 * 3600.0

REPORT_INTERVAL_SECONDS = 2.0

# Drop any slot of this name, and create it again. `OFFSET 0` keeps the subquery separate, so that it ends the process
# that uses the slot before the slot is dropped.
_NEW_SLOT = (
    """
    SELECT pg_drop_replication_slot(slot_name)
    FROM (
        SELECT slot_name, CASE WHEN active THEN pg_terminate_backend(active_pid, 10000) END
        FROM pg_replication_slots WHERE slot_name = '{name}' OFFSET 0
    ) AS left_over
    """,
    "SELECT pg_create_physical_replication_slot('{name}', immediately_reserve => true)",
)


def copy_server(
    client: PsqlClient, cluster: Path, directory: Path, name: str, runner: ProgramRunner, report: Callable[[str], None]
) -> None:
    """Copy the server in `cluster` into an empty directory for the standby `name`. May raise `EmbeddedError`."""
    # Recreate the standby's replication slot first, so that the primary retains the WAL written during the copy.
    # pg_basebackup uses a separate slot, because the standby's slot must advance only when the standby receives WAL.
    for statement in _NEW_SLOT:
        client.query(statement.format(name=name))
    runner.run(
        "pg_basebackup",
        f"--pgdata={directory}",
        f"--host={client.sockets}",
        f"--port={PORT}",
        f"--username={SUPERUSER}",
        "--no-password",
        "--wal-method=stream",
        "--checkpoint=fast",
        "--progress",
        timeout=COPY_TIMEOUT_SECONDS,
        extra_environment={"PGPASSFILE": str(cluster / PASSWORD_FILE)},
        on_output=_ProgressReporter(name, report),
    )


class _ProgressReporter:
    """Periodically reports the completion percentage that `pg_basebackup` prints."""

    def __init__(self, name: str, report: Callable[[str], None]) -> None:
        self._name = name
        self._report = report
        self._next_report_at = time.monotonic() + REPORT_INTERVAL_SECONDS

    def __call__(self, output: bytes) -> None:
        # A progress line looks like `1024/4096 kB (25%), 0/1 tablespace`.
        percentages = re.findall(rb"\((\d+)%\)", output)
        if percentages and time.monotonic() >= self._next_report_at:
            self._next_report_at = time.monotonic() + REPORT_INTERVAL_SECONDS
            self._report(f"Copying to {self._name}: {int(percentages[-1])}%")
