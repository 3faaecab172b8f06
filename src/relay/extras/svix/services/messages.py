"""Read messages (Svix's name for events) and their attempts, and erase an attempt's response."""

from collections.abc import Sequence
from uuid import UUID

from relay.services.context import Context, command, query
from relay.services.parsing import not_found
from relay.store.db.paging import Page
from relay.store.svix.attempts import Attempt, AttemptedEndpoint, AttemptFilter, AttemptStore
from relay.store.svix.messages import ALL_STATUSES, Message, MessageStore, Selection


@query(portal=True)
async def get_message(ctx: Context, reference: UUID | str, *, with_payload: bool = False) -> Message:
    """Return the message with this receipt ID or event id."""
    message = await ctx.deps.store(MessageStore).get(ctx.tenant, reference, with_payload=with_payload)
    if message is None:
        raise not_found("message")
    return message


@query(portal=True)
async def list_messages(
    ctx: Context,
    selection: Selection,
    *,
    with_payload: bool,
    endpoint: UUID | None = None,
    statuses: Sequence[str] = ALL_STATUSES,
) -> Page[Message, UUID]:
    return await ctx.deps.store(MessageStore).list(
        ctx.tenant, selection, with_payload=with_payload, endpoint=endpoint, statuses=statuses
    )


@query(portal=True)
async def list_attempts(ctx: Context, selection: Selection, wanted: AttemptFilter) -> Page[Attempt, UUID]:
    return await ctx.deps.store(AttemptStore).list(ctx.tenant, selection, wanted)


@query(portal=True)
async def list_attempted_endpoints(ctx: Context, receipt: UUID, selection: Selection) -> Sequence[AttemptedEndpoint]:
    return await ctx.deps.store(AttemptStore).endpoints(ctx.tenant, receipt, selection)


@query(portal=True)
async def get_attempt(ctx: Context, receipt: UUID, attempt_id: UUID) -> Attempt:
    return await _load_attempt(ctx, receipt, attempt_id)


@command(is_repair=True)
async def erase_response(ctx: Context, receipt: UUID, attempt_id: UUID) -> None:
    await ctx.deps.store(AttemptStore).erase_response(
        ctx.tenant, await _load_attempt(ctx, receipt, attempt_id), ctx.author
    )


async def _load_attempt(ctx: Context, receipt: UUID, attempt_id: UUID) -> Attempt:
    # `low` is exclusive, so use the preceding ID. The page then starts with this attempt if it exists.
    from_here = Selection(limit=1, low=UUID(int=max(attempt_id.int - 1, 0)), is_ascending=True)
    page = await ctx.deps.store(AttemptStore).list(ctx.tenant, from_here, AttemptFilter(receipt))
    if not page.items or page.items[0].id != attempt_id:
        raise not_found("attempt")
    return page.items[0]
