"""Give an endpoint the events that its vendor source received before it. The vendor does not send them again.

A new source's first handler gets them unasked. Any other endpoint is only offered them, because they may have been
processed already. So is an ordered handler, because a replay runs beside its new events.
"""

from datetime import timedelta
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.delivery.replay import ReplayMode, ReplaySpec
from relay.domain.endpoints.config import EndpointConfig, Ordering
from relay.domain.warnings import AnyWarning, CodedWarning, WarningCode
from relay.services.context import Context, store_errors
from relay.services.left_behind import find_earlier_events, find_vendor_source, quoted_command
from relay.services.parsing import parse_body
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.store.jobs.history import TooManyJobs
from relay.store.maintenance.clock import end_of_history
from relay.store.replays.jobs import ReplayStore
from relay.store.sources.source_rows import SourceRow
from relay.transports.registry import DRIVERS
from relay.web import timestamps
from relay.web.errors import ProblemError
from relay.wording.left_behind import OVERTAKEN

NEW_SOURCE_AGE = timedelta(days=1)


def awaits_first_handler(ctx: Context, source: SourceRow) -> bool:
    is_new = ctx.deps.runtime.now() - source.created_at < NEW_SOURCE_AGE
    return is_new and source.vendor is not None and source.vendor.awaits_handler


async def send_earlier_events(
    ctx: Context, endpoint_id: UUID, config: EndpointConfig, *, sends: bool = True, offers: bool = True
) -> list[AnyWarning]:
    """Send or offer the earlier events, and return a warning that says which. Call this once the link is committed."""
    is_ordered = config.ordering is not Ordering.NONE
    try:
        with store_errors():
            source = await find_vendor_source(ctx, ctx.tenant, config.source)
            if source is None:
                return []
            is_handler = DRIVERS[config.transport].is_webhook
            is_first = is_handler and await ctx.sources.note_handler(source) and awaits_first_handler(ctx, source)
            since = timestamps.write(source.created_at)
            if not await may_have_events(ctx, source, since):
                return []
            earlier = await find_earlier_events(ctx, endpoint_id, source)
            if earlier and is_first and sends and not is_ordered:
                await _start_replay(ctx, endpoint_id, source)
                text = f"Relay is sending this first handler the events that {source.name} has already received."
                if not earlier.count:  # The search stopped early.
                    text = f"Relay is searching the earlier events of {source.name} for any that this handler needs."
                return [CodedWarning(WarningCode.RESULT, text)]
    except ProblemError, TooManyJobs:  # The endpoint is saved, so the request must not report a failure.
        return [f"Relay could not check for earlier events of {config.source}. {_remedy(ctx, endpoint_id, '1d')}"]
    if not offers:
        return []
    facts = f"This endpoint does not get the earlier events of {source.name}."
    if earlier is None:
        facts += " None of them matches its subscription, so correct that first if it needs them."
    offer = f"{facts} {_remedy(ctx, endpoint_id, since)}"
    return [f"{offer} {OVERTAKEN}" if is_ordered else offer]


async def may_have_events(ctx: Context, source: SourceRow, since: str) -> bool:
    if ctx.is_portal:  # A session cannot list receipts.
        return source.vendor is not None and source.vendor.last_event is not None
    query = parse_body(ReceiptQuery, {"source": source.name, "since": since, "limit": 1})
    page = await list_receipts(ctx.client, query)
    return bool(page.data or page.next_cursor)


async def note_new_secret(ctx: Context, source_id: UUID, secret: Secret) -> None:
    """Only offer a first handler the events that a replaced secret verified, because they may be a test account's."""
    source = await ctx.sources.source(ctx.tenant, source_id)
    is_replaced = source.vendor is not None and source.vendor.secret != secret
    since = timestamps.write(source.created_at)
    if is_replaced and awaits_first_handler(ctx, source) and await may_have_events(ctx, source, since):
        await ctx.sources.note_handler(source)


async def _start_replay(ctx: Context, endpoint_id: UUID, source: SourceRow) -> None:
    end = await end_of_history(ctx.deps.database, ctx.deps.runtime.now())
    spec = ReplaySpec(ReplayMode.MISSING, source.created_at, end, types=None, dry_run=False, as_listed=False)
    author = Context(ctx.client, ctx.customer_access).author  # Each audit entry needs its own context.
    await ctx.deps.store(ReplayStore).create(ctx.tenant, endpoint_id, ctx.new_id(), spec, author)


def _remedy(ctx: Context, endpoint_id: UUID, since: str) -> str:
    selection = ("--endpoint", ids.write(ids.ENDPOINT, endpoint_id), "--status", "missing", "--since", since)
    return f"To send them, run {quoted_command(ctx, 'events', 'resend', *selection)}."
