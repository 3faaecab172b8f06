"""Generate the table of how Relay handles each response, by classifying every status code and error."""

from collections.abc import Iterable, Iterator

from relay.domain.delivery.outcome import Classification, OutcomeReason, classify_result
from relay.domain.delivery.request import ErrorClass, SendResult

STATUSES = range(100, 1000)
"""All three-digit status codes."""

RANGE_DASH = "\N{EN DASH}"

_ACTIONS = {
    OutcomeReason.ACCEPTED: "acknowledged, even if reading the body fails",
    OutcomeReason.NOT_READY: "retried",
    OutcomeReason.THROTTLED: "retried; the endpoint's other deliveries normally wait for `Retry-After` too",
    OutcomeReason.SERVER_ERROR: "retried",
    OutcomeReason.GONE: "dead-lettered as `permanent_failure`; the endpoint is disabled",
    OutcomeReason.REDIRECTED: "dead-lettered as `permanent_failure`; redirects are never followed",
    OutcomeReason.REJECTED: "dead-lettered as `permanent_failure`",
    OutcomeReason.ODD_STATUS: "retried",
    OutcomeReason.UNREACHABLE: "retried",
    OutcomeReason.TLS: "retried",
    OutcomeReason.BROKEN_OFF: "retried",
    OutcomeReason.TIMED_OUT: "retried",
    OutcomeReason.CUT_SHORT: "retried; Relay canceled the attempt or lost the process that made it",
    OutcomeReason.REFUSED: "dead-lettered as `refused` by the egress policy; a vendor's event is retried instead",
    OutcomeReason.INVALID_MESSAGE: "dead-lettered as `permanent_failure`, regardless of `retry_on`",
    OutcomeReason.UNSENDABLE: "dead-lettered as `permanent_failure`; nothing was sent",
    OutcomeReason.LOCAL: (
        "retried as an [internal failure](../reference/rules.md#internal-failures); no request was sent"
    ),
}


def reference() -> str:
    """Render one row per classification, in the order of `OutcomeReason`."""
    results: dict[Classification, list[str]] = {}
    for classification, statuses in _ranges():
        results.setdefault(classification, []).append(
            f"{statuses[0]}" if len(statuses) == 1 else f"{statuses[0]}{RANGE_DASH}{statuses[-1]}"
        )
    for error in ErrorClass:
        results.setdefault(classify_result(SendResult(error_class=error)), []).append(f"`{error}`")
    rows = [
        f"| {', '.join(results[classification])} | {classification.outcome_class} | "
        f"`{classification.reason}` | {_ACTIONS[classification.reason]} |"
        for classification in sorted(
            results, key=lambda classification: list(OutcomeReason).index(classification.reason)
        )
    ]
    return "\n".join(["| status or error | class | reason | action |", "|---|---|---|---|", *rows, ""])


def _ranges(statuses: Iterable[int] = STATUSES) -> Iterator[tuple[Classification, list[int]]]:
    """Group consecutive status codes that have the same classification."""
    run: list[int] = []
    for status in statuses:
        if run and classify_result(SendResult(run[0])) is not classify_result(SendResult(status)):
            yield classify_result(SendResult(run[0])), run
            run = []
        run.append(status)
    yield classify_result(SendResult(run[0])), run
