"""Read a backup as a sequence of SQL scripts and table data.

`pg_restore` only converts the archive to a script. Relay runs that script on its own connection, so that the data and
the record of the restore commit together.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing
from dataclasses import dataclass
from pathlib import Path

from relay.admin.backup.programs import ProgramFailed, run_program
from relay.process.errors import CannotRun
from relay.store.backup.restores import TableData

_MAGIC = b"PGDMP"
_OPTIONS = ("--no-owner", "--no-acl", "--no-tablespaces", "--no-publications", "--no-subscriptions", "--file=-")
_COPY = re.compile(r"COPY (\S+)\.(\S+) \((.*)\) FROM stdin;")
_END_OF_COPY, _END_OF_ROWS = b" FROM stdin;", b"\n\\.\n"
_NULL = "\\N"

_UNSUPPORTED = re.compile(r"^(\\(un)?restrict \w+|SET transaction_timeout = 0;)$", re.MULTILINE)
"""Commands for psql, and a setting that PostgreSQL 15 and 16 lack."""


@dataclass(frozen=True, slots=True)
class BackupContents:
    """The schema that holds Relay's tables, each applied migration's hash, and the markers of the active keys."""

    schema: str
    migrations: dict[int, bytes]
    key_markers: list[bytes]


class Archive:
    """A backup file. `bytes_read` counts the uncompressed table data of the current pass."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self.bytes_read = 0

    async def inspect(self) -> BackupContents:
        """Read the whole file. Raise `CannotRun` if it is damaged or is not a backup of one Relay database."""
        self._check_format()
        tables: dict[tuple[str, str], list[dict[str, str]]] = {}
        async with aclosing(self.steps()) as steps:
            async for step in steps:
                if isinstance(step, TableData):
                    tables[step.schema, step.table] = await _read_metadata(step)
        schemas = [schema for schema, table in tables if table == "journal_heads"]
        if len(schemas) != 1 or not tables.get((schemas[0], "schema_migrations")):
            raise CannotRun(f"{self._path} is not a dump of one Relay database. Use a file from `relay backup`.")
        (schema,) = schemas
        markers = tables.get((schema, "key_marks"), [])
        return BackupContents(
            schema,
            {int(row["number"]): _bytea(row["sha256"]) for row in tables[schema, "schema_migrations"]},
            [_bytea(row["sealed"]) for row in markers if row.get("retired_at", _NULL) == _NULL],
        )

    async def steps(self, schema: str | None = None) -> AsyncGenerator[str | TableData]:
        """Yield the steps that recreate the objects in `schema`, or all objects. May raise `CannotRun`."""
        self.bytes_read = 0
        rest = b""
        selection = () if schema is None else (f"--schema={schema}",)
        try:
            async with run_program("pg_restore", *_OPTIONS, *selection, str(self._path.absolute())) as process:
                assert process.stdout is not None, "the output is a pipe"
                while True:
                    try:
                        text = await process.stdout.readuntil(_END_OF_COPY)
                    except asyncio.IncompleteReadError as end:
                        rest = end.partial
                        break
                    script, _, last_line = text.decode().rpartition("\n")
                    if (copy := _COPY.fullmatch(last_line)) is None:
                        raise CannotRun(f"{self._path} has a table that Relay did not create. Use `relay backup`.")
                    yield _UNSUPPORTED.sub("", script)
                    columns = tuple(name.strip('"') for name in copy[3].split(", "))
                    yield TableData(copy[1].strip('"'), copy[2].strip('"'), columns, self._rows(process.stdout))
            yield _UNSUPPORTED.sub("", rest.decode())
        except (ProgramFailed, UnicodeDecodeError, asyncio.LimitOverrunError) as error:
            raise CannotRun(
                f"{self._path} is truncated, damaged or not a Relay backup ({error}). Use another copy."
            ) from error

    async def _rows(self, output: asyncio.StreamReader) -> AsyncIterator[bytes]:
        start, is_last = 1, False  # Skip the line break after the COPY command.
        while not is_last:
            try:
                chunk, is_last = (await output.readuntil(_END_OF_ROWS)).removesuffix(_END_OF_ROWS[1:]), True
            except asyncio.LimitOverrunError as full:
                chunk = await output.readexactly(full.consumed)
            except asyncio.IncompleteReadError:
                return  # pg_restore failed. The next step reports its error.
            self.bytes_read += len(chunk)
            yield chunk[start:]
            start = 0

    def _check_format(self) -> None:
        try:
            if not self._path.is_file():
                raise CannotRun(f"{self._path} does not exist or is not a regular file.")
            with self._path.open("rb") as file:
                magic = file.read(len(_MAGIC))
        except OSError as error:
            raise CannotRun(f"Cannot read {self._path}: {error.strerror}.") from error
        if magic != _MAGIC:
            raise CannotRun(f"{self._path} is not a backup. Use a file from `relay backup` or `pg_dump -Fc`.")


async def _read_metadata(data: TableData) -> list[dict[str, str]]:
    """Return the rows of the two small tables that describe a backup. Read and discard those of any other table."""
    is_wanted = data.table in ("schema_migrations", "key_marks")
    text = b"".join([chunk async for chunk in data.chunks if is_wanted]).decode(errors="replace")
    return [dict(zip(data.columns, line.split("\t"), strict=False)) for line in text.splitlines()]


def _bytea(field: str) -> bytes:
    return bytes.fromhex(field.removeprefix("\\\\x"))
