"""Build the view of an event that its page and the side panel share.

Its size is bounded, however many deliveries and attempts there are.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import NamedTuple
from urllib.parse import urlencode

from relay.extras.console.links import tenant_url
from relay.extras.console.pages.receipts.attempts import Exchange, exchange
from relay.extras.console.pages.receipts.loader import DELIVERY_FILTERS, ROWS, ReceiptSnapshot, Selection
from relay.extras.console.pages.receipts.verdict import (
    Action,
    Verdict,
    actions,
    current_error,
    delivery_status,
    verdict,
)
from relay.extras.console.requests import PageVisit
from relay.extras.console.sessions import new_token
from relay.extras.ui import payloads, wording
from relay.extras.ui.rendering import as_json
from relay.extras.ui.timeline.diagram import Station, Swimlane, scale_for, stations, swimlane
from relay.extras.ui.timeline.time_scale import TimeScale
from relay.extras.ui.wording import Status
from relay.services.receipts.excluded import ExcludedEndpointShown
from relay.services.receipts.models import DeliveryShown, ReceiptDetail, ReceiptShown
from relay.web import timestamps
from relay.wording import exclusions
from relay.wording.durations import format_duration, milliseconds_between, parse_timestamp
from relay.wording.stages import entry_labels
from relay.wording.timeline import steps

MAX_STEPS = 200
BACK = "back"
"""The parameter that names the page to return to after an action."""

_FILTER_LABELS = {"failed": "Failed", "dead": "Not retried", "missing": "Not delivered", "acked": "Delivered"}


class DeliveryRow(NamedTuple):
    """A row of the timeline. `error` is None if the top of the page already states it."""

    delivery: DeliveryShown
    label: str
    status: Status
    error: str | None
    swimlane: Swimlane


class ExcludedRow(NamedTuple):
    """An endpoint that did not get the event."""

    endpoint: ExcludedEndpointShown
    label: str
    text: str


class ExcludedSection(NamedTuple):
    """The endpoints that did not get the event. Without `rows`, `note` says that the tenant has none."""

    heading: str
    rows: list[ExcludedRow]
    note: str


class StepRow(NamedTuple):
    """An entry of the receipt's timeline, as text."""

    boundary: str
    what: str
    after: str
    endpoint: str


@dataclass(frozen=True, slots=True)
class Story:
    """Everything that is shown about an event. `back` is set in the side panel, to the URL of the list beside it.

    `customer` is the name of the event's customer, unless the user is that customer.
    """

    snapshot: ReceiptSnapshot
    selection: Selection
    tenant: str | None
    customer: str | None
    back: str | None
    csrf: str
    once: str
    now: datetime
    verdict: Verdict
    button: Action | None
    more: list[Action]
    stations: list[Station]
    scale: TimeScale
    rows: list[DeliveryRow]
    exchange: Exchange | None
    payload: payloads.PayloadView | None
    is_update: bool

    @property
    def receipt(self) -> ReceiptDetail:
        return self.snapshot.receipt

    @property
    def as_of(self) -> str:
        return timestamps.write(self.now)

    @property
    def countdown(self) -> str:
        left = milliseconds_between(self.now, parse_timestamp(self.verdict.due_at or self.as_of))
        return f"in {format_duration(left)}" if left > 0 else "now"

    def url(self, suffix: str = "", **params: object) -> str:
        """Return the URL of the event's page, or of a route below it."""
        return self.link(event_url(self.receipt.receipt_id) + suffix, **params)

    def link(self, url: str, **params: object) -> str:
        """Add parameters and the event's tenant to a URL."""
        query = urlencode({name: value for name, value in params.items() if value is not None})
        return tenant_url(f"{url}{'&' if '?' in url else '?'}{query}" if query else url, self.tenant)

    def select(self, delivery: DeliveryShown, attempt: int | None = None) -> str:
        return self.url(delivery=delivery.id, attempt=attempt, show=self.selection.show)

    @property
    def live_url(self) -> str:
        if self.back is not None:
            return self.url("/panel/live", back=self.back)
        chosen = self.selection
        params = {"consumer": chosen.consumer, "delivery": chosen.delivery, "attempt": chosen.attempt}
        return self.url("/live", **params, show=chosen.show, start=chosen.start)

    @property
    def filters(self) -> list[tuple[str, str]]:
        """The URL and label of each filter that matches some deliveries, but not all."""
        deliveries = self.receipt.deliveries
        counts = {show: sum(map(matches, deliveries)) for show, matches in DELIVERY_FILTERS.items()}
        useful = {count: show for show, count in reversed(counts.items()) if 0 < count < len(deliveries)}
        shown = [show for show in counts if show in useful.values() or show == self.selection.show]
        return [
            (self.url(), f"All {len(deliveries):,}"),
            *((self.url(show=show), f"{_FILTER_LABELS[show]} {counts[show]:,}") for show in shown),
        ]

    @property
    def pages(self) -> list[tuple[str, str]]:
        listing = self.snapshot.listing
        previous = [(max(listing.start - ROWS, 0), "Previous")] if listing.start else []
        following = [(listing.start + ROWS, "Next")] if listing.start + ROWS < listing.total else []
        return [(self.url(show=self.selection.show, start=start), name) for start, name in previous + following]

    @property
    def excluded(self) -> ExcludedSection:
        excluded, rows = self.snapshot.excluded, []
        for endpoint in excluded.data:
            text = exclusions.describe_row(as_json(endpoint))
            rows.append(ExcludedRow(endpoint, self.snapshot.excluded_label(endpoint), payloads.escape_controls(text)))
        return ExcludedSection(exclusions.heading(excluded.total), rows, exclusions.footnote(len(rows), excluded.total))

    @property
    def steps(self) -> list[StepRow]:
        """The latest timeline entries of the event itself and of the listed deliveries."""
        labels: dict[str | None, str] = {None: "", **{row.delivery.id: row.label for row in self.rows}}
        entries = zip(self.receipt.timeline, entry_labels(as_json(self.receipt)), strict=True)
        return [
            StepRow(each.boundary, what.replace("redriven", "resent"), format_duration(each.at_ms), label)
            for each, what in entries
            if (label := labels.get(each.delivery_id)) is not None
        ][-MAX_STEPS:]

    @property
    def envelope(self) -> list[tuple[str, str]]:
        return list(_envelope(self.receipt, self.snapshot.listing.selected))

    @property
    def durability(self) -> str:
        return durability(self.receipt)


