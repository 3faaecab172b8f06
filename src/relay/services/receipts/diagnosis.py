"""Say whether an event was delivered and, if not, why. The API, the CLI and the console all show this diagnosis.

It is a pure function of recorded facts. It describes the delivery that most needs attention: its state, its last
attempt, and what happens next. An attempt's result comes from the attempt's own record until that expires, because a
delivery's `last_error` also holds other causes. The text has no relative times, so it changes only when the facts do.

The `Evidence` has the further facts that only a diagnosis needs. A try is an attempt, or a failure inside Relay that
left no attempt on record. A skipped endpoint is one that got no delivery, because it was disabled at the time.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from relay.domain import ids
from relay.domain.delivery.diagnosis_codes import DiagnosisCode as Code
from relay.domain.delivery.lifecycle import CanceledBy, DeadReason, DeliveryState, DeliveryStatus
from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.masking import mask_error
from relay.domain.endpoints.config import EndpointState
from relay.domain.endpoints.source_link import OTHER_SOURCE
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.transformations.runs import RunResult, find_run
from relay.services.receipts.models import Diagnosis, SkippedEndpointShown
from relay.services.receipts.views import WAITS_FOR_SCHEDULE, next_attempt_at, waiting_for
from relay.store.history.evidence import DeliveryEvidence, Evidence, LastAttempt, SkippedEndpoint
from relay.store.history.receipts import Cancellation, DeliveryView, ReceiptView
from relay.web import timestamps
from relay.wording import no_customer
from relay.wording.durations import format_duration, format_timestamp, milliseconds_between
from relay.wording.limits import describe_limit
from relay.wording.repairs import SkipRemedy

MAX_QUOTED = 200

# `Code` lists the most urgent diagnosis first.
_RANK = {code: rank for rank, code in enumerate(Code)}

_DEAD_LETTER_CAUSES = {
    DeadReason.PERMANENT_FAILURE: "the endpoint does not accept it",
    DeadReason.EXHAUSTED: "it ran out of retries",
    DeadReason.REFUSED: "Relay is not allowed to send to the endpoint's address",
    DeadReason.TOO_OLD: "it reached the endpoint's maximum age",
    DeadReason.TRANSFORMATION_FAILED: "the endpoint's transformation failed",
    DeadReason.TOO_LARGE: "the payload is too large to send",
    DeadReason.INTERNAL_ERROR: "Relay could not complete an attempt",
    DeadReason.EVENT_MISSING: "the event was missing from the journal",
    DeadReason.ENDPOINT_DISABLED: "the endpoint was disabled",
    DeadReason.ENDPOINT_REMOVED: "the endpoint was removed",
    DeadReason.SOURCE_CHANGED: OTHER_SOURCE,
}

_SKIP_ADVICE = {
    SkipRemedy.RECOVER: "Recover this endpoint to send the events that it missed.",
    SkipRemedy.RESEND: "It is active again. Resend its missed events.",
    SkipRemedy.RESUME_AND_RESEND: "Resume the endpoint, then resend its missed events.",
}

_GIVEN_UP = (ReceiptOutcome.EXPIRED, ReceiptOutcome.CLOSED_INCOMPLETE)

_RESULT_LOST = (ErrorClass.LEASE_EXPIRED, ErrorClass.CUT_SHORT)

# For these reasons, `last_error` describes the reason itself. Any attempt's error follows "; last error: ".
_REPLACE_LAST_ERROR = (
    DeadReason.TOO_OLD,
    DeadReason.ENDPOINT_DISABLED,
    DeadReason.ENDPOINT_REMOVED,
    DeadReason.SOURCE_CHANGED,
)


class _Finding(NamedTuple):
    """A delivery's code, its cause as a clause, and what happens next as a sentence."""

    code: Code
    cause: str
    next_step: str = ""


class Explanation(NamedTuple):
    """The parts of the diagnosis of one unacknowledged delivery.

    Attributes:
        verdict: What happened, with `{}` in place of the endpoint.
        cause: Why, as a clause.
        last_try: The result of the latest try, as a sentence.
        error: That try's error class or a code such as `http_503`, if it was an attempt that failed.
    """

    code: Code
    verdict: str
    cause: str
    last_try: str
    error: str | None
    next_step: str


