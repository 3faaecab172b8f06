"""Classifying the result of a send and deciding what happens to the delivery."""

from datetime import UTC, datetime

import pytest

from relay.domain.delivery.backoff import DEFAULT, PATIENT, RetryPolicy
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import (
    Acked,
    Decision,
    EndpointFeedback,
    HandBack,
    HandBackReason,
    MoveToDeadLetters,
    OutcomeClass,
    OutcomeReason,
    Received,
    Retry,
    StatusRules,
    after_config_change,
    classify,
    classify_result,
    decide,
)
from relay.domain.delivery.request import ErrorClass, PhaseTimings, PlatformStatus, SendResult
from relay.domain.delivery.results import SERVICE_ERRORS
from relay.domain.endpoints.config import AckMode, RetryOn

NOW = datetime(2026, 11, 30, 8, 49, 37, tzinfo=UTC)
TRANSPORT_FAILURES = {
    ErrorClass.DNS_FAILED: OutcomeReason.UNREACHABLE,
    ErrorClass.DNS_TIMEOUT: OutcomeReason.TIMED_OUT,
    ErrorClass.CONNECT_REFUSED: OutcomeReason.UNREACHABLE,
    ErrorClass.CONNECT_FAILED: OutcomeReason.UNREACHABLE,
    ErrorClass.OAUTH2_FAILED: OutcomeReason.UNREACHABLE,
    ErrorClass.CONNECT_TIMEOUT: OutcomeReason.TIMED_OUT,
    ErrorClass.TLS_FAILED: OutcomeReason.TLS,
    ErrorClass.TLS_CERTIFICATE: OutcomeReason.TLS,
    ErrorClass.RESET: OutcomeReason.BROKEN_OFF,
    ErrorClass.PROTOCOL: OutcomeReason.BROKEN_OFF,
    ErrorClass.SILENCE_TIMEOUT: OutcomeReason.TIMED_OUT,
    ErrorClass.TOTAL_TIMEOUT: OutcomeReason.TIMED_OUT,
}
INTERRUPTIONS = {ErrorClass.CUT_SHORT, ErrorClass.LEASE_EXPIRED}
EGRESS_REJECTIONS = {ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS}


def decide_for(
    status: int | None = None,
    error: ErrorClass | None = None,
    *,
    retry_after: str | None = None,
    ack: AckMode = AckMode.RESPONSE,
    retry: RetryPolicy = DEFAULT,
    attempt: int = 1,
    phases: PhaseTimings | None = None,
) -> Decision:
    headers = (("content-type", "text/plain"),) + ((("retry-after", retry_after),) if retry_after is not None else ())
    result = SendResult(status, error, headers, phases=phases or PhaseTimings())
    return decide(result, ack=ack, retry=retry, generation_attempt=attempt, draw=0.5, now=NOW)


def expected_class(status: int) -> OutcomeClass:
    if status in range(200, 300):
        return OutcomeClass.SUCCESS
    if status in {408, 425, 429} or status not in range(300, 500):
        return OutcomeClass.RETRYABLE
    return OutcomeClass.PERMANENT


def test_every_status_has_expected_class() -> None:
    statuses = (-1, 0, *range(100, 1000), 65_536)

    assert {s: classify(SendResult(s)) for s in statuses} == {s: expected_class(s) for s in statuses}


def test_every_status_has_expected_reason() -> None:
    reasons: dict[OutcomeReason, list[int]] = {}
    for status in (0, *range(100, 1000)):
        reasons.setdefault(classify_result(SendResult(status)).reason, []).append(status)

    rejected = set(range(400, 500)) - {408, 410, 425, 429}
    assert reasons == {
        OutcomeReason.ODD_STATUS: [0, *range(100, 200), *range(600, 1000)],
        OutcomeReason.ACCEPTED: [*range(200, 300)],
        OutcomeReason.REDIRECTED: [*range(300, 400)],
        OutcomeReason.REJECTED: sorted(rejected),
        OutcomeReason.NOT_READY: [408, 425],
        OutcomeReason.GONE: [410],
        OutcomeReason.THROTTLED: [429],
        OutcomeReason.SERVER_ERROR: [*range(500, 600)],
    }


@pytest.mark.parametrize("error", [ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS])
def test_blocked_handler_is_retried_without_counting_toward_its_breaker(error: ErrorClass) -> None:
    result, rules = SendResult(error_class=error), StatusRules(retries_blocked=True)
    decision = decide(
        result,
        ack=AckMode.RESPONSE,
        retry=DEFAULT,
        generation_attempt=1,
        draw=0.5,
        now=NOW,
        rules=rules,
    )
    assert isinstance(decision.verdict, Retry)
    assert decision.endpoint_feedback is None


def test_only_5xx_counts_as_no_response() -> None:
    unresponsive = {
        status for status in (0, *range(100, 1000)) if classify_result(SendResult(status)).responded is not True
    }

    assert unresponsive == set(range(500, 600))


