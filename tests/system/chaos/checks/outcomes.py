"""Checks of the API's view of one endpoint's deliveries. Each takes the endpoint and its rows."""

from dataclasses import replace

from relay.domain.delivery.backoff import DEFAULT, planned_retries
from relay.domain.delivery.vendor_retries import vendor_policy
from tests.system.chaos.model import (
    BLOCKING_REASONS,
    COMPLETED,
    RETRY_BASE_SECONDS,
    RETRY_WINDOW_SECONDS,
    TEST_TYPE,
    UNFINISHED,
)
from tests.system.chaos.responses import PERMANENT, SUCCESS
from tests.system.chaos.timeline import NEVER

INSTALLATION_POLICY = replace(DEFAULT, base_seconds=RETRY_BASE_SECONDS, window_seconds=RETRY_WINDOW_SECONDS)
_CANCELLATIONS = {"transformation": "canceled", "user": "canceled_by_user", "newer_event": "replaced"}


def events_are_routed_once(view):
    endpoint, rows = view
    expected = {event.id for event in endpoint.deliveries}
    if missing := expected - rows.keys():
        yield f"{endpoint} has no deliveries of {missing}"
    if extra := rows.keys() - expected:
        yield f"{endpoint} has deliveries of {extra}, which were not meant for it"


def only_operations_stop_endpoints(view):
    endpoint, rows = view
    for state in {row["endpoint_state"] for row in rows.values()} - {endpoint.state.current}:
        yield f"{endpoint} should be {endpoint.state.current}, but is {state}"


def only_operations_redrive(view):
    endpoint, shown = view
    for event, row in shown.items():
        if row["generation"] != endpoint.latest(event).number:
            yield f"{endpoint.latest(event)} should be the latest generation, but Relay shows {row}"


def exhausted_deliveries_had_their_retries(view):
    """No wait uses up the retry window, whether for a limit, a pause, `Retry-After` or a restart."""
    endpoint, shown = view
    for event, row in shown.items():
        latest = endpoint.latest(event)
        if outcome_of(row) != "exhausted" or "exhausted" in latest.excuses or latest.outcome is not None:
            continue
        policy = replace(INSTALLATION_POLICY, max_attempts=endpoint.max_attempts)
        planned, _ = planned_retries(vendor_policy(policy, {}) if endpoint.has_vendor_retries(event) else policy)
        if latest.attempts < planned:
            yield f"{latest} is exhausted after {latest.attempts} of {planned} attempts: {latest.arrivals}"


def outcomes_are_true(view):
    endpoint, shown = view
    for event, row in shown.items():
        latest, outcome = endpoint.latest(event), outcome_of(row)
        is_failed_test = event.type == TEST_TYPE and row["status"] == "dead"
        is_discarded = outcome == "erased" or is_failed_test or latest.discarded_at != NEVER
        has_same_id = all(each.headers["relay-delivery-id"] == row["id"] for each in endpoint.arrivals_of(event))
        if not _is_true(latest, outcome) or bool(row["discarded_at"]) != is_discarded or not has_same_id:
            yield f"{latest} is shown as {row}, despite {latest!r} and {latest.arrivals}"


def outcome_of(row):
    if row["status"] in UNFINISHED:
        return None
    return _CANCELLATIONS[row["canceled_by"]] if row["canceled"] else row["reason"] or row["status"]


def may_have_died(generation):
    """A dead letter can be replaced before the test sees it."""
    has_failed = any(_has_earned(generation, reason) for reason in BLOCKING_REASONS)
    return generation.is_dead_letter or has_failed or "endpoint_disabled" in generation.excuses


def _is_true(generation, outcome):
    """Return whether the operations and the consumer's responses explain a delivery's state."""
    if "erased" in generation.excuses and outcome not in COMPLETED:
        return outcome == "erased"
    if generation.is_refused:
        return outcome in (None, "refused") and not generation.arrivals
    if generation.outcome is not None:
        return outcome == generation.outcome or (outcome == "replaced" and generation.is_dead_letter)
    if "canceled_by_user" in generation.excuses and outcome != "canceled_by_user":
        return False
    if outcome in generation.excuses or outcome == "replaced":  # `replacements_are_justified` checks the cause.
        is_acknowledged = _is_acknowledged(generation) and not generation.arrivals[-1].may_be_lost
        return not is_acknowledged
    return outcome is None or _has_earned(generation, outcome)


def _is_acknowledged(generation):
    if generation.endpoint.ack == "explicit":
        return generation.acked_at != NEVER
    return generation.last_class == SUCCESS and generation.arrivals[-1].responded_at != NEVER


def _has_earned(generation, outcome):
    endpoint, arrivals = generation.endpoint, generation.arrivals
    if outcome == "delivered":
        return _is_acknowledged(generation)
    if outcome == "permanent_failure":
        return generation.last_class == PERMANENT and not _must_be_retried(endpoint, arrivals[-1])
    if outcome == "exhausted":
        was_accepted = generation.last_class == SUCCESS and not arrivals[-1].may_be_lost
        return generation.attempts >= generation.max_attempts and not was_accepted
    scripts = filter(None, endpoint.script.values(generation.queued_at))
    return any(script.outcome(generation.event) == outcome for script in scripts)


def _must_be_retried(endpoint, rejection):
    """A rejection does not count if the endpoint changed during the request, unless the endpoint is disabled."""
    settings = (endpoint.secrets, endpoint.header, endpoint.script)
    has_changed = any(each.changed_between(rejection.at, rejection.responded_at) for each in settings)
    return has_changed and "disabled" not in endpoint.state.values(rejection.at)
