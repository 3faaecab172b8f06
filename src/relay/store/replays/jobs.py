"""Create, read and cancel replay jobs. Dispatchers carry them out: see `relay.store.replays.steps`."""

from collections.abc import Sequence
from dataclasses import asdict, astuple, dataclass, fields
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.auth.audit import AuditAction, AuditActor
from relay.domain.delivery.replay import Replay, ReplayMode, ReplaySpec, ReplayStatus
from relay.store.auth import audit
from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.jobs.history import admit_job, cancel_job, get_job
from relay.store.jobs.kinds import REPLAYS
from relay.store.queue.probes import request_probes


@dataclass(frozen=True, slots=True)
class ReplayFilter:
    """An inclusive range of replay IDs, and optionally a status and a mode."""

    lowest: UUID
    highest: UUID
    status: ReplayStatus | None = None
    mode: ReplayMode | None = None


class ReplayStore:
    """The replay jobs of all tenants."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def create(
        self, tenant: str, endpoint_id: UUID, replay_id: UUID, spec: ReplaySpec, author: AuditActor | None = None
    ) -> Replay | None:
        """Start a replay. Return None if the endpoint does not exist. Can raise `TooManyJobs`."""
        async with self._database.transaction() as connection:
            if not spec.dry_run:
                # Ask for a trial request, so that the replay need not wait for an open circuit breaker's cooldown.
                await request_probes(connection, tenant, {endpoint_id: None})
            name = await on(connection).fetch_value("lock_replayed_endpoint", tenant, endpoint_id)
            if name is None:
                return None
            await admit_job(on(connection), REPLAYS, endpoint_id)
            row = await on(connection).fetch_one(
                "insert_replay",
                tenant=tenant,
                endpoint=endpoint_id,
                id=replay_id,
                mode=spec.mode,
                types=spec.types,
                since=spec.since,
                until=spec.until,
                dry_run=spec.dry_run,
                as_listed=spec.as_listed,
                is_restricted=author is not None and author.is_restricted,
                from_id=ids.first_at(spec.since),
                before_id=ids.first_at(spec.until),
            )
            assert row is not None, "an insert returns its row"
            if not spec.dry_run:
                subject, details = ids.write(ids.REPLAY, replay_id), {"consumer": name, **asdict(spec)}
                await audit.append(connection, author, tenant, AuditAction.REPLAY_CREATE, subject, details=details)
        return read_replay(row)

    async def get(self, tenant: str, replay_id: UUID) -> Replay | None:
        row = await get_job(self._database, REPLAYS, tenant, replay_id)
        return None if row is None else read_replay(row)

    async def list(self, tenant: str, endpoint_id: UUID, *, before: UUID, limit: int) -> Sequence[Replay]:
        """List an endpoint's replays older than `before`, newest first."""
        rows = await self._database.fetch("list_replays", tenant, endpoint_id, before, limit)
        return [read_replay(row) for row in rows]

    async def of_customers(
        self, organization: str, wanted: ReplayFilter, *, ascending: bool, limit: int
    ) -> Sequence[Replay]:
        """List the replays of an organization's customers, except dry runs."""
        statement = "list_customer_replays_ascending" if ascending else "list_customer_replays_descending"
        rows = await self._database.fetch(statement, organization, *astuple(wanted), limit)
        return [read_replay(row) for row in rows]

    async def cancel(self, tenant: str, replay_id: UUID, author: AuditActor | None = None) -> Replay | None:
        """Cancel a replay if it is running, and return it. Return None if it does not exist."""
        async with self._database.transaction() as connection:
            if canceled := await cancel_job(on(connection), REPLAYS, tenant, replay_id):
                subject, details = ids.write(ids.REPLAY, replay_id), {"count": canceled["count"]}
                await audit.append(connection, author, tenant, AuditAction.REPLAY_CANCEL, subject, details=details)
        return await self.get(tenant, replay_id)


def read_replay(row: asyncpg.Record) -> Replay:
    types = None if row["types"] is None else tuple(row["types"])
    spec = ReplaySpec(ReplayMode(row["mode"]), row["since"], row["until"], types, row["dry_run"], row["as_listed"])
    values = {**row, "spec": spec, "status": ReplayStatus(row["status"])}
    return Replay(**{field.name: values[field.name] for field in fields(Replay)})
