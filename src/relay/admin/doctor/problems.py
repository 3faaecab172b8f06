"""Warn about the problems that notices report. Other checks group failing endpoints and dead letters."""

from __future__ import annotations

from collections.abc import Sequence

from relay.admin.doctor.api import Json
from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.findings import Findings, warning
from relay.app.installation import one_line
from relay.domain.notices.notice import Kind
from relay.domain.notices.summary import is_grouped
from relay.services.signals.problems import OpenProblemShown
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.notices.summary import ProblemReader

CHECK = "problems"

_CHECKS = {Kind.SOURCE_REJECTING: "sources", Kind.SOURCE_SILENT: "sources", Kind.PRODUCER_FAILING: "producers"}


async def diagnose_problems(database: Database) -> Findings:
    try:
        summary = await ProblemReader(database).read(None)
    except StoreUnavailable as error:
        return (warning(CHECK, f"Not checked: {one_line(error)}"),)
    shown = [OpenProblemShown.of(each).model_dump() for each in summary.problems]
    return _findings(shown, is_complete=summary.is_complete)


def problem_findings(signals: Sequence[Json]) -> Findings:
    """Report the problems in the API's signals. Servers before 0.6.0 list none."""
    problems = [problem for each in signals for problem in each.get("problems", ())]
    return _findings(problems, is_complete=not any(each.get("problems_incomplete") for each in signals))


def _findings(problems: Sequence[Json], *, is_complete: bool) -> Findings:
    findings = [
        warning(_CHECKS.get(each["kind"], CHECK), f"{each['title']}. {each['advice']} See `{each['command']}`.")
        for each in problems
        if not is_grouped(each["kind"], blocks_events=each["blocks_events"])
    ]
    if len(findings) > MAX_LISTED or not is_complete:
        findings[MAX_LISTED:] = [warning(CHECK, "There may be more problems. Fix these, then check again.")]
    return tuple(findings)
