"""Print the counts of deliveries by outcome."""

from typing import TYPE_CHECKING

from relay.cli.output.streams import Streams
from relay.cli.output.tables import Columns, escaped_text, show, show_list
from relay.domain.plurals import count_of
from relay.wording.delivery_counts import share, skipping_note
from relay.wording.durations import format_timestamp

if TYPE_CHECKING:
    from relay.api_responses import DeliveryCountsShown, EndpointCountsShown

_COLUMNS: Columns[EndpointCountsShown] = {
    "endpoint": lambda row: row["consumer"],
    "delivered": lambda row: share(row["delivered"], _uncanceled(row)),
    "in a minute": lambda row: share(row["within_minute"], _uncanceled(row)),
    "waiting": lambda row: f"{row['waiting']:,}",
    "failed": lambda row: f"{row['failed']:,}",
    "note": lambda row: "was disabled" if row["skipping_endpoints"] else None,
}


def show_counts(streams: Streams, counts: DeliveryCountsShown, tenant_columns: Columns[EndpointCountsShown]) -> None:
    whole = _uncanceled(counts)
    total = count_of(whole + counts["canceled"], "delivery", "deliveries")
    lines = [f"{format_timestamp(counts['since'])} to {format_timestamp(counts['until'])}: {total}"]
    if whole:
        delivered, in_time = share(counts["delivered"], whole), share(counts["within_minute"], whole)
        lines.append(f"Delivered {delivered} ({counts['delivered']:,}), within a minute {in_time}.")
    lines.append(f"Waiting {counts['waiting']:,}. Failed {counts['failed']:,}. Canceled {counts['canceled']:,}.")
    lines.append("Relay counts in the background, so new deliveries and recoveries can take half an hour to show.")
    if counts["skipping_endpoints"]:
        lines.append(skipping_note(counts["skipping_endpoints"]))
    show(streams, *map(escaped_text, lines))
    if counts["worst"]:
        show(streams, "", "The endpoints with the most undelivered or late deliveries:")
        show_list(streams, counts["worst"], "", {**tenant_columns, **_COLUMNS}, optional=("note",), omit=("tenant",))


def _uncanceled(counts: DeliveryCountsShown | EndpointCountsShown) -> int:
    return counts["delivered"] + counts["waiting"] + counts["failed"]
