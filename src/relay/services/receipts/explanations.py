"""Explain an unacknowledged delivery: its state, its last attempt, and what happens next.

This module decides which cause applies, and `relay.wording.causes` words it. An attempt's result is read from the
attempt's own record. The delivery's `last_error` also holds other causes, so it replaces that record only after the
record expires.
"""

from datetime import datetime
from typing import NamedTuple

from relay.domain.delivery.diagnosis_codes import DiagnosisCode as Code
from relay.domain.delivery.lifecycle import DeadReason, DeliveryState, DeliveryStatus
from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.masking import mask_error
from relay.domain.endpoints.config import EndpointState
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.transformations.runs import RunResult, find_run
from relay.services.receipts.failures import REPLACE_LAST_ERROR, error_code, find_failure, status_cause, stored_error
from relay.services.receipts.views import WAITS_FOR_SCHEDULE, next_attempt_at, waiting_for
from relay.store.receipts.evidence import DeliveryEvidence, Evidence, LastAttempt
from relay.store.receipts.receipts import DeliveryView, ReceiptView
from relay.wording import causes
from relay.wording.causes import Remedy
from relay.wording.durations import format_timestamp, readable_reason

MAX_QUOTED = 200

# `Code` lists the most urgent diagnosis first.
_RANK = {code: rank for rank, code in enumerate(Code)}

_RESULT_LOST = (ErrorClass.LEASE_EXPIRED, ErrorClass.CUT_SHORT)


class Finding(NamedTuple):
    """A delivery's code, and what happens next as a sentence. `aside` is outside text that adds to the cause."""

    code: Code
    next_step: str = ""
    aside: str | None = None


class Explanation(NamedTuple):
    """The parts of the diagnosis of one unacknowledged delivery.

    Attributes:
        verdict: What happened, with `{}` in place of the endpoint.
        cause: Why, as a clause for the operator.
        last_try: The result of the latest try, as a sentence.
        error: That try's error class or a code such as `http_503`, if it was an attempt that failed.
        failure: The cause of that try's failure, unless the delivery has been resent since.
        remedy: The action that sends the event once the cause is repaired.
    """

    code: Code
    verdict: str
    cause: str
    last_try: str
    error: str | None
    failure: str | None
    next_step: str
    remedy: Remedy | None

    @property
    def advice(self) -> str:
        """What the operator can do about the failure."""
        return causes.cause(self.failure).operator if self.failure and self.failure != self.code else ""


class DiagnosisParts(NamedTuple):
    """The diagnosis of a whole event. `headline` and `cause` have no period. `advice` is every further sentence."""

    code: Code
    headline: str
    cause: str = ""
    advice: str = ""

    @property
    def text(self) -> str:
        return join_sentences(f"{self.headline}: {self.cause}." if self.cause else f"{self.headline}.", self.advice)

    def followed_by(self, *sentences: str) -> DiagnosisParts:
        return self._replace(advice=join_sentences(self.advice, *sentences))


def join_sentences(*sentences: str) -> str:
    return " ".join(filter(None, sentences))


def given_up_code(receipt: ReceiptView) -> Code:
    return Code.EXPIRED if receipt.outcome is ReceiptOutcome.EXPIRED else Code.DISCARDED


def explain_wait(delivery: DeliveryView, facts: DeliveryEvidence, deliver_at: datetime | None = None) -> Finding:
    """Explain a pending delivery. `deliver_at` is its event's."""
    return (
        _stopped_endpoint(delivery, facts)
        or _waiting_for_order(delivery, facts, deliver_at)
        or _waiting(delivery, facts)
    )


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
    """Return the explanation's rank. The most urgent has the lowest."""
    # An unknown code is a dead letter's reason or a limit. It ranks with the least urgent known code of its kind.
    fallback = Code.SOURCE_CHANGED if delivery.dead_reason else Code.RATE_LIMIT
    return _RANK.get(explanation.code, _RANK[fallback])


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
    # A discarded dead letter keeps its reason as its cause.
    is_given_up = finding.code in (Code.DISCARDED, Code.EXPIRED)
    row = causes.cause(delivery.dead_reason if is_given_up and delivery.dead_reason else finding.code)
    failure = find_failure(delivery, facts)
    remedy = _choose_remedy(row.remedy, delivery, facts, failure)
    if remedy is Remedy.RECOVER and is_given_up:  # A recovery would skip the delivery.
        remedy = Remedy.RESEND if delivery.endpoint_state is EndpointState.ACTIVE else Remedy.ENABLE
    cause = row.clause + parenthesize(finding.aside)
    return Explanation(finding.code, verdict, cause, last_try, error, failure, finding.next_step, remedy)


