"""Store the rejected requests of vendor sources. Each is encrypted with its own key, which is stored as a secret."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

import msgspec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from relay.domain import ids
from relay.domain.auth.audit import AuditAction, AuditActor
from relay.domain.auth.secret import Secret
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.rejections import MAX_DAYS, KeptRequest, NewRejection, Retried, Usage
from relay.store.auth import audit
from relay.store.auth.source_rows import SourceRow, readable_secret
from relay.store.auth.wrong_secrets import SuspectSource, find_wrong_secrets
from relay.store.db.calls import on
from relay.store.db.database import Connection, Database
from relay.store.encryption.keys import store_secret
from relay.store.encryption.vault import Vault

_NONCE = bytes(12)
"""A constant nonce is safe, because each key encrypts one message."""


class Position(NamedTuple):
    """A rejection's place in the order of arrival."""

    received_at: datetime
    id: UUID


START = Position(ids.EPOCH, UUID(int=0))

Verify = Callable[[Position, KeptRequest], Awaitable[Retried | str]]
"""A function that turns a request into an event, or returns the cause for which it is still rejected."""


@dataclass(frozen=True, slots=True)
class RejectionRow:
    """The parts of a rejection that may be shown. None of them was chosen by the sender."""

    position: Position
    cause: str
    body_bytes: int


class RejectionStore:
    """All tenants' rejections. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, vault: Vault) -> None:
        self._database = database
        self._vault = vault

    async def keep(self, tenant: str, source_id: UUID, rejections: Sequence[NewRejection]) -> tuple[set[UUID], Usage]:
        """Store the rejections that fit. Return their ids, and the source's usage. Can raise `KeysRetired`."""
        kept = set()
        async with self._database.transaction() as connection:
            await on(connection).execute("lock_rejections", source_id)
            (usage,) = await on(connection).fetch("measure_rejections", source_id, into=Usage)
            for each in rejections:
                if not usage.admits(each.cause, each.request.size):
                    continue
                key = AESGCM.generate_key(256)
                request = AESGCM(key).encrypt(_NONCE, msgspec.msgpack.encode(each.request), None)
                await store_secret(connection, self._vault, each.id, Secret(key.hex()))
                shown = (each.received_at, each.cause.value, len(each.request.body))
                await on(connection).execute(
                    "insert_rejection", each.id, tenant, source_id, *shown, each.subject_digest, request
                )
                kept.add(each.id)
                usage = usage.plus(len(request))
        return kept, usage

    async def page(self, source: SourceRow, after: Position, limit: int) -> tuple[list[RejectionRow], int]:
        """Return a source's rejections after a position, oldest first, and the number of all of them."""
        scope = (source.tenant, source.id, MAX_DAYS)
        async with self._database.connection() as connection:
            rows = await on(connection).fetch("list_rejections", *scope, *after, limit)
            total: int = await on(connection).fetch_value("count_rejections", *scope)
        return [RejectionRow(Position(at, row_id), cause, size) for row_id, at, cause, size in rows], total

    async def wrong_secrets(self, tenant: str, limit: int) -> list[SuspectSource]:
        return await find_wrong_secrets(self._database, tenant, limit)

    async def audit_retry(self, source: SourceRow, author: AuditActor) -> None:
        async with self._database.transaction() as connection:
            total = await on(connection).fetch_value("count_rejections", source.tenant, source.id, MAX_DAYS)
            await _audit(connection, author, source, AuditAction.SOURCE_RETRY_REJECTIONS, total)

    async def discard(self, source: SourceRow, author: AuditActor) -> None:
        """Delete a source's rejections, and reset its count of those that were not kept."""
        async with self._database.transaction() as connection:
            deleted = await on(connection).fetch("delete_rejections_of_source", source.id)
            await on(connection).execute("reset_not_kept", source.id)
            await _audit(connection, author, source, AuditAction.SOURCE_DISCARD_REJECTIONS, len(deleted))

    async def retry_next(
        self, source: SourceRow, after: Position, verify: Verify
    ) -> tuple[Position, Retried | str] | None:
        """Pass the next rejection to `verify`, and delete it unless it is still rejected. Return None at the end.

        The row stays locked meanwhile. After a crash it is still there, so `verify` must be idempotent.
        """
        async with self._database.transaction() as connection:
            row = await on(connection).fetch_one("take_rejection", source.tenant, source.id, MAX_DAYS, *after)
            if row is None:
                return None
            position = Position(row["received_at"], row["id"])
            key = readable_secret(self._vault, row["ciphertext"])
            if key is None:
                return position, Rejection.SECRET_UNREADABLE
            encoded = AESGCM(bytes.fromhex(key.expose())).decrypt(_NONCE, row["request"], None)
            result = await verify(position, msgspec.msgpack.decode(encoded, type=KeptRequest))
            if isinstance(result, Retried):
                await on(connection).execute("delete_rejection", position.id)
            else:
                await on(connection).execute("set_rejection_cause", position.id, str(result))
        return position, result


async def _audit(
    connection: Connection, author: AuditActor, source: SourceRow, action: AuditAction, count: int
) -> None:
    subject = ids.write(ids.SOURCE, source.id)
    await audit.append(connection, author, source.tenant, action, subject, name=source.name, details={"count": count})
