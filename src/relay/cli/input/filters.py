"""The flags that supply a payload filter."""

from collections.abc import Callable
from typing import Any

import click
import msgspec

from relay.cli.input.files import read_file
from relay.cli.output.streams import Streams
from relay.domain.files.json_text import decode_json


def filter_options[F: Callable[..., Any]](command: F) -> F:
    """Add `--filter` and `--filter-file`, as the arguments `filter_text` and `filter_file`."""
    text = click.option(
        "--filter",
        "filter_text",
        metavar="JSON",
        help='A pattern that events must match, such as \'{"data": {"amount": {"$gte": 100}}}\'.',
    )
    file = click.option(
        "--filter-file", type=click.Path(allow_dash=True), metavar="FILE|-", help="Read the filter from a file."
    )
    return text(file(command))


def read_filter(text: str | None, file: str | None, streams: Streams) -> dict[str, Any] | None:
    """Return the given filter, or None if neither flag was used. Raise `click.UsageError` unless it is an object."""
    if text is not None and file is not None:
        raise click.UsageError("Use either --filter or --filter-file, not both.")
    document = text if file is None else read_file(file, decode_json, streams)
    try:
        return None if document is None else msgspec.json.decode(document, type=dict[str, Any])
    except (msgspec.DecodeError, RecursionError) as error:
        raise click.UsageError(f"The filter must be a JSON object. {error}.") from None
