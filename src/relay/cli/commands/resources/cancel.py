"""`relay events cancel` and `uncancel`: take back events that should not have been published, or undo that."""

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import quote

import click

from relay.api_client import ApiClient
from relay.cli.api.command import api_command
from relay.cli.api.customers import tenant_columns
from relay.cli.commands.resources import receipt
from relay.cli.commands.resources.erase_mentions import mark_whole_match
from relay.cli.input.listing import fetch_list
from relay.cli.input.options import options, yes_option
from relay.cli.input.stdin import confirm_unless, require_terminal_unless
from relay.cli.input.tenant import Reach
from relay.cli.output.progress import ProgressBar
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, table
from relay.command_errors import CommandFailed
from relay.domain.events.receipt import MAX_CANCELED_AT_ONCE
from relay.domain.plurals import inflect
from relay.wording.customers import uid_or

if TYPE_CHECKING:
    from relay.api_responses import Arrival, ReceiptsChanged, ReceiptShown


class _Found(NamedTuple):
    """The selected events, and the IDs that were not found. `period` has the options that select the same times."""

    events: list[ReceiptShown]
    missing: list[str]
    period: str


_DELIVERY_FILTERS = dict.fromkeys(
    ("--endpoint", "--consumer", "--state", "--status"),
    "This command changes events at all their endpoints, so it has no --endpoint, --state or --status. To stop "
    "deliveries to one endpoint, run `relay deliveries cancel`, or narrow its subscription with "
    "`relay endpoints update --cancel-excluded`. To send to one endpoint, run `relay events resend --endpoint`.",
)

_selection = options(
    click.argument("receipt_ids", metavar="[RECEIPT_ID]...", nargs=-1),
    receipt.event_options,
    click.option("--dry-run", is_flag=True, help="Show who got the events, and change nothing."),
    yes_option,
)


@api_command(
    None,
    "cancel",
    "relay events cancel --type 'invoice.*' --since 2026-11-30T09:00:00Z --until 2026-11-30T10:00:00Z --dry-run",
    "relay events cancel rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1 --yes",
    reach=Reach.HISTORY,
    flag_errors=_DELIVERY_FILTERS,
    common=("--since", "--until", "--type", "--dry-run", "--yes", "--tenant"),
    sections={"More filters": ("--search", "--source", "--subject", "--event-id")},
)
@_selection
def cancel(
    relay: ApiClient, streams: Streams, /, receipt_ids: list[str], *, dry_run: bool, yes: bool, **filters: str | None
) -> None:
    """Stop events at all their endpoints, so that nobody can resend them. Show who already got them.

    Give receipt IDs, or --since with any other filters. --search takes only whole matches. An organization's key
    includes its customers, unless --customer names one. You can interrupt the command, and repeat it with the same
    times. An age such as 2h selects a later period in each run.
    """
    require_terminal_unless(yes or dry_run)
    found = _find(relay, streams, receipt_ids, filters)
    found.events.reverse()  # Canceling an ordering key's oldest event first would release the next wrong one.
    _change(relay, streams, "cancel", found, dry_run=dry_run, yes=yes)


@api_command(
    None,
    "uncancel",
    "relay events uncancel --type 'invoice.*' --since 2h --dry-run",
    reach=Reach.HISTORY,
    flag_errors=_DELIVERY_FILTERS,
)
@_selection
def uncancel(
    relay: ApiClient, streams: Streams, /, receipt_ids: list[str], *, dry_run: bool, yes: bool, **filters: str | None
) -> None:
    """Undo the cancellation of events. Queue the deliveries that it stopped, and restore its dead letters.

    Select the events as for `relay events cancel`. An endpoint gets only the events that it still subscribes to.
    """
    require_terminal_unless(yes or dry_run)
    found = _find(relay, streams, receipt_ids, filters)
    events = [event for event in found.events if event.get("canceled_at")]
    if erased := sum(1 for event in events if event.get("erased_at")):
        streams.warn(f"Events that cannot be sent, because their payloads expired or were erased: {erased:,}")
    _change(relay, streams, "uncancel", found._replace(events=events), dry_run=dry_run, yes=yes)


def _find(relay: ApiClient, streams: Streams, receipt_ids: list[str], filters: dict[str, str | None]) -> _Found:
    """Find the selected events, oldest first."""
    if "" in filters.values():  # An unset shell variable must not widen the selection.
        raise click.UsageError("A filter is empty. Give it a value, or omit it.")
    if any(filters.values()) if receipt_ids else not filters["since"]:
        raise click.UsageError("Give either receipt IDs, or --since with any other filters.")
    found: dict[str, ReceiptShown | None] = {
        each: relay.find(relay.scoped(f"{receipt.PATH}/{quote(each, safe='')}")) for each in receipt_ids
    }
    events: list[ReceiptShown] = [event for event in found.values() if event]
    if not receipt_ids:
        query = {**filters, **relay.scope, "deliveries": "0"}
        events = fetch_list(relay, receipt.PATH, query, None, streams)
    if text := filters["search"]:
        whole = [event for event in events if mark_whole_match(event, text.strip(), receipt.read_payload(relay, event))]
        if len(whole) < len(events):
            streams.note(f"Partial matches that are left out: {len(events) - len(whole):,}")
        events = whole
    events.sort(key=lambda event: int(event["journal_pos"].partition(":")[2]))
    period = " ".join(f"--{name} {filters[name]}" for name in ("since", "until") if filters[name])
    return _Found(events, [each for each, event in found.items() if event is None], period)