def test_every_error_class_has_reason() -> None:
    assert {error: decide_for(error=error).reason for error in TRANSPORT_FAILURES} == TRANSPORT_FAILURES
    assert set(TRANSPORT_FAILURES) | EGRESS_REJECTIONS | INTERRUPTIONS | SERVICE_ERRORS | {ErrorClass.LOCAL} == set(
        ErrorClass
    )


def test_transport_failures_are_retried_and_count_toward_breaker() -> None:
    decisions = [decide_for(error=error) for error in TRANSPORT_FAILURES]

    assert {j.outcome_class for j in decisions} == {OutcomeClass.RETRYABLE}
    assert {j.endpoint_feedback for j in decisions} == {EndpointFeedback(responded=False)}
    assert all(isinstance(j.verdict, Retry) and j.verdict.delay_seconds == 2 for j in decisions)


def test_result_without_status_or_error_raises() -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - the message contains no data to match
        classify(SendResult())


@pytest.mark.parametrize("status", [200, 400, 403, 429, 500])
def test_platform_status_overrides_http_status(status: int) -> None:
    reasons = {
        platform_status: str(classify_result(SendResult(status, platform_status=platform_status)).reason)
        for platform_status in PlatformStatus
    }
    assert reasons == {
        PlatformStatus.CONFIRMED: "accepted",
        PlatformStatus.GONE: "gone",
        PlatformStatus.THROTTLED: "throttled",
        PlatformStatus.THROTTLED_GLOBALLY: "throttled",
        PlatformStatus.UNPROVEN: "odd_status",
    }


def test_global_throttling_asks_for_a_global_hold():
    result = SendResult(429, headers=(("retry-after", "9"),), platform_status=PlatformStatus.THROTTLED_GLOBALLY)
    decision = decide(result, ack=AckMode.RESPONSE, retry=DEFAULT, generation_attempt=1, draw=0.5, now=NOW)
    assert decision.endpoint_feedback == EndpointFeedback(responded=True, hold_seconds=9, is_global_hold=True)


@pytest.mark.parametrize(
    ("error", "feedback"), [(ErrorClass.RESET, None), (ErrorClass.THROTTLED, EndpointFeedback(True, 2.0))]
)
def test_failure_that_spares_the_endpoint_skips_the_breaker_but_not_a_hold(error, feedback):
    result = SendResult(error_class=error, spares_endpoint=True)
    decision = decide(result, ack=AckMode.RESPONSE, retry=DEFAULT, generation_attempt=1, draw=0.5, now=NOW)
    assert (decision.verdict, decision.endpoint_feedback) == (decide_for(error=error).verdict, feedback)


def test_2xx_acks_in_response_mode() -> None:
    assert decide_for(204) == Decision(
        OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Acked(), EndpointFeedback(responded=True)
    )


def test_2xx_only_marks_received_in_explicit_mode() -> None:
    assert decide_for(200, ack=AckMode.EXPLICIT).verdict == Received()


@pytest.mark.parametrize("error", [ErrorClass.RESET, ErrorClass.TOTAL_TIMEOUT, ErrorClass.LOCAL])
def test_status_applies_even_if_reading_body_fails(error: ErrorClass) -> None:
    assert decide_for(200, error).verdict == Acked()
    assert decide_for(503, error).reason is OutcomeReason.SERVER_ERROR
    assert decide_for(400, error).verdict == MoveToDeadLetters(DeadReason.PERMANENT_FAILURE, OutcomeReason.REJECTED)


def test_410_dead_letters_and_disables_endpoint() -> None:
    decision = decide_for(410)

    assert decision.verdict == MoveToDeadLetters(DeadReason.PERMANENT_FAILURE, OutcomeReason.GONE)
    assert decision.endpoint_feedback == EndpointFeedback(responded=True, disable=True)


@pytest.mark.parametrize("status", [301, 307, 400, 401, 404, 451])
def test_other_permanent_failures_do_not_disable_endpoint(status: int) -> None:
    decision = decide_for(status)

    assert isinstance(decision.verdict, MoveToDeadLetters)
    assert decision.verdict.dead_reason is DeadReason.PERMANENT_FAILURE
    assert decision.endpoint_feedback == EndpointFeedback(responded=True)


@pytest.mark.parametrize("error", sorted(EGRESS_REJECTIONS))
def test_egress_rejection_has_own_dead_reason_and_no_feedback(error: ErrorClass) -> None:
    assert decide_for(error=error) == Decision(
        OutcomeClass.PERMANENT,
        OutcomeReason.REFUSED,
        MoveToDeadLetters(DeadReason.REFUSED, OutcomeReason.REFUSED),
        None,
    )


def test_local_error_does_not_use_an_attempt() -> None:
    decision = decide_for(error=ErrorClass.LOCAL, attempt=12)

    assert decision.verdict == HandBack(HandBackReason.LOCAL)
    assert (decision.outcome_class, decision.endpoint_feedback) == (OutcomeClass.DEFERRED, None)


