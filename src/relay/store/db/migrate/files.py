"""Read the files in `migrations/`, and find those that a database lacks."""

import hashlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

from relay.store.db.errors import NotMigrated
from relay.store.db.statements import STORE_DIRECTORY

_FUNCTIONS = re.compile(r"^-- functions: (.+)$", re.MULTILINE)
# Matches a call such as `select lock_alone(array['journal'::regclass]);`, which locks tables exclusively.
_LOCK_CALL = re.compile(r"^select lock_alone\((.*?)\);", re.MULTILINE | re.DOTALL)
_QUOTED_NAME = re.compile(r"'(\w+)'")

# The SHA-256 of each corrected migration's file, and the one that it had before its first correction, both in hex.
ORIGINAL_CHECKSUMS: dict[str, str] = {}


class MigrationKind(Enum):
    """How a migration runs. The value is the middle part of a file name such as `0070_due_times.index.sql`."""

    SCHEMA = ""
    INDEX = "index"
    BACKFILL = "backfill"


@dataclass(frozen=True, slots=True)
class Migration:
    """A file in `migrations/`."""

    number: int
    name: str
    sql: str

    @property
    def sha256(self) -> bytes:
        """The checksum that a database stores. A correction keeps it, so that upgrades and rollbacks still work."""
        checksum = hashlib.sha256(self.sql.encode()).hexdigest()
        return bytes.fromhex(ORIGINAL_CHECKSUMS.get(checksum, checksum))

    @property
    def kind(self) -> MigrationKind:
        return MigrationKind(self.name.partition(".")[2])

    @property
    def functions(self) -> list[str]:
        """The SQL functions that must be installed first, as declared in `-- functions:` lines."""
        return [name.strip() for line in _FUNCTIONS.findall(self.sql) for name in line.split(",")]

    @property
    def locked_tables(self) -> list[str]:
        """The tables that the migration locks exclusively with the SQL function `lock_alone`."""
        calls = " ".join(_LOCK_CALL.findall(self.sql))
        return sorted(set(_QUOTED_NAME.findall(calls)))


def read_sql_files(directory: str) -> dict[str, str]:
    """Return the contents of the `.sql` files in one of the store's directories, by name and in order."""
    entries = sorted((STORE_DIRECTORY / directory).iterdir(), key=lambda entry: entry.name)
    return {
        entry.name.removesuffix(".sql"): entry.read_text(encoding="utf-8")
        for entry in entries
        if entry.name.endswith(".sql")
    }


def migrations() -> list[Migration]:
    return [Migration(int(name[:4]), name, sql) for name, sql in read_sql_files("migrations").items()]


def pending_migrations(applied: Mapping[int, bytes], bundled: Sequence[Migration]) -> list[Migration]:
    """Return the migrations that remain, given each applied migration's hash. May raise `NotMigrated`."""
    unknown = applied.keys() - {migration.number for migration in bundled}
    if unknown:
        raise NotMigrated(
            f"the database has migration {max(unknown)}, which is unknown to this version of Relay: upgrade Relay"
        )
    for migration in bundled:
        if applied.get(migration.number, migration.sha256) != migration.sha256:
            raise NotMigrated(
                f"migration {migration.name} in the database differs from the one in this version of Relay: "
                "undo any edit to its file, or run the version that applied it"
            )
    return [migration for migration in bundled if migration.number not in applied]
