"""Find the problems that make an outbox look idle: its rows go to another schema, or it cannot accept any."""

# ruff: noqa: S608 - only constants are interpolated

from dataclasses import dataclass

import psycopg

from relay_client._outbox_access import RunQuery
from relay_client._table_repairs import LACKS_IDENTITY

_MAX_NAMED = 10

# `rejected_at` tells Relay's table from another program's.
_SURVEY = f"""
select to_regclass('relay_outbox') is not null, {LACKS_IDENTITY}, array(
    select relnamespace::regnamespace::text || '.relay_outbox' from pg_class c
    where relname = 'relay_outbox' and relkind in ('r', 'p') and relpersistence <> 't'
        and c.oid is distinct from to_regclass('relay_outbox')
        and exists (select from pg_attribute where attrelid = c.oid and attname = 'rejected_at')
    order by 1)"""


class OutboxElsewhere(psycopg.errors.UndefinedTable):
    """The database has an outbox, but not on this connection's search path."""


@dataclass(frozen=True)
class Survey:
    """The problems that do not stop the forwarder from posting this outbox's rows."""

    needs_repair: bool
    other_outboxes: list[str]

    def warnings(self) -> list[str]:
        messages = []
        if self.needs_repair:
            messages.append("relay_outbox cannot generate IDs, so enqueueing fails. Run `create-tables` to repair it.")
        if self.other_outboxes:
            messages.append(
                f"This connection does not read {_name(self.other_outboxes)}. "
                "Each outbox needs its own forwarder, with `?schema=NAME` in its database URL."
            )
        return messages


def survey(query: RunQuery) -> Survey:
    """Read the catalog, which needs no privileges. Raise `OutboxElsewhere` if only other schemas have an outbox."""
    [(exists, needs_repair, others)] = query(_SURVEY)
    if others and not exists:
        raise OutboxElsewhere(
            f"The search path has no outbox, but the database has {_name(others)}. "
            "Add `?schema=NAME` to the database URL, and check that this role has USAGE on that schema."
        )
    return Survey(needs_repair, others)


def _name(tables: list[str]) -> str:
    names = ", ".join(tables[:_MAX_NAMED])
    return f"{names} and {len(tables) - _MAX_NAMED} more" if len(tables) > _MAX_NAMED else names
