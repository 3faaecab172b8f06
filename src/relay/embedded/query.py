"""Query a running server with `psql` over its Unix socket.

Every query has a timeout, and passwords never appear on a command line.
"""

import subprocess
from dataclasses import dataclass
from pathlib import Path

from relay.domain.auth.secret import Secret
from relay.embedded.credentials import OWNER, PORT, SUPERUSER
from relay.embedded.errors import EmbeddedError
from relay.embedded.programs import PostgresPrograms, program_environment

QUERY_TIMEOUT_SECONDS = 30.0

_OPTIONS = ("--no-psqlrc", "--no-password", "--quiet", "--tuples-only", "--no-align", "--field-separator=\t")
# Writes must not wait for standbys, because the write may be needed to repair those standbys.
_SESSION_SETTINGS = "-c synchronous_commit=local -c client_min_messages=error"


class QueryFailed(EmbeddedError):
    """A query failed or timed out. The message contains the server's error."""


@dataclass(frozen=True, slots=True)
class PsqlClient:
    """A client for one server, which logs in as the superuser unless `role` is given."""

    programs: PostgresPrograms
    sockets: Path
    password: Secret
    role: str = SUPERUSER

    def query(self, statement: str, *, timeout: float = QUERY_TIMEOUT_SECONDS) -> list[list[str]]:
        """Run one statement and return its rows as text. May raise `QueryFailed`."""
        environment = program_environment(
            PGHOST=str(self.sockets),
            PGPORT=str(PORT),
            PGUSER=self.role,
            PGDATABASE=OWNER,  # The database has the same name as its owner.
            PGPASSWORD=self.password.expose(),
            # SCRAM proves that the server knows the password, so another process cannot impersonate the server.
            PGREQUIREAUTH="scram-sha-256",
            PGCONNECT_TIMEOUT=f"{timeout:.0f}",
            PGOPTIONS=_SESSION_SETTINGS,
        )
        command = [self.programs.path("psql"), *_OPTIONS, f"--command={statement}"]
        try:
            result = subprocess.run(
                command, env=environment, check=True, capture_output=True, text=True, timeout=timeout
            )
        except subprocess.CalledProcessError as error:
            raise QueryFailed(error.stderr.strip()) from error
        except (OSError, subprocess.TimeoutExpired) as error:
            raise QueryFailed(f"No response: {error}") from error
        return [line.split("\t") for line in result.stdout.splitlines()]
