"""Checks of planned waits, replacements and cancellations."""

from collections import Counter
from datetime import datetime, timedelta

from tests.system.chaos.checks.outcomes import may_have_died
from tests.system.chaos.checks.retries import CLOCK_TOLERANCE_SECONDS
from tests.system.chaos.model import SUCCEEDED, WITHDRAWN
from tests.system.chaos.timeline import NEVER, is_after_the_test

_TOLERANCE = timedelta(seconds=CLOCK_TOLERANCE_SECONDS)
_TIMELINE_ENTRIES = {"canceled_by_user": "canceled", "replaced": "replaced"} | dict.fromkeys(SUCCEEDED, "acked")


def nothing_arrives_early(endpoint):
    """No request or pulled message precedes its scheduled time, even after a re-drive. Sending now ends the wait."""
    for event, scheduled_for in endpoint.scheduled_for.items():
        for arrival in endpoint.arrivals_of(event):
            time = arrival.time + _TOLERANCE
            if time < scheduled_for and time < (earliest := _earliest_time(endpoint, event)):
                yield f"{event.id} arrived at {endpoint} {earliest - arrival.time} before its time: {arrival}"


def _earliest_time(endpoint, event):
    """A replacement takes over the earliest time of the events that it replaces, unless its `deliver_at` is later."""
    earliest, heirs, events = endpoint.scheduled_for[event], {None, event}, list(endpoint.deliveries)
    for older in reversed(events[: events.index(event)]):
        first = endpoint.deliveries[older][0]
        if older.is_in_series_with(event) and first.may_be_replaced and first.replaced_by in heirs:
            earliest = min(earliest, endpoint.scheduled_for[older])
            heirs.add(older)
    return min(endpoint.scheduled_for[event], max(earliest, event.deliver_at or earliest))


def replacements_are_justified(view):
    """Only a later event with the same key and type replaces one, so the last of them is never lost."""
    endpoint, shown = view
    by_receipt = {event.receipt: event for event in shown}
    for event, row in shown.items():
        if row["canceled_by"] == "newer_event" and (older := endpoint.latest(event)).outcome != "replaced":
            newer = by_receipt.get(row["replaced_by"])
            objections = _objections(older, endpoint.latest(newer), row) if newer else ["it has no delivery here"]
            if objections:
                yield f"{older} was replaced by {newer}, although {' and '.join(objections)}: {event}, {row}"


def _objections(older, newer, row):
    endpoint, replaced_at = older.endpoint, datetime.fromisoformat(row["acked_at"])
    position, deliver_at = endpoint.customer.events.index, newer.event.deliver_at
    is_redriven = any(each.number or each.event in endpoint.replayed for each in (older, newer))
    is_like_dead = older.is_bulk or may_have_died(older)
    if deliver_at and is_like_dead:  # An event that is sent now replaces a dead letter at once.
        deliver_at = min(deliver_at, endpoint.scheduled_for[newer.event])
    found = {
        "they share no key and type": not older.event.is_in_series_with(newer.event),
        "that event is not later": position(newer.event) <= position(older.event),
        "that event had been given up": newer.outcome in ("canceled_by_user", "erased"),
        "its deliver_at had not passed": deliver_at is not None and replaced_at + _TOLERANCE < deliver_at,
        "one of them was re-driven": is_redriven and not is_like_dead,
        "latest_only was off": True not in endpoint.latest_only.values(newer.queued_at),
        "a request was in flight": any(each.responded_at == NEVER for each in older.arrivals),
    }
    return [objection for objection, applies in found.items() if applies]


def outdated_dead_letters_are_replaced(view):
    """On a settled endpoint, no dead letter holds up a later event of its series, or outlasts its delivery."""
    endpoint, shown = view
    for event in (each for each in shown if endpoint.latest(each).is_dead_letter):
        for later in successors(endpoint, event):
            awaited = (shown[later].get("waiting_for_event") or {}).get("event_id")
            if awaited == event.id or (endpoint.latest(later).outcome and endpoint.had_latest_only_since(later)):
                yield f"{endpoint.latest(event)} is still a dead letter, despite {shown[later]}"


def successors(endpoint, event):
    """Return the later events that make an event outdated at a settled endpoint."""

    def counts(later):
        latest = endpoint.latest(later)
        is_given_up = later.is_erased or latest.outcome in (*WITHDRAWN, "canceled") or latest.discarded_at != NEVER
        is_early = later.deliver_at and is_after_the_test(min(later.deliver_at, endpoint.scheduled_for[later]))
        return not (is_given_up or is_early)

    applies = endpoint.is_latest_only and endpoint.state.current != "removed"
    return list(filter(counts, endpoint.later_in_series(event))) if applies else []


def withdrawn_deliveries_stay_unsent(endpoint):
    """A canceled or replaced delivery arrives only as a new generation, which only a resend may start."""
    for generation in endpoint.generations:
        if generation.outcome in WITHDRAWN and any(each.at > generation.finished_at for each in generation.arrivals):
            yield f"{generation} arrived after it was {generation.outcome}: {generation.arrivals}"


def receipts_show_withdrawals(world):
    """A receipt shows each cancellation and replacement, even after a resend, and never as an acknowledgment."""
    for endpoint in (each for customer in world.customers for each in customer.all_endpoints):
        for event, generations in endpoint.deliveries.items():
            if any(each.outcome in WITHDRAWN for each in generations):
                receipt = world.call(endpoint.customer, "GET", f"receipts/{event.receipt}")
                yield from _false_claims(receipt, generations)


def _false_claims(receipt, generations):
    latest = generations[-1]
    (row,) = (each for each in receipt["deliveries"] if each["endpoint_id"] == latest.endpoint.id)
    entries = [each["what"] for each in receipt["timeline"] if each["delivery_id"] == row["id"]]
    endings = Counter(each for each in entries if each in _TIMELINE_ENTRIES.values())
    if endings != Counter(_TIMELINE_ENTRIES[each.outcome] for each in generations if each.outcome in _TIMELINE_ENTRIES):
        yield f"the timeline of {latest} has {entries}, despite {[each.outcome for each in generations]}"
    expected = (True, "B3", latest.replaced_by and latest.replaced_by.receipt)
    if latest.outcome in WITHDRAWN and (row["canceled"], row["boundary"], row["replaced_by"]) != expected:
        yield f"{latest} was {latest.outcome}, but its receipt shows {row}"
