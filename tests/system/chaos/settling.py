"""Wait until an endpoint's deliveries stop moving, and check them.

What a re-drive selects depends on the state of each delivery. On a settled endpoint, the model knows that exactly. A
settled endpoint can still have a backlog, a blocked key, a postponed retry, a scheduled delivery and a held request.
"""

from datetime import datetime
from itertools import count

from tests.system.chaos import checks, consumers
from tests.system.chaos.checks import liveness, outcomes, scheduling
from tests.system.chaos.model import BLOCKING_REASONS, UNFINISHED
from tests.system.chaos.responses import RETRY_TOO_LATE
from tests.system.chaos.timeline import NEVER, is_after_the_test, now, wall_clock

_SEQUENCER_WORK = """
    select w.kind from endpoints e join (
        select 'mark' as kind, endpoint_id from order_marks where held_until is null or held_until <= now()
        union all select 'timer', endpoint_id from order_timers where wake_at < now() + interval '10 minutes'
        union all select 'series', endpoint_id from series_marks
        union all select 'change', endpoint_id from order_changes
    ) w on w.endpoint_id = e.id
    where e.name = $1
"""


def settle(world, endpoint):
    """Return the API's view of each delivery, by event."""
    shown, polls = {}, count(1)

    def moving():
        if next(polls) % 10 == 0:  # A stall often follows a broken promise, which is the better report.
            checks.run(endpoint, *checks.OF_AN_ENDPOINT)
        if handled := consumers.run(world, endpoint):
            return handled  # Listing deliveries is the test's largest cost, so wait until the consumer is idle.
        shown.update(observe(world, endpoint, world.deliveries(endpoint)))
        restless = [row for event, row in shown.items() if not _is_at_rest(world, endpoint, event, shown)]
        return restless or _unfinished_replacements(world, endpoint, shown)

    world.wait_for_no(f"unfinished deliveries at {endpoint}", moving)
    checks.run(endpoint, *checks.OF_AN_ENDPOINT)
    checks.run((endpoint, shown), scheduling.outdated_dead_letters_are_replaced)
    return shown


def observe(world, endpoint, rows):
    """Check the API's view of an endpoint's deliveries, and remember the outcomes. Return the rows by event."""
    consumers.read_broker(world, endpoint)
    checks.run((endpoint, rows), outcomes.events_are_routed_once, outcomes.only_operations_stop_endpoints)
    shown = {event: rows[event.id] for event in endpoint.deliveries}
    _follow_restarted_retries(endpoint, shown)
    checks.run((endpoint, shown), outcomes.only_operations_redrive, outcomes.exhausted_deliveries_had_their_retries)
    checks.run((endpoint, shown), outcomes.outcomes_are_true)
    checks.run((endpoint, shown), liveness.waits_have_a_cause, liveness.attempts_are_scheduled)
    checks.run((endpoint, shown), scheduling.replacements_are_justified)
    by_receipt = {event.receipt: event for event in shown}
    for event, row in shown.items():
        if row["status"] not in UNFINISHED:
            endpoint.latest(event).finish(outcomes.outcome_of(row))
            endpoint.latest(event).replaced_by = by_receipt.get(row["replaced_by"])
    return shown


def _follow_restarted_retries(endpoint, shown):
    """A resume's background job can restart a failed delivery once. The timing decides whether it finds one."""
    for event, row in shown.items():
        latest = endpoint.latest(event)
        may_restart = latest.resumed_at != NEVER and latest.outcome is None and latest.attempts
        if may_restart and row["generation"] == latest.number + 1:
            restarted = endpoint.queue(event, latest.resumed_at)
            restarted.is_bulk, restarted.confirmed_at = True, now()


def is_postponed(endpoint, event, row):
    """Return whether a delivery waits for a `Retry-After` that outlasts the test."""
    latest = endpoint.latest(event)
    has_retries = bool(latest.arrivals) and latest.extra_arrivals < endpoint.free_probes
    return _is_due_after_the_test(row) and has_retries and latest.arrivals[-1].status == RETRY_TOO_LATE


def is_scheduled(endpoint, event, row):
    """Return whether a delivery has a planned wait that outlasts the test."""
    is_shown = row["status"] == "pending" and _is_due_after_the_test(row, "scheduled_for")
    return is_shown and is_after_the_test(endpoint.scheduled_for[event])


def _is_due_after_the_test(row, field="next_attempt_at"):
    return row[field] is not None and is_after_the_test(datetime.fromisoformat(row[field]))


def _is_blocked_after_the_test(world, endpoint, row):
    """A delivery behind a backlog shows no time, so use its endpoint's next attempt."""
    return _is_due_after_the_test(row if row["next_attempt_at"] else world.call_endpoint(endpoint, "GET", "/health"))


def _unfinished_replacements(world, endpoint, shown):
    """A delivery at rest can still be replaced. The API cannot show that, so wait for the sequencer and look again."""
    unsent = [event for event, row in shown.items() if row["status"] in ("pending", "dead")]
    if not (endpoint.is_latest_only and unsent):
        return []
    times = [each.deliver_at for each in unsent if each.deliver_at]
    if soon := [each for each in times if each > wall_clock() and not is_after_the_test(each)]:
        return soon
    if work := world.fetch(_SEQUENCER_WORK, endpoint.name):
        return work
    rows = world.deliveries(endpoint)
    fields = ("status", "scheduled_for", "waiting_for_event")
    return [rows[each.id] for each in unsent if any(rows[each.id][name] != shown[each][name] for name in fields)]


def _is_at_rest(world, endpoint, event, shown):
    row, hold = shown[event], world.receiver.hold
    if row["status"] != "pending":
        is_held = hold.is_holding and (hold.endpoint, hold.event) == (endpoint, event)
        return row["status"] != "in_flight" or is_held
    if endpoint.state.current != "active":
        return not endpoint.is_skipping or is_scheduled(endpoint, event, row)
    if row["waiting_for"] in endpoint.long_limits and _is_blocked_after_the_test(world, endpoint, row):
        return True
    is_waiting = is_postponed(endpoint, event, row) or is_scheduled(endpoint, event, row)
    return is_waiting or _is_held_up(world, endpoint, event, shown)


def _is_held_up(world, endpoint, event, shown):
    """Return whether the event that Relay names as having the turn has a right to keep it."""
    awaited = (shown[event].get("waiting_for_event") or {}).get("event_id")
    ahead = next((each for each in shown if each.id == awaited and each is not event), None)
    sequence = endpoint.sequence_of(event)
    if ahead is None or sequence is None or endpoint.sequence_of(ahead) != sequence:
        return False
    row = shown[ahead]
    if row["status"] == "dead":
        return endpoint.on_dead_letter == "block" and row["reason"] in BLOCKING_REASONS and not row["discarded_at"]
    return row["status"] in UNFINISHED and row["waiting_for"] != "order" and _is_at_rest(world, endpoint, ahead, shown)
