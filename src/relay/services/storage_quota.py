"""The quota on the bytes that a restricted customer's changes add to the database.

Each change is charged an estimate before it runs, so concurrent changes cannot overdraw the quota. All of a customer's
sessions and keys share it. It refills continuously, so it recovers within moments once a leaked key is revoked.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import fields, is_dataclass

from pydantic import BaseModel, SecretStr

from relay.domain.endpoints.config import EndpointConfig, WhenDisabled
from relay.store.auth.portal import PortalSessions
from relay.web.problems import ProblemError, too_many_requests

DAILY_BYTES = 30_000_000
"""The size of the quota, and also the amount that it refills in a day."""

RESERVE_BYTES = 3_000_000
"""An addition to the quota that only the replacement of a secret can use."""

CHANGE_BYTES = 1_500
"""The charge for one audit entry and a small row, with their index entries."""

_VALUE_BYTES = 12  # The most that `jsonb` adds to a value.
_BYTES_PER_SECOND = DAILY_BYTES / 86_400


def stored_size(value: object) -> int:
    """Estimate the bytes that a request or a configuration takes in the database, without compression."""
    match value:
        case SecretStr():
            return stored_size(value.get_secret_value())
        case str():
            return _VALUE_BYTES + len(value.encode(errors="replace"))
        case bytes():
            return _VALUE_BYTES + len(value)
        case int():
            return _VALUE_BYTES + value.bit_length() // 6  # PostgreSQL stores two decimal digits in a byte.
        case _:
            return _VALUE_BYTES + sum(map(stored_size, _members(value)))


def _members(value: object) -> list[object]:
    if isinstance(value, BaseModel):
        return [getattr(value, name) for name in value.model_fields_set]
    if is_dataclass(value):
        return [getattr(value, field.name) for field in fields(value)]
    if isinstance(value, Mapping):
        return [*value, *value.values()]
    return list(value) if isinstance(value, list | tuple | set | frozenset) else []


def kept_while_disabled(config: EndpointConfig) -> tuple[object, ...]:
    """Return the values that Relay copies whenever the endpoint is disabled.

    Relay can disable an endpoint by itself, so the change that enables it pays for the next copy.
    """
    return (config.event_types, config.filter, config.channels) if config.when_disabled is WhenDisabled.SKIP else ()


async def charge(usage: PortalSessions, tenant: str, size: int, *, replaces_secret: bool) -> None:
    """Take `size` bytes from a customer's quota. Raise `ProblemError` (`rate_limited`) if they do not fit."""
    size = min(size, DAILY_BYTES // 2)  # Even a change to thousands of endpoints must fit eventually.
    limit = DAILY_BYTES + RESERVE_BYTES if replaces_secret else DAILY_BYTES
    excess = await usage.use_storage(tenant, size, limit=limit, refill_per_second=_BYTES_PER_SECOND)
    if excess is None:
        return
    # A request can be charged in several steps, and its retry pays for the earlier steps again.
    seconds = math.ceil((excess + 2 * size + 4 * CHANGE_BYTES) / _BYTES_PER_SECOND)
    detail = f"Your changes can store {DAILY_BYTES // 1_000_000} MB a day. Try again in {seconds} seconds."
    raise ProblemError(too_many_requests(detail, seconds))
