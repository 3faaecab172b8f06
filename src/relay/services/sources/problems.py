"""List one source's open problems, for its page."""

from uuid import UUID

from relay.services.context import Context, query
from relay.services.signals.problems import OpenProblemShown
from relay.store.notices.summary import ProblemReader


@query()
async def list_source_problems(ctx: Context, source_id: UUID) -> list[OpenProblemShown]:
    problems = await ctx.deps.store(ProblemReader).read_source(ctx.tenant, source_id)
    return [OpenProblemShown.of(problem) for problem in problems]