def diagnose(receipt: ReceiptView, evidence: Evidence) -> Diagnosis:
    skipped = _describe_skipped(receipt, evidence.skipped)
    if evidence.deliveries:
        code, text = _unacknowledged(receipt, evidence)
        return _diagnosis(code, text, skipped)
    if receipt.deliveries:
        return _completed(receipt, skipped)
    return _unrouted(receipt, skipped)


def _diagnosis(code: Code, *sentences: str) -> Diagnosis:
    return Diagnosis(code=code, text=_join(*sentences))


def _join(*sentences: str) -> str:
    return " ".join(filter(None, sentences))


def _completed(receipt: ReceiptView, skipped: str) -> Diagnosis:
    """Diagnose an event whose deliveries were all acknowledged or canceled."""
    sent = [delivery for delivery in receipt.deliveries if delivery.state is DeliveryState.DELIVERED]
    canceled: dict[CanceledBy, list[DeliveryView]] = {cause: [] for cause in reversed(CanceledBy)}
    for delivery in receipt.deliveries:
        if delivery.canceled_by is not None:
            canceled[delivery.canceled_by].append(delivery)
    if skipped:
        code = Code.SKIPPED_WHILE_DISABLED
    elif sent:
        code = Code.DELIVERED
    elif canceled[CanceledBy.NEWER_EVENT]:
        code = Code.SUPERSEDED
    else:
        code = Code.CANCELED
    return _diagnosis(
        code,
        skipped,
        _delivered(receipt, sent) if sent else "",
        *(_canceled(deliveries) for deliveries in canceled.values() if deliveries),
        "The payload was erased." if receipt.erased_at else "",
    )


def _delivered(receipt: ReceiptView, deliveries: Sequence[DeliveryView]) -> str:
    last_ack = max(delivery.acked_at or receipt.received_at for delivery in deliveries)
    elapsed = format_duration(max(milliseconds_between(receipt.received_at, last_ack), 0.0))
    return _join(
        f"Delivered to {_recipients(deliveries)}{' after a resend' if receipt.redriven else ''}.",
        f"The last acknowledgment came {elapsed} after the request.",
    )


def _canceled(deliveries: Sequence[DeliveryView]) -> str:
    """Describe deliveries that were canceled in the same way. An earlier attempt may have reached its endpoint."""
    recipients, attempts = _recipients(deliveries), max(delivery.attempts for delivery in deliveries)
    if (cancellation := deliveries[0].cancellation) is None:
        when = " on the last attempt" if attempts > 1 else ""
        return f"Nothing was sent to {recipients}{when}: a transformation canceled the delivery."
    if attempts:
        last = f"attempt {attempts}" if len(deliveries) == 1 else "the earlier attempts"
        return f"Nothing more was sent to {recipients} after {last}: {_cause_of(cancellation)}."
    return f"Nothing was sent to {recipients}: {_cause_of(cancellation)}."


def _cause_of(cancellation: Cancellation) -> str:
    if cancellation.replaced_by is None:
        return "a user canceled the delivery"
    newer = ids.write(ids.RECEIPT, cancellation.replaced_by)
    if cancellation.newer_event_id is None:
        return f"a newer event ({newer}) replaced it, and is no longer stored"
    return f"the newer event {_shorten(cancellation.newer_event_id)} ({newer}) replaced it"


def _recipients(deliveries: Sequence[DeliveryView]) -> str:
    return deliveries[0].consumer if len(deliveries) == 1 else f"{len(deliveries)} endpoints"


def _unrouted(receipt: ReceiptView, skipped: str) -> Diagnosis:
    """Diagnose an event that has no deliveries."""
    unsubscribed = f"Not sent: no enabled endpoint subscribed to {receipt.type} when the event arrived."
    advice = ""
    if receipt.names_no_customer:
        unsubscribed = (
            f"Not sent: the event named no customer, and the organization had no enabled endpoint for {receipt.type}."
        )
        advice = no_customer.ADVICE
    if receipt.erased_at:
        return _diagnosis(Code.ERASED, "The event was not sent to any endpoint, and its payload was erased.")
    if receipt.outcome in _GIVEN_UP:
        return _diagnosis(*_given_up(receipt, skipped or unsubscribed))
    if skipped:
        return _diagnosis(Code.SKIPPED_WHILE_DISABLED, skipped)
    if receipt.is_test:
        return _diagnosis(
            Code.NO_SUBSCRIBERS, "Not sent: a test goes only to its source's endpoints, and none matched."
        )
    if receipt.outcome is None:
        return _diagnosis(Code.NO_ROUTE, unsubscribed, advice or "Once an endpoint subscribes, resend the event.")
    return _diagnosis(
        Code.NO_SUBSCRIBERS,
        "Not sent: no endpoint matched the event.",
        no_customer.CAUSE if receipt.names_no_customer else "",
        advice,
    )


