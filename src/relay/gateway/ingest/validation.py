"""Choose the schema for an event and validate its payload, without modifying it.

Cheap validations run on the event loop. The rest run in the sandbox process under a time limit. The cost is estimated
as the schema's complexity score (its weight) times the payload's size.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from msgspec import Struct

from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.runtime import Runtime
from relay.domain.schemas.name import SchemaName, format_version
from relay.gateway.ingest.append.submission import Validated
from relay.gateway.ingest.parsing.envelope import PostedEvent
from relay.gateway.ingest.route_cache import RouteCache
from relay.sandbox.json_schema import CompiledSchema, compile_schema, parse_json
from relay.sandbox.pool import AcceptedSchema, ValidationLimitExceeded, ValidatorPool
from relay.store.catalog.schemas import SchemaCatalog, SchemaStore
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.caller import Caller
from relay.web.outages import outage_problem
from relay.web.problems import MAX_FIELD_ERRORS, ErrorCode, FieldError, Problem, ProblemError

MAX_INLINE_WORK = 1_000_000
"""Validation runs on the event loop if schema complexity times payload bytes is at most this (a few milliseconds)."""

MAX_INLINE_WEIGHT = 2_000
"""A schema is compiled on the event loop if its complexity score is at most this (a few milliseconds)."""

MAX_INLINE_CONTAINERS = 1_000
"""Maximum number of objects and arrays in a payload parsed on the event loop. This bounds its depth."""

MAX_CACHE_BYTES = 32 * 1024 * 1024
"""The schema cache is cleared when the total size of the cached schemas exceeds this limit."""

MAX_CATALOG_CHANGES = 10
"""Maximum number of times to validate a payload again because the schemas changed during validation."""

RESERVED_TYPE = Problem(
    ErrorCode.RESERVED_TYPE,
    f"Event types that start with '{RESERVED_PREFIX}' are reserved for operational events. Use another type.",
)

BEYOND_BOUNDS = FieldError("", "validation exceeded its time or memory limit")
UNUSABLE = "the schema is unusable"


class ValidationRequest(Struct, frozen=True):
    """A payload to validate, with the event's type and its idempotency `key`. A customer has an `organization`."""

    tenant: str
    source: str
    key: str | None
    type: str
    requested_schema: SchemaName | None
    payload: bytes
    organization: str | None = None

    @classmethod
    def of(cls, caller: Caller, event: PostedEvent) -> ValidationRequest:
        return cls(
            caller.tenant,
            caller.source,
            event.key,
            event.type,
            event.requested_schema,
            event.payload,
            caller.organization,
        )


@dataclass(frozen=True, slots=True)
class _LoadedSchema:
    """A cached schema. `weight` is its complexity score. `compiled` is None if the schema must run in the sandbox."""

    text: bytes
    weight: int
    compiled: CompiledSchema | None
    errors: Sequence[FieldError] = ()


