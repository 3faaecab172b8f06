"""Manage the event catalog, which describes each event type and gives an example of its payload."""

import asyncio
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Annotated, Any

import msgspec
from pydantic import AfterValidator, Field, PrivateAttr

from relay.domain.auth.credentials import Scope
from relay.domain.events.channels import CHANNEL_PATTERN
from relay.domain.events.exact_json import decode_exact
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.schemas.channel_docs import MAX_DOCUMENTED_CHANNELS, PlainDocs, with_changes
from relay.domain.schemas.compatibility import breaking_warnings
from relay.domain.schemas.description import (
    MAX_DESCRIPTION_LENGTH,
    MAX_EXAMPLE_BYTES,
    MAX_FLAG_LENGTH,
    MAX_FLAGS,
    MAX_NESTING,
    MAX_PAYLOAD_SCHEMA_BYTES,
    fits,
    payload_schema,
    with_payload_schema,
)
from relay.domain.schemas.name import SchemaName, format_version
from relay.services.catalog.examples import find_examples
from relay.services.catalog.hiding import for_caller
from relay.services.catalog.schemas import ExampleWarnings, VersionText, example_warnings, read_name
from relay.services.catalog.versions import without_other_versions
from relay.services.context import Context, command, query
from relay.services.fields import PageQuery, Text, request_config, without_nul
from relay.services.parsing import invalid_field
from relay.services.request_model import RequestModel, could_fit_in
from relay.services.response_model import ResponseModel
from relay.store.catalog.event_types import CatalogEntry, CatalogInherited, CatalogRow, EventType, EventTypeStore
from relay.store.db.errors import LimitReached
from relay.web import paging
from relay.web.errors import ErrorCode, Problem, ProblemError, reject
from relay.wording.stakes import DeleteEventType, Stake, at_stake, warnings_of

KEPT_FIELDS = frozenset({"payload_schema", "deprecated", "feature_flags", "channels"})
"""The fields that keep their values even if a whole entry omits them, because another file or API may own them."""

_LISTING: paging.Paginator[str] = paging.Paginator("event types", paging.CursorCodec(str.encode, bytes.decode))
NO_SUCH_EVENT_TYPE = Problem(ErrorCode.NOT_FOUND, "The catalog has no event type with that name.")
REMOVAL_WOULD_REVEAL = (
    "Without its entry's feature flags, this type's schema would be visible to every customer. "
    "First delete its schema versions, or remove its flags."
)
_INHERITED = Problem(
    ErrorCode.SCOPE_MISSING, "A customer inherits its event catalog. Change the catalog in the organization."
)


def _at_most(max_bytes: int) -> AfterValidator:
    def check(value: object) -> object:
        if not fits(value, max_bytes):
            raise ValueError(f"Input must be at most {max_bytes} bytes and {MAX_NESTING} levels deep")
        return value

    return AfterValidator(check)


_Description = Annotated[Text, Field(max_length=MAX_DESCRIPTION_LENGTH), AfterValidator(without_nul)]
_Flag = Annotated[Text, Field(min_length=1, max_length=MAX_FLAG_LENGTH), AfterValidator(without_nul)]
_PayloadSchema = Annotated[
    dict[str, Any] | None,
    _at_most(MAX_PAYLOAD_SCHEMA_BYTES),
    could_fit_in(MAX_PAYLOAD_SCHEMA_BYTES),
    Field(description="A JSON Schema that describes the payload. It is never enforced. Null removes it."),
]
_Flags = Annotated[
    Annotated[list[_Flag], Field(max_length=MAX_FLAGS)] | None,
    Field(description="If there are any, only portal sessions with one of them see the type."),
]
_DEPRECATED = "Marks a type that receivers should stop using."
_NULLABLE = ("payload_schema", "feature_flags")
_Example = Annotated[Any, _at_most(MAX_EXAMPLE_BYTES), could_fit_in(MAX_EXAMPLE_BYTES)]


class ChannelDocsGiven(RequestModel):
    """The documentation of the payload version in one channel. Omitted fields are reset."""

    model_config = request_config({"example": {"invoice": "in_1042"}}, nullable=("payload_schema",))

    description: _Description = ""
    example: _Example = Field(None, description="A payload of this version, as any JSON value.")
    payload_schema: _PayloadSchema = None
    deprecated: bool = Field(default_factory=bool, strict=True, description=_DEPRECATED)


