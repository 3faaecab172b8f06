"""Query a running server with `psql` over its Unix socket.

Every query has a timeout, and passwords never appear on a command line.
"""

from __future__ import annotations

import subprocess
from dataclasses import dataclass
from pathlib import Path

from relay.domain.auth.secret import Secret
from relay.tools.embedded.credentials import OWNER, PORT, SUPERUSER, Credentials
from relay.tools.embedded.errors import EmbeddedFault
from relay.tools.embedded.programs import Programs, environment

QUERY_SECONDS = 30.0

_OPTIONS = ("--no-psqlrc", "--no-password", "--quiet", "--tuples-only", "--no-align", "--field-separator=\t")
# Writes must not wait for standbys, because the statement may be what repairs them.
_SESSION = "-c synchronous_commit=local -c client_min_messages=error"


class NoAnswer(EmbeddedFault):
    """A query failed or timed out. The message contains the server's error."""


@dataclass(frozen=True, slots=True)
class Line:
    """A client for one server, which logs in as the superuser unless `role` is given."""

    programs: Programs
    sockets: Path
    password: Secret
    role: str = SUPERUSER

    def ask(self, statement: str, *, seconds: float = QUERY_SECONDS) -> list[list[str]]:
        """Run one statement and return its rows as text. May raise `QueryFailed`.

        SCRAM is required, because it also proves that the server knows the password and is not an impostor.
        """
        login = environment(
            PGHOST=str(self.sockets),
            PGPORT=str(PORT),
            PGUSER=self.role,
            PGDATABASE=OWNER,
            PGPASSWORD=self.password.expose(),
            PGREQUIREAUTH="scram-sha-256",
            PGCONNECT_TIMEOUT=f"{seconds:.0f}",
            PGOPTIONS=_SESSION,
        )
        command = [self.programs.path("psql"), *_OPTIONS, f"--command={statement}"]
        try:
            done = subprocess.run(command, env=login, check=True, capture_output=True, text=True, timeout=seconds)
        except subprocess.CalledProcessError as fault:
            raise NoAnswer(fault.stderr.strip()) from fault
        except (OSError, subprocess.TimeoutExpired) as fault:
            raise NoAnswer(f"No response: {fault}") from fault
        return [line.split("\t") for line in done.stdout.splitlines()]


def owners_line(programs: Programs, sockets: Path, credentials: Credentials) -> Line:
    return Line(programs, sockets, credentials.owner, OWNER)


def superusers_line(programs: Programs, sockets: Path, credentials: Credentials) -> Line:
    return Line(programs, sockets, credentials.superuser)
