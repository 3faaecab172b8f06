"""Turn the open problems into findings.

An open problem is a lasting failure that Relay has detected, such as a failing endpoint or a silent source. The
console's overview and notices show the same list.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from relay.domain import ids
from relay.domain.endpoints.status import EndpointStatus
from relay.domain.notices.notice import Kind
from relay.domain.notices.summary import Severity
from relay.operations.doctor import backlog
from relay.operations.doctor.customers import is_organization
from relay.operations.doctor.findings import MAX_LISTED, MAX_NAMED, Finding, Findings, Subject, ok, warning

if TYPE_CHECKING:
    from relay.api_responses import OpenProblemShown, SignalsShown


CHECK = "problems"

_ALL_ARE_OK = "None has an open problem"
# A customer's failing endpoint is not one of its organization's open problems.
_OWN_ARE_OK = "None of your own has an open problem. For your customers', see `relay endpoints list --tenant '*'`"

# The name of the check under which each kind of problem is reported.
_CHECKS: dict[str, str] = {
    Kind.REDUNDANCY_LOST: "quorum",
    Kind.SOURCE_REJECTING: "sources",
    Kind.SOURCE_SILENT: "sources",
    Kind.EVENTS_LOST: "sources",
    Kind.PRODUCER_FAILING: "producers",
    Kind.ENDPOINT_FAILING: "failing endpoints",
    Kind.DEAD_LETTERS: backlog.DEAD_LETTERS,
}


def problem_findings(signals: Sequence[SignalsShown]) -> Findings:
    """Report the tenants' problems. A widespread failure is left to the `customers` check, which counts it a fault."""
    problems = [
        each for response in signals for each in response["problems"] if each["kind"] != Kind.WIDESPREAD_FAILURE
    ]
    limited = {entry["endpoint_id"] for response in signals for entry in response["limited_backlogs"]}
    findings = []
    # Critical problems come first, so that one organization's customers cannot push them off the list.
    for group in sorted(_group(problems), key=lambda group: not any(map(_is_critical, group))):
        # A finding about a limit already gives the remedy for that backlog.
        is_plain_backlog = group[0]["kind"] == Kind.BACKLOG_GROWING and not group[0].get("cause")
        is_explained = is_plain_backlog and group[0]["subject_id"] in limited
        findings.append(_finding(group, with_advice=not is_explained))
    # Every tenant's list has the same problem about the standbys.
    findings = list(dict.fromkeys(findings))
    is_complete = not any(response["problems_incomplete"] for response in signals)
    if len(findings) > MAX_LISTED or not is_complete:
        return (*findings[:MAX_LISTED], warning(CHECK, "There may be more problems. Fix these, then check again."))
    if not any((problem["subject_id"] or "").startswith(ids.ENDPOINT) for problem in problems):
        findings.append(ok("endpoints", _OWN_ARE_OK if any(map(is_organization, signals)) else _ALL_ARE_OK))
    return tuple(findings)


def describe(problem: OpenProblemShown, *, with_advice: bool = True) -> str:
    advice = f" {problem['advice']}" if with_advice else ""
    # That problem's command is the doctor itself.
    command = "" if problem["kind"] == Kind.REDUNDANCY_LOST else f" Run `{problem['command']}`."
    return f"{problem['title']}.{advice}{command}"


def _group(problems: Iterable[OpenProblemShown]) -> list[list[OpenProblemShown]]:
    """Put each problem in a group of its own, unless more than `MAX_NAMED` running endpoints share its error.

    Endpoints that are missing events need another remedy than those that are not, so they never share a group.
    """
    by_cause: dict[object, list[OpenProblemShown]] = defaultdict(list)
    for position, problem in enumerate(problems):
        can_share = problem.get("is_grouped") and not (_is_stopped(problem) or problem["blocks_events"])
        cause = (problem["kind"], problem.get("last_error"), bool(problem.get("missing"))) if can_share else position
        by_cause[cause].append(problem)
    large = [group for group in by_cause.values() if len(group) > MAX_NAMED]
    return large + [[problem] for group in by_cause.values() if len(group) <= MAX_NAMED for problem in group]


def _finding(group: Sequence[OpenProblemShown], *, with_advice: bool) -> Finding:
    text = describe(group[0], with_advice=with_advice)
    if len(group) > 1:
        text += f" Of the listed endpoints, {len(group):,} have this problem: {', '.join(map(_label, group))}."
    return warning(_check_name(group[0]), text, *filter(None, map(_subject, group)))


def _label(problem: OpenProblemShown) -> str:
    uid, missing = problem.get("tenant_uid"), problem.get("missing")
    name = f"{uid} / {problem['name']}" if uid else str(problem["name"])
    return f"{name} ({missing:,} missing)" if missing else name


def _is_critical(problem: OpenProblemShown) -> bool:
    return problem.get("severity") == Severity.CRITICAL.value


def _is_stopped(problem: OpenProblemShown) -> bool:
    status = problem.get("endpoint_status")
    return status is not None and EndpointStatus(status).is_stopped


def _check_name(problem: OpenProblemShown) -> str:
    if _is_stopped(problem):
        return f"endpoint {problem['name']}"
    if problem["blocks_events"] and not problem.get("is_grouped"):
        return CHECK
    return _CHECKS.get(problem["kind"], CHECK)


def _subject(problem: OpenProblemShown) -> Subject | None:
    if problem["subject_id"] is None:
        return None
    return Subject(problem["tenant"], problem["name"] or "", is_source=problem["subject_id"].startswith(ids.SOURCE))