def _change(relay: ApiClient, streams: Streams, verb: str, found: _Found, *, dry_run: bool, yes: bool) -> None:
    events, missing, period = found
    if events and (dry_run or not yes):
        _describe(streams, events)
        if period:  # An age such as 2h would select other events by the next run.
            streams.note(f"To select this period again, use {period}.")
        confirm_unless(dry_run, f"{verb.capitalize()} them?", "Nothing was changed.")
    result: ReceiptsChanged = {"dry_run": dry_run, "count": 0, "left_out": 0, "not_found": missing, "deliveries": []}
    with ProgressBar(streams, "Events", len(events), threshold=MAX_CANCELED_AT_ONCE) as progress:
        for start in range(0, len(events), MAX_CANCELED_AT_ONCE):
            batch = [event["receipt_id"] for event in events[start : start + MAX_CANCELED_AT_ONCE]]
            body = {"receipt_ids": batch, "dry_run": dry_run}
            try:
                changed: ReceiptsChanged = relay.call("POST", relay.scoped(f"{receipt.PATH}/{verb}"), body=body)
            except CommandFailed, KeyboardInterrupt:
                advice = f"Repeat the command with {period}." if period else "Repeat the command."
                streams.note(f"Stopped after {start:,} of {len(events):,} events. {advice}")
                raise
            result["count"] += changed["count"]
            result["left_out"] += changed["left_out"]
            result["not_found"] += changed["not_found"]
            result["deliveries"] += changed["deliveries"]
            progress.update(start + len(batch))
    if not dry_run:
        streams.mark_done(f"the events were {verb}ed")
    if result["deliveries"] and not streams.json:
        _show_arrivals(relay, streams, result["deliveries"])
    if result["left_out"]:
        streams.warn(
            f"Deliveries left out, because their endpoints no longer subscribe to the events: {result['left_out']:,}. "
            "To send one anyway, run `relay events resend RECEIPT_ID --endpoint NAME`."
        )
    streams.result(result, f"Events {'that would be ' if dry_run else ''}{verb}ed: {result['count']:,}")
    if result["not_found"]:
        raise CommandFailed(f"Receipts not found: {', '.join(result['not_found'])}")


def _describe(streams: Streams, events: list[ReceiptShown]) -> None:
    times = sorted(event["received_at"] for event in events)
    tenants = len({event["tenant"] for event in events})
    streams.note(
        f"Found {len(events):,} {inflect(len(events), 'event')} in {tenants:,} {inflect(tenants, 'tenant')}, "
        f"received from {times[0]} to {times[-1]}:"
    )
    for event_type, count in Counter(event["type"] for event in events).most_common():
        streams.note_verbatim(f"  {event_type}: {count:,}")


def _show_arrivals(relay: ApiClient, streams: Streams, deliveries: list[Arrival]) -> None:
    """Print each customer's number of deliveries that arrived, may have arrived and did not, highest first."""
    counts: dict[str, Counter[str]] = defaultdict(Counter)
    for delivery in deliveries:
        counts[delivery["tenant"]][delivery["arrived"]] += 1
    samples = list({delivery["tenant"]: delivery for delivery in deliveries}.values())
    columns = tenant_columns(relay, streams, samples) or {"tenant": _uid_or_id}
    samples.sort(key=lambda sample: (_arrival_cells(counts[sample["tenant"]]), sample["tenant"]), reverse=True)
    rows = []
    for sample in samples:
        rows.append([*(column(sample) for column in columns.values()), *_arrival_cells(counts[sample["tenant"]])])
    show(streams, table([*columns, "arrived", "maybe", "not arrived"], rows, shorten=("customer",), ids=("tenant",)))
    total = Counter(delivery["arrived"] for delivery in deliveries)
    streams.note(f"All deliveries: {total['yes']:,} arrived, {total['maybe']:,} maybe, {total['no']:,} not arrived.")


def _arrival_cells(counts: Counter[str]) -> list[int]:
    return [counts["yes"], counts["maybe"], counts["no"]]


def _uid_or_id(delivery: Arrival) -> str:
    return uid_or(delivery["tenant"], delivery.get("tenant_uid"))