def event_url(receipt_id: str) -> str:
    return f"/console/receipts/{receipt_id}"


def story(
    visit: PageVisit,
    snapshot: ReceiptSnapshot,
    selection: Selection,
    back: str | None = None,
    *,
    is_update: bool = False,
) -> Story:
    """Build the view. A live update leaves out the payload, which the page already has."""
    receipt, now = snapshot.receipt, visit.deps.runtime.now()
    said = verdict(snapshot)
    main, others = (_allowed(visit, each) for each in actions(snapshot, said.delivery, event_url(receipt.receipt_id)))
    scale, rows = _rows(snapshot, said, now)
    retrying = sum(each.status == "pending" and wording.has_failed(each) for each in receipt.deliveries)
    return Story(
        snapshot=snapshot,
        selection=selection,
        tenant=visit.selected_tenant,
        customer=visit.tenant_name if visit.caller.home and visit.caller.customer else None,
        back=back,
        csrf=visit.visitor.form_token(visit.caller.tenant),
        once=new_token(visit.deps),
        now=now,
        verdict=said,
        button=main[0] if main else None,
        more=[*main[1:], *others],
        stations=stations(as_json(receipt), retrying),
        scale=scale,
        rows=rows,
        exchange=exchange(snapshot, selection.attempt),
        payload=None
        if is_update or snapshot.body is None
        else payloads.shown(snapshot.body, snapshot.receipt.payload_bytes, snapshot.receipt.content_type),
        is_update=is_update,
    )


def _allowed(visit: PageVisit, offered: Sequence[Action]) -> list[Action]:
    return [each for each in offered if each.scope is None or each.scope in visit.caller.scopes]


def _rows(snapshot: ReceiptSnapshot, said: Verdict, now: datetime) -> tuple[TimeScale, list[DeliveryRow]]:
    document, listed = as_json(snapshot.receipt), snapshot.listing.rows
    histories = [
        steps(document, as_json(each), map(as_json, snapshot.attempts.get(each.id, ())), now) for each in listed
    ]
    scale, rows = scale_for(document, histories), []
    for delivery, history in zip(listed, histories, strict=True):
        drawn = swimlane(history, scale)
        if delivery.id not in snapshot.attempts:
            drawn = replace(drawn, segments=())  # Without the attempts, only the outcomes are known.
        error = None if (code := current_error(snapshot, delivery)) == said.error else code
        rows.append(DeliveryRow(delivery, snapshot.label(delivery), delivery_status(snapshot, delivery), error, drawn))
    return scale, rows


def _envelope(receipt: ReceiptDetail, delivery: DeliveryShown | None) -> Iterator[tuple[str, str]]:
    fields = {
        "Receipt ID": receipt.receipt_id,
        "Event ID": receipt.event_id,
        "Type": receipt.type,
        "Schema": receipt.schema_,
        "Channels": ", ".join(receipt.channels) or None,
        "Tenant": receipt.tenant,
        "Source": receipt.source,
        "Received at": receipt.received_at,
        "Content type": receipt.content_type,
        "Query": receipt.query,
        "Payload SHA-256": None if receipt.erased_at else receipt.payload_sha256,
        "Journal position": receipt.journal_pos,
        "Routing rules version": receipt.rules_version,
        "Outcome": receipt.outcome,
        "Delivery ID": delivery and delivery.id,
        "Delivery generation": delivery and delivery.generation,
        "Dead letter reason": delivery and delivery.reason,
    }
    return ((name, str(value)) for name, value in fields.items() if value is not None)


def durability(receipt: ReceiptShown) -> str:
    """Describe when the event became durable."""
    at: dict[str, str] = {entry.what: format_duration(entry.at_ms) for entry in receipt.timeline}
    if "committed" not in at:
        return "Not recorded."
    if "confirmed" in at:
        return (
            f"Written to disk {at['committed']} after the request. Relay is configured to store one copy, so "
            "it did not wait for a database replica."
        )
    return (
        f"Committed {at['committed']} after the request. The required database replicas confirmed the write "
        "before the 202 response and the first delivery attempt. The time of confirmation is not recorded."
    )
