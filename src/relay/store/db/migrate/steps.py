"""Divide pending migrations into steps. The previous release must work after every step.

A step is normally one migration. The exception is 0052 to 0063, which drop functions that version 0.1.0 calls and only
later create them again. They commit together, so that no process sees the gap. Remove the exception when support for
upgrades from 0.1.0 ends.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby

from relay.store.db.migrate.files import Migration

_ATOMIC_RANGE = range(52, 64)

_BEFORE_ATOMIC_RANGE = """
-- Take all locks at once. A later request would wait for sessions that are themselves waiting for this transaction.
select lock_alone(array['shown_deliveries'::regclass, 'journal'::regclass, 'receipts'::regclass,
                        'delivery_attempts'::regclass, 'keys'::regclass, 'tenants'::regclass]);
-- Dropping a function fails a call that is about to start, so rename these two instead. Migration 0067 drops them.
do $$ begin
    if not exists (select from schema_migrations where number = 52) then
        alter function append_events rename to replaced_append_events;
        alter function record_outcomes rename to replaced_record_outcomes;
    end if;
end $$;"""

_LOCK_CALL = re.compile(r"^select lock_alone\((.*?)\);", re.MULTILINE | re.DOTALL)
_QUOTED_NAME = re.compile(r"'(\w+)'")


@dataclass(frozen=True, slots=True)
class Step:
    """Migrations that are recorded in one transaction."""

    migrations: tuple[Migration, ...]

    @property
    def name(self) -> str:
        first, *rest = self.migrations
        return f"{first.name} to {rest[-1].name}" if rest else first.name

    @property
    def scripts(self) -> list[str]:
        preparation = [_BEFORE_ATOMIC_RANGE] if self.migrations[0].number in _ATOMIC_RANGE else []
        return [*preparation, *(migration.sql for migration in self.migrations)]

    @property
    def locked_tables(self) -> list[str]:
        """The tables that the scripts pass to `lock_alone`."""
        calls = [call for script in self.scripts for call in _LOCK_CALL.findall(script)]
        return sorted({table for call in calls for table in _QUOTED_NAME.findall(call)})


def plan_steps(pending: Sequence[Migration]) -> list[Step]:
    groups = groupby(pending, lambda each: _ATOMIC_RANGE.start if each.number in _ATOMIC_RANGE else each.number)
    return [Step(tuple(group)) for _, group in groups]