def _given_up(receipt: ReceiptView, cause: str) -> _Finding:
    if receipt.outcome is ReceiptOutcome.EXPIRED:
        return _Finding(Code.EXPIRED, cause, "The event expired from the dead-letter queue.")
    return _Finding(Code.DISCARDED, cause, "The dead letter was discarded.")


def _describe_skipped(receipt: ReceiptView, skipped: Sequence[SkippedEndpoint]) -> str:
    if not skipped:
        return ""
    first, *others = skipped
    return _join(
        f"Not sent to {first.name}: the endpoint was disabled at the time{_aside(first.reason)}.",
        _advice_for_skip(receipt, first),
        f"The event skipped {len(skipped)} disabled endpoints in all." if others else "",
    )


def _advice_for_skip(receipt: ReceiptView, endpoint: SkippedEndpoint) -> str:
    if remedy := _remedy_for_skip(receipt, endpoint):
        return _SKIP_ADVICE[remedy]
    return "It has since been removed." if endpoint.state == "removed" else "It no longer subscribes to this event."


def _remedy_for_skip(receipt: ReceiptView, endpoint: SkippedEndpoint) -> SkipRemedy | None:
    """Return how to send the event to an endpoint that skipped it, or None if it cannot be sent.

    A recovery is preferred. Between a resume and a resend, new events would overtake the missed ones.
    """
    if endpoint.state == "removed" or not endpoint.is_subscribed:
        return None
    if endpoint.is_recoverable and (receipt.deliveries or receipt.outcome not in _GIVEN_UP):
        return SkipRemedy.RECOVER
    return SkipRemedy.RESEND if endpoint.state == EndpointState.ACTIVE else SkipRemedy.RESUME_AND_RESEND


def show_skipped(receipt: ReceiptView, evidence: Evidence) -> SkippedEndpointShown | None:
    """Return the skipped endpoint that the diagnosis names, if the event can still be sent to it."""
    if not evidence.skipped:
        return None
    endpoint = evidence.skipped[0]
    remedy = _remedy_for_skip(receipt, endpoint)
    if remedy is None:
        return None
    endpoint_id = ids.write(ids.ENDPOINT, endpoint.endpoint_id)
    # A gateway's clock gives the event its time, and the database's gives the period its start.
    since = timestamps.write(min(receipt.received_at, endpoint.disabled_at or receipt.received_at))
    return SkippedEndpointShown(endpoint_id=endpoint_id, name=endpoint.name, remedy=remedy, since=since)


def explain_deliveries(receipt: ReceiptView, evidence: Evidence) -> list[tuple[DeliveryView, Explanation]]:
    """Explain each unacknowledged delivery. The one that most needs attention comes first."""
    facts = evidence.deliveries
    explained = [
        (delivery, _explain(receipt, delivery, facts[delivery.id]))
        for delivery in receipt.deliveries
        if delivery.id in facts
    ]
    return sorted(explained, key=lambda pair: _rank(*pair))


def _rank(delivery: DeliveryView, explanation: Explanation) -> int:
    """Rank a code by urgency. An unknown code is a dead letter's reason or a limit, and ranks with the last of them."""
    return _RANK.get(explanation.code, _RANK[Code.SOURCE_CHANGED if delivery.dead_reason else Code.RATE_LIMIT])


def _unacknowledged(receipt: ReceiptView, evidence: Evidence) -> tuple[Code, str]:
    explained, total = explain_deliveries(receipt, evidence), len(receipt.deliveries)
    delivery, worst = explained[0]
    acked = sum(1 for other in receipt.deliveries if other.state is DeliveryState.DELIVERED)
    return worst.code, _join(
        f"{worst.verdict.format(delivery.consumer)}: {worst.cause}.",
        worst.last_try,
        worst.next_step,
        f"Acknowledged deliveries: {acked} of {total}." if total > 1 else "",
    )