_Channels = Annotated[
    dict[Annotated[Text, Field(pattern=CHANNEL_PATTERN)], ChannelDocsGiven | None],
    Field(
        max_length=2 * MAX_DOCUMENTED_CHANNELS,  # One request can remove them all, and add as many.
        description="The documentation of each payload version, by channel. Null removes one. Unlisted ones are kept.",
    ),
]


class EventTypeGiven(RequestModel):
    """A catalog entry. An omitted `description`, `example` or `archived` is reset. The other fields are kept."""

    model_config = request_config(
        {"description": "An invoice was refunded.", "example": {"invoice": "in_1042"}}, nullable=_NULLABLE
    )

    description: _Description = ""
    example: _Example = Field(None, description="A payload of this type, as any JSON value. Test events can send it.")
    archived: bool = Field(
        False, strict=True, description="Marks a type that you no longer send. Relay still accepts and delivers it."
    )
    payload_schema: _PayloadSchema = None
    deprecated: bool = Field(default_factory=bool, strict=True, description=_DEPRECATED)
    feature_flags: _Flags = None
    channels: _Channels = Field(default_factory=dict)


class EventTypeChange(RequestModel):
    """The fields of a catalog entry to change. Omitted fields keep their values."""

    model_config = request_config({"description": "An invoice was refunded in full."}, nullable=_NULLABLE)

    description: _Description = ""
    # Generated Java clients send null for an unset field that can have any type, which would remove the example.
    example: Annotated[dict[str, Any] | None, _at_most(MAX_EXAMPLE_BYTES), could_fit_in(MAX_EXAMPLE_BYTES)] = Field(
        None, description="A payload of this type. Null removes it. For one that is not an object, use PUT."
    )
    archived: bool = Field(default_factory=bool, strict=True, description="Marks a type that you no longer send.")
    payload_schema: _PayloadSchema = None
    deprecated: bool = Field(default_factory=bool, strict=True, description=_DEPRECATED)
    feature_flags: _Flags = None
    channels: _Channels = Field(default_factory=dict)


class ChannelDocsShown(ResponseModel):
    """The documentation of the payload version in one channel."""

    description: str = Field(examples=["An invoice was refunded."])
    example: Any = Field(examples=[{"invoice": "in_1042"}])
    payload_schema: dict[str, Any] | None = Field(examples=[{"type": "object"}])
    deprecated: bool


_UNDOCUMENTED = {"description": "", "example": None, "payload_schema": None, "deprecated": False}


class EventTypeShown(ResponseModel):
    """An event type that has a catalog entry, schemas or both."""

    type: str = Field(examples=["invoice.refunded"])
    newest: VersionText | None = Field(
        description="The schema version that is used unless the sender selects another. Null without a schema."
    )
    versions: list[VersionText] = Field(examples=[["v1", "v2", "v3"]])
    description: str = Field(examples=["An invoice was refunded."])
    example: Any = Field(description="The entry's example, or else its schema's.", examples=[{"invoice": "in_1042"}])
    archived: bool
    payload_schema: dict[str, Any] | None = Field(
        description="The JSON Schema that describes the payload. It is not enforced.", examples=[{"type": "object"}]
    )
    deprecated: bool
    feature_flags: list[str] = Field(examples=[[]])
    channels: dict[str, ChannelDocsShown] = Field(
        description="The documentation of each payload version, by channel.", examples=[{}]
    )
    _stored: EventType = PrivateAttr()

    @classmethod
    def of(cls, event_type: EventType, example: object) -> EventTypeShown:
        entry, versions = event_type.entry, [format_version(number) for number in event_type.numbers]
        shown = cls(
            type=event_type.type,
            newest=versions[-1] if versions else None,
            versions=versions,
            description=entry.description,
            example=example,
            archived=entry.archived,
            payload_schema=payload_schema(entry.schemas),
            deprecated=entry.deprecated,
            feature_flags=list(entry.feature_flags),
            channels={name: _UNDOCUMENTED | docs for name, docs in documented_channels(entry).items()},
        )
        shown._stored = event_type
        return shown

    @property
    def stored(self) -> EventType:
        """The stored type, for pages. It tells an entry's own example and schema from derived ones."""
        return self._stored


class EventTypeStored(EventTypeShown):
    """An event type after its catalog entry was saved."""

    warnings: ExampleWarnings


