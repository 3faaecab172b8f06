"""Store and list the JSON Schemas of event types. A schema is always returned as the exact bytes that were stored."""

import hashlib
from dataclasses import dataclass
from typing import Annotated

import msgspec
from pydantic import Field

from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.schemas.name import MAX_VERSION, InvalidSchemaName, SchemaName, format_version, parse_schema_name
from relay.sandbox.pool import AcceptedSchema, ValidationLimitExceeded
from relay.services.catalog.hiding import load_filter
from relay.services.context import Context, command, query
from relay.services.fields import TYPE_HELP, PageQuery, Timestamp
from relay.services.parsing import invalid_field
from relay.services.response_model import ResponseModel
from relay.store.catalog.event_types import EventTypeStore
from relay.store.catalog.schemas import ListedSchema, SchemaStore, StoredSchema
from relay.store.db.errors import SchemaLimitReached
from relay.web import paging, timestamps
from relay.web.errors import ErrorCode, Problem, ProblemError, invalid, reject
from relay.wording.lockouts import deleting_schema
from relay.wording.stakes import Stake

VersionText = Annotated[str, Field(json_schema_extra={"pattern": "^v[1-9][0-9]{0,8}$", "examples": ["v3"]})]
ExampleWarnings = Annotated[
    list[str],
    Field(
        default_factory=list,
        exclude_if=lambda warnings: not warnings,
        description="Present if a schema has ignored keywords, or the type's example violates its newest schema.",
        examples=[[]],
    ),
]

NO_OWN_SCHEMA = Problem(ErrorCode.NOT_FOUND, "The tenant has no schema of its own with that type and version.")


class SchemaShown(ResponseModel):
    """A schema's metadata."""

    name: str = Field(
        description="The value to use in `Relay-Schema`.", json_schema_extra={"examples": ["invoice.refunded/v3"]}
    )
    type: str = Field(examples=["invoice.refunded"])
    version: VersionText
    size_bytes: int = Field(examples=[171])
    sha256: str = Field(description="The SHA-256 of the schema, in hexadecimal.", examples=["4f0c1e7ab2d39c55..."])
    created_at: Timestamp

    @classmethod
    def of(cls, schema: ListedSchema) -> SchemaShown:
        return cls(
            name=str(schema.name),
            type=schema.name.type,
            version=format_version(schema.name.number),
            size_bytes=schema.size,
            sha256=schema.sha256.hex(),
            created_at=timestamps.write(schema.created_at),
        )


class SchemaStored(SchemaShown):
    """A schema's metadata after an upload."""

    warnings: ExampleWarnings


class SchemaPage(ResponseModel):
    """A page of schemas."""

    data: list[SchemaShown]
    next_cursor: str | None


class SchemaQuery(PageQuery):
    """A filter for listing schemas."""

    type: str | None = Field(None, description=TYPE_HELP)


@dataclass(frozen=True, slots=True)
class SchemaSaved:
    """A stored schema. `is_new` is false if the same schema was already in use."""

    schema: SchemaShown
    is_new: bool
    warnings: list[str]


MAX_SCHEMA_BYTES = 128 * 1024

_VERSION_BYTES = 4
_EXACT = msgspec.json.Decoder(float_hook=msgspec.Raw)  # Keeps each float as it was written.


@command()
async def put_schema(
    ctx: Context, event_type: str, version: str, text: bytes, checked: AcceptedSchema | None = None
) -> SchemaSaved:
    """Store a schema version, or restore a withdrawn one. A version's content never changes.

    The schema is checked first, unless the caller passes the result of `check_schema` as `checked`.
    """
    name = read_name(f"{event_type}/{version}")
    await require_publishable(ctx, name)
    if checked is None:
        checked = await check_schema(ctx, text)
    try:
        put = await ctx.schemas.put(ctx.tenant, name, text)
    except SchemaLimitReached as error:
        raise invalid_field(None, str(error)) from None
    stored, is_new = put.stored, put.is_new
    require_same(name, stored, text)
    if stored.withdrawn_at is not None:
        restored = await ctx.schemas.restore(ctx.tenant, name)
        is_new = restored is not None
        stored = restored or stored
    listed = ListedSchema(name, len(stored.text), hashlib.sha256(stored.text).digest(), stored.created_at)
    return SchemaSaved(SchemaShown.of(listed), is_new, keyword_warnings(name, checked))


@command()
async def withdraw_schema(ctx: Context, event_type: str, version: str) -> None:
    try:
        name = parse_schema_name(f"{event_type}/{version}")
    except InvalidSchemaName:
        name = None
    if name is None or not await ctx.schemas.withdraw(ctx.tenant, name):
        raise ProblemError(NO_OWN_SCHEMA)


@query()
async def get_withdrawal_stakes(ctx: Context, name: SchemaName) -> list[Stake]:
    """Return how Relay would validate a type's events without one of the tenant's own schemas."""
    catalog = await ctx.deps.store(SchemaStore).catalog(ctx.deps.preview_turns.catalog)
    organization = ctx.caller.organization or ctx.tenant
    versions = [number for number in catalog.numbers.get((ctx.tenant, name.type)) or () if number != name.number]
    is_inherited = not versions and organization != ctx.tenant
    if is_inherited:
        versions = list(catalog.numbers.get((organization, name.type)) or ())
    successor = SchemaName(name.type, versions[-1]) if versions else None
    is_strict = ctx.tenant in catalog.strict or organization in catalog.strict
    return [deleting_schema(name.type, successor, is_inherited=is_inherited, is_strict=is_strict)]


