"""Keep hidden event types out of the schemas that a customer reads, or that an export publishes.

Schemas often share a list or a union of all types. Any writer can store one, and a type can be hidden later, so each
read filters them.
"""

import asyncio
import hashlib
import threading
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

import msgspec

from relay.domain.schemas.alternatives import Reader, TooComplex
from relay.domain.schemas.channel_docs import read_docs
from relay.domain.schemas.flagged_names import FlaggedNames
from relay.domain.schemas.hiding import filter_schema
from relay.domain.schemas.references import References
from relay.domain.schemas.shapes import shape_of
from relay.domain.schemas.values import parse_schema
from relay.services.context import Context
from relay.store.catalog.event_types import CatalogEntry, CatalogRow, EventType, EventTypeStore

_PAGE_SIZE = 100
_MAX_CACHED_SHAPES = 50_000
_MAX_CACHED_BYTES = 8 * 1024 * 1024
_BYTES_PER_ENTRY = 250

_shapes: dict[bytes, int | None] = {}
"""The shape of each schema by its digest, so that a read does not parse the whole catalog again."""

_decode_members = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode


class FilteredSchemas:
    """A cache of filtered schemas, which threads share. It drops the oldest ones to stay within `max_bytes`."""

    def __init__(self, max_bytes: int) -> None:
        self._free_bytes = max_bytes
        self._schemas: dict[bytes, bytes] = {}
        self._lock = threading.Lock()

    def get(self, key: bytes) -> bytes | None:
        return self._schemas.get(key)

    def add(self, key: bytes, schema: bytes) -> None:
        with self._lock:
            if key in self._schemas:
                return
            self._schemas[key] = schema
            self._free_bytes -= len(schema) + _BYTES_PER_ENTRY
            while self._free_bytes < 0:
                oldest = self._schemas.pop(next(iter(self._schemas)))
                self._free_bytes += len(oldest) + _BYTES_PER_ENTRY


_filtered = FilteredSchemas(_MAX_CACHED_BYTES)
"""A key is the digest of everything that its result depends on, so no change to a catalog makes an entry stale."""


@dataclass(frozen=True, slots=True)
class SchemaFilter:
    """The filter for one reader. `hidden` is None if the reader sees every type, and `digest` identifies it."""

    hidden: FlaggedNames | None
    digest: bytes = b""

    @classmethod
    def of(cls, hidden: FlaggedNames) -> SchemaFilter:
        return cls(hidden, hashlib.sha256(msgspec.json.encode(hidden, order="deterministic")).digest())

    async def schema(self, text: bytes) -> bytes:
        return await asyncio.to_thread(self._filter, text)

    async def rows[Row: (EventType, CatalogRow)](self, rows: Sequence[Row]) -> list[Row]:
        return await asyncio.to_thread(lambda: [self._row(row) for row in rows])

    def _row[Row: (EventType, CatalogRow)](self, row: Row) -> Row:
        entry = self._entry(row.entry)
        if isinstance(row, CatalogRow):
            return replace(row, entry=entry)
        enforced = row.enforced_schema and self._filter(row.enforced_schema)
        return replace(row, entry=entry, enforced_schema=enforced)

    def _entry(self, entry: CatalogEntry) -> CatalogEntry:
        if entry.schemas:
            versions = {version: self._raw(schema) for version, schema in _decode_members(entry.schemas).items()}
            entry = replace(entry, schemas=msgspec.json.encode(versions))
        if entry.channels:
            channels = {name: _decode_members(docs) for name, docs in _decode_members(entry.channels).items()}
            for docs in channels.values():
                if "payload_schema" in docs:
                    docs["payload_schema"] = self._raw(docs["payload_schema"])
            entry = replace(entry, channels=msgspec.json.encode(channels))
        return entry

    def _raw(self, schema: msgspec.Raw) -> msgspec.Raw:
        return msgspec.Raw(self._filter(bytes(schema)))

    def _filter(self, text: bytes) -> bytes:
        if self.hidden is None:
            return filter_schema(text, None)
        key = hashlib.sha256(self.digest + text).digest()
        filtered = _filtered.get(key)
        if filtered is None:
            filtered = filter_schema(text, self.hidden)
            _filtered.add(key, filtered)
        return filtered


async def load_filter(ctx: Context, reader_flags: Sequence[str] | None) -> SchemaFilter:
    """Return the filter for a reader with these feature flags. A reader with None sees every type."""
    store, owner = ctx.deps.store(EventTypeStore), ctx.caller.organization or ctx.tenant
    if reader_flags is None or not await store.has_hidden_types(owner, reader_flags):
        return SchemaFilter(None)
    missing_flags: dict[str, Sequence[str]] = {}
    hidden_shapes: set[int] = set()
    visible_shapes: set[int] = set()
    after = ""
    while page := await store.page(owner, after=after, limit=_PAGE_SIZE):
        after = page[-1].type
        for row, shapes in zip(page, await asyncio.to_thread(list, map(_payload_shapes, page)), strict=True):
            flags = row.entry.feature_flags
            is_hidden = bool(flags) and set(flags).isdisjoint(reader_flags)
            missing_flags[row.type] = flags if is_hidden else ()
            (hidden_shapes if is_hidden else visible_shapes).update(shapes)
    # A model that a visible type also has is no secret.
    return SchemaFilter.of(FlaggedNames(missing_flags, (), hidden_shapes - visible_shapes, drops_unreadable=True))


async def for_caller[Row: (EventType, CatalogRow)](ctx: Context, rows: Sequence[Row]) -> list[Row]:
    """Filter the rows' schemas if the caller is a customer."""
    if ctx.feature_flags is None or not rows:
        return list(rows)
    return await (await load_filter(ctx, ctx.feature_flags)).rows(rows)


def _payload_shapes(row: EventType) -> set[int]:
    return {shape for text in _schemas_of(row) if (shape := _cached_shape(text)) is not None}


def _schemas_of(row: EventType) -> Iterator[bytes]:
    yield from map(bytes, _decode_members(row.entry.schemas or b"{}").values())
    yield from (bytes(docs.payload_schema) for docs in read_docs(row.entry.channels).values() if docs.payload_schema)
    if row.enforced_schema is not None:
        yield row.enforced_schema


def _cached_shape(text: bytes) -> int | None:
    digest = hashlib.sha256(text).digest()
    try:
        return _shapes[digest]
    except KeyError:
        schema = parse_schema(text)
    try:
        shape = shape_of(schema, Reader(References(schema)))
    except TooComplex:  # A union that has this schema is as complex, so the filter drops that union.
        shape = None
    if len(_shapes) >= _MAX_CACHED_SHAPES:
        _shapes.clear()
    _shapes[digest] = shape
    return shape
