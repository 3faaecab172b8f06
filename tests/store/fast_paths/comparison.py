"""Run a store call with its fast path and without it, from the same state, and compare the two runs.

Both runs share one transaction, so they see the same `now()`. Each is rolled back after its rows are read. The rows of
every table are compared in full, so a new table or column must be equal unless a `Difference` allows otherwise.

One transaction cannot show lock conflicts. The tests in `tests/store/journal` and `tests/store/queue` cover those.
"""

import json
from collections import defaultdict
from collections.abc import Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

from relay.store.db import statements
from tests.store.harness import Harness, single_connection

FAST_PATHS = ("append_one_event", "append_and_lease", "claim_unblocked", "record_successes")

TABLES = """
select c.relname, array(select a.attname::text from pg_index i
                        join pg_attribute a on a.attrelid = c.oid and a.attnum = any (i.indkey)
                        where i.indrelid = c.oid and i.indisprimary)
from pg_class c
where c.relnamespace = 'public'::regnamespace and c.relkind in ('r', 'p') and not c.relispartition
  and c.relname not like 'schema\\_%'
"""

SEQUENCES = """
select sequencename::text, coalesce(last_value, start_value), last_value is not null
from pg_sequences where schemaname = 'public'
"""


@dataclass(frozen=True)
class Difference:
    """Columns in which the runs may differ. `allows` receives the fast run's row and the general run's row."""

    table: str
    columns: str
    reason: str
    allows: Callable[[dict, dict], bool]


def both_have(column):
    """Allow any two values, but not a null on one side."""
    return lambda fast, general: None not in (fast[column], general[column])


@dataclass(frozen=True)
class Run:
    """A call's result, the fast paths that did any work, and the rows that it left, by table and key."""

    result: Any
    taken: frozenset[str]
    rows: dict[tuple, dict]

    def row(self, table, **values):
        (row,) = (row for key, row in self.rows.items() if key[0] == table and values.items() <= row.items())
        return row


class _SwitchedConnection:
    """A connection that notes which fast paths do any work, or makes all of them decline without running."""

    def __init__(self, connection):
        self._connection = connection
        self._names = {statements.text(name): name for name in FAST_PATHS}
        self.declines = False
        self.taken = set()
        self.arguments = {}

    def __getattr__(self, name):
        return getattr(self._connection, name)

    async def fetch(self, text, *arguments, **options):
        name = self._names.get(text)
        if name and not self.declines:
            self.arguments[name] = repr(arguments)
        if name == "record_successes" and self.declines:  # It declines with one row of nulls.
            text = f"select r.* from (select) one left join ({text} limit 0) r on true"  # noqa: S608 - the store's SQL
        elif name and self.declines:
            return []
        rows = await self._connection.fetch(text, *arguments, **options)
        if name and any(value is not None for row in rows for value in row):
            self.taken.add(name)
        return rows


class Comparison:
    """A store on one connection, which must be in a transaction."""

    def __init__(self, connection, keys):
        self._connection = _SwitchedConnection(connection)
        self._keys = keys
        self.offered = defaultdict(list)
        """The tenants and endpoints with which each fast path was called, by its name and their table."""
        self.store = Harness.for_database(single_connection(self._connection))

    @classmethod
    async def on(cls, connection):
        keys = dict(await connection.fetch(TABLES))
        keys["endpoint_state"] = ["endpoint_id"]  # The rest of its key can change.
        # This view shows an attempt in the same way, whether it has its own row or is stored in its delivery.
        del keys["delivery_attempts"]
        return cls(connection, keys | {"all_attempts": ["delivery_id", "at", "attempt", "outcome_class", "late"]})

    @asynccontextmanager
    async def rolled_back(self):
        savepoint = self._connection.transaction()
        await savepoint.start()
        try:
            yield
        finally:
            await savepoint.rollback()

    async def run(self, call, *, fast):
        """Await `call()` with or without the fast paths, and undo its writes."""
        self._connection.declines, self._connection.taken, self._connection.arguments = not fast, set(), {}
        sequences = await self._connection.fetch(SEQUENCES)
        async with self.rolled_back():
            run = Run(await call(), frozenset(self._connection.taken), await self._rows())
        self._connection.declines = False
        # A rollback does not rewind sequences.
        await self._connection.executemany("select setval($1::text, $2, $3)", sequences)
        assert fast or not run.taken
        for name, arguments in self._connection.arguments.items():
            for (table, *_), row in run.rows.items():
                if table == "tenants" or (table == "endpoints" and row["id"] in arguments):
                    self.offered[name, table].append(row)
        return run

    async def _rows(self):
        selects = (f"select '{table}', to_jsonb(t.*) from {table} t" for table in self._keys)  # noqa: S608 - the catalog's names
        rows = {}
        for table, text in await self._connection.fetch(" union all ".join(selects)):
            row = json.loads(text)
            key = (table, *(str(row[column]) for column in self._keys[table] or row))
            while key in rows:
                key += ("again",)
            rows[key] = row
        return rows


def assert_same_rows(fast, general, differences):
    unmatched = [
        f"only in the {name} run: {key[0]} {run.rows[key]}"
        for name, run, other in (("fast", fast, general), ("general", general, fast))
        for key in run.rows.keys() - other.rows.keys()
    ]
    assert not unmatched, "\n".join(unmatched)
    unexpected = []
    for key, row in fast.rows.items():
        other = general.rows[key]
        if row != other:
            applicable = [each for each in differences if each.table == key[0] and each.allows(row, other)]
            allowed = {column for each in applicable for column in each.columns.split()}
            unexpected += [
                f"{key} {column}: fast {row[column]!r}, general {other[column]!r}"
                for column in row
                if row[column] != other[column] and column not in allowed
            ]
    assert not unexpected, "\n".join(unexpected)