def _explain(receipt: ReceiptView, delivery: DeliveryView, facts: DeliveryEvidence) -> Explanation:
    finding = _examine(receipt, delivery, facts)
    if finding.code is Code.ERASED_AFTER_SENDING:
        verdict = "Received by {}"
    elif any(earlier.acked_at for earlier in receipt.past if earlier.delivery_id == delivery.id):
        verdict = "Delivered to {} earlier, but the resend is not complete"
    elif finding.code is Code.SCHEDULED:
        verdict = "Not sent to {} yet"
    elif delivery.status is DeliveryStatus.IN_FLIGHT or _may_have_arrived(delivery, facts.last_attempt):
        verdict = "Not confirmed by {}"
    else:
        verdict = "Not delivered to {}"
    last_try, error = _describe_last_try(delivery, facts)
    return Explanation(finding.code, verdict, finding.cause, last_try, error, finding.next_step)


def _may_have_arrived(delivery: DeliveryView, last: LastAttempt | None) -> bool:
    """Return whether the latest attempt succeeded, or Relay lost its result."""
    if last is None and (error := _stored_error(delivery)):
        is_rejected = delivery.dead_reason in (DeadReason.PERMANENT_FAILURE, DeadReason.TRANSFORMATION_FAILED)
        return delivery.attempts > 0 and not is_rejected and _error_code(error) in (None, *_RESULT_LOST)
    if last is None or last.number < delivery.attempts:
        return delivery.attempts > 0
    return _was_received(delivery, last) or last.error_class in _RESULT_LOST


def _was_received(delivery: DeliveryView, last: LastAttempt) -> bool:
    """Return whether an attempt succeeded with a request. One that its script canceled succeeds without any."""
    run = find_run(delivery.script_runs, generation=last.generation, attempt=last.number)
    return last.succeeded and (run is None or run.result is not RunResult.CANCELED)


def _examine(receipt: ReceiptView, delivery: DeliveryView, facts: DeliveryEvidence) -> _Finding:
    if delivery.dead_reason is DeadReason.ERASED:
        return _erased(delivery, facts.last_attempt)
    if delivery.dead_reason is not None:
        return _dead_letter(receipt, delivery, delivery.dead_reason)
    if delivery.status is DeliveryStatus.IN_FLIGHT:
        return _in_flight(delivery, facts)
    return _stopped_endpoint(delivery, facts) or _out_of_turn(receipt, delivery, facts) or _waiting(delivery, facts)


def _erased(delivery: DeliveryView, last: LastAttempt | None) -> _Finding:
    if last and _was_received(delivery, last) and last.generation == delivery.generation:
        return _Finding(Code.ERASED_AFTER_SENDING, "the payload was erased after the request went out")
    return _Finding(Code.ERASED, "the payload was erased", "Relay will make no more attempts.")


def _dead_letter(receipt: ReceiptView, delivery: DeliveryView, reason: DeadReason) -> _Finding:
    cause = _DEAD_LETTER_CAUSES.get(reason, f"it failed with the reason {reason}")
    if delivery.state is DeliveryState.DISCARDED:
        if receipt.is_test and receipt.outcome is not ReceiptOutcome.EXPIRED:
            cause = "the test failed" if reason is DeadReason.EXHAUSTED else cause
            return _Finding(Code.DISCARDED, cause, "Recoveries skip this test. To try again, resend it.")
        return _given_up(receipt, cause)
    if delivery.endpoint_removed:
        remedy = "Its endpoint was removed. Resend the missing events to any replacement, then discard it."
    elif reason is DeadReason.SOURCE_CHANGED:
        remedy = "If you need the event, resend it to an endpoint without `sign_as_vendor`. Then discard it."
    elif delivery.endpoint_state is EndpointState.ACTIVE:
        is_script = reason is DeadReason.TRANSFORMATION_FAILED
        remedy = "Fix the script, then resend it." if is_script else "Resend it to try again."
    else:
        remedy = f"Resume the {delivery.endpoint_state} endpoint, then resend it."
    return _Finding(Code(reason), cause, f"The delivery is in the dead-letter queue. {remedy}")


def _in_flight(delivery: DeliveryView, facts: DeliveryEvidence) -> _Finding:
    attempt = f"attempt {delivery.attempts}"
    if delivery.awaits_ack:
        return _Finding(Code.AWAITING_ACK, "Relay is waiting for the endpoint's explicit acknowledgment")
    if facts.is_lease_expired:
        holder = "consumer" if facts.is_pull else "dispatcher"
        return _Finding(
            Code.LEASE_EXPIRED,
            f"the lease on {attempt} expired without a result, so the {holder} may have crashed",
            "" if facts.has_dispatcher else "No dispatcher is running. Start one.",
        )
    if facts.is_pull:
        return _Finding(Code.AWAITING_ACK, f"a consumer holds the lease on {attempt}")
    return _Finding(Code.SENDING, f"{attempt} is in progress")


