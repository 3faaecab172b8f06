"""Decide why a delivery's latest try failed, as a key of `relay.wording.causes`.

A try is an attempt, or a failure inside Relay that left no attempt on record. Attempts expire before their delivery,
whose `last_error` is then the only evidence.
"""

import re

from relay.domain.delivery.diagnosis_codes import DiagnosisCode as Code
from relay.domain.delivery.lifecycle import CanceledBy, DeadReason, DeliveryState
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.masking import mask_error
from relay.domain.events.receipt import Boundary
from relay.domain.events.status import ShownStatus
from relay.domain.transformations.runs import RunResult, find_run
from relay.services.receipts.models import AttemptShown, DeliveryDetail, DeliveryShown, ReceiptDetail
from relay.store.receipts.evidence import DeliveryEvidence
from relay.store.receipts.receipts import DeliveryView
from relay.wording import causes

# For these dead-letter reasons, `last_error` describes the reason. Any attempt's error follows "; last error: ".
REPLACE_LAST_ERROR = (
    DeadReason.TOO_OLD,
    DeadReason.ENDPOINT_DISABLED,
    DeadReason.ENDPOINT_REMOVED,
    DeadReason.SOURCE_CHANGED,
    DeadReason.UNFILTERABLE,
)

CANCELLATIONS = {
    CanceledBy.USER: Code.CANCELED,
    CanceledBy.NEWER_EVENT: Code.SUPERSEDED,
    CanceledBy.TRANSFORMATION: causes.CANCELED_BY_SCRIPT,
}

_REJECTED = "rejected"
# A stored redirect, such as "302: redirected to URL". Google uses another host to ask for a sign-in.
_APPS_SCRIPT_RESULT = re.compile(r"302: [^:]*https://script\.googleusercontent\.com/")


def status_cause(status: int) -> str:
    """Return the code of a response that failed. A 2xx fails only if a chat platform did not confirm the message."""
    return ErrorClass.UNCONFIRMED if 200 <= status < 300 else f"http_{status}"


def error_code(stored: str | None) -> str | None:
    """Return the code at the start of a stored error, such as `http_503` for "503 Service Unavailable"."""
    code = re.split("[ :]", stored or "", maxsplit=1)[0]
    if code.isdecimal():
        return status_cause(int(code))
    return code if ErrorClass(code).is_known else None


def stored_error(delivery: DeliveryView) -> str:
    """Return the last try's error from the delivery itself."""
    error = mask_error(delivery.last_error) or ""
    return error.partition("; last error: ")[2] if delivery.dead_reason in REPLACE_LAST_ERROR else error


def find_failure(delivery: DeliveryView, facts: DeliveryEvidence) -> str | None:
    """Return why the latest try failed, or None if it did not, or if the delivery has been resent since."""
    failure = _latest_failure(delivery, facts)
    return causes.chat_cause(failure) if failure and facts.is_chat else failure


def _latest_failure(delivery: DeliveryView, facts: DeliveryEvidence) -> str | None:
    last = facts.last_attempt
    if delivery.dead_reason is DeadReason.ERASED:
        return None
    if delivery.dead_reason is DeadReason.TRANSFORMATION_FAILED:
        return delivery.dead_reason
    if delivery.dead_reason and delivery.was_received:
        return causes.MISSING_ACK
    if facts.failed_internally:
        return ErrorClass.LOCAL
    if last is None:
        # A resent delivery keeps its old error.
        is_current = delivery.dead_reason or (delivery.state is DeliveryState.RETRYING and not delivery.redriven_at)
        return _stored_failure(stored_error(delivery)) if is_current else None
    if last.generation != delivery.generation or last.succeeded or last.number < delivery.attempts:
        return None
    run = find_run(delivery.script_runs, generation=last.generation, attempt=last.number)
    if run and run.result is RunResult.FAILED:
        return DeadReason.TRANSFORMATION_FAILED
    if last.status_code is None:
        return last.error_class or _REJECTED
    return causes.APPS_SCRIPT if _APPS_SCRIPT_RESULT.match(last.reason or "") else status_cause(last.status_code)


def _stored_failure(stored: str | None) -> str | None:
    return causes.APPS_SCRIPT if _APPS_SCRIPT_RESULT.match(stored or "") else error_code(stored)


def has_failed(delivery: DeliveryShown | DeliveryDetail) -> bool:
    """Return whether a delivery failed for good, or is waiting after a failed attempt."""
    if delivery.status != "pending":
        return delivery.status == "dead"
    # A resent delivery keeps its old error, which does not count until a new attempt has been made.
    return delivery.last_error is not None and not delivery.awaits_resend


def listed_cause(delivery: DeliveryShown) -> str | None:
    """Return the one cause to show beside a delivery's state in a list, which has no evidence to read."""
    if delivery.canceled_by:
        return CANCELLATIONS[delivery.canceled_by]
    if delivery.state is DeliveryState.DELIVERED:
        return None
    if delivery.shown_status is ShownStatus.CANCELED:  # Canceling its event discarded the dead letter.
        return Code.EVENT_CANCELED
    if delivery.reason in (DeadReason.ERASED, *REPLACE_LAST_ERROR):
        return delivery.reason
    if delivery.boundary is Boundary.B4:  # The endpoint returned a 2xx, but has not acknowledged the event.
        return causes.MISSING_ACK if delivery.reason else Code.AWAITING_ACK
    if delivery.status == "pending" and delivery.endpoint_state in ("paused", "disabled"):
        return Code.PAUSED if delivery.endpoint_state == "paused" else Code.HELD_WHILE_DISABLED
    error = _stored_failure(delivery.last_error) if has_failed(delivery) else None
    limit = None if delivery.waiting_for in (Code.RETRY, Code.SCHEDULED) else delivery.waiting_for
    return error or delivery.reason or limit


def resend_obstacle(receipt: ReceiptDetail, delivery: DeliveryShown | None = None) -> str | None:
    """Return the cause for which nobody can resend an event, or one of its deliveries, or None if there is none."""
    if receipt.canceled_at:
        return Code.EVENT_CANCELED
    if not receipt.can_be_sent:
        return Code.ERASED
    return Code.ENDPOINT_REMOVED if delivery and delivery.endpoint_state == "removed" else None


def failed_attempt_cause(error_class: str | None, status_code: int | None, reason: str | None) -> str:
    """Return why an attempt failed, from its record alone."""
    if error_class:
        return error_class
    if status_code:
        return status_cause(status_code)
    # Either a script failed, or a pull consumer nacked the delivery.
    return DeadReason.TRANSFORMATION_FAILED if (reason or "").startswith("not sent") else _REJECTED


def attempt_cause(attempt: AttemptShown) -> str | None:
    """Return why an attempt without an HTTP status did not deliver its event, or None if it did."""
    result = attempt.transformation.result if attempt.transformation else RunResult.TRANSFORMED
    if result is not RunResult.TRANSFORMED:
        return causes.CANCELED_BY_SCRIPT if result is RunResult.CANCELED else DeadReason.TRANSFORMATION_FAILED
    return attempt.error_class or (None if attempt.outcome_class is OutcomeClass.SUCCESS else _REJECTED)


def error_detail(stored: str | None) -> str:
    """Return a stored error without its code."""
    return (stored or "").partition(": ")[2]
