"""`relay sources test`: send a test event through a vendor source."""

from __future__ import annotations

import click

from relay.api_client import ApiClient
from relay.cli.api.command import api_command
from relay.cli.api.lookup import find_id
from relay.cli.input.files import read_file
from relay.cli.input.options import parse_pairs
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.domain.files.text import decode_text


@api_command(
    None,
    "test",
    "relay sources test code",
    "relay sources test code --type issues.opened",
    fields={"type": "--type", "payload": "FILE", "headers": "--header", "query": "--query"},
)
@click.argument("source", metavar="ID|NAME")
@click.argument("file", required=False, type=click.Path(allow_dash=True), metavar="[FILE|-]")
@click.option("--type", "event_type", metavar="TYPE", help="The vendor's event type, such as invoice.paid.")
@click.option("--header", "headers", multiple=True, metavar="NAME:VALUE", help="A header of the vendor's. Repeatable.")
@click.option("--query", default="", metavar="TEXT", help="The query of the vendor's request, such as shop=eu.")
def command(
    relay: ApiClient,
    streams: Streams,
    source: str,
    file: str | None,
    *,
    event_type: str | None,
    headers: tuple[str, ...],
    query: str,
) -> None:
    """Send a test event through a vendor source, without a vendor account.

    The source's own endpoints handle it as a real event. No other endpoint gets it. FILE holds the body, which is a
    minimal event by default. A test does not prove that the source has the right secret.
    """
    body = {
        "type": event_type,
        "payload": None if file is None else read_file(file, decode_text, streams),
        "headers": parse_pairs(headers, ":", "NAME:VALUE"),
        "query": query,
    }
    tested = relay.call("POST", f"/v1/sources/{find_id(relay, 'source', source)}/test", body=body)
    streams.mark_done(f"the test event was accepted as {tested['receipt_id']}")
    if names := ", ".join(each["consumer"] for each in tested["deliveries"]):
        watch = suggest("events", "show", tested["receipt_id"], "--watch")
        first = f"Sending a test {tested['type']} to {names}, which will handle it as a real event."
        lines = [first, *tested["notes"], "", "To follow its delivery, run:", watch]
    else:
        lines = [f"Stored a test {tested['type']} as {tested['receipt_id']}. No endpoint gets it.", *tested["notes"]]
    streams.result(tested, "\n".join(map(printable, lines)))
