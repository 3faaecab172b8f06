"""Read a backup as a sequence of SQL scripts and table data.

`pg_restore` only converts the archive to a script. Relay runs that script on its own connection, so that the data and
the record of the restore commit together.
"""

import asyncio
import os
import re
import shlex
import tempfile
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from relay.operations.backup.programs import ProgramFailed, run_program
from relay.operations.backup.rewriting import make_portable, move_to_schema, unquote
from relay.operations.backup.selection import Entry, Selection, select_entries
from relay.portability.paths import is_regular_file
from relay.process.errors import CannotRun
from relay.store.backup.restores import TableData

_MAGIC = b"PGDMP"
_COMPRESSORS = {b"\x1f\x8b": "gzip", b"\x28\xb5\x2f\xfd": "zstd", b"\xfd7zXZ": "xz", b"BZh": "bzip2"}
_OPTIONS = (
    "--no-owner",
    "--no-acl",
    "--no-tablespaces",
    "--no-table-access-method",
    "--no-publications",
    "--no-subscriptions",
    "--file=-",
)
# An SQL identifier, with or without double quotes.
_NAME = r'"(?:[^"]|"")+"|[^,. ]+'
# For example, `COPY public.events (id, type) FROM stdin;`.
_COPY = re.compile(rf"COPY (?:{_NAME})\.(?P<table>{_NAME}) \((?P<columns>.*)\) FROM stdin;")
# The comment before each object in a script. The text before the first one holds the session's settings.
_FIRST_OBJECT = "\n-- Name: "
_NEEDS_OTHER_PROGRAM = re.compile(
    "unsupported version|does not support compression|compression not supported|not built with"
)
_END_OF_COPY = b" FROM stdin;"  # The end of a COPY command. Its rows follow.
_END_OF_ROWS = b"\n\\.\n"  # The line that follows the last row.
_NULL = "\\N"  # A null field in a row.


@dataclass(frozen=True, slots=True)
class BackupContents:
    """A backup's objects, each applied migration's hash by its number, and its key markers.

    A key marker is a known text encrypted with one of the active encryption keys. It shows whether you have that key.
    """

    selection: Selection
    migrations: dict[int, bytes]
    key_markers: list[bytes]


