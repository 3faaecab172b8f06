"""`relay schemas`: manage event schemas.

The gateway validates schemas. This command converts them to UTF-8 and changes nothing else.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING
from urllib.parse import quote

import click

from relay.api_client import ApiClient
from relay.cli.api.command import api_command, remove
from relay.cli.groups import Group
from relay.cli.input.files import display_name, read_bytes
from relay.cli.input.listing import fetch_list, limit_options
from relay.cli.input.options import example, yes_option
from relay.cli.input.stdin import confirm_unless, require_terminal_unless
from relay.cli.output.blocked import best_effort
from relay.cli.output.escaping import printable
from relay.cli.output.impact import previewing, show_dry_run
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import Columns, show_list
from relay.command_errors import CommandFailed
from relay.domain.files.json_text import decode_json
from relay.domain.files.text import InvalidFile

if TYPE_CHECKING:
    from relay.api_responses import SchemaShown, SchemaStored

PATH = "/v1/schemas"


@click.group("schemas", Group, epilog=example("relay schemas list"))
def command() -> None:
    """Manage event schemas."""


@api_command(command, "list", "relay schemas list --type invoice.paid")
@click.option("--type", "event_type", metavar="TYPE", help="Filter by event type.")
@limit_options
def list_all(relay: ApiClient, streams: Streams, limit: int | None, event_type: str | None) -> None:
    """List schemas by event type and version.

    An event is validated against the highest schema version for its type, unless the sender specifies another.
    Events from vendor sources are not validated.
    """
    schemas: list[SchemaShown] = fetch_list(relay, PATH, {"type": event_type}, limit, streams)
    upload = suggest("schemas", "create", "TYPE/vN", "FILE")
    empty = "No matching schemas." if event_type else f"No schemas yet. Upload one with `{upload}`."
    columns: Columns[SchemaShown] = {
        "schema": lambda schema: schema["name"],
        "bytes": lambda schema: schema["size_bytes"],
        "sha256": lambda schema: schema["sha256"],
        "created at": lambda schema: schema["created_at"],
    }
    show_list(streams, schemas, empty, columns, shorten=("schema", "sha256"))


@api_command(command, "create", "relay schemas create invoice.paid/v3 invoice.schema.json")
@click.argument("name", metavar="TYPE/vN")
@click.argument("file", metavar="FILE|-", type=click.Path(allow_dash=True))
@click.option("--dry-run", is_flag=True, help="Show which recent events the schema would reject. Change nothing.")
def create(relay: ApiClient, streams: Streams, name: str, file: str, dry_run: bool) -> None:
    """Upload a JSON Schema (2020-12, 2019-09 or draft-07) as version N of the schema for TYPE.

    Versions are immutable: uploading the same schema again has no effect, and different content is rejected. New events
    of this type are validated against the highest version. Events from vendor sources are not validated.
    """
    path = _path(name)
    try:
        text = decode_json(read_bytes(file, streams))
    except InvalidFile as error:
        # Every invalid schema exits with 1, whether this command or the API finds the mistake.
        raise CommandFailed(error.describe(display_name(file))) from error
    if dry_run:
        show_dry_run(relay, streams, path, text)
        return
    with previewing(relay, streams, path, text) as preview:
        response = relay.send("PUT", path, content=text, headers={"content-type": "application/json"})
    schema: SchemaStored = response.json()
    is_new = response.status_code == 201
    streams.mark_done(f"the schema was saved as {schema['name']}")
    streams.warn(*dict.fromkeys([*(preview.warnings if preview else ()), *schema.get("warnings", ())]))
    if streams.json:
        streams.document(schema)
        return
    name = schema["name"]
    message = f"{name} {'was saved' if is_new else 'already exists with the same content'}"
    with best_effort(streams):
        message += _default_version_note(name, relay)
    streams.line(message)


def _default_version_note(name: str, relay: ApiClient) -> str:
    """Return a clause that says which version applies when the sender does not specify one."""
    event_type, _, version = name.rpartition("/")
    schemas: Iterator[SchemaShown] = relay.pages(PATH, {"type": event_type})
    versions = [schema["name"].rpartition("/")[2] for schema in schemas]
    newest = max(versions, key=_version_number)
    if newest == version:
        return " and is the default version"
    return f"; {newest} applies unless the sender specifies {version}"


def _version_number(version: str) -> int:
    return int(version.removeprefix("v"))


@api_command(command, "show", "relay schemas show invoice.paid/v3")
@click.argument("name", metavar="TYPE/vN")
def show_one(relay: ApiClient, streams: Streams, name: str) -> None:
    """Show a schema exactly as it was uploaded."""
    text = relay.send("GET", _path(name), content=b"", headers={}).content
    decoded = text.decode(errors="replace").removesuffix("\n")
    streams.line(decoded if streams.json else "\n".join(map(printable, decoded.split("\n"))))


@api_command(command, "delete", "relay schemas delete invoice.sent/v1 --yes")
@click.argument("name", metavar="TYPE/vN")
@yes_option
def delete(relay: ApiClient, streams: Streams, name: str, yes: bool) -> None:
    """Stop using a schema version. To restore it, create it again with the same content.

    Relay first warns if it would then reject recent events, such as those that pin this version.
    """
    path = _path(name)
    require_terminal_unless(yes)
    with previewing(relay, streams, PATH, {"withdraw": name}):
        confirm_unless(yes, f"Withdraw {name}?", "Canceled. The schema was not withdrawn.")
        remove(relay, streams, path, "the schema was withdrawn", name=name)


def _path(name: str) -> str:
    event_type, slash, version = name.rpartition("/")
    if not (event_type and slash and version):
        raise click.UsageError("Specify the schema as TYPE/vN, such as invoice.paid/v3.")
    return f"{PATH}/{quote(event_type)}/{quote(version, safe='')}"