class EventTypePage(ResponseModel):
    """A page of event types."""

    data: list[EventTypeShown]
    next_cursor: str | None


@dataclass(frozen=True, slots=True)
class EventTypeSaved:
    """A stored event type. `is_new` is false if it replaced a catalog entry."""

    event_type: EventTypeShown
    is_new: bool


@command()
async def put_event_type(
    ctx: Context, name: str, given: EventTypeGiven, *, only: Collection[str] | None = None
) -> EventTypeSaved:
    """Create or replace a catalog entry. With `only`, its other fields keep their values."""
    if only is None:
        only = (EventTypeGiven.model_fields.keys() - KEPT_FIELDS) | given.model_fields_set
    fields = {field: getattr(given, field) for field in only}
    row, is_new = await store_entry(ctx, name, lambda old: _changed(old, fields))
    stored = await find_event_type(ctx, name) or EventType(name, row.entry, ())
    (shown,) = await _show(ctx, [replace(stored, entry=row.entry)])
    return EventTypeSaved(shown, is_new)


@command()
async def change_event_type(ctx: Context, name: str, change: EventTypeChange) -> EventTypeShown:
    found = await find_event_type(ctx, name)
    if found is None:
        raise ProblemError(NO_SUCH_EVENT_TYPE)
    fields = {field: getattr(change, field) for field in change.model_fields_set}
    row, _ = await store_entry(ctx, name, lambda old: _changed(old, fields))
    (shown,) = await _show(ctx, [replace(found, entry=row.entry)])
    return shown


async def _show(ctx: Context, types: Sequence[EventType], channels: Collection[str] = ()) -> list[EventTypeShown]:
    types = [each.in_channels(channels) for each in types]
    examples = await find_examples(ctx, types)
    return await asyncio.to_thread(
        lambda: list(map(EventTypeShown.of, types, examples, strict=True))
    )  # Schemas can be large.


def _changed(old: CatalogEntry | None, fields: dict[str, Any]) -> CatalogEntry:
    """Return the entry with these fields of a request."""
    entry, stored = old or CatalogEntry(), dict(fields)
    if fields.get("example") is not None:
        stored["example"] = msgspec.json.encode(fields["example"])
    if "payload_schema" in fields:
        stored["schemas"] = with_payload_schema(entry.schemas, stored.pop("payload_schema"))
    if "feature_flags" in fields:
        stored["feature_flags"] = fields["feature_flags"] or []
    if "channels" in fields:
        documented = merge_channels(documented_channels(entry), fields["channels"])
        stored["channels"] = msgspec.json.encode(documented) if documented else None
    return replace(entry, **stored)


def documented_channels(entry: CatalogEntry) -> PlainDocs:
    documented: PlainDocs = decode_exact(entry.channels or "{}")
    return documented


def merge_channels(current: PlainDocs, given: Mapping[str, ChannelDocsGiven | None]) -> PlainDocs:
    try:
        return with_changes(current, {name: None if docs is None else dict(docs) for name, docs in given.items()})
    except ValueError as error:
        raise invalid_field("channels", str(error)) from None


@query(Scope.ADMIN)
async def check_example(ctx: Context, name: str) -> list[str]:
    """Return a warning if the type's example violates its newest schema."""
    found = await find_event_type(ctx, name)
    if found is None or found.entry.example is None or found.enforced_schema is None:
        return []
    return await example_warnings(ctx, SchemaName(name, found.numbers[-1]), found.enforced_schema, found.entry.example)


@query(Scope.ADMIN)
async def check_compatibility(ctx: Context, event_type: str, version: str, schema: bytes) -> list[str]:
    """Warn of the ways in which a new highest version can break the receivers of the current one."""
    name = read_name(f"{event_type}/{version}")
    found = await find_event_type(ctx, name.type)
    if found is None or found.enforced_schema is None or name.number <= found.numbers[-1]:
        return []
    return await asyncio.to_thread(breaking_warnings, str(name), found.enforced_schema, schema, name.type)


def deletion_stakes(entry: EventTypeShown) -> list[Stake]:
    return at_stake(DeleteEventType(len(entry.versions), list(entry.channels), entry.archived, entry.deprecated))