def _stopped_endpoint(delivery: DeliveryView, facts: DeliveryEvidence) -> _Finding | None:
    dying = "The delivery is about to move to the dead-letter queue."
    resume = "Resume the endpoint to continue."
    if facts.awaits_dead_letter:
        resume = "Resume the endpoint, and resend or discard the dead letter that is ahead of this event."
    if delivery.endpoint_removed:
        return _Finding(Code.ENDPOINT_REMOVED, "the endpoint was removed", dying)
    if delivery.endpoint_state is EndpointState.PAUSED:
        return _Finding(Code.PAUSED, "the endpoint is paused", resume)
    if delivery.endpoint_state is EndpointState.DISABLED:
        code, next_step = (Code.ENDPOINT_DISABLED, dying) if facts.skips else (Code.HELD_WHILE_DISABLED, resume)
        if facts.skips and (at := _wait_ends(delivery)):
            code = Code.HELD_WHILE_DISABLED
            next_step = f"Resume the endpoint before {at}, or the delivery moves to the dead-letter queue."
        return _Finding(code, f"the endpoint is disabled{_aside(facts.state_reason)}", next_step)
    return None


def _out_of_turn(receipt: ReceiptView, delivery: DeliveryView, facts: DeliveryEvidence) -> _Finding | None:
    """Explain a delivery that waits because its endpoint receives events in order, or return None."""
    if facts.awaits_recovery and facts.has_dispatcher:
        return _Finding(Code.ORDER, "the endpoint receives events in order, and a recovery is queuing its missed ones")
    if delivery.awaited is None:
        return None
    event = f"event {_shorten(delivery.awaited.event_id)} ({ids.write(ids.RECEIPT, delivery.awaited.receipt_id)})"
    cause = f"the endpoint receives events in order, and {event} is ahead"
    if facts.awaits_dead_letter:
        return _Finding(Code.BEHIND_DEAD_LETTER, cause, "That event is a dead letter. Resend or discard it.")
    ahead = ""
    if facts.awaited_until:
        ahead = f"That event is scheduled for {format_timestamp(facts.awaited_until.isoformat())}."
    wait_ends = _wait_ends(delivery)
    waits_for_deliver_at = bool(wait_ends) and receipt.deliver_at == delivery.scheduled_for
    plan = ""
    if facts.is_replaceable and not waits_for_deliver_at:
        # Replacing an earlier event ends the endpoint's delay early, but never the event's own time.
        plan = "The endpoint then gets only the latest event of that key and type."
    elif wait_ends:
        plan = f"This event is not sent before {wait_ends}."
    return _Finding(Code.ORDER, cause, _join(ahead, plan))


def _wait_ends(delivery: DeliveryView) -> str:
    """Return when the delivery's planned wait ends, or an empty string if it is not scheduled."""
    at = delivery.scheduled_for
    return format_timestamp(at.isoformat()) if at and delivery.state is DeliveryState.SCHEDULED else ""


def _waiting(delivery: DeliveryView, facts: DeliveryEvidence) -> _Finding:
    """Examine a pending delivery to an active endpoint. Of its own delay and a limit, the longer one is the cause."""
    at = format_timestamp((next_attempt_at(delivery) or delivery.held_until or delivery.due_at).isoformat())
    joins_backlog = f"It joins the endpoint's backlog at {format_timestamp(delivery.due_at.isoformat())}"
    if waiting_for(delivery) == WAITS_FOR_SCHEDULE:
        action = "A pull consumer can receive it from" if facts.is_pull else "It will be sent at"
        step = joins_backlog if delivery.is_behind_backlog else f"{action} {at}"
        exception = ", unless a newer event replaces it" if facts.is_replaceable else ""
        return _Finding(Code.SCHEDULED, "it is scheduled for later", f"{step}{exception}.")
    limit, until = delivery.held_reason, delivery.held_until
    if not facts.is_due and (until is None or until <= delivery.due_at):
        if _was_tried(delivery, facts):
            code, cause = Code.RETRY, "a retry is scheduled"
        else:
            code, cause = Code.QUEUED, "it is queued"
        step = joins_backlog if delivery.is_behind_backlog else f"The next attempt is due at {at}"
        return _Finding(code, cause, f"{step}.")
    if limit == Code.BREAKER:
        probe = "A probe is in progress." if facts.breaker == "half_open" else f"The next probe is due at {at}."
        return _Finding(Code.BREAKER, describe_limit(Code.BREAKER), probe)
    if limit and until and delivery.is_behind_backlog:
        resumes = "" if limit == Code.RATE_LIMIT else f"Sending continues at {at}."
        return _Finding(Code(limit), describe_limit(limit), _join(resumes, "Other deliveries are ahead of this one."))
    if limit and until:
        return _Finding(Code(limit), describe_limit(limit), f"Sending continues at {at}.")
    return _due(limit, facts)


