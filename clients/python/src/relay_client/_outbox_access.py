"""Check that the outbox is Relay's table, and that row-level security does not hide its rows.

PostgreSQL filters rows silently, so this module evaluates the role's policies. One that reads a column may hide
some rows.
"""

from collections.abc import Callable
from enum import IntEnum
from typing import Any

import psycopg

from relay_client._tables import describe_foreign, is_foreign

RunQuery = Callable[[str], list[tuple[Any, ...]]]

_REMEDY = "As the table's owner, run `CREATE POLICY relay_forwarder ON relay_outbox TO <role> USING (true)`"
_REMEDY += ", and exempt the role from any restrictive policy."
MAY_HIDE_ROWS = f"Row-level security may hide some rows of relay_outbox from this role. {_REMEDY}"

_STATE = f"select ({is_foreign('relay_outbox')}), row_security_active('relay_outbox')"
_COMMANDS = {"select": "r", "update": "w", "delete": "d"}
_POLICIES = """
select polcmd::text, polpermissive, pg_get_expr(polqual, polrelid), strpos(polqual::text, '{VAR ') > 0
from pg_policy where polrelid = 'relay_outbox'::regclass and polqual is not null
    and exists (select from unnest(polroles) as role where role = 0 or pg_has_role(role, 'usage'))"""


class Reach(IntEnum):
    """The rows that policies allow."""

    NONE = 0
    SOME = 1
    ALL = 2


def check_access(query: RunQuery, *required: str) -> dict[str, Reach]:
    """Return the reach of select, update and delete. Raise if a required one has none. Call it in a transaction."""
    [(is_foreign_table, is_filtered)] = query(_STATE)
    if is_foreign_table:
        raise psycopg.errors.UndefinedColumn(describe_foreign("relay_outbox"))
    if not is_filtered:
        return dict.fromkeys(_COMMANDS, Reach.ALL)
    policies = [
        (code, is_permissive, _evaluate(query, condition, reads_columns=reads_columns))
        for code, is_permissive, condition, reads_columns in query(_POLICIES)
    ]
    result = {}
    for command, own_code in _COMMANDS.items():
        own = [(is_permissive, reach) for code, is_permissive, reach in policies if code in (own_code, "*")]
        allowed = max((reach for is_permissive, reach in own if is_permissive), default=Reach.NONE)
        result[command] = min([allowed, *(reach for is_permissive, reach in own if not is_permissive)])
        if command in required and result[command] is Reach.NONE:
            raise denied(command)
    return result


def denied(command: str) -> psycopg.Error:
    return psycopg.errors.InsufficientPrivilege(
        f"Row-level security does not let this role {command} every row of relay_outbox. {_REMEDY}"
    )


def _evaluate(query: RunQuery, condition: str, *, reads_columns: bool) -> Reach:
    if condition == "true":
        return Reach.ALL
    if reads_columns:
        return Reach.SOME
    query("savepoint policy")
    try:
        [(is_allowed,)] = query(f"select ({condition})")
        reach = Reach.ALL if is_allowed else Reach.NONE
    except psycopg.ProgrammingError, psycopg.DataError, psycopg.IntegrityError:
        # The condition may name a schema that only the policy itself can use.
        query("rollback to policy")
        reach = Reach.SOME
    query("release policy")
    return reach
