"""The flags that supply a transformation's script and variables."""

from collections.abc import Callable, Mapping
from typing import Any

import click
import msgspec

from relay.cli.input.files import read_file
from relay.cli.output.streams import Streams
from relay.domain.files.json_text import decode_json
from relay.domain.files.text import InvalidFile, decode_script


def transformation_options[F: Callable[..., Any]](command: F) -> F:
    for flag, text in (
        ("--variables-file", "JSON file with all values of the script's `webhook.env`."),
        ("--transformation-file", "JavaScript file that declares `handler(webhook)`."),
    ):
        command = click.option(flag, type=click.Path(allow_dash=True), metavar="FILE|-", help=text)(command)
    return command


def read_transformation(given: Mapping[str, Any], streams: Streams) -> dict[str, object]:
    """Return the fields of `transformation` that the flags set."""
    fields: dict[str, object] = {}
    if given["transformation_file"] is not None:
        fields["code"] = read_file(given["transformation_file"], decode_script, streams)
    if given["variables_file"] is not None:
        fields["variables"] = read_file(given["variables_file"], _decode_variables, streams)
    return fields


def _decode_variables(data: bytes) -> dict[str, str]:
    try:
        return msgspec.json.decode(decode_json(data), type=dict[str, str])
    except msgspec.DecodeError:
        raise InvalidFile('the variables must be an object of strings, such as {"TEAM": "billing"}.') from None
