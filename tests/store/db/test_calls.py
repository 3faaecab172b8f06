"""Running statements by name, and mapping their rows."""

from dataclasses import dataclass, make_dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from enum import Enum
from typing import NamedTuple
from uuid import UUID

import msgspec
import pytest

from relay.store.db import statements
from relay.store.db.calls import on, read_row, read_rows
from relay.store.db.errors import StoreUnavailable

SQL = """
-- name: count_to
-- parameters: last
-- index:
select n, -n as negated from generate_series(1, $1::int) n;

-- name: subtract
-- parameters: first, second
-- index:
select $first::int - $second::int as n;

-- name: sleep
-- parameters: seconds
-- index:
select pg_sleep($1);

-- name: set_label
-- parameters: label
-- index:
select set_config('relay.label', $1, true);
"""


class Color(Enum):
    RED = "red"


@dataclass(frozen=True, slots=True)
class Number:
    n: int


COLUMNS = {
    "at": (datetime, "'2026-01-02 03:04:05.000006+02'::timestamptz", datetime(2026, 1, 2, 1, 4, 5, 6, UTC)),
    "wait": (timedelta, "interval '90 seconds'", timedelta(seconds=90)),
    "id": (UUID, f"'{UUID(int=7)}'::uuid", UUID(int=7)),
    "body": (bytes, r"'\x00ff'::bytea", b"\x00\xff"),
    "amount": (Decimal, "0.1000000000000000000001", Decimal("0.1000000000000000000001")),
    "document": (str, """'{"a":  1.0}'::json""", '{"a":  1.0}'),
    "color": (Color, "'red'", Color.RED),
    "absent": (int | None, "null::int", None),
    "numbers": (tuple[int, ...], "array[1, 2]", (1, 2)),
}
each_kind = pytest.mark.parametrize("define", [make_dataclass, NamedTuple, msgspec.defstruct])


@pytest.fixture(autouse=True)
def example_statements(monkeypatch):
    known = {**statements.load(), **{each.name: each for each in statements.parse(SQL)}}
    monkeypatch.setattr(statements, "load", lambda: known)


async def select(database, columns):
    async with database.connection() as connection:
        return await connection.fetchrow(f"select {columns}")


async def test_calls_return_rows_a_row_or_a_value(database):
    assert [tuple(row) for row in await database.fetch("count_to", 2)] == [(1, -1), (2, -2)]
    assert await database.fetch("count_to", 2, into=Number) == [Number(1), Number(2)]
    assert await database.fetch_one("count_to", 2, into=Number) == Number(1)
    assert await database.fetch_value("count_to", 2) == 1


async def test_calls_without_rows_return_nothing(database):
    assert await database.fetch("count_to", 0, into=Number) == []
    assert await database.fetch_one("count_to", 0, into=Number) is None
    assert await database.fetch_value("count_to", 0) is None


async def test_short_statement_takes_arguments_by_name_or_by_position(database):
    assert await database.fetch_value("subtract", second=1, first=3) == 2
    assert await database.fetch_value("subtract", 3, 1) == 2


async def test_call_on_a_connection_joins_its_transaction(database):
    async with database.transaction() as connection:
        await on(connection).execute("set_label", "inside")
        assert await connection.fetchval("show relay.label") == "inside"
        assert await on(connection).fetch_one("subtract", first=3, second=1, into=Number) == Number(2)


async def test_timeout_ends_a_call(database):
    with pytest.raises(StoreUnavailable):
        await database.execute("sleep", 5, timeout=0.05)
    with pytest.raises(StoreUnavailable):
        async with database.transaction() as connection:
            await on(connection).execute("sleep", 5, timeout=0.05)


@each_kind
async def test_values_are_mapped_by_name_and_unchanged(database, define):
    row = await select(database, ", ".join(f"{sql} as {name}" for name, (_, sql, _) in reversed(COLUMNS.items())))
    mapped = read_row(row, define("Sample", [(name, kind) for name, (kind, _, _) in COLUMNS.items()]))
    assert [getattr(mapped, name) for name in COLUMNS] == [value for _, _, value in COLUMNS.values()]


@each_kind
async def test_other_columns_are_ignored(database, define):
    assert read_row(await select(database, "1 as other, 2 as n"), define("Sample", [("n", int)])).n == 2


@each_kind
@pytest.mark.parametrize(
    ("kind", "sql"),
    [(int, "null::int"), (int, "1.5"), (bool, "1"), (bytes, "'YQ=='"), (UUID, f"'{UUID(int=7)}'"), (Color, "'blue'")],
)
async def test_mistyped_column_is_rejected(database, define, kind, sql):
    with pytest.raises(TypeError, match="Sample"):
        read_row(await select(database, f"{sql} as value"), define("Sample", [("value", kind)]))


async def test_computed_fields_replace_and_add_to_columns(database):
    sample = make_dataclass("Sample", [("n", int), ("inner", Number)])
    row, computed = await select(database, "1 as n"), {"n": 2, "inner": Number(3)}
    assert read_row(row, sample, **computed) == sample(2, Number(3))
    assert read_rows([row], sample, lambda _: computed) == [sample(2, Number(3))]


async def test_missing_column_is_rejected_although_its_field_has_a_default(database):
    with pytest.raises(TypeError, match="note"):
        read_row(await select(database, "1 as n"), make_dataclass("Sample", [("n", int), ("note", str, "")]))
