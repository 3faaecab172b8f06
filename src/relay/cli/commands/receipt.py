"""`relay receipt`: show, watch or list receipts.

Watching stops when the receipt closes, when it cannot progress without an operator, or at the timeout.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote, urlencode

import click

from relay.cli.api.client import ApiClient, ApiError, connect
from relay.cli.api.customers import TENANT_COLUMNS, note_omitted_customers, with_customers
from relay.cli.errors import CommandFailed
from relay.cli.input.listing import TIME_FORMATS, TIMESTAMP, fetch_list, limit_options
from relay.cli.input.options import FiniteFloat, example, json_option, text_option
from relay.cli.input.settings import read_settings
from relay.cli.input.tenant import select_tenant
from relay.cli.output.blocked import blocked_notes
from relay.cli.output.receipts import is_settled, receipts_table, timeline_lines
from relay.cli.output.story import ReceiptView, diagnosis_text
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import escaped_text, show
from relay.domain.auth.tenants import ALL_TENANTS
from relay.web.story.stages import timeline_deliveries

PATH = "/v1/receipts"

FIRST_WAIT_SECONDS, MAX_WAIT_SECONDS = 0.25, 5.0
"""The shortest and longest timeout of a long poll. Short polls at the start let early progress appear quickly."""

POLL_INTERVAL_SECONDS = 1.0
"""Delay between polls when the server has too many waiting clients to accept a long poll."""

OVERLOADED = 503

_RECEIPT_ID = re.compile("rcp_[0-9a-f]{32}")
_MAX_EVENT_ID = 256


@click.command(
    "receipt",
    epilog=example(
        "relay receipt rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1 --watch",
        "relay receipt --state open --type 'invoice.*' --since 2h",
    ),
)
@click.argument("receipt_id", metavar="[ID]", required=False)
@click.option("--watch", is_flag=True, help="Show progress until the receipt closes. Requires ID.")
@click.option("--timeout", type=FiniteFloat(0), default=3600.0, show_default=True, help="Maximum seconds to watch.")
@click.option("--state", type=click.Choice(["open", "closed", "failed"]), help="Filter by state.")
@click.option("--search", metavar="TEXT", help="Search payloads and event IDs. Covers 7 days unless --since is set.")
@click.option("--type", metavar="PATTERN", help="Filter by event type, such as invoice.paid or 'invoice.*'.")
@click.option("--event-id", metavar="ID", help="Filter by the sender's event ID.")
@click.option("--consumer", metavar="NAME", help="Filter by endpoint name.")
@click.option(
    "--since", type=TIMESTAMP, metavar="WHEN", help=f"Only events received at or after this time: {TIME_FORMATS}."
)
@click.option("--until", type=TIMESTAMP, metavar="WHEN", help="Only events received before this time.")
@limit_options
@json_option
@text_option
@click.pass_obj
def command(
    streams: Streams, /, receipt_id: str | None, watch: bool, timeout: float, limit: int | None, **filters: str | None
) -> None:
    """Show an event's receipt. Without ID, list receipts, newest first.

    ID is a receipt ID or an event ID. If several events have that ID, the newest is shown. Use --tenant '*' to include
    all customers.

    The output first says whether the event was delivered and, if not, why. Each endpoint's attempts follow.

    With --watch, exits with 1 if the receipt does not close in time or needs your action, for example because of a dead
    letter or a paused or disabled endpoint. The output says what to do.
    """
    if receipt_id is None and watch:
        raise click.UsageError("--watch requires a receipt ID or an event ID.")
    if receipt_id is not None and any(filters.values()):
        raise click.UsageError("Filters apply only when listing receipts. Omit the ID or the filters.")
    if receipt_id is not None and receipt_id.startswith("rcp_") and "/" in receipt_id:
        raise click.UsageError("A receipt ID cannot contain a slash. Pass only the ID, or use --event-id.")
    settings = read_settings()
    scope = {"tenant": ALL_TENANTS} if settings.tenant == ALL_TENANTS else {}
    with connect(settings, tenant_header=not scope) as relay:
        if receipt_id is None:
            _list(relay, streams, limit, filters, scope)
            return
        receipt = _find(relay, receipt_id, streams, scope)
    if scope:
        select_tenant(receipt["tenant"])
    with connect(read_settings()) as relay:
        if watch:
            _watch(relay, receipt, streams, timeout)
        else:
            _show(relay, receipt, streams)


def _find(relay: ApiClient, reference: str, streams: Streams, scope: dict[str, str]) -> dict[str, Any]:
    """Return the receipt with this ID, or else that of the newest event with this ID."""
    suffix = f"?{urlencode(scope)}" if scope else ""
    try:
        if _RECEIPT_ID.fullmatch(reference):
            return dict(relay.call("GET", f"{PATH}/{reference}{suffix}"))
    except ApiError as error:
        if not error.is_not_found:
            raise
    is_event_id = 0 < len(reference) <= _MAX_EVENT_ID and reference.isprintable()
    query = {"event_id": reference, "limit": 2, "deliveries": 0, **scope}
    found = relay.call("GET", f"{PATH}?{urlencode(query)}")["data"] if is_event_id else []
    if len(found) > 1:
        streams.note("Several events have this ID. This is the newest. List them with `relay receipt --event-id`.")
    if not found and "/" in reference:  # Even when encoded, a slash would select a different route.
        raise click.UsageError("No event has this ID, and a receipt ID cannot contain a slash. Pass only the ID.")
    if not found:
        note_omitted_customers(relay, streams)
    # Without a match, the API reports that the receipt was not found.
    return dict(relay.call("GET", f"{PATH}/{quote(found[0]['receipt_id'] if found else reference, safe='')}{suffix}"))


def _list(
    relay: ApiClient, streams: Streams, limit: int | None, filters: dict[str, str | None], scope: dict[str, str]
) -> None:
    receipts = fetch_list(relay, PATH, {**filters, **scope}, limit, streams)
    if streams.json:
        streams.document(receipts)
        return
    note_omitted_customers(relay, streams)
    if not receipts:
        streams.line(
            "No matching receipts."
            if any(filters.values())
            else f"No receipts yet. Send an event with `{suggest('send', 'invoice.paid')}`."
        )
    elif scope:
        show(streams, receipts_table(with_customers(relay, receipts), TENANT_COLUMNS))
    else:
        show(streams, receipts_table(receipts))


def _show(relay: ApiClient, receipt: dict[str, Any], streams: Streams) -> None:
    if streams.json:
        streams.document(receipt)
    else:
        show(streams, _load_story(relay, receipt))


def _load_story(relay: ApiClient, receipt: dict[str, Any]) -> ReceiptView:
    """Fetch the attempts that are needed to display a receipt."""
    deliveries = timeline_deliveries(receipt)
    attempts = {each["id"]: _attempts(relay, each["id"]) for each in deliveries}
    return ReceiptView(receipt, datetime.now(UTC), attempts)


def _attempts(relay: ApiClient, delivery_id: str) -> list[dict[str, Any]]:
    """Return a delivery's attempts, or an empty list if the delivery was deleted after its receipt was read."""
    try:
        found: list[dict[str, Any]] = relay.call("GET", f"/v1/deliveries/{quote(delivery_id, safe='')}")["attempts"]
    except ApiError as error:
        if not error.is_not_found:
            raise
        return []
    return found


