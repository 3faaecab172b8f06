"""List the event types that a page offers by name.

These results have no schemas, so they need neither the filter for hidden types nor an example of each type. Both cost
far more than the rest of a page.
"""

from collections.abc import Collection
from typing import NamedTuple

from relay.domain.events.routing import subscribes
from relay.services.catalog.event_types import read_visible_page
from relay.services.catalog.examples import find_examples
from relay.services.catalog.hiding import load_filter
from relay.services.catalog.versions import without_other_versions
from relay.services.context import Context, query
from relay.services.fields import PageQuery
from relay.store.catalog.event_types import EventTypeStore
from relay.web.paging import MAX_LIMIT


class TypeChoice(NamedTuple):
    """An event type, without its payload's documentation."""

    type: str
    description: str
    archived: bool
    deprecated: bool


class TypeChoices(NamedTuple):
    """Some of the catalog's types. `next_cursor` is None if no others follow."""

    types: list[TypeChoice]
    next_cursor: str | None


@query(portal=True)
async def list_choices(
    ctx: Context, channels: Collection[str] = (), *, pages: int = 1, cursor: str | None = None
) -> TypeChoices:
    """Return up to `pages` pages of types, as an endpoint with `channels` gets them."""
    choices: list[TypeChoice] = []
    for _ in range(pages):
        page = PageQuery(limit=MAX_LIMIT, cursor=cursor)
        rows, cursor = await read_visible_page(ctx, page, channels, with_payloads=False)
        for row in rows:
            entry = row.in_channels(channels).entry
            choices.append(TypeChoice(row.type, entry.description, entry.archived, entry.deprecated))
        if cursor is None:
            break
    return TypeChoices(choices, cursor)


@query(portal=True)
async def has_choices(ctx: Context) -> bool:
    """Return whether the caller sees any type in the catalog."""
    owner = ctx.caller.organization or ctx.tenant
    return await ctx.deps.store(EventTypeStore).has_visible_types(ctx.tenant, owner, ctx.feature_flags)


@query(portal=True)
async def find_archived(ctx: Context, names: Collection[str], channels: Collection[str]) -> dict[str, bool]:
    """Return whether each named type is archived. Omit those that an endpoint with `channels` is not offered."""
    rows = await ctx.deps.store(EventTypeStore).among(ctx.tenant, ctx.caller.organization or ctx.tenant, names)
    visible = [row for row in rows if ctx.may_see(row.entry.feature_flags)]
    return {row.type: row.entry.archived for row in await without_other_versions(ctx, visible, channels)}


class ExampleChoices(NamedTuple):
    """The types that have an example to send. `may_be_other_version` if the channels do not document one of them."""

    types: list[str]
    may_be_other_version: bool
    is_complete: bool


@query(portal=True)
async def list_example_choices(ctx: Context, channels: Collection[str], *, pages: int) -> ExampleChoices:
    """Return the types that a test event for an endpoint with `channels` can have, except archived ones."""
    schema_filter = await load_filter(ctx, ctx.feature_flags)
    offered: dict[str, str | None] = {}  # The channel of each type's example.
    cursor = None
    for _ in range(pages):
        rows, cursor = await read_visible_page(ctx, PageQuery(limit=MAX_LIMIT, cursor=cursor), channels)
        current = [row.in_channels(channels) for row in rows if not row.entry.archived]
        examples = await find_examples(ctx, await schema_filter.rows(current))
        offered |= {row.type: row.channel for row, each in zip(current, examples, strict=True) if each is not None}
        if cursor is None:
            break
    return ExampleChoices(list(offered), bool(channels) and None in offered.values(), is_complete=cursor is None)


@query(portal=True)
async def list_subscribed_examples(ctx: Context, patterns: Collection[str], channels: Collection[str]) -> list[object]:
    """Return the examples of the types that the patterns select, or none if the catalog is longer than a page."""
    rows, cursor = await read_visible_page(ctx, PageQuery(limit=MAX_LIMIT), channels)
    if cursor is not None:
        return []
    selected = [row.in_channels(channels) for row in rows if subscribes(patterns, row.type, "")]
    schema_filter = await load_filter(ctx, ctx.feature_flags)
    examples = await find_examples(ctx, await schema_filter.rows(selected))
    return [example for example in examples if example is not None]
