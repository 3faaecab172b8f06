"""Choose the schema for an event and validate its payload.

Cheap validations, judged by the schema's weight and the payload's size, run on the event loop. The rest run in the
sandbox under a time limit. A payload is rejected only under the latest catalog, and never if its idempotency key has
already been accepted. Payloads are not modified.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from relay.domain.events.schema import SchemaName, write_number
from relay.domain.runtime import Ambient
from relay.gateway.append.submission import Checked
from relay.gateway.route_cache import Snapshots
from relay.sandbox.json_schema import Compiled, compile_schema, read_json
from relay.sandbox.pool import BeyondBounds, Judge, Weighed
from relay.store.db.errors import StoreUnavailable
from relay.store.journal.schemas import Catalogue, Schemas
from relay.web.problems import MOST_FAULTS, ErrorCode, FieldFault, Problem, Refused

MOST_WORK = 1_000_000
"""Maximum weight times payload bytes to validate on the event loop. It takes a few milliseconds at most."""

MOST_OWN_WEIGHT = 2_000
"""Maximum weight of a schema compiled on the event loop. It takes a few milliseconds at most, once per schema."""

MOST_NESTED = 1_000
"""Maximum number of objects and arrays in a payload parsed on the event loop. This bounds its depth."""

MOST_KEPT_BYTES = 32 * 1024 * 1024
"""The schema cache is cleared when its texts exceed this size."""

MOST_CHANGES = 10
"""Maximum catalog changes during one event's validation. After that, the last result stands."""

UNAVAILABLE = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    "The event's schema could not be loaded because the database did not respond. Send the event again.",
)

BEYOND_BOUNDS = FieldFault("", "validation exceeded its time or memory limit")
UNUSABLE = "the schema is unusable"


class Asked(NamedTuple):
    """A payload to validate. It passes regardless if its idempotency `key` has already been accepted."""

    tenant: str
    source: str
    key: str | None
    type: str
    wanted: SchemaName | None
    payload: bytes


@dataclass(frozen=True, slots=True)
class _Ready:
    """A cached schema. `compiled` and `weight` are set only if it is cheap enough to use on the event loop."""

    text: bytes
    weight: int
    compiled: Compiled | None
    faults: Sequence[FieldFault] = ()