@pytest.mark.parametrize("error", sorted(INTERRUPTIONS))
@pytest.mark.parametrize("attempt", [1, 5, 12])
def test_interrupted_attempt_is_retried_soon(error: ErrorClass, attempt: int) -> None:
    decision = decide_for(error=error, attempt=attempt)

    assert decision.outcome_class is OutcomeClass.RETRYABLE
    assert decision.verdict == Retry(1.0, OutcomeReason.CUT_SHORT)


def test_interrupted_attempt_gives_no_feedback() -> None:
    assert decide_for(error=ErrorClass.CUT_SHORT).endpoint_feedback is None


@pytest.mark.parametrize("status", [408, 429, 500, 503])
def test_retry_after_delays_next_attempt(status: int) -> None:
    assert decide_for(status, retry_after="120").verdict == Retry(120 * 1.1, decide_for(status).reason)
    assert (
        decide_for(status, retry_after="Mon, 30 Nov 2026 08:51:37 GMT").verdict
        == decide_for(status, retry_after="120").verdict
    )


@pytest.mark.parametrize("text", ["-5", "-1", "1.5", "soon", "", "0", "1", "Sun, 06 Nov 1994 08:49:37 GMT"])
def test_invalid_or_short_retry_after_keeps_normal_delay(text: str) -> None:
    assert decide_for(429, retry_after=text, attempt=3).verdict == Retry(8, OutcomeReason.THROTTLED)


def test_retry_after_is_capped_at_one_hour() -> None:
    assert decide_for(503, retry_after="86400").verdict == Retry(3600 * 1.1, OutcomeReason.SERVER_ERROR)


def test_longest_retry_after_applies() -> None:
    result = SendResult(503, headers=(("retry-after", "60"), ("retry-after", "600")))
    decision = decide(result, ack=AckMode.RESPONSE, retry=DEFAULT, generation_attempt=1, draw=0, now=NOW)

    assert decision.verdict == Retry(600, OutcomeReason.SERVER_ERROR)


def test_429_holds_endpoint_for_retry_after() -> None:
    assert decide_for(429, retry_after="35").endpoint_feedback == EndpointFeedback(responded=True, hold_seconds=35)
    assert decide_for(429, retry_after="86400").endpoint_feedback == EndpointFeedback(responded=True, hold_seconds=3600)


@pytest.mark.parametrize("text", [None, "0", "-5"])
def test_429_without_retry_after_holds_for_base_delay(text: str | None) -> None:
    assert decide_for(429, retry_after=text, attempt=9).endpoint_feedback == EndpointFeedback(
        responded=True, hold_seconds=2
    )


def test_default_hold_is_capped() -> None:
    slow = RetryPolicy(5, base_seconds=7200, max_seconds=7200, window_seconds=1e6, jitter=0)

    assert decide_for(429, retry=slow).endpoint_feedback == EndpointFeedback(responded=True, hold_seconds=60)


def test_only_429_holds_endpoint() -> None:
    assert decide_for(503, retry_after="120").endpoint_feedback == EndpointFeedback(responded=False)


def test_429_on_last_attempt_still_holds_endpoint() -> None:
    decision = decide_for(429, retry_after="35", attempt=12)

    assert decision.verdict == MoveToDeadLetters(DeadReason.EXHAUSTED, OutcomeReason.THROTTLED)
    assert decision.endpoint_feedback == EndpointFeedback(responded=True, hold_seconds=35)


def test_last_attempt_exhausts_generation() -> None:
    assert decide_for(500, attempt=11).verdict == Retry(300, OutcomeReason.SERVER_ERROR)
    assert decide_for(500, attempt=12).verdict == MoveToDeadLetters(DeadReason.EXHAUSTED, OutcomeReason.SERVER_ERROR)
    assert decide_for(500, attempt=10, retry=PATIENT).verdict == MoveToDeadLetters(
        DeadReason.EXHAUSTED, OutcomeReason.SERVER_ERROR
    )


def test_wait_and_send_time_use_none_of_the_window() -> None:
    late = PhaseTimings(wait_ms=2_000_000, total_ms=2_000_000)

    assert decide_for(500, attempt=11, phases=late).verdict == Retry(300, OutcomeReason.SERVER_ERROR)


@pytest.mark.parametrize("status", [401, 404, 410])
def test_permanent_failure_under_old_configuration_is_retried(status: int) -> None:
    decision = after_config_change(decide_for(status))
    assert decision.verdict == Retry(0.0, decide_for(status).reason)
    assert (decision.outcome_class, decision.endpoint_feedback) == (
        OutcomeClass.RETRYABLE,
        EndpointFeedback(responded=True),
    )


def test_401_without_a_fresh_token_is_retried_and_does_not_open_the_breaker():
    decision = decide_for(401, ErrorClass.OAUTH2_FAILED, retry_after="60")
    assert isinstance(decision.verdict, Retry)
    assert decision.endpoint_feedback.responded


@pytest.mark.parametrize(("own", "expected"), [("transient", "any"), ("any", "any"), ("all", "all")])
def test_notices_retry_at_least_any_status_and_keep_the_other_rules(own, expected):
    assert StatusRules(RetryOn(own), (302,)).for_notices() == StatusRules(RetryOn(expected), (302,))