class Archive:
    """A backup file. `bytes_read` counts the uncompressed table data that was read.

    The argument `pg_restore` names a program to use instead of the bundled one.
    """

    def __init__(self, path: Path, pg_restore: Path | None = None) -> None:
        self._program = pg_restore or "pg_restore"
        self._path = path
        self.bytes_read = 0

    async def select(self, *, has_rows: bool = True) -> Selection:
        """Read the table of contents, and separate Relay's objects from any others.

        Pass `has_rows=False` for a dump without table data. Raise `CannotRun` if the file is not a backup of one Relay
        database.
        """
        self._check_format()
        async with self._read("--list", "--verbose") as output:
            listing = await output.read()
        selection = select_entries(listing.decode(errors="replace"), has_rows=has_rows)
        if selection is None:
            raise CannotRun(f"{self._path} is not a dump of one Relay database. Use a file from `relay admin backup`.")
        return selection

    async def inspect(self) -> BackupContents:
        """Read all of Relay's data. Raise `CannotRun` if it is damaged or incomplete."""
        selection = await self.select()
        async with aclosing(self.steps(selection.entries, selection.schema, selection.schema)) as steps:
            tables = {}
            async for step in steps:
                if isinstance(step, TableData):
                    tables[step.table] = await _read_metadata(step)
        if not tables.get("schema_migrations"):
            raise CannotRun(f"{self._path} lacks some of Relay's tables. Use a file from `relay admin backup`.")
        migrations = {int(row["number"]): _bytea(row["sha256"]) for row in tables["schema_migrations"]}
        active_keys = [row for row in tables.get("key_marks", []) if row.get("retired_at", _NULL) == _NULL]
        return BackupContents(selection, migrations, key_markers=[_bytea(row["sealed"]) for row in active_keys])

    async def steps(self, entries: list[Entry], source: str, target: str) -> AsyncGenerator[str | TableData]:
        """Yield the SQL scripts and table data that recreate `entries`. May raise `CannotRun`.

        The objects move from the schema `source` to the schema `target`.
        """
        final_script = ""  # The SQL after the last table's rows.
        with tempfile.NamedTemporaryFile("w") as list_file:
            list_file.writelines(f"{entry.number};\n" for entry in entries)
            list_file.flush()
            async with self._read(*_OPTIONS, f"--use-list={list_file.name}") as output:
                while True:  # Each pass yields the SQL before the next COPY command, and then that command's rows.
                    try:
                        text = await output.readuntil(_END_OF_COPY)
                    except asyncio.IncompleteReadError as end:
                        final_script = end.partial.decode()
                        break
                    script, _, last_line = text.decode().rpartition("\n")
                    copy = _COPY.fullmatch(last_line)
                    if copy is None:
                        raise CannotRun(f"{self._path} has a COPY command that Relay cannot parse.")
                    script = make_portable(move_to_schema(script, source, target))
                    # The dump's settings go first and alone, because they affect how the rest is parsed.
                    settings, marker, objects = script.partition(_FIRST_OBJECT)
                    yield settings
                    if objects:
                        yield marker + objects
                    columns = tuple(map(unquote, re.findall(_NAME, copy["columns"])))
                    yield TableData(target, unquote(copy["table"]), columns, self._rows(output))
        yield make_portable(move_to_schema(final_script, source, target))

    @asynccontextmanager
    async def _read(self, *options: str) -> AsyncIterator[asyncio.StreamReader]:
        """Yield the output of `pg_restore`, and convert its failure to `CannotRun`."""
        try:
            async with run_program(self._program, *options, str(self._path.absolute())) as process:
                assert process.stdout is not None, "the output is a pipe"
                yield process.stdout
        except (ProgramFailed, UnicodeDecodeError, asyncio.LimitOverrunError) as error:
            if _NEEDS_OTHER_PROGRAM.search(str(error)):
                raise CannotRun(
                    f"{self._path} needs another pg_restore ({error}). Use the one that came with its pg_dump: keep "
                    "the two in one directory for a backup, and pass --pg-restore for a restore."
                ) from error
            raise CannotRun(
                f"{self._path} is truncated, damaged or not a Relay backup ({error}). Use another copy."
            ) from error

    async def _rows(self, output: asyncio.StreamReader) -> AsyncIterator[bytes]:
        """Yield the rows of one COPY command in chunks, without the line that ends them."""
        start = 1  # Skip the line break after the COPY command.
        is_last = False
        while not is_last:
            try:
                chunk = await output.readuntil(_END_OF_ROWS)
                chunk = chunk.removesuffix(_END_OF_ROWS[1:])  # The last row keeps its line break.
                is_last = True
            except asyncio.LimitOverrunError as overrun:  # The rows exceed the buffer, so take those that it holds.
                chunk = await output.readexactly(overrun.consumed)
            except asyncio.IncompleteReadError:
                return  # pg_restore failed. The next step reports its error.
            self.bytes_read += len(chunk)
            yield chunk[start:]
            start = 0

    def _check_format(self) -> None:
        try:
            if not is_regular_file(self._path):
                if str(self._path) == "-" or self._path.is_fifo():
                    raise CannotRun(
                        "Cannot restore from stdin or a pipe, because Relay checks the whole backup before loading it. "
                        "Pipe the backup to `cat > streamed.dump`, and repeat this command with that file."
                    )
                raise CannotRun(f"{self._path} does not exist or is not a regular file.")
            with self._path.open("rb") as file:
                magic = file.read(len(_MAGIC))
        except PermissionError as error:
            raise CannotRun(
                f"Cannot read {self._path}. Make it and its directories readable by user {os.geteuid()}."
            ) from error
        except OSError as error:
            raise CannotRun(f"Cannot read {self._path}: {error.strerror}.") from error
        for prefix, program in _COMPRESSORS.items():
            if magic.startswith(prefix):
                plain = shlex.quote(f"{self._path.stem.removesuffix('.dump')}-plain.dump")
                raise CannotRun(
                    f"{self._path} is compressed. Run `{program} -d < {shlex.quote(str(self._path))} > {plain}`, "
                    "and repeat this command with the new file."
                )
        if magic != _MAGIC:
            raise CannotRun(f"{self._path} is not a backup. Use a file from `relay admin backup` or `pg_dump -Fc`.")


async def _read_metadata(data: TableData) -> list[dict[str, str]]:
    """Return the rows of the two small tables that describe a backup. Read and discard those of any other table."""
    is_wanted = data.table in ("schema_migrations", "key_marks")
    text = b"".join([chunk async for chunk in data.chunks if is_wanted]).decode(errors="replace")
    return [dict(zip(data.columns, line.split("\t"), strict=False)) for line in text.splitlines()]


def _bytea(field: str) -> bytes:
    """Decode a `bytea` field of COPY, in PostgreSQL's hex format or its escape format."""
    text = field.replace("\\\\", "\\")
    if text.startswith("\\x"):
        return bytes.fromhex(text[2:])
    return text.encode().decode("unicode_escape").encode("latin-1")
