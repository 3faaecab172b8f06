"""Keep a long sequence in a temporary file, so that a command can finish it before it uses any of it."""

import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from tempfile import SpooledTemporaryFile
from typing import IO

from relay.command_errors import CommandFailed

_MEMORY_BYTES = 8 * 1024 * 1024
_LENGTH_BYTES = 8


@contextmanager
def spooled(records: Iterable[bytes]) -> Iterator[tuple[int, Iterator[bytes]]]:
    """Consume all the records, and then yield their number and an iterator over them."""
    with SpooledTemporaryFile(_MEMORY_BYTES) as file:
        count = 0
        for record in records:
            try:
                file.write(len(record).to_bytes(_LENGTH_BYTES) + record)
                file.flush()
            except OSError as error:
                with suppress(OSError):  # Closing repeats the failed write.
                    file.close()
                raise _unwritable(error.strerror) from error
            count += 1
        file.seek(0)
        yield count, _read(file)


def sorted_descending(records: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Take pairs of a key and a text, and yield the texts from the highest key down."""
    try:
        with closing(sqlite3.connect("")) as database:  # A database without a name is a temporary file.
            database.execute("create table records (key, text)")
            database.executemany("insert into records values (?, ?)", records)
            for (text,) in database.execute("select text from records order by key desc"):
                yield text
    except sqlite3.OperationalError as error:
        raise _unwritable(error) from error


def _unwritable(cause: object) -> CommandFailed:
    return CommandFailed(f"Cannot write a temporary file: {cause}. Set TMPDIR to a writable directory with more space.")


def _read(file: IO[bytes]) -> Iterator[bytes]:
    while length := file.read(_LENGTH_BYTES):
        yield file.read(int.from_bytes(length))