@command()
async def remove_event_type(ctx: Context, name: str) -> list[str]:
    """Remove a catalog entry, and return the warnings. Its schemas remain, so an archived type can stay archived."""
    try:
        found = await find_event_type(ctx, name)
        if found and found.entry.feature_flags and found.numbers:
            raise reject(ErrorCode.INVALID, REMOVAL_WOULD_REVEAL)
        store = ctx.deps.store(EventTypeStore)
        if found and found.entry.archived and found.numbers:
            await store.put(ctx.tenant, name, lambda _: CatalogEntry(archived=True), ctx.author)
        elif not found or not await store.remove(ctx.tenant, name, ctx.author):
            raise ProblemError(NO_SUCH_EVENT_TYPE)
    except CatalogInherited:
        raise ProblemError(_INHERITED) from None
    return warnings_of(deletion_stakes(EventTypeShown.of(found, example=None)))


@query(portal=True)
async def get_event_type(ctx: Context, name: str, channels: Collection[str] = ()) -> EventTypeShown:
    """Return the type as an endpoint with `channels` gets it."""
    found = await find_event_type(ctx, name)
    if found is None:
        raise ProblemError(NO_SUCH_EVENT_TYPE)
    (shown,) = await _show(ctx, [found], channels)
    return shown


@query(portal=True)
async def list_event_types(ctx: Context, params: PageQuery, channels: Collection[str] = ()) -> EventTypePage:
    """Return the types as an endpoint with `channels` gets them."""
    rows, cursor = await read_visible_page(ctx, params, channels)
    return EventTypePage(data=await _show(ctx, await for_caller(ctx, rows), channels), next_cursor=cursor)


async def read_visible_page(
    ctx: Context, params: PageQuery, channels: Collection[str], *, with_payloads: bool = True
) -> tuple[list[EventType], str | None]:
    """Return a page of the caller's types, and the next cursor. Their schemas can still name hidden types."""
    after = "" if params.cursor is None else _LISTING.read_cursor(params.cursor)
    rows = await ctx.deps.store(EventTypeStore).page(
        ctx.tenant, after=after, limit=params.limit + 1, with_payloads=with_payloads
    )
    types, cursor = _LISTING.page(rows, params.limit, lambda row: row.type)
    visible = [row for row in types if ctx.may_see(row.entry.feature_flags)]
    return await without_other_versions(ctx, visible, channels), cursor


@query()
async def search_event_types(ctx: Context, text: str, limit: int) -> list[EventTypeShown]:
    """Return the types whose name contains `text` in any case, shortest first, so that an exact name is included."""
    names = [name for name in await ctx.deps.store(EventTypeStore).names(ctx.tenant) if text.lower() in name.lower()]
    names.sort(key=lambda name: (len(name), name))
    found = [await ctx.deps.store(EventTypeStore).get(ctx.tenant, name) for name in names[:limit]]
    existing = [row for row in found if row is not None]
    visible = [row for row in existing if ctx.may_see(row.entry.feature_flags)]
    return await _show(ctx, await for_caller(ctx, visible))


async def find_event_type(ctx: Context, name: str) -> EventType | None:
    try:
        found = await ctx.deps.store(EventTypeStore).get(ctx.tenant, check_event_type(name))
    except InvalidEventType:
        return None
    if found is None or not ctx.may_see(found.entry.feature_flags):
        return None
    (shown,) = await for_caller(ctx, [found])
    return shown


def check_name(name: str) -> None:
    try:
        check_event_type(name)
    except InvalidEventType as error:
        raise invalid_field(None, str(error)) from None
    if name.startswith("relay."):
        # A test event of such a type would pass for one of Relay's own events.
        raise invalid_field(None, "Types that start with `relay.` are reserved. Choose another name.")


async def store_entry(
    ctx: Context, name: str, decide: Callable[[CatalogEntry | None], CatalogEntry]
) -> tuple[CatalogRow, bool]:
    """Store the entry that `decide` returns. Return the stored row, and whether it is new.

    `decide` receives the current entry, or None if there is none.
    """
    check_name(name)
    try:
        return await ctx.deps.store(EventTypeStore).put(ctx.tenant, name, decide, ctx.author)
    except CatalogInherited:
        raise ProblemError(_INHERITED) from None
    except LimitReached as error:
        detail = f"A catalog can have at most {error.limit:,} event types. Remove one first."
        raise reject(ErrorCode.LIMIT_REACHED, detail, limit=error.limit) from None