def _was_tried(delivery: DeliveryView, facts: DeliveryEvidence) -> bool:
    last = facts.last_attempt
    return facts.failed_internally or (last is not None and last.generation == delivery.generation)


def _due(limit: str | None, facts: DeliveryEvidence) -> _Finding:
    """Examine a delivery that is due, but has not been claimed. `limit` is the one that blocks it, if any."""
    if not (facts.is_pull or facts.has_dispatcher):
        return _Finding(Code.NO_DISPATCHER, "it is queued, but no dispatcher is running", "Start a dispatcher.")
    if limit:
        code = Code(limit)
        next_step = "Sending continues as other requests finish." if code.is_known else ""
        return _Finding(code, describe_limit(limit), next_step)
    if facts.is_pull:
        return _Finding(Code.AWAITING_CONSUMER, "it is waiting for a pull consumer to receive it")
    if facts.breaker != "closed":
        return _Finding(Code.BREAKER, describe_limit(Code.BREAKER), "Relay is about to probe the endpoint.")
    return _Finding(Code.QUEUED, "it is queued")


def _describe_last_try(delivery: DeliveryView, facts: DeliveryEvidence) -> tuple[str, str | None]:
    """Return a sentence about the latest try, and its error code if it was an attempt that failed."""
    last = facts.last_attempt
    if facts.failed_internally and delivery.dead_reason not in _REPLACE_LAST_ERROR:
        detail = mask_error(delivery.last_error, last.url if last else None)
        return f"The last try failed inside Relay{_aside(detail)}.", None
    is_sending = delivery.status is DeliveryStatus.IN_FLIGHT and not delivery.awaits_ack
    ended = delivery.attempts - 1 if is_sending else delivery.attempts  # The number of finished attempts.
    if ended and last is None and (stored := _stored_error(delivery)):
        return f'The last error was "{_shorten(stored)}".', _error_code(stored)
    if ended > (last.number if last else 0):
        return f"Attempt {ended} has no recorded result.", None
    if last is None:
        return "", None
    attempt = "Attempt" if last.generation == delivery.generation else "Earlier, attempt"
    error = f"http_{last.status_code}" if last.status_code else last.error_class
    return f"{attempt} {last.number} {_result(delivery, last)}.", None if last.succeeded else error


def _stored_error(delivery: DeliveryView) -> str:
    """Return the last try's error from the delivery itself, which outlives the records of its attempts."""
    error = mask_error(delivery.last_error) or ""
    return error.partition("; last error: ")[2] if delivery.dead_reason in _REPLACE_LAST_ERROR else error


def _error_code(stored: str) -> str | None:
    """Return the code at the start of a stored error, such as `http_503` for "503 Service Unavailable"."""
    code = stored.partition(" ")[0].removesuffix(":")
    if code.isdecimal():
        return f"http_{code}"
    return code if ErrorClass(code).is_known else None


def _result(delivery: DeliveryView, last: LastAttempt) -> str:
    if not last.succeeded:
        error = mask_error(last.reason, last.url) or last.status_code or last.error_class
        return f'failed with "{_shorten(str(error))}"' if error else "failed"
    if not _was_received(delivery, last):
        return "was canceled by a transformation, so nothing was sent"
    result = f"returned {last.status_code}" if last.status_code else "was acknowledged"
    if delivery.awaits_ack or delivery.dead_reason is DeadReason.ERASED or last.was_acked:
        return result
    return f"{result}, but {'only after its lease had expired' if last.is_late else 'no acknowledgment followed'}"


def _aside(text: str | None) -> str:
    return f" ({_shorten(text)})" if text else ""


def _shorten(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= MAX_QUOTED else f"{text[: MAX_QUOTED - 3]}..."
