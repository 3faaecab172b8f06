"""Move rows from the outbox to Relay.

- A row is deleted only after Relay has accepted it. After a crash, it is posted again with the same idempotency key.
- Each pass starts at the oldest row. IDs do not commit in order, so a saved position would skip rows.
- A request has at most one row of each ordering key. Relay accepts or rejects each event of a batch independently, so a
  second row could overtake a first one that failed.
- An advisory lock makes forwarders take turns, so that they do not post the same rows.
"""

from __future__ import annotations

import threading
import time
from dataclasses import replace

import psycopg

from relay_client._client import Relay
from relay_client._errors import APIError, RateLimitError, RelayError
from relay_client._models import Accepted, Event
from relay_client._operations import MAX_RETRY_AFTER_SECONDS, backoff, log
from relay_client._payload import InvalidPayload

PASS_SECONDS = 2.0
"""A pass starts no request after this time, which keeps its transaction short."""

PASS_BYTES = 4 * 1024 * 1024

# The timeouts free the lock if its holder freezes, and bound the wait for it.
_LOCK = """
set transaction isolation level read committed;
set local idle_in_transaction_session_timeout = '2min';
set local statement_timeout = '3min';
select pg_advisory_xact_lock(hashtext('relay_outbox'), 'relay_outbox'::regclass::oid::int)
"""

_SELECT = """
select id, type, payload, tenant, idempotency_key, ordering_key, subject
from (
    select *, sum(octet_length(payload)) over (order by id) - octet_length(payload) as bytes_before
    from relay_outbox as pending
    where rejected_at is null
      and coalesce(tenant, '') <> all (%(paused)s::text[])
      and not exists (
          select from relay_outbox as rejected
          where rejected.rejected_at is not null and rejected.ordering_key = pending.ordering_key
            and rejected.tenant is not distinct from pending.tenant and rejected.id < pending.id)
    order by id
    limit %(rows)s
) as oldest
where bytes_before < %(bytes)s
order by id
"""

Result = Accepted | APIError | InvalidPayload


class Forwarder:
    """The state of one call of `outbox.forward`."""

    def __init__(
        self, relay: Relay, batch_size: int, poll_seconds: float, stop: threading.Event, *, once: bool
    ) -> None:
        self._relay = relay
        # Retry in the next pass, instead of sleeping inside a transaction.
        self._operations = replace(relay._operations, max_retries=0)
        self._batch_size = batch_size
        self._poll_seconds = poll_seconds
        self._stop = stop
        self._once = once
        self._paused_until: dict[str, float] = {}  # by tenant, with "" for the default
        self._accepted = 0
        self._failures = 0

    def run(self, database_url: str) -> int:
        while not self._stop.is_set():
            try:
                with psycopg.connect(database_url, autocommit=True, prepare_threshold=None, connect_timeout=10) as db:
                    self._poll(db)
                break
            except (psycopg.OperationalError, psycopg.errors.IdleInTransactionSessionTimeout, RelayError) as error:
                if self._once:
                    raise
                log.warning("Could not forward events, and will try again: %s", error)
                retry_after = error.retry_after if isinstance(error, RelayError) else None
                self._stop.wait(max(backoff(self._failures), min(retry_after or 0, MAX_RETRY_AFTER_SECONDS)))
                self._failures += 1
        return self._accepted

    def _poll(self, db: psycopg.Connection) -> None:
        while not self._stop.is_set():
            found_rows = self._pass(db)
            self._failures = 0
            if not found_rows:
                if self._once and not self._paused_until:
                    return
                self._stop.wait(self._poll_seconds)

    def _pass(self, db: psycopg.Connection) -> bool:
        """Forward the oldest rows in one transaction, and return whether there were any."""
        failure, accepted = None, 0
        with db.transaction():
            db.execute(_LOCK)
            pending = self._select(db)
            found_rows = bool(pending)
            deadline = time.monotonic() + PASS_SECONDS
            try:
                while pending and time.monotonic() < deadline:
                    accepted += self._forward_heads(db, pending)
            except RelayError as error:
                failure = error  # Commit the progress so far.
        self._accepted += accepted
        if accepted:
            log.info("Forwarded %d events.", accepted)
        if failure:
            raise failure
        return found_rows

    def _select(self, db: psycopg.Connection) -> dict[int, Event]:
        now = time.monotonic()
        self._paused_until = {tenant: until for tenant, until in self._paused_until.items() if until > now}
        params = {"paused": list(self._paused_until), "rows": self._batch_size, "bytes": PASS_BYTES}
        return {
            row_id: Event(kind, payload, tenant=tenant, idempotency_key=key, ordering_key=ordering_key, subject=subject)
            for row_id, kind, payload, tenant, key, ordering_key, subject in db.execute(_SELECT, params, binary=True)
        }

    def _forward_heads(self, db: psycopg.Connection, pending: dict[int, Event]) -> int:
        """Post the first row of each ordering key, and return the number accepted.

        Remove those rows from `pending`, along with the rows that must now wait.
        """
        heads: dict[object, int] = {}
        for row_id, event in pending.items():
            heads.setdefault(_sequence(row_id, event), row_id)
        events = [pending.pop(row_id) for row_id in heads.values()]
        accepted, blocked = [], set()
        for (sequence, row_id), event, result in zip(heads.items(), events, self._post(events), strict=True):
            if isinstance(result, Accepted):
                accepted.append(row_id)
                continue
            blocked.add(sequence)
            if isinstance(result, APIError) and (result.retryable or result.status == 401):
                self._pause(event.tenant or "", result)
            else:
                log.error("Outbox row %d was rejected: %s", row_id, result)
                reason = str(result).replace("\0", "\\0").encode(errors="backslashreplace").decode()
                db.execute("update relay_outbox set rejected_at = now(), error = %s where id = %s", (reason, row_id))
        db.execute("delete from relay_outbox where id = any (%s)", (accepted,))
        for row_id, event in list(pending.items()):
            if _sequence(row_id, event) in blocked or (event.tenant or "") in self._paused_until:
                del pending[row_id]
        return len(accepted)

    def _pause(self, tenant: str, error: APIError) -> None:
        """Skip a tenant's rows for a while, so that its rate limit does not delay other tenants."""
        if self._once and not isinstance(error, RateLimitError):
            raise error
        if tenant not in self._paused_until:
            log.warning("Pausing the rows of %s: %s", tenant or "the default tenant", error)
            self._paused_until[tenant] = time.monotonic() + min(error.retry_after or 1, MAX_RETRY_AFTER_SECONDS)

    def _post(self, events: list[Event]) -> list[Result]:
        """Return a result for each event. If a row makes the whole batch invalid, find it by splitting the batch."""
        try:
            return list(self._relay._run(self._operations.send_batch(events)))
        except RateLimitError as error:
            return [error] * len(events)
        except APIError as error:
            # Any other error, such as a wrong API key or URL, is not the rows' fault.
            if error.status != 413 and error.code != "malformed":
                raise
            if len(events) == 1:
                return [error]
        except InvalidPayload as error:  # A row that was inserted with SQL may not be JSON.
            if len(events) == 1:
                return [error]
        middle = len(events) // 2
        return self._post(events[:middle]) + self._post(events[middle:])


def _sequence(row_id: int, event: Event) -> object:
    """Return a value that is equal for rows that must stay in order."""
    return row_id if event.ordering_key is None else (event.tenant, event.ordering_key)
