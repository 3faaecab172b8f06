"""Read the file that an argument names, or stdin for `-`. Every command reads its files through this module."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

import click

from relay.cli.input.stdin import open_stdin
from relay.cli.output.streams import Streams
from relay.domain.files.text import InvalidFile, decode_pem, decode_secret, decode_text

_CHUNK_BYTES = 1024 * 1024


def display_name(file: str) -> str:
    return "stdin" if file == "-" else file


def read_bytes(file: str, streams: Streams, *, limit: int = -1) -> bytes:
    """Return the exact bytes, up to `limit`. Raise `click.UsageError` if they cannot be read."""
    with _reading(file, streams) as opened:
        return opened.read(limit)


def read_chunks(file: str, streams: Streams) -> Iterator[bytes]:
    """Yield the exact bytes in pieces. Raise `click.UsageError` if they cannot be read."""
    with _reading(file, streams) as opened:
        while chunk := opened.read(_CHUNK_BYTES):
            yield chunk
            if len(chunk) < _CHUNK_BYTES:  # A terminal would wait for a second Ctrl-D.
                return


@contextmanager
def _reading(file: str, streams: Streams) -> Iterator[BinaryIO]:
    try:
        with open_stdin(streams) if file == "-" else Path(file).open("rb") as opened:
            yield opened
    except OSError as error:
        raise click.UsageError(f"Cannot read {display_name(file)}: {error.strerror}.") from error


def read_file[T](file: str, decode: Callable[[bytes], T], streams: Streams) -> T:
    """Read a file with a decoder from `relay.domain.files`. Raise `click.UsageError` with the cause and the line."""
    try:
        return decode(read_bytes(file, streams))
    except InvalidFile as error:
        raise click.UsageError(error.describe(display_name(file))) from error


def read_secret(file: str, streams: Streams) -> str:
    secret = read_file(file, decode_secret, streams)
    if not secret:
        streams.warn(f"{display_name(file)} is empty.")
    return secret


def read_pem(file: str, streams: Streams) -> str:
    return read_file(file, decode_pem, streams)


def read_key_file(file: str, streams: Streams) -> str:
    """Read a secret that is the whole text of a file, such as a key. Warn if the file is blank."""
    text = read_file(file, decode_text, streams)
    if not text.strip():
        streams.warn(f"{display_name(file)} is empty.")
    return text