def _choose_remedy(
    usual: Remedy | None, delivery: DeliveryView, facts: DeliveryEvidence, failure: str | None
) -> Remedy | None:
    """Return the cause's usual remedy, unless the endpoint's condition or the failure would defeat it."""
    cannot_succeed = causes.is_futile(failure) and not facts.is_endpoint_changed
    if usual is None or delivery.endpoint_removed or cannot_succeed:
        return None
    if delivery.endpoint_state is EndpointState.PAUSED:
        return Remedy.RESUME
    if delivery.endpoint_state is EndpointState.DISABLED:
        return Remedy.RECOVER if facts.is_recoverable else Remedy.ENABLE
    is_on_hold = delivery.status is DeliveryStatus.PENDING and delivery.held_reason == Code.RETRY_AFTER
    is_being_sent = delivery.status is DeliveryStatus.IN_FLIGHT
    return None if usual is Remedy.RESEND and (is_on_hold or is_being_sent) else usual


def _may_have_arrived(delivery: DeliveryView, last: LastAttempt | None) -> bool:
    """Return whether the latest attempt succeeded, or Relay lost its result."""
    if last is None and (error := stored_error(delivery)):
        is_rejected = delivery.dead_reason in (DeadReason.PERMANENT_FAILURE, DeadReason.TRANSFORMATION_FAILED)
        return delivery.attempts > 0 and not is_rejected and error_code(error) in (None, *_RESULT_LOST)
    if last is None or last.number < delivery.attempts:  # The latest attempt, if any, has no recorded result.
        return delivery.attempts > 0
    return _was_received(delivery, last) or last.error_class in _RESULT_LOST


def _was_received(delivery: DeliveryView, last: LastAttempt) -> bool:
    """Return whether the attempt sent a request and succeeded. If a script cancels it, it succeeds without one."""
    run = find_run(delivery.script_runs, generation=last.generation, attempt=last.number)
    return last.succeeded and (run is None or run.result is not RunResult.CANCELED)


def _examine(receipt: ReceiptView, delivery: DeliveryView, facts: DeliveryEvidence) -> Finding:
    if delivery.dead_reason is DeadReason.ERASED:
        return _erased(delivery, facts.last_attempt)
    if delivery.dead_reason is not None:
        return _dead_letter(receipt, delivery, delivery.dead_reason)
    if delivery.status is DeliveryStatus.IN_FLIGHT:
        return _in_flight(delivery, facts)
    return explain_wait(delivery, facts, receipt.deliver_at)


def _erased(delivery: DeliveryView, last: LastAttempt | None) -> Finding:
    if last and _was_received(delivery, last) and last.generation == delivery.generation:
        return Finding(Code.ERASED_AFTER_SENDING)
    return Finding(Code.ERASED, "Relay will make no more attempts.")


def _dead_letter(receipt: ReceiptView, delivery: DeliveryView, reason: DeadReason) -> Finding:
    if delivery.state is DeliveryState.DISCARDED:
        code = given_up_code(receipt)
        is_failed_test = receipt.is_test and code is Code.DISCARDED
        test_step = "Recoveries skip this test. To try again, resend it."
        return Finding(code, test_step if is_failed_test else causes.cause(code).operator)
    if delivery.endpoint_removed:
        remedy = "Its endpoint was removed. Resend the event to any replacement, then discard it."
    elif reason is DeadReason.SOURCE_CHANGED:
        remedy = "If you need the event, resend it to an endpoint without `sign_as_vendor`. Then discard it."
    elif reason is DeadReason.ENDPOINT_DISABLED:
        remedy = "To send all of the endpoint's missing events, recover it. If a user stopped it, resume it first."
    elif delivery.endpoint_state is EndpointState.ACTIVE:
        is_script = reason is DeadReason.TRANSFORMATION_FAILED
        remedy = "Fix the script, then resend it." if is_script else "Resend it to try again."
    else:
        remedy = f"Resume the {delivery.endpoint_state} endpoint, then resend it."
    return Finding(Code(reason), f"The delivery is in the dead-letter queue. {remedy}")