class Checks:
    """One process's payload validator. `schemas` should not share the append's connections."""

    def __init__(self, *, snapshots: Snapshots, schemas: Schemas, judge: Judge, ambient: Ambient) -> None:
        self.snapshots = snapshots
        self._schemas = schemas
        self._judge = judge
        self._ambient = ambient
        self._ready: dict[tuple[str, SchemaName], _Ready] = {}
        self._kept_bytes = 0
        self._reading: dict[tuple[str, SchemaName], asyncio.Task[_Ready]] = {}
        self._worked = 0

    async def check(self, asked: Asked) -> Checked | Problem:
        """Return the schema that the payload matched, or the problem to report."""
        try:
            return await self._check(asked)
        except StoreUnavailable:
            return UNAVAILABLE
        except Refused as refused:
            return refused.problem

    async def _check(self, asked: Asked) -> Checked | Problem:
        changes = 0
        while True:
            routes = await self.snapshots.current()
            catalogue = routes.catalogue
            found = await self._by(catalogue, asked)
            if not isinstance(found, Problem):
                return Checked(found, catalogue.version)
            newest, taken = await self._schemas.look_before_refusing(asked.tenant, asked.source, asked.key)
            if taken:
                # The append will replay the original response or report a conflict.
                return Checked(None, catalogue.version)
            changes += 1
            if newest == catalogue.version or changes > MOST_CHANGES:
                return found
            self.snapshots.forget(routes)

    async def _by(self, catalogue: Catalogue, asked: Asked) -> str | Problem | None:
        """Return the name of the matching schema, None if no schema applies, or the violation."""
        numbers = catalogue.numbers.get((asked.tenant, asked.type), ())
        wanted = asked.wanted
        if wanted is None:
            if not numbers:
                return _no_schema(asked) if asked.tenant in catalogue.strict else None
            wanted = SchemaName(asked.type, numbers[-1])
        elif wanted.type != asked.type:
            return violation(f"Relay-Schema is {wanted}, but the event type is {asked.type}.")
        elif wanted.number not in numbers:
            known = ", ".join(map(write_number, numbers[-MOST_FAULTS:])) or "none"
            return violation(f"Schema {wanted} does not exist. Available versions: {known}.")
        faults = await self._look(asked.tenant, wanted, asked.payload)
        return violation(_summary(wanted, faults), faults) if faults else str(wanted)

    async def _look(self, tenant: str, name: SchemaName, payload: bytes) -> Sequence[FieldFault]:
        ready = self._ready.get((tenant, name)) or await self._read_once(tenant, name)
        if ready.faults:
            return ready.faults
        work = ready.weight * len(payload)
        if (
            ready.compiled is not None
            and work <= MOST_WORK
            and payload.count(b"{") + payload.count(b"[") <= MOST_NESTED
        ):
            await self._pause(work)
            try:
                if ready.compiled.is_valid(read_json(payload)):
                    return ()
            except ValueError:
                # Let the sandbox report invalid JSON and handle numbers that are too long to format here.
                pass
        try:
            return await self._judge.look(tenant, ready.text, payload)
        except BeyondBounds:
            return (BEYOND_BOUNDS,)

    async def _pause(self, work: int) -> None:
        """Yield to the event loop after enough accumulated work, because a batch runs many validations in a row."""
        self._worked += work
        if self._worked > MOST_WORK:
            self._worked = 0
            await self._ambient.sleep(0)

    async def _read_once(self, tenant: str, name: SchemaName) -> _Ready:
        """Load a schema. Concurrent callers for the same schema share one load."""
        reading = self._reading.get((tenant, name))
        if reading is None:
            reading = asyncio.create_task(self._read(tenant, name), name="load schema")
            self._reading[tenant, name] = reading
            reading.add_done_callback(lambda _: self._reading.pop((tenant, name)))
        return await asyncio.shield(reading)

    async def _read(self, tenant: str, name: SchemaName) -> _Ready:
        stored = await self._schemas.read(tenant, name)
        if stored is None:
            raise StoreUnavailable(f"schema {name} is in the catalog but was not found in the database")
        ready = await self._prepare(tenant, stored.text)
        if self._kept_bytes > MOST_KEPT_BYTES:
            self._ready.clear()
            self._kept_bytes = 0
        self._ready[tenant, name] = ready
        self._kept_bytes += len(stored.text)
        return ready

    async def _prepare(self, tenant: str, text: bytes) -> _Ready:
        try:
            weighed = await self._judge.weigh(tenant, text)
        except BeyondBounds:
            weighed = [FieldFault("", "it takes too long to compile")]
        if not isinstance(weighed, Weighed):
            # Another version of Relay accepted this schema, or it was written directly to the database.
            return _Ready(text, 0, None, [FieldFault("", f"{UNUSABLE}: {weighed[0].detail}")])
        if weighed.weight is None or weighed.weight > MOST_OWN_WEIGHT:
            return _Ready(text, 0, None)
        return _Ready(text, weighed.weight, compile_schema(read_json(text)))


def violation(detail: str, faults: Sequence[FieldFault] = ()) -> Problem:
    """Return a `schema_violation` problem. Without `errors`, `detail` applies to the whole payload."""
    listed = faults or (FieldFault("", detail),)
    errors = [{"pointer": fault.pointer, "detail": fault.detail} for fault in listed]
    return Problem(ErrorCode.SCHEMA_VIOLATION, detail, {"errors": errors})


def _no_schema(asked: Asked) -> Problem:
    return violation(f"Event type {asked.type} has no schema, and this tenant requires one for every type.")


def _summary(name: SchemaName, faults: Sequence[FieldFault]) -> str:
    first = faults[0]
    where = f" at {first.pointer}" if first.pointer else ""
    more = f" (and {len(faults) - 1} more)" if len(faults) > 1 else ""
    return f"The payload does not match schema {name}{where}: {first.detail}{more}."
