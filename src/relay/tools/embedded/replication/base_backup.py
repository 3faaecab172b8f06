"""Copy a running server with `pg_basebackup`.

The copy includes the WAL that it needs to be consistent, so a standby can start from it regardless of what the primary
does meanwhile.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from pathlib import Path

from relay.tools.embedded.account import Runner
from relay.tools.embedded.credentials import PORT, SUPERUSER
from relay.tools.embedded.query import Line
from relay.tools.embedded.replication.configuration import PASSWORD_FILE

COPY_SECONDS = 6 * 3600.0
"""The timeout for copying the whole database."""

TELL_SECONDS = 2.0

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
    line: Line, cluster: Path, folder: Path, name: str, runner: Runner, report: Callable[[str], None]
) -> None:
    """Copy the server in `cluster` into an empty directory for the standby `name`. May raise `EmbeddedFault`.

    The standby's slot is recreated first, so that it retains the WAL written during the copy. The copy uses a different
    slot, because the named slot must reflect only what the standby has.
    """
    for statement in _NEW_SLOT:
        line.ask(statement.format(name=name))
    runner.run(
        "pg_basebackup",
        f"--pgdata={folder}",
        f"--host={line.sockets}",
        f"--port={PORT}",
        f"--username={SUPERUSER}",
        "--no-password",
        "--wal-method=stream",
        "--checkpoint=fast",
        "--progress",
        seconds=COPY_SECONDS,
        more_environment={"PGPASSFILE": str(cluster / PASSWORD_FILE)},
        heard=_Teller(name, report),
    )


class _Teller:
    """Periodically reports the percentage in the output of `pg_basebackup`."""

    def __init__(self, name: str, report: Callable[[str], None]) -> None:
        self._name = name
        self._report = report
        self._next = time.monotonic() + TELL_SECONDS

    def __call__(self, output: bytes) -> None:
        shares = re.findall(rb"\((\d+)%\)", output)
        if shares and time.monotonic() >= self._next:
            self._next = time.monotonic() + TELL_SECONDS
            self._report(f"Copying to {self._name}: {int(shares[-1])}%")
