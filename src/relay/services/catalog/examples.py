"""Find the example of each event type. One that Relay assembles is used only if the type's schema accepts it."""

import asyncio
from collections.abc import Sequence
from typing import Any, NamedTuple

import msgspec

from relay.domain.schemas.description import Payload, describe
from relay.services.context import Context, query
from relay.store.catalog.event_types import EventType
from relay.web.errors import ProblemError

MAX_VALIDATION_SECONDS = 10.0
"""The time after which one request starts no more validations. Results are cached, so the next request gets further."""


class CheckedExample(NamedTuple):
    """A type's example, or None. `invalid` has the JSON Pointers at which the schema rejected an assembled one."""

    value: Any = None
    invalid: Sequence[str] = ()


async def find_examples(ctx: Context, types: Sequence[EventType]) -> list[Any]:
    """Return each type's example, or None if it has none."""
    payloads = await asyncio.to_thread(lambda: [each.payload() for each in types])
    return [example.value for example in await validate_examples(ctx, payloads)]


@query(portal=True)
async def find_schema_example(ctx: Context, event_type: str, schema: bytes) -> object:
    """Return the example of one schema version, or None if it has none."""
    payload = await asyncio.to_thread(describe, event_type, example=None, entry_schemas=None, enforced=schema)
    (checked,) = await validate_examples(ctx, [payload])
    return checked.value


async def validate_examples(ctx: Context, payloads: Sequence[Payload]) -> list[CheckedExample]:
    """Validate the assembled examples. One that cannot be validated now is left out, so that pages still load."""
    deadline = ctx.deps.runtime.monotonic() + MAX_VALIDATION_SECONDS
    checked = []
    for _, example, schema in payloads:
        if schema is None:
            checked.append(CheckedExample(example))
        elif ctx.deps.runtime.monotonic() < deadline:
            checked.append(await _validate(ctx, schema, example))
        else:
            checked.append(CheckedExample())
    return checked


async def _validate(ctx: Context, schema: bytes, example: object) -> CheckedExample:
    try:
        invalid = await ctx.deps.validators.check_example(ctx.tenant, schema, msgspec.json.encode(example))
    except ProblemError:  # The validators are overloaded.
        return CheckedExample()
    return CheckedExample(None if invalid else example, invalid)
