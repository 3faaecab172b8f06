"""Generate and store the embedded server's passwords.

The password file is written atomically and is readable only by its owner.
"""

import json
import secrets
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from relay.domain.auth.secret import Secret
from relay.embedded.errors import UnusableDataDirectory
from relay.portability.atomic_files import write_atomically

OWNER = "relay"
"""The name of both the database and the role that owns it."""

SUPERUSER = "postgres"
"""PostgreSQL's bootstrap role. Gateways and dispatchers never use it."""

PORT = 5432
"""The port number, which appears only in the name of the Unix socket. The server does not listen on TCP."""


@dataclass(frozen=True, slots=True)
class DatabasePasswords:
    """One password for each role that may log in."""

    owner: Secret
    superuser: Secret

    @classmethod
    def new(cls) -> DatabasePasswords:
        """Generate random 192-bit passwords. They are hex-encoded, so they never need quoting."""
        return cls(Secret(secrets.token_hex(24)), Secret(secrets.token_hex(24)))

    def url(self, *sockets: Path, superuser: bool = False) -> str:
        """Return the connection URL, including the password, for the owner or the superuser.

        `sockets` lists each server's socket directory. With several, the URL selects the one that accepts writes.
        """
        role, password = (SUPERUSER, self.superuser) if superuser else (OWNER, self.owner)
        directories = ",".join(quote(str(directory)) for directory in sockets)
        target = "&target_session_attrs=read-write" if len(sockets) > 1 else ""
        return f"postgresql://{role}:{password.expose()}@/{OWNER}?host={directories}&port={PORT}{target}"


def read_credentials(path: Path) -> DatabasePasswords | None:
    """Read the file, or return None if it is missing. May raise `UnusableDataDirectory` or `OSError`."""
    try:
        fields = json.loads(path.read_text(encoding="utf-8"))
        return DatabasePasswords(Secret(fields["owner"]), Secret(fields["superuser"]))
    except FileNotFoundError:
        return None
    except (ValueError, TypeError, KeyError) as error:
        raise UnusableDataDirectory(
            f"{path} is not a valid password file. Delete it and restart Relay to generate new passwords."
        ) from error


def write_credentials(path: Path, credentials: DatabasePasswords) -> None:
    """Write the password file atomically. May raise `OSError`."""
    fields = {"owner": credentials.owner.expose(), "superuser": credentials.superuser.expose()}
    write_atomically(path, json.dumps(fields) + "\n")