class PayloadValidator:
    """One process's payload validator. `schemas` should not share database connections with journal appends."""

    def __init__(self, *, route_cache: RouteCache, schemas: SchemaStore, pool: ValidatorPool, runtime: Runtime) -> None:
        self.route_cache = route_cache
        self._schemas = schemas
        self._pool = pool
        self._runtime = runtime
        self._cache: dict[tuple[str, SchemaName], _LoadedSchema] = {}
        self._cached_bytes = 0
        self._loading: dict[tuple[str, SchemaName], asyncio.Task[_LoadedSchema]] = {}
        self._work_since_yield = 0

    async def validate(self, request: ValidationRequest) -> Validated | Problem:
        """Return the schema that the payload matched, or the problem to report.

        A payload is never rejected if an event with the same idempotency key has already been accepted.
        """
        try:
            if request.type.startswith(RESERVED_PREFIX) and await self._schemas.reserves_relay_types(request.tenant):
                return RESERVED_TYPE
            routes = self.route_cache.loaded
            if routes is not None and _is_exempt(routes.catalog, request):
                return Validated(None, routes.catalog.version)
            return await self._validate(request)
        except StoreUnavailable as error:
            return outage_problem(error, "The event's schema could not be loaded. Send the event again.")
        except ProblemError as error:
            return error.problem

    async def _validate(self, request: ValidationRequest) -> Validated | Problem:
        changes = 0
        while True:
            routes = await self.route_cache.current()
            catalog = routes.catalog
            result = await self._validate_with(catalog, request)
            if not isinstance(result, Problem):
                return Validated(result, catalog.version)
            # Before rejecting the payload, check that it was validated against the latest schemas.
            newest, is_key_used = await self._schemas.check_before_rejecting(
                request.tenant, request.source, request.key
            )
            if is_key_used:
                # The append will replay the original response or report a conflict.
                return Validated(None, catalog.version)
            changes += 1
            if newest == catalog.version or changes > MAX_CATALOG_CHANGES:
                return result
            self.route_cache.invalidate(routes)

    async def _validate_with(self, catalog: SchemaCatalog, request: ValidationRequest) -> str | Problem | None:
        """Return the name of the matching schema, None if no schema applies, or the violation."""
        if _is_exempt(catalog, request):
            return None
        owner = _schema_owner(catalog, request)
        versions = catalog.numbers.get((owner, request.type)) or ()
        requested_schema = request.requested_schema
        if requested_schema is None:
            if not versions:
                return violation(
                    f"Event type {request.type} has no schema, and this tenant requires one for every type."
                )
            requested_schema = SchemaName(request.type, versions[-1])
        elif requested_schema.type != request.type:
            return violation(f"The requested schema is {requested_schema}, but the event type is {request.type}.")
        elif requested_schema.number not in versions:
            available = ", ".join(map(format_version, versions[-MAX_FIELD_ERRORS:])) or "none"
            return violation(f"Schema {requested_schema} does not exist. Available versions: {available}.")
        errors = await self._payload_errors(request.tenant, owner, requested_schema, request.payload)
        return violation(_summary(requested_schema, errors), errors) if errors else str(requested_schema)

    async def _payload_errors(self, tenant: str, owner: str, name: SchemaName, payload: bytes) -> Sequence[FieldError]:
        loaded = self._cache.get((owner, name)) or await self._load_shared(owner, name)
        if loaded.errors:
            return loaded.errors
        work = loaded.weight * len(payload)
        if (
            loaded.compiled is not None
            and work <= MAX_INLINE_WORK
            and payload.count(b"{") + payload.count(b"[") <= MAX_INLINE_CONTAINERS
        ):
            await self._yield_periodically(work)
            try:
                if loaded.compiled.is_valid(parse_json(payload)):
                    return ()
            except ValueError:
                # Let the sandbox report invalid JSON and handle numbers that are too long to format here.
                pass
        try:
            return await self._pool.validate(tenant, loaded.text, payload, owner=owner)
        except ValidationLimitExceeded:
            return (BEYOND_BOUNDS,)

    async def _yield_periodically(self, work: int) -> None:
        """Yield to the event loop once the total cost of the validations since the last yield exceeds
        `MAX_INLINE_WORK`.
        """
        self._work_since_yield += work
        if self._work_since_yield > MAX_INLINE_WORK:
            self._work_since_yield = 0
            await self._runtime.sleep(0)

    async def _load_shared(self, tenant: str, name: SchemaName) -> _LoadedSchema:
        """Load a schema. Concurrent callers for the same schema share one load."""
        task = self._loading.get((tenant, name))
        if task is None:
            task = asyncio.create_task(self._load(tenant, name), name="load schema")
            self._loading[tenant, name] = task
            task.add_done_callback(lambda _: self._loading.pop((tenant, name)))
        return await asyncio.shield(task)

    async def _load(self, tenant: str, name: SchemaName) -> _LoadedSchema:
        # The cached catalog can still list a withdrawn version.
        stored = await self._schemas.read_own(tenant, name)
        if stored is None:
            raise StoreUnavailable(f"schema {name} is in the catalog but was not found in the database")
        loaded = await self._prepare(tenant, stored.text)
        if self._cached_bytes > MAX_CACHE_BYTES:
            self._cache.clear()
            self._cached_bytes = 0
        self._cache[tenant, name] = loaded
        self._cached_bytes += len(stored.text)
        return loaded

    async def _prepare(self, tenant: str, text: bytes) -> _LoadedSchema:
        try:
            analysis = await self._pool.check_schema(tenant, text, is_stored=True)
        except ValidationLimitExceeded:
            analysis = [FieldError("", "it takes too long to compile")]
        if not isinstance(analysis, AcceptedSchema):
            # Another version of Relay accepted this schema, or it was written directly to the database.
            return _LoadedSchema(text, 0, None, [FieldError("", f"{UNUSABLE}: {analysis[0].detail}")])
        if analysis.weight is None or analysis.weight > MAX_INLINE_WEIGHT:
            return _LoadedSchema(text, 0, None)
        return _LoadedSchema(text, analysis.weight, compile_schema(parse_json(text)))


def _schema_owner(catalog: SchemaCatalog, request: ValidationRequest) -> str:
    """Return the tenant whose schema applies. A customer inherits its organization's, unless it has its own."""
    if request.organization is None or (request.tenant, request.type) in catalog.numbers:
        return request.tenant
    return request.organization


def _is_exempt(catalog: SchemaCatalog, request: ValidationRequest) -> bool:
    """Return whether the event has no schema and needs none."""
    owner = _schema_owner(catalog, request)
    return (
        request.requested_schema is None
        and not catalog.numbers.get((owner, request.type))
        and request.tenant not in catalog.strict
        and owner not in catalog.strict
    )


def violation(detail: str, field_errors: Sequence[FieldError] = ()) -> Problem:
    """Return a `schema_violation` problem. Without `field_errors`, `detail` applies to the whole payload."""
    listed = field_errors or (FieldError("", detail),)
    errors = [{"pointer": error.pointer, "detail": error.detail} for error in listed]
    return Problem(ErrorCode.SCHEMA_VIOLATION, detail, {"errors": errors})


def _summary(name: SchemaName, errors: Sequence[FieldError]) -> str:
    first = errors[0]
    where = f" at {first.pointer}" if first.pointer else ""
    more = f" (and {len(errors) - 1} more)" if len(errors) > 1 else ""
    return f"The payload does not match schema {name}{where}: {first.detail}{more}."
