"""Read the state that decides notification emails, and record the failures reported to each recipient."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

import msgspec

from relay.domain.notices.changes import BURST, DEFAULT_NOTIFY_AFTER_SECONDS, REFILL, Reported, WatchedEndpoint
from relay.domain.notices.widespread import MIN_DURATION, QUIET_TIME, Stage, WidespreadFailure
from relay.domain.telemetry.customers import CustomerActivity
from relay.store.db.database import Database
from relay.store.stats.activity import read_customer_activity

_PRUNE_BATCH = 1_000
_BURST_INTERVAL = (BURST - 1) * REFILL


@dataclass(frozen=True, slots=True)
class Recipient:
    """One of a tenant's addresses, with everything that decides its next email."""

    tenant: str
    tenant_name: str
    organization_name: str
    address: str
    read_at: datetime
    notify_after_seconds: int
    held_at: datetime
    reported: Reported
    failures: int
    lease_token: UUID | None
    is_rate_limited: bool
    widespread: WidespreadFailure | None
    endpoints: list[WatchedEndpoint]


class Lease(NamedTuple):
    """The right to email a recipient."""

    tenant: str
    address: str
    token: UUID


class FailingEmails(NamedTuple):
    """The number of emails that last failed with one error, and one of their tenants."""

    error: str
    emails: int
    tenant: str


class EmailStore:
    """Storage for notification emails."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def watched_tenants(self) -> dict[str, list[str]]:
        """Return the tenants that may be due an email, by top-level tenant."""
        return {row["owner"]: row["tenants"] for row in await self._database.fetch("watched_tenants")}

    async def observe_customers(self, organization: str) -> CustomerActivity:
        """Count the organization's failing customers, and record any outage or widespread failure."""
        async with self._database.connection() as connection:
            activity = await read_customer_activity(connection, organization)
        if activity.is_outage:
            await self._database.execute("hold_emails", organization)
        if activity.is_widespread:
            await self._database.execute(
                "record_widespread_failure", organization, msgspec.json.encode(activity).decode()
            )
        return activity

    async def available_recipients(self, tenants: Sequence[str]) -> list[Recipient]:
        rows = await self._database.fetch(
            "available_recipients", tenants, DEFAULT_NOTIFY_AFTER_SECONDS, _BURST_INTERVAL
        )
        return [msgspec.json.decode(row[0], type=Recipient) for row in rows]

    async def lease(self, recipient: Recipient, token: UUID, duration: timedelta) -> Lease | None:
        """Lease a recipient, unless another dispatcher has done so since it was read."""
        lease = Lease(recipient.tenant, recipient.address, token)
        return lease if await self._database.fetch("lease_recipient", *lease, recipient.lease_token, duration) else None

    async def record_sent(self, lease: Lease, reported: Reported, dead_letters: Mapping[UUID, datetime]) -> None:
        failures, letters = (msgspec.json.encode(each).decode() for each in (reported, dead_letters))
        await self._database.execute("record_email_sent", *lease, failures, REFILL, _BURST_INTERVAL, letters)

    async def record_widespread_sent(self, lease: Lease, stage: Stage) -> None:
        await self._database.execute("record_widespread_email_sent", *lease, stage is Stage.STARTED, _BURST_INTERVAL)

    async def record_failed(self, lease: Lease, error: str, delay: timedelta) -> None:
        await self._database.execute("record_email_failed", *lease, error, delay)

    async def prune(self) -> None:
        await self._database.execute("forget_brief_failures", MIN_DURATION, QUIET_TIME)
        await self._database.execute("prune_recipients", _PRUNE_BATCH)

    async def failing(self, limit: int) -> list[FailingEmails]:
        return await self._database.fetch("failing_emails", limit, into=FailingEmails)
