"""`relay redrive`: retry an event's deliveries, or a single delivery.

Requests carry an idempotency key, so a lost response does not cause a second re-drive.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import quote

import click

from relay.cli.api.client import Client, connect
from relay.cli.api.idempotency import call_once
from relay.cli.commands.deliveries import DELIVERY_ID
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.blocked import in_passing, lane_notes
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, table


@click.command("redrive", epilog=example("relay redrive rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1 --consumer ledger"))
@click.argument("which", metavar="RECEIPT_ID|DELIVERY_ID")
@click.option("--consumer", metavar="NAME", help="With a receipt ID, retry only the delivery to this endpoint.")
@json_option
@click.pass_obj
def command(streams: Streams, which: str, consumer: str | None) -> None:
    """Retry an event's unacknowledged deliveries now, or resend one delivery even if it succeeded.

    Deliveries in progress are skipped. IDs stay the same, and Relay-Generation increases by one. An event that matched
    no endpoint is routed again, or only to the endpoint given by --consumer.
    """
    one = DELIVERY_ID.fullmatch(which) is not None
    if one and consumer is not None:
        raise click.UsageError("--consumer applies only to a receipt ID. Omit it for a delivery ID.")
    with connect(read_settings()) as relay:
        if one:
            _one(relay, call_once(relay, f"/v1/deliveries/{which}/redrive", None), streams)
        else:
            path = f"/v1/receipts/{quote(which, safe='')}"
            answer = call_once(relay, f"{path}/redrive", {} if consumer is None else {"consumer": consumer})
            streams.done(f"{len(answer['redriven'])} deliveries were re-driven")
            _receipt(answer, streams)
            with in_passing(streams):
                _notes(relay, relay.call("GET", path), answer, consumer, streams)


def _one(relay: Client, delivery: dict[str, Any], streams: Streams) -> None:
    streams.done("the delivery was re-driven")
    with in_passing(streams):
        for note in lane_notes(relay, [delivery]):
            streams.note(note)
    if streams.json:
        streams.document(delivery)
    else:
        streams.line(
            f"Re-driven as generation {delivery['generation']}. Follow it with: relay receipt "
            f"{delivery['receipt_id']} --watch"
        )


def _receipt(answer: dict[str, Any], streams: Streams) -> None:
    redriven = answer["redriven"]
    if streams.json:
        streams.document(answer)
    elif not redriven:
        streams.line("Nothing was re-driven.")
    else:
        rows = [(each["id"], each["consumer"], each["generation"]) for each in redriven]
        show(streams, table(("re-driven", "consumer", "generation"), rows))
        streams.line(f"relay receipt {answer['receipt_id']} --watch")


def _notes(
    relay: Client, receipt: dict[str, Any], answer: dict[str, Any], consumer: str | None, streams: Streams
) -> None:
    """Explain why deliveries were skipped and why the others are waiting."""
    deliveries = [each for each in receipt["deliveries"] if consumer in (None, each["consumer"])]
    redriven = {each["id"] for each in answer["redriven"]}
    if not deliveries:
        whom = "has no subscribers" if consumer is None else f"has no delivery to {consumer}"
        streams.note(f"This {receipt['type']} event {whom}. Run `relay endpoints list` to see subscriptions.")
    left = [each for each in deliveries if each["id"] not in redriven]
    for text, is_so in _LEFT.items():
        if names := dict.fromkeys(each["consumer"] for each in left if is_so(each)):
            streams.note(f"{', '.join(names)}: {text}")
    for note in lane_notes(relay, deliveries):
        streams.note(note)


_LEFT: Mapping[str, Callable[[Mapping[str, Any]], bool]] = {
    "already acknowledged. To resend it, pass its delivery ID.": lambda each: each["status"] == "delivered",
    "already in progress.": lambda each: each["status"] == "in_flight",
    "already queued for its first attempt.": lambda each: each["status"] == "pending" and not each["attempts"],
    "the endpoint was removed. Discard the delivery with `relay dlq discard`.": (lambda each: each["status"] == "dead"),
}
"""Messages for skipped deliveries, each with the condition under which it applies."""
