"""Add a handler to a vendor source that may already have received events."""

from __future__ import annotations

from uuid import UUID

from relay.domain import ids
from relay.services.context import Context, command
from relay.services.endpoints.responses import EndpointCreated
from relay.services.endpoints.source_links.fan_out import list_handlers
from relay.services.parsing import invalid_field, parse_body
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.services.replays.models import ReplayNew
from relay.services.replays.service import create_replay
from relay.services.sources import forwarding
from relay.services.sources.rejections import retry_all_rejections
from relay.services.sources.sources import source_errors
from relay.web.problems import Problem, ProblemError


@command(confirms_itself=True)
async def add_handler(
    ctx: Context, source_id: UUID, base_url: str, *, url: str, name: str | None, since: str
) -> EndpointCreated:
    """Create a handler, and send it the events since a time.

    For a first handler, also retry the requests that the source rejected and kept.
    """
    with source_errors():
        source = await ctx.sources.source(ctx.tenant, source_id)
    handlers = await list_handlers(ctx.client, source.name)
    url = forwarding.check_url(ctx, url)
    if any(handler.url == url for handler in handlers):
        raise invalid_field("url", "A handler of this source already has this URL. It would get each event twice.")
    missed = parse_body(ReplayNew, {"since": since, "mode": "missing"})
    created = await forwarding.create_handler(ctx, source, url, name)
    try:
        if await _may_have_events(ctx, source.name, since):
            await create_replay(ctx.client, ids.parse(ids.ENDPOINT, created.id), missed)
        if not handlers:
            await retry_all_rejections(ctx.client, source_id, base_url)
    except ProblemError as error:
        detail = f"The handler was added, but you must resend its earlier events. {error.problem.detail}"
        raise ProblemError(Problem(error.problem.code, detail)) from None
    return created


async def _may_have_events(ctx: Context, source: str, since: str) -> bool:
    page = await list_receipts(ctx.client, parse_body(ReceiptQuery, {"source": source, "since": since, "limit": 1}))
    return bool(page.data or page.next_cursor)
