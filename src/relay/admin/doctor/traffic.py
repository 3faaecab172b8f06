"""Read the open problems from the database, with the customers' failures and the totals that accompany them."""

from __future__ import annotations

from relay.admin.doctor import problems
from relay.admin.doctor.backlog import diagnose_standing
from relay.admin.doctor.customers import diagnose_customers, is_widespread
from relay.admin.doctor.failing import CHECK, failing_findings
from relay.admin.doctor.findings import Findings, failure, warning
from relay.admin.doctor.limits import diagnose_limits
from relay.app.installation import one_line
from relay.domain.notices.summary import ProblemSummary
from relay.services.signals.problems import OpenProblemShown
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.inspection import DatabaseInspector
from relay.store.notices.summary import ProblemReader

_MAX_FAILING = 1_000


async def diagnose_traffic(database: Database) -> Findings:
    customers = await diagnose_customers(database)
    standing = (*await diagnose_limits(database, None), *await diagnose_standing(database))
    inspector = DatabaseInspector(database)
    try:
        now, unhealthy = (await inspector.server()).clock, await inspector.failing(_MAX_FAILING + 1)
    except StoreUnavailable as error:
        return (*customers, failure(CHECK, one_line(error)), *standing)

    unread: Findings = ()
    try:
        summary = await ProblemReader(database).read(None)
    except StoreUnavailable as error:
        summary = ProblemSummary((), is_complete=False)
        unread = (warning(problems.CHECK, f"Not checked: {one_line(error)}"),)
    shown = [OpenProblemShown.of(problem).model_dump() for problem in summary.problems]
    listed = problems.ProblemList(shown, summary.is_complete, now, is_widespread(customers))

    selected = listed.select_failing(unhealthy[:_MAX_FAILING])
    failing = failing_findings(selected, is_complete=len(unhealthy) <= _MAX_FAILING)
    others = unread or problems.problem_findings(listed, (*failing, *standing))
    return (*customers, *failing, *others, *standing)
