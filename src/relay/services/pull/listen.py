"""Serve `relay listen`: return copies of a tenant's new events.

A listener's only state is a journal position, which the client keeps. It creates no endpoint and no delivery, so it
cannot affect a receipt or a signal, and it leaves nothing to clean up.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Awaitable, Callable, Sequence
from uuid import UUID

from pydantic import Field

from relay.domain import ids
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.routing import subscribes
from relay.services.context import Context, query
from relay.services.endpoints.models import Patterns
from relay.services.fields import ReceiptText, Timestamp, request_config
from relay.services.pull.long_poll import NOT_REPLICATED, LongPoll, is_replicated
from relay.services.pull.models import MAX_BATCH, MAX_RESPONSE_BYTES, PayloadText, WaitSeconds
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.store.journal.feed import FeedEvent
from relay.web import timestamps
from relay.web.problems import ProblemError


class ListenOptions(RequestModel):
    """The events to return."""

    model_config = request_config({"event_types": ["invoice.*"], "wait_seconds": 0}, nullable=("after",))

    after: int | None = Field(
        None, strict=True, ge=0, le=2**53, description="`next_after` from the last response. Null starts from now."
    )
    event_types: Patterns = Field(["*"], description="Exact types or patterns, as for an endpoint.")
    wait_seconds: WaitSeconds = Field(0, description="How long to wait if there is no new event.")


class ListenedEvent(ResponseModel):
    """A copy of an event."""

    receipt_id: ReceiptText
    event_id: str = Field(examples=["inv-1042-paid"])
    type: str = Field(examples=["invoice.paid"])
    received_at: Timestamp
    position: str = Field(description="The event's position in the journal.", examples=["p07:18442913"])
    payload_base64: PayloadText
    content_type: str = Field(examples=["application/json"])
    headers: list[list[str]] = Field(description="The names and values of the headers that deliveries forward.")
    hops: int = Field(description="How many Relay installations forwarded the event to this one.", examples=[0])

    @classmethod
    def of(cls, event: FeedEvent) -> ListenedEvent:
        return cls(
            receipt_id=ids.write(ids.RECEIPT, event.receipt_id),
            event_id=event.event_id,
            type=event.type,
            received_at=timestamps.write(event.received_at),
            position=str(JournalPosition(event.partition, event.number)),
            payload_base64=b64encode(event.payload).decode(),
            content_type=event.content_type,
            headers=[list(each) for each in event.forwarded],
            hops=event.hops,
        )


class ListenedEvents(ResponseModel):
    """New events in journal order. The list can be empty even though more events follow."""

    data: list[ListenedEvent]
    next_after: int = Field(examples=[18442913])


@query()
async def listen(
    ctx: Context, options: ListenOptions, until_disconnected: Callable[[], Awaitable[bool]]
) -> ListenedEvents:
    """Return the next matching events, waiting for the first one. Raise `Disconnected` if the client leaves."""
    feed, after = ctx.deps.feed, options.after
    with LongPoll(ctx, options.wait_seconds, until_disconnected) as poll:
        while True:
            timeline = ctx.deps.barrier.timeline
            head = await feed.head(ctx.tenant)
            # A failover can move the head back.
            after = head.number if after is None else min(after, head.number)
            receipts, after = await _select(ctx, options.event_types, after, head)
            if receipts or not await poll.wait(ctx.deps.feed_watcher, JournalPosition(head.partition, after)):
                break
    if not receipts:
        return ListenedEvents(data=[], next_after=after)
    if not await is_replicated(ctx.deps.barrier, timeline):
        raise ProblemError(NOT_REPLICATED)
    # An event cannot be voided after the confirmation, so those that are not void now are final.
    return ListenedEvents(data=list(map(ListenedEvent.of, await feed.events(ctx.tenant, receipts))), next_after=after)


async def _select(ctx: Context, patterns: Sequence[str], after: int, head: JournalPosition) -> tuple[list[UUID], int]:
    """Return the receipt IDs of the matching events that fit in one response, and the number to continue after."""
    if head.number > after + MAX_BATCH:
        # A restore skips too many positions to page through.
        after = await ctx.deps.feed.skip_gap(after, head)
    last = JournalPosition(head.partition, min(head.number, after + MAX_BATCH))
    receipts: list[UUID] = []
    size = 0
    for entry in await ctx.deps.feed.entries(ctx.tenant, after, last):
        if subscribes(patterns, entry.type, entry.source):
            size += entry.payload_bytes
            if receipts and size > MAX_RESPONSE_BYTES:
                return receipts, entry.number - 1
            receipts.append(entry.receipt_id)
    return receipts, last.number