def _watch(relay: ApiClient, receipt: dict[str, Any], streams: Streams, timeout: float) -> None:
    """Print a receipt's progress until it closes. Raise `CommandFailed` on timeout, or if an operator must act."""
    deadline = time.monotonic() + timeout
    path = f"{PATH}/{receipt['receipt_id']}"
    wait, printed = FIRST_WAIT_SECONDS, 0
    blockers: set[tuple[str, int, str]] = set()
    while True:
        new_entries = timeline_lines(receipt)[printed:]
        printed += len(new_entries)
        if not streams.json:
            show(streams, *new_entries)
        remaining = deadline - time.monotonic()
        if is_settled(receipt) or remaining <= 0:
            break
        before, blockers = blockers, _blockers(receipt)
        if blockers - before and not streams.json:
            show(streams, escaped_text(diagnosis_text(receipt, datetime.now(UTC))))
        wait = FIRST_WAIT_SECONDS if new_entries else min(2 * wait, MAX_WAIT_SECONDS)
        receipt = _wait_for_close(relay, path, min(wait, remaining))
    _show(relay, receipt, streams)
    if receipt["state"] != "closed":
        notes = [] if not is_settled(receipt) else list(blocked_notes(relay, receipt["deliveries"]))
        raise CommandFailed("\n".join([*_why_open(receipt, timeout), *notes]))


def _blockers(receipt: dict[str, Any]) -> set[tuple[str, int, str]]:
    """Return the ID, attempt count and wait reason of each waiting delivery."""
    return {
        (each["id"], each["attempts"], each["waiting_for"]) for each in receipt["deliveries"] if each["waiting_for"]
    }


def _wait_for_close(relay: ApiClient, path: str, seconds: float) -> dict[str, Any]:
    """Return the receipt as soon as it closes, or its current state after `seconds`."""
    try:
        receipt: dict[str, Any] = relay.call("GET", f"{path}/wait?timeout={seconds:.3f}")
    except ApiError as error:
        if error.status != OVERLOADED:
            raise
        time.sleep(min(POLL_INTERVAL_SECONDS, seconds))
        receipt = relay.call("GET", path)
    return receipt


def _why_open(receipt: dict[str, Any], timeout: float) -> Iterator[str]:
    """Yield the reasons that the receipt is still open, other than paused or disabled endpoints."""
    if not is_settled(receipt):
        yield f"The receipt is still open after {timeout:g} s. The status of each delivery shows why."
        return
    redrive_command = f"`{suggest('redrive', receipt['receipt_id'])}`"
    if not receipt["deliveries"]:
        yield (
            f"Not routed: no enabled endpoint subscribed to {receipt['type']}. Resume one or add one with "
            f"`relay endpoints add`, then run {redrive_command}."
        )
    elif any(each["status"] == "dead" and not each.get("discarded_at") for each in receipt["deliveries"]):
        yield f"The remaining deliveries are in the dead-letter queue. Fix the last error, then run {redrive_command}."
