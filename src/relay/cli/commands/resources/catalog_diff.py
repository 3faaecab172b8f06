"""`relay event-types diff`: find the breaking changes between two OpenAPI documents, without a server."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

import click
import msgspec

from relay.cli.input.files import display_name, read_bytes
from relay.cli.input.options import Command, example, json_option
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.domain.files.text import InvalidFile, decode_text
from relay.domain.schemas.compatibility import breaking_warnings, removal_warnings
from relay.domain.schemas.flagged_names import FlaggedNames
from relay.extras.config_files.parsing import openapi, yaml_text

_Entries = dict[str, dict[str, Any]]


@click.command("diff", Command, epilog=example("relay event-types diff old.json openapi.json"))
@click.argument("old", metavar="OLD|-", type=click.Path(allow_dash=True))
@click.argument("new", metavar="NEW|-", type=click.Path(allow_dash=True))
@json_option
@click.pass_obj
def command(streams: Streams, /, old: str, new: str) -> None:
    """List the changes between two OpenAPI documents that can break receivers. Exit with 1 if there are any.

    It needs no server and no key. An empty OLD stands for a new document, which passes. NEW must be bundled into
    one file.
    """
    if old == new == "-":
        raise click.UsageError("Only one document can come from stdin. Name a file for the other.")
    before, _ = _read(streams, old, {}, is_old=True)
    after, notes = _read(streams, new, before)
    for note in notes:
        streams.note(f"Note: {note}")
    warnings = list(_compare(before, after))
    streams.result({"warnings": warnings}, "\n".join(map(printable, warnings)) or "No change can break receivers.")
    if warnings:
        raise CommandFailed(
            f"{display_name(new)} can break receivers. Undo the change, or publish it to a new channel."
        )


def _read(streams: Streams, file: str, known: _Entries, *, is_old: bool = False) -> tuple[_Entries, list[str]]:
    """Return the entries and the notes that an import gives, if the catalog has the `known` entries."""
    data = read_bytes(file, streams, limit=yaml_text.MAX_BYTES + 1)
    try:
        if is_old and len(data) <= yaml_text.MAX_BYTES and not decode_text(data).strip():
            return {}, []
        document = yaml_text.load(data)
        if not openapi.is_openapi(document):
            raise CommandFailed(f"{display_name(file)} is not an OpenAPI document, because it has no `openapi` field.")
        if is_old and not openapi.webhook_sections(document):
            return {}, []
        # A change in another file would pass unseen. The old document can no longer be fixed.
        section, notes = openapi.read_webhooks(document, _flags(known), require_bundled=not is_old)
    except InvalidFile as error:
        raise CommandFailed(error.describe(display_name(file))) from error
    return section.value["event_types"], notes


def _flags(entries: _Entries) -> dict[str, list[str]]:
    return {name: entry.get("feature_flags", []) for name, entry in entries.items()}


def _compare(before: _Entries, after: _Entries) -> Iterator[str]:
    old_flags, new_flags = _flags(before), _flags(after)
    for name, old in before.items():
        if name not in after:
            yield from removal_warnings(name, old)
        elif "payload_schema" in old and "payload_schema" not in after[name]:
            yield f"{name} may break receivers: its schema is gone, or Relay cannot read it."
        elif "payload_schema" in old:
            yield from breaking_warnings(name, _shown(name, old, old_flags), _shown(name, after[name], new_flags))


def _shown(name: str, entry: Mapping[str, Any], flags: Mapping[str, list[str]]) -> bytes:
    """Return the schema that an apply would store, which lacks the types that its readers cannot see."""
    schema = entry["payload_schema"]
    if any(flags.values()):
        schema = FlaggedNames(flags, own_flags=flags[name]).remove_from(schema, set())
    return msgspec.json.encode(schema)
