"""Check deliveries through the database: failing customers and endpoints, backlogs, and open problems.

An open problem is a lasting failure that Relay has detected, such as a silent source.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from relay.admin.doctor import problems
from relay.admin.doctor.backlog import diagnose_standing
from relay.admin.doctor.customers import diagnose_customers, is_widespread
from relay.admin.doctor.failing import CHECK, failing_findings
from relay.admin.doctor.findings import NOT_CHECKED, Findings, failure, warning
from relay.admin.doctor.limits import diagnose_limits
from relay.app.installation import one_line
from relay.domain.notices.summary import OpenProblem, ProblemSummary
from relay.services.signals.problems import OpenProblemShown
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.inspection import DatabaseInspector
from relay.store.notices.summary import ProblemReader

if TYPE_CHECKING:
    from relay import api_responses


_MAX_FAILING = 1_000


async def diagnose_traffic(database: Database) -> Findings:
    customers = await diagnose_customers(database)
    # Limited backlogs, disabled endpoints, open circuit breakers and dead letters.
    about_queues = (*await diagnose_limits(database, None), *await diagnose_standing(database))
    inspector = DatabaseInspector(database)
    try:
        now = (await inspector.server()).clock
        unhealthy = await inspector.failing(_MAX_FAILING + 1)  # One more shows whether there are others.
    except StoreUnavailable as error:
        return (*customers, failure(CHECK, one_line(error)), *about_queues)

    read_errors: Findings = ()
    try:
        summary = await ProblemReader(database, checks_channels=True).read(None)
    except StoreUnavailable as error:
        summary = ProblemSummary((), is_complete=False)
        read_errors = (warning(problems.CHECK, f"{NOT_CHECKED}: {one_line(error)}"),)
    documents = [_as_json(problem) for problem in summary.problems]
    listed = problems.ProblemList(documents, summary.is_complete, now, is_widespread(customers))

    selected = listed.select_failing(unhealthy[:_MAX_FAILING])
    failing = failing_findings(selected, is_complete=len(unhealthy) <= _MAX_FAILING)
    others = read_errors or problems.problem_findings(listed, (*failing, *about_queues))
    return (*customers, *failing, *others, *about_queues)


def _as_json(problem: OpenProblem) -> api_responses.OpenProblemShown:
    """Convert a problem to the API's form, so that the checks with and without database access share their code."""
    return cast("api_responses.OpenProblemShown", OpenProblemShown.of(problem).model_dump())