def _in_flight(delivery: DeliveryView, facts: DeliveryEvidence) -> Finding:
    if facts.is_lease_expired and not delivery.awaits_ack:
        return Finding(Code.LEASE_EXPIRED, "" if facts.has_dispatcher else "No dispatcher is running. Start one.")
    if facts.is_spared:
        return Finding(
            Code.AWAITING_ACK,
            "The ack deadline has passed, but the endpoint is still acknowledging earlier deliveries. "
            "Relay sends this one again if those acks stop.",
        )
    return Finding(Code.AWAITING_ACK if delivery.awaits_ack or facts.is_pull else Code.SENDING)


def _stopped_endpoint(delivery: DeliveryView, facts: DeliveryEvidence) -> Finding | None:
    about_to_fail = "The delivery is about to move to the dead-letter queue."
    resume = "Resume the endpoint to continue."
    if facts.awaits_dead_letter:
        resume = "Resume the endpoint, and resend or discard the dead letter that is ahead of this event."
    if delivery.endpoint_removed:
        return Finding(Code.ENDPOINT_REMOVED, about_to_fail)
    if delivery.endpoint_state is EndpointState.PAUSED:
        return Finding(Code.PAUSED, resume)
    if delivery.endpoint_state is EndpointState.DISABLED:
        if not facts.skips:  # The endpoint's `when_disabled` is not `skip`, so its deliveries wait.
            return Finding(Code.HELD_WHILE_DISABLED, resume, facts.state_reason)
        if at := _wait_ends(delivery):
            next_step = f"Resume the endpoint before {at}, or the delivery moves to the dead-letter queue."
            return Finding(Code.HELD_WHILE_DISABLED, next_step, facts.state_reason)
        return Finding(Code.ENDPOINT_DISABLED, about_to_fail, facts.state_reason)
    return None


def _waiting_for_order(delivery: DeliveryView, facts: DeliveryEvidence, deliver_at: datetime | None) -> Finding | None:
    """Explain a delivery that waits because its endpoint receives events in order, or return None."""
    if facts.awaits_recovery and facts.has_dispatcher:
        return Finding(Code.ORDER, "A recovery is queuing the endpoint's missing events.")
    if delivery.awaited is None:
        return None
    if facts.awaits_dead_letter:
        return Finding(Code.BEHIND_DEAD_LETTER, "That event is a dead letter. Resend or discard it.")
    ahead = ""
    if facts.awaited_until:
        ahead = f"That event is scheduled for {format_timestamp(facts.awaited_until.isoformat())}."
    wait_ends = _wait_ends(delivery)
    waits_for_deliver_at = bool(wait_ends) and deliver_at == delivery.scheduled_for
    plan = ""
    if facts.is_replaceable and not waits_for_deliver_at:
        # With `latest_only`, a replacement can end the endpoint's delay early. It never ends a wait for `deliver_at`.
        plan = "The endpoint then gets only the latest event of that key and type."
    elif wait_ends:
        plan = f"This event is not sent before {wait_ends}."
    return Finding(Code.ORDER, join_sentences(ahead, plan))


def _wait_ends(delivery: DeliveryView) -> str:
    """Return when the delivery's planned wait ends, or an empty string if it is not scheduled."""
    at = delivery.scheduled_for
    return format_timestamp(at.isoformat()) if at and delivery.state is DeliveryState.SCHEDULED else ""


