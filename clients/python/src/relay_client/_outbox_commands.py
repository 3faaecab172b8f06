"""The subcommands of `relay-outbox` that need only the database. Each returns its output."""

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

import psycopg
from psycopg.rows import dict_row

from relay_client import _outbox_sql as sql
from relay_client import inbox, outbox
from relay_client._database_url import connect
from relay_client._operations import counted
from relay_client._outbox_access import MAY_HIDE_ROWS, Reach, check_access
from relay_client._outbox_survey import survey


@contextmanager
def _transaction(url: str, *, writable: bool = True) -> Iterator[psycopg.Cursor[dict[str, Any]]]:
    with connect(url, writable=writable) as db, db.transaction(), db.cursor(row_factory=dict_row) as cursor:
        cursor.execute("set transaction isolation level read committed; set local statement_timeout = '3min'")
        cursor.execute(sql.USE_INDEXES)
        yield cursor


def _query(db: psycopg.Connection[Any], statement: str) -> list[tuple[Any, ...]]:
    cursor = db.execute(statement)
    return cursor.fetchall() if cursor.description else []


def _reach(db: psycopg.Connection[Any], command: str) -> Reach:
    reach = check_access(partial(_query, db), "select", command)
    return min(reach["select"], reach[command])


def _warn(message: str | None) -> None:
    sys.stderr.write(f"Warning: {message}\n")


def _warn_of_problems(db: psycopg.Connection[Any]) -> None:
    for message in survey(partial(_query, db)).warnings():
        _warn(message)


def _show_notice(notice: psycopg.errors.Diagnostic) -> None:
    if notice.severity_nonlocalized == "WARNING":
        _warn(notice.message_primary)


def create_tables(url: str) -> None:
    with _transaction(url) as cursor:
        cursor.connection.add_notice_handler(_show_notice)
        cursor.execute("set local client_min_messages = warning")
        outbox.create_table(cursor)
        inbox.create_table(cursor)
        _warn_of_problems(cursor.connection)


def status(url: str, limit: int, *, as_json: bool) -> str:
    with _transaction(url, writable=False) as cursor:
        found = survey(partial(_query, cursor.connection))
        reach = _reach(cursor.connection, "select")
        [counts] = cursor.execute(sql.COUNT)
        rows = cursor.execute(sql.LIST_REJECTED, {"rows": limit}).fetchall()
    if reach is not Reach.ALL:
        _warn(MAY_HIDE_ROWS)
        counts["incomplete"] = True
    if found.needs_repair:
        counts["needs_repair"] = True
    if found.other_outboxes:
        counts["other_outboxes"] = found.other_outboxes
    pending = counts["total"] - counts["rejected"] - counts["blocked"]
    if as_json:
        return json.dumps({"pending": pending, **counts, "rejected_rows": rows})
    lines = found.warnings()  # These come first, because the counts of an outbox that cannot work look healthy.
    lines.append(f"{pending} pending, {counts['rejected']} rejected, {counts['blocked']} blocked by a rejected row.")
    if counts["total"]:
        lines.append(f"The oldest row is {counted(counts['oldest_seconds'], 'second')} old.")
    for row in rows:
        fields = " ".join(f"{name}={row[name]!r}" for name in ("type", "tenant", "ordering_key") if row[name])
        state = "retried automatically" if row["retrying"] else "needs `retry` or `discard`"
        lines.append(f"\nRow {row['id']} ({state}): {fields}\n  {row['error']}")
    if counts["rejected"] > len(rows):
        lines.append(f"\nRaise --limit to see the other {counts['rejected'] - len(rows)}.")
    return "\n".join(lines)


def retry(url: str, ids: list[int], tenant: str | None) -> str:
    return f"Rows returned to the forwarder: {_change(url, 'update', sql.RETRY, ids, tenant=tenant)}"


def discard(url: str, ids: list[int], tenant: str | None, subject: str | None, *, blocked: bool) -> str:
    if subject == "":
        raise ValueError("--subject is empty. Give it a value, or omit it.")
    if subject is not None and ids:
        raise ValueError("--subject needs --tenant or --all instead of IDs.")
    count = _change(url, "delete", sql.DISCARD, ids, tenant=tenant, subject=subject, blocked=blocked)
    return f"Rows discarded: {count}"


def _change(url: str, command: str, statement: str, ids: list[int], **params: object) -> int:
    with _transaction(url) as cursor:
        _warn_of_problems(cursor.connection)
        if _reach(cursor.connection, command) is not Reach.ALL:
            _warn(MAY_HIDE_ROWS)
        cursor.execute(sql.LOCK)  # A forwarder may be posting these rows.
        changed = {row["id"] for row in cursor.execute(statement, {"ids": ids or None, **params})}
        if missing := sorted(set(ids) - changed):
            raise ValueError(
                f"No rejected row has the ID {', '.join(map(str, missing))}, so nothing was changed. "
                "List the rejected rows with `status`."
            )
    return len(changed)