def read_name(text: str) -> SchemaName:
    try:
        return parse_schema_name(text)
    except InvalidSchemaName as error:
        raise invalid_field(None, str(error)) from None


async def require_publishable(ctx: Context, name: SchemaName) -> None:
    """Raise `ProblemError` if only Relay publishes the type in this tenant, because the schema would never apply."""
    if name.type.startswith(RESERVED_PREFIX) and await ctx.deps.store(SchemaStore).reserves_relay_types(ctx.tenant):
        raise invalid_field(None, f"Types that start with '{RESERVED_PREFIX}' are reserved. Choose another type.")


async def check_schema(ctx: Context, text: bytes, *, is_preview: bool = False) -> AcceptedSchema:
    """Raise `ProblemError` unless the schema compiles within the limits."""
    if len(text) > MAX_SCHEMA_BYTES:
        detail = f"A schema can be at most {MAX_SCHEMA_BYTES} bytes."
        raise reject(ErrorCode.PAYLOAD_TOO_LARGE, detail, limit_bytes=MAX_SCHEMA_BYTES)
    try:
        compiled = await ctx.deps.validators.check_schema(ctx.tenant, text, is_preview=is_preview)
    except ValidationLimitExceeded:
        raise invalid_field(None, "The schema takes too much time or memory to compile. Simplify it.") from None
    if not isinstance(compiled, AcceptedSchema):
        raise invalid(compiled)
    return compiled


def keyword_warnings(name: SchemaName, checked: AcceptedSchema) -> list[str]:
    return [f"{name}: {sentence}" for sentence in checked.ignored]


def require_same(name: SchemaName, stored: StoredSchema, text: bytes) -> None:
    """Raise `ProblemError` unless the stored version differs from `text` only in layout and key order."""
    if stored.text != text and _canonical(stored.text) != _canonical(text):
        state = "already exists with" if stored.withdrawn_at is None else "was withdrawn, and had"
        raise reject(ErrorCode.SCHEMA_EXISTS, f"{name} {state} different content. Create a new version.")


def _canonical(text: bytes) -> bytes:
    return msgspec.json.encode(_EXACT.decode(text), order="sorted")


async def example_warnings(ctx: Context, name: SchemaName, schema: bytes, example: bytes) -> list[str]:
    """Return a warning if a catalog example violates the schema."""
    try:
        errors = await ctx.deps.validators.validate(ctx.tenant, schema, example)
    except ValidationLimitExceeded, ProblemError:
        return [f"The example was not checked against {name}, because validation is too slow or busy."]
    return [f"The example does not match {name} at {error.pointer or '/'}: {error.detail}." for error in errors[:1]]


@query(portal=True)
async def get_schema(ctx: Context, event_type: str, version: str) -> bytes:
    missing = reject(ErrorCode.NOT_FOUND, "No schema with that type and version exists.")
    try:
        name = parse_schema_name(f"{event_type}/{version}")
    except InvalidSchemaName:
        raise missing from None
    stored = await ctx.schemas.read(ctx.tenant, name) if await _is_visible(ctx, name) else None
    if stored is None:
        raise missing
    if ctx.feature_flags is None or await ctx.schemas.read_own(ctx.tenant, name) == stored:
        return stored.text
    return await (await load_filter(ctx, ctx.feature_flags)).schema(stored.text)


@query()
async def is_own_schema(ctx: Context, name: str) -> bool:
    """Return whether the schema is the tenant's own, and not inherited from its organization."""
    stored = await ctx.deps.store(SchemaStore).read_own(ctx.tenant, read_name(name))
    return stored is not None and stored.withdrawn_at is None


@query()
async def list_schemas(ctx: Context, params: SchemaQuery) -> SchemaPage:
    paginator = paging.Paginator("schemas", paging.CursorCodec(_encode_name, _decode_name), (params.type,))
    after = SchemaName("", 0) if params.cursor is None else paginator.read_cursor(params.cursor)
    rows = await ctx.schemas.page(ctx.tenant, after=after, event_type=params.type, limit=params.limit + 1)
    schemas, cursor = paginator.page(rows, params.limit, lambda row: row.name)
    return SchemaPage(
        data=[SchemaShown.of(row) for row in schemas if await _is_visible(ctx, row.name)], next_cursor=cursor
    )


async def _is_visible(ctx: Context, name: SchemaName) -> bool:
    """Return false if the caller is a customer, and only inherits this schema of a type that is hidden from it."""
    if ctx.feature_flags is None:
        return True
    row = await ctx.deps.store(EventTypeStore).entry(ctx.caller.organization or ctx.tenant, name.type)
    if row is None or ctx.may_see(row.entry.feature_flags):
        return True
    return await ctx.schemas.read_own(ctx.tenant, name) is not None


def _encode_name(name: SchemaName) -> bytes:
    """Encode a page cursor as the version number, followed by the event type."""
    return name.number.to_bytes(_VERSION_BYTES, "big") + name.type.encode()


def _decode_name(raw: bytes) -> SchemaName:
    number = int.from_bytes(raw[:_VERSION_BYTES], "big")
    if len(raw) <= _VERSION_BYTES or number > MAX_VERSION:
        raise ValueError("invalid position in the list of schemas")
    return SchemaName(raw[_VERSION_BYTES:].decode(), number)
