"""Flush the SQLAlchemy and SQLModel rows in a payload, because a new row has no ID or defaults until then."""

import dataclasses
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any


def find_rows(payload: object) -> list[Any]:
    """Return the mapped objects in the payload, at any depth."""
    seen: dict[int, object] = {}
    rows, remaining = [], [payload]
    while remaining:
        value = remaining.pop()
        if isinstance(value, str | int | float) or id(value) in seen:
            continue
        seen[id(value)] = value
        if hasattr(type(value), "__mapper__") and not isinstance(value, dict):
            rows.append(value)
        else:
            remaining.extend(_members(value))
    return rows


def _members(value: Any) -> Iterable[object]:
    if isinstance(value, Mapping):
        return value.values()
    if isinstance(value, list | tuple | set | frozenset | deque):
        return value
    if dataclasses.is_dataclass(value):
        return [getattr(value, each.name, None) for each in dataclasses.fields(value)]
    return getattr(value, "__dict__", {}).values() if hasattr(type(value), "model_dump") else ()


def flush_session(session: Any) -> None:
    """Flush a session, unless the caller is an event listener inside a flush, which cannot be nested."""
    # SQLAlchemy has no public equivalent. If it drops this one, only a listener's call fails, with SQLAlchemy's error.
    if not getattr(session, "_flushing", False):
        session.flush()


def flush_row(row: Any) -> None:
    """Flush the row's session. Raise `ValueError` if the row cannot get its ID yet."""
    from sqlalchemy import inspect  # noqa: PLC0415 - the client does not require SQLAlchemy

    state = inspect(row)
    if state.session is None:
        return
    flush_session(state.session)
    if state.pending and None in state.mapper.primary_key_from_instance(row):
        raise ValueError(
            f"The new {type(row).__name__} has no ID yet. Enqueue it after the flush, as in `after_flush`."
        )
