"""Read the payload of `relay send` and choose its content type."""

from __future__ import annotations

from typing import NamedTuple

import click

from relay.cli.input.files import display_name, read_bytes
from relay.cli.input.stdin import is_redirected
from relay.cli.output.streams import Streams
from relay.domain.files.json_text import decode_json, looks_like_json
from relay.domain.files.text import InvalidFile, has_byte_order_mark

EMPTY_PAYLOAD = b"{}"

JSON = "application/json"
BINARY = "application/octet-stream"


class Payload(NamedTuple):
    """The body and content type of the request that publishes an event."""

    body: bytes
    content_type: str


def read_payload(file: str | None, content_type: str | None, streams: Streams) -> Payload:
    """Read the payload from `file`, or from redirected stdin if it is None. May raise `click.UsageError`.

    With a `content_type`, the bytes are not inspected. Otherwise JSON is converted to UTF-8, and other input is
    unchanged. Broken JSON is an error in a `.json` file, and a warning elsewhere because it may be another format.
    """
    if file is None:
        data = (read_bytes("-", streams) if is_redirected() else b"") or EMPTY_PAYLOAD
    else:
        data = read_bytes(file, streams)
    if content_type:
        return Payload(data, content_type)
    if not data:
        return Payload(data, BINARY)
    name = display_name(file or "-")
    is_json_file = name.lower().endswith(".json")
    if b"\0" in data and not (is_json_file or has_byte_order_mark(data) or looks_like_json(data)):
        return Payload(data, BINARY)  # A few binary bytes can also be read as a digit in UTF-16.
    try:
        return Payload(decode_json(data), JSON)
    except InvalidFile as error:
        problem = error.describe(name)
        if is_json_file:
            raise click.UsageError(f"{problem} Nothing was sent. To send it as it is, add --content-type.") from error
        if looks_like_json(data):
            streams.warn(f"{problem} Sending it unchanged as {BINARY}. Add --content-type to skip this check.")
        return Payload(data, BINARY)