def _waiting(delivery: DeliveryView, facts: DeliveryEvidence) -> Finding:
    """Explain a pending delivery to an active endpoint.

    The delivery may wait both for its own due time and for a limit on the endpoint. The later of the two is the cause.
    """
    at = format_timestamp((next_attempt_at(delivery) or delivery.held_until or delivery.due_at).isoformat())
    joins_backlog = f"It joins the endpoint's backlog at {format_timestamp(delivery.due_at.isoformat())}"
    if waiting_for(delivery) == WAITS_FOR_SCHEDULE:
        action = "A pull consumer can receive it from" if facts.is_pull else "It will be sent at"
        step = joins_backlog if delivery.is_behind_backlog else f"{action} {at}"
        exception = ", unless a newer event replaces it" if facts.is_replaceable else ""
        return Finding(Code.SCHEDULED, f"{step}{exception}.")
    limit, until = delivery.held_reason, delivery.held_until
    limit_ends_first = until is None or until <= delivery.due_at
    if not facts.is_due and limit_ends_first:
        step = joins_backlog if delivery.is_behind_backlog else f"The next attempt is due at {at}"
        return Finding(Code.RETRY if _was_tried(delivery, facts) else Code.QUEUED, f"{step}.")
    if limit == Code.BREAKER:
        probe = "A probe is in progress." if facts.breaker == "half_open" else f"The next probe is due at {at}."
        return Finding(Code.BREAKER, probe)
    if limit == Code.SHARED_LIMIT:  # The time is only when the endpoint next asks for a turn.
        return Finding(Code.SHARED_LIMIT)
    if limit and until and delivery.is_behind_backlog:
        resumes = "" if limit == Code.RATE_LIMIT else f"Sending continues at {at}."
        return Finding(Code(limit), join_sentences(resumes, "Other deliveries are ahead of this one."))
    if limit and until:
        return Finding(Code(limit), f"Sending continues at {at}.")
    return _due(limit, facts)


def _was_tried(delivery: DeliveryView, facts: DeliveryEvidence) -> bool:
    last = facts.last_attempt
    is_recorded = last is not None and last.generation == delivery.generation
    return is_recorded or find_failure(delivery, facts) is not None


def _due(limit: str | None, facts: DeliveryEvidence) -> Finding:
    """Examine a delivery that is due, but has not been claimed. `limit` is the one that blocks it, if any."""
    if not (facts.is_pull or facts.has_dispatcher):
        return Finding(Code.NO_DISPATCHER, "Start a dispatcher.")
    if limit:
        code = Code(limit)
        next_step = "Sending continues as other requests finish." if code.is_known else ""
        return Finding(code, next_step)
    if facts.is_pull:
        return Finding(Code.AWAITING_CONSUMER)
    if facts.breaker != "closed":
        return Finding(Code.BREAKER, "Relay is about to probe the endpoint.")
    return Finding(Code.QUEUED)


def _describe_last_try(delivery: DeliveryView, facts: DeliveryEvidence) -> tuple[str, str | None]:
    """Return a sentence about the latest try, and its error code if it was an attempt that failed."""
    last = facts.last_attempt
    if facts.failed_internally and delivery.dead_reason not in REPLACE_LAST_ERROR:
        detail = mask_error(delivery.last_error, last.url if last else None)
        return f"The last try failed inside Relay{parenthesize(detail)}.", None
    is_sending = delivery.status is DeliveryStatus.IN_FLIGHT and not delivery.awaits_ack
    finished_attempts = delivery.attempts - 1 if is_sending else delivery.attempts
    if finished_attempts and last is None and (stored := stored_error(delivery)):
        return f'The last error was "{shorten(readable_reason(stored))}".', error_code(stored)
    recorded_attempts = last.number if last else 0
    if finished_attempts > recorded_attempts:
        return f"Attempt {finished_attempts} has no recorded result.", None
    if last is None:
        return "", None
    attempt = "Attempt" if last.generation == delivery.generation else "Earlier, attempt"
    error = status_cause(last.status_code) if last.status_code else last.error_class
    sentence = f"{attempt} {last.number} {_result(delivery, last)}."
    return sentence, (None if last.succeeded else error)


def _result(delivery: DeliveryView, last: LastAttempt) -> str:
    """Return the rest of a sentence about the attempt, such as "returned 200"."""
    if not last.succeeded:
        error = mask_error(last.reason, last.url) or last.status_code or last.error_class
        return f'failed with "{shorten(str(error))}"' if error else "failed"
    if not _was_received(delivery, last):
        return "was canceled by a transformation, so nothing was sent"
    result = f"returned {last.status_code}" if last.status_code else "was acknowledged"
    if delivery.awaits_ack or delivery.dead_reason is DeadReason.ERASED or last.was_acked:
        return result
    return f"{result}, but {'only after its lease had expired' if last.is_late else 'no acknowledgment followed'}"


def parenthesize(text: str | None) -> str:
    return f" ({shorten(readable_reason(text))})" if text else ""


def shorten(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= MAX_QUOTED else f"{text[: MAX_QUOTED - 3]}..."
