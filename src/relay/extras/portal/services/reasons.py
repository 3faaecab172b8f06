"""Choose what a customer reads about a delivery or an endpoint, from the causes that the core services have found."""

from typing import Literal, NamedTuple

from relay.domain import ids
from relay.domain.delivery.diagnosis_codes import DiagnosisCode as Code
from relay.domain.delivery.lifecycle import DeadReason
from relay.services.context import Client
from relay.services.endpoints.health import EndpointHealthShown
from relay.services.endpoints.responses import EndpointShown
from relay.services.endpoints.stakes import stays_subscribed
from relay.services.receipts.explanations import Explanation
from relay.services.receipts.failures import CANCELLATIONS, error_detail
from relay.services.receipts.models import DeliveryDetail, DeliveryShown, ReceiptShown
from relay.services.receipts.service import explain_receipt
from relay.transports.registry import CHAT_TRANSPORTS
from relay.web.errors import ErrorCode, ProblemError
from relay.wording.causes import (
    CANCELED_BY_SCRIPT,
    CHAT_GONE,
    DISABLED_BY_RELAY,
    DISABLED_BY_USER,
    PAUSED_WHILE_DISABLED,
    Remedy,
    cause,
    chat_cause,
    endpoint_cause,
    is_futile,
)


class Reason(NamedTuple):
    """The keys of the causes to show, in order. `quote` has the particulars of an error among them.

    `script_owner` says who can change the endpoint's script, if that is one of the causes.
    """

    codes: list[str]
    remedy: Remedy | None
    quote: str = ""
    script_owner: Literal["customer", "organization"] | None = None


def explain_delivery(
    event: ReceiptShown, delivery: DeliveryShown | DeliveryDetail, explanation: Explanation | None
) -> Reason:
    """Return why a delivery is in its state. A finished one has no `explanation`."""
    if event.canceled_at:
        return Reason([Code.EVENT_CANCELED], None)
    if explanation is None:
        code = CANCELLATIONS[delivery.canceled_by] if delivery.canceled_by else Code.DELIVERED
        return Reason([code], None if delivery.endpoint_state == "removed" else cause(code).remedy)
    # The reason of a dead letter still applies after it is discarded.
    dead_reason = None if delivery.reason is DeadReason.ERASED else delivery.reason
    codes = [code for code in (explanation.failure, dead_reason, explanation.code) if code]
    return Reason(list(dict.fromkeys(codes)), explanation.remedy)


def at_endpoint(reason: Reason, endpoint: EndpointShown | None) -> Reason:
    """Adapt a reason to the endpoint as it is now. `endpoint` is None if it was deleted."""
    if endpoint is None:
        return reason
    return _unless_gone(_with_script_owner(reason, endpoint), endpoint)


def _with_script_owner(reason: Reason, endpoint: EndpointShown) -> Reason:
    if {DeadReason.TRANSFORMATION_FAILED, CANCELED_BY_SCRIPT}.isdisjoint(reason.codes):
        return reason
    if endpoint.transformation and endpoint.transformation.code:  # A customer can read only its own code.
        return reason._replace(script_owner="customer")
    has_script = endpoint.transformation is not None or endpoint.transport in CHAT_TRANSPORTS
    return reason._replace(script_owner="organization") if has_script else reason


def _unless_gone(reason: Reason, endpoint: EndpointShown) -> Reason:
    """Replace a reason whose remedy would send to a chat that no longer exists."""
    if endpoint.last_error is None or reason.remedy not in (Remedy.RECOVER, Remedy.ENABLE):
        return reason
    is_gone = endpoint_cause(endpoint.url, endpoint.last_error) == CHAT_GONE
    return Reason([CHAT_GONE], Remedy.ADD) if is_gone else reason


async def explain_endpoint(
    client: Client, endpoint: EndpointShown, health: EndpointHealthShown, *, needs_resume: bool
) -> Reason | None:
    """Return why an endpoint is paused, disabled or failing, or None if it is none of these."""
    if health.state == "paused":
        return Reason([Code.PAUSED], Remedy.RESUME)
    if health.state == "disabled" and needs_resume:
        is_paused = await stays_subscribed(client, ids.parse(ids.ENDPOINT, endpoint.id))
        return Reason([PAUSED_WHILE_DISABLED if is_paused else DISABLED_BY_USER], Remedy.ENABLE)
    failure = await _latest_failure(client, endpoint, health)
    if health.state == "disabled":
        return at_endpoint(Reason([DISABLED_BY_RELAY, *failure.codes], Remedy.RECOVER, failure.quote), endpoint)
    return at_endpoint(failure, endpoint) if health.health == "failing" else None


async def _latest_failure(client: Client, endpoint: EndpointShown, health: EndpointHealthShown) -> Reason:
    """Return the endpoint's last error. Its attempt says more than its code, if that is still on record."""
    code, quote = health.last_error, ""
    if code is None:
        return Reason([], Remedy.RECOVER)
    if endpoint.transport in CHAT_TRANSPORTS:  # The attempt's text has advice for the operator.
        code = chat_cause(code)
    elif latest := max(health.failures, key=lambda failures: failures.last_at, default=None):
        explanation = await _find_explanation(client, latest.receipt_id, latest.delivery_id)
        if explanation and explanation.failure and code in (explanation.error, explanation.failure):
            code, quote = explanation.failure, error_detail(latest.reason)
    cannot_help = is_futile(code) or health.closed_by == Code.RETRY_AFTER
    return Reason([code], None if cannot_help else Remedy.RECOVER, quote)


async def _find_explanation(client: Client, receipt_id: str, delivery_id: str) -> Explanation | None:
    try:
        return (await explain_receipt(client, ids.parse(ids.RECEIPT, receipt_id))).explanations.get(delivery_id)
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.NOT_FOUND:
            raise
        return None  # The event has just expired.
