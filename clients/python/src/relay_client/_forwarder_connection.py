"""The forwarder's database connection, which survives a failover.

- Every transaction checks that the server is writable, because a row that cannot be deleted would be posted repeatedly.
- Every statement has a deadline in this process. TCP keepalives cannot detect a frozen server, or a proxy that has lost
  its server.
- An advisory lock makes forwarders take turns, so that they do not post the same rows.
"""

import math
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from datetime import datetime
from typing import Any

import psycopg

from relay_client import _outbox_sql as sql
from relay_client._database_url import connect
from relay_client._operations import log
from relay_client._outbox_access import MAY_HIDE_ROWS, Reach, check_access, denied
from relay_client._outbox_survey import survey

MAX_WAIT_SECONDS = 180.0
SURVEY_SECONDS = 60.0
STOP_SECONDS = 3.0
"""A statement's deadline while the forwarder is stopping."""

# The first timeout frees the lock if its holder freezes.
_BEGIN = f"""
begin isolation level read committed;
set local idle_in_transaction_session_timeout = '2min';
set local statement_timeout = '3min';
set local lock_timeout = '2s';
{sql.USE_INDEXES}
"""
_STATE = "select current_setting('transaction_read_only')::bool, pg_backend_pid(), now()"
_LOCK = f"{sql.LOCK}; set local lock_timeout = 0"
# The start time identifies the transaction even if a pooler or another server has reused the process ID.
_END_ABANDONED = "select pg_terminate_backend(pid) from pg_stat_activity where pid = %(pid)s and xact_start = %(start)s"


class ForwarderConnection:
    """A connection that can be opened again after a failure. `timeout` is a statement's deadline, in seconds."""

    _db: psycopg.Connection

    def __init__(self, url: str, stop: threading.Event, timeout: float = 15) -> None:
        self._url = url
        self._stop = stop
        self._base_timeout = self._timeout = timeout
        self._timed_out = False
        self._waiting_since = math.inf
        self._transaction: dict[str, object] = {}
        self._reach: dict[str, Reach] = {}
        self._warnings: list[str] = []
        self._next_survey = 0.0

    @contextmanager
    def open(self) -> Iterator[None]:
        self._db = connect(self._url)
        # The server may only be slow, so give it longer after a timeout.
        self._timeout = min(self._timeout * 2, MAX_WAIT_SECONDS) if self._timed_out else self._base_timeout
        self._timed_out = False
        closed = threading.Event()
        with closing(self._db):
            descriptor = socket.dup(self._db.fileno())
            watchdog = threading.Thread(target=self._watch, args=(descriptor, closed), daemon=True)
            watchdog.start()
            try:
                self._end_abandoned_transaction()
                yield
            finally:
                closed.set()
                watchdog.join()

    def query(self, statement: str, **params: object) -> list[tuple[Any, ...]]:
        self._waiting_since = time.monotonic()
        try:
            # Binary results do not depend on the server's date style, but allow only one statement at a time.
            cursor = self._db.execute(statement, params or None, binary=statement not in (_BEGIN, _LOCK))
            return cursor.fetchall() if cursor.description else []
        except psycopg.OperationalError:
            if self._timed_out:
                raise psycopg.OperationalError("The database did not respond in time.") from None
            raise
        finally:
            self._waiting_since = math.inf

    def change(self, command: str, statement: str, ids: list[int], **params: object) -> list[tuple[Any, ...]]:
        """Update or delete these rows. Raise if a policy skips one, because it would be posted again and again."""
        rows = self.query(statement, ids=ids, **params)
        if len(rows) < len(ids) and self._reach[command] is not Reach.ALL:
            self.commit()
            raise denied(command)
        return rows

    def storable(self, text: str) -> str:
        """Escape the characters that the database may be unable to store."""
        encoding = "utf-8" if self._db.info.parameter_status("server_encoding") == "UTF8" else "ascii"
        return text.replace("\0", "\\0").encode(encoding, "backslashreplace").decode()

    def begin(self) -> datetime | None:
        """Start a transaction that holds the lock, and return the server's time. Return None if stopped first."""
        deadline = time.monotonic() + MAX_WAIT_SECONDS
        while not self._stop.is_set():
            self.query(_BEGIN)
            state: tuple[bool, int, datetime] = self.query(_STATE)[0]
            is_read_only, pid, now = state
            if is_read_only:
                raise psycopg.errors.ReadOnlySqlTransaction("The database is read-only.")
            self._transaction = {"pid": pid, "start": now}
            try:
                if time.monotonic() >= self._next_survey:
                    self._survey()
                self.query(_LOCK)
                self._check_access()
                return now
            except psycopg.errors.LockNotAvailable:  # Short waits tell a busy lock from a lost connection.
                if time.monotonic() > deadline:
                    raise
                self.query("rollback")
            except psycopg.errors.UndefinedTable:
                self.query("rollback")
                self._survey()  # Its error names the schema, if the table has just moved.
                raise
        return None

    def commit(self) -> None:
        self.query("commit")
        self._transaction = {}

    def _survey(self) -> None:
        """Log each new problem, such as the outbox of a schema that was created after the forwarder started."""
        previous, self._warnings = self._warnings, survey(self.query).warnings()
        self._next_survey = time.monotonic() + SURVEY_SECONDS
        for message in self._warnings:
            if message not in previous:
                log.warning(message)

    def _check_access(self) -> None:
        previous, self._reach = self._reach, check_access(self.query, "select", "delete")
        if self._reach != previous and self._reach["select"] is not Reach.ALL:
            log.warning(MAY_HIDE_ROWS)

    def _end_abandoned_transaction(self) -> None:
        """Free the lock if the server has not noticed that this forwarder's previous connection is gone."""
        if self._transaction:
            try:
                self.query(_END_ABANDONED, **self._transaction)
            except psycopg.errors.InsufficientPrivilege as error:
                log.warning("Could not end the lost connection, which may hold the lock for two minutes: %s", error)

    def _watch(self, descriptor: int, closed: threading.Event) -> None:
        with socket.socket(fileno=descriptor) as duplicate:
            while not closed.wait(0.5):
                if time.monotonic() - self._waiting_since > (STOP_SECONDS if self._stop.is_set() else self._timeout):
                    self._timed_out = True
                    with suppress(OSError):  # The server has just closed the connection itself.
                        duplicate.shutdown(socket.SHUT_RDWR)
                    return
