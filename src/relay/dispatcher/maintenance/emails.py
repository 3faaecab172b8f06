"""Send notification emails: to tenants about their endpoints, and to organizations about widespread failures."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple
from uuid import UUID

from relay.dispatcher.maintenance.runner import MaintenanceLoop, Round
from relay.domain.notices.changes import after_sending, due_items, reported_dead_letters, retry_delay
from relay.domain.notices.message import Email, compose, compose_widespread
from relay.domain.notices.widespread import due_stage
from relay.domain.runtime import Runtime
from relay.domain.telemetry.customers import CustomerActivity
from relay.domain.telemetry.events import EmailNotSent, EmailSent, Listener, Loop
from relay.net.smtp import TIMEOUT_SECONDS, EmailFailed, EmailRejected, Mailer, MailServerUnavailable
from relay.store.notices.recipients import EmailStore, Lease, Recipient
from relay.web.wording.signals import suggest_remedy

INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = 3.0, 20.0
BATCH = 100
LEASE = timedelta(seconds=2 * TIMEOUT_SECONDS)

TURN_SECONDS = 5.0
"""How long one organization's emails are sent before the others get a turn and its state is read again."""


class _DueEmail(NamedTuple):
    """An email, the number of endpoints that it lists, and the write that follows sending it."""

    email: Email
    endpoints: int
    record_sent: Callable[[Lease], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class EmailSender:
    """The loop that sends notification emails for the whole installation."""

    store: EmailStore
    mailer: Mailer
    runtime: Runtime
    emit: Listener

    async def run(self) -> None:
        loop = MaintenanceLoop(Loop.NOTIFIER, self.step, INTERVAL_SECONDS, MAX_INTERVAL_SECONDS)
        await loop.run(self.runtime, self.emit)

    async def step(self) -> Round:
        """Send the emails that are due."""
        await self.store.prune()
        watched = await self.store.watched_tenants()
        activity = {owner: await self.store.observe_customers(owner) for owner in watched}
        for owner, tenants in watched.items():
            if activity[owner].is_outage:
                # Only the organization hears about the outage, and about its broken scripts, which may be the cause.
                watched[owner] = [owner] if owner in tenants else []
        try:
            tried = sum([await self._take_turn(tenants, activity[owner]) for owner, tenants in watched.items()])
        except MailServerUnavailable:
            tried = 0  # `_send_due` has reported it. The other emails wait for the next check.
        return Round(tried, has_more=tried > 0)

    async def _take_turn(self, tenants: Sequence[str], activity: CustomerActivity) -> int:
        tried, ends_at = 0, self.runtime.monotonic() + TURN_SECONDS
        for start in range(0, len(tenants), BATCH):
            for recipient in await self.store.available_recipients(tenants[start : start + BATCH]):
                tried += await self._send_due(recipient, activity)
                if tried and self.runtime.monotonic() > ends_at:
                    return tried
        return tried

    def _due_email(self, recipient: Recipient, activity: CustomerActivity) -> _DueEmail | None:
        organization, failure = recipient.organization_name, recipient.widespread
        if failure is not None and (stage := due_stage(failure, activity, recipient.read_at)):
            email = compose_widespread(
                organization, stage, failure, activity, suggest_remedy(failure.peak.shared_symptom)
            )
            return _DueEmail(email, 0, lambda lease: self.store.record_widespread_sent(lease, stage))
        items = due_items(
            recipient.endpoints,
            recipient.reported,
            after=timedelta(seconds=recipient.notify_after_seconds),
            held_at=recipient.held_at,
            now=recipient.read_at,
        )
        if not items or recipient.is_rate_limited:
            return None
        reported, dead_letters = after_sending(recipient.reported, items), reported_dead_letters(items)
        email = compose(organization, recipient.tenant_name, items)
        return _DueEmail(email, len(items), lambda lease: self.store.record_sent(lease, reported, dead_letters))

    async def _send_due(self, recipient: Recipient, activity: CustomerActivity) -> bool:
        """Try to send the recipient's email, and return whether one was due. May raise `MailServerUnavailable`."""
        due = self._due_email(recipient, activity)
        if due is None:
            return False
        lease = await self.store.lease(recipient, UUID(bytes=self.runtime.entropy(16)), LEASE)
        if lease is None:
            return False
        try:
            await self.mailer.send(recipient.address, due.email)
        except EmailFailed as error:
            delay = retry_delay(recipient.failures, is_rejected=isinstance(error, EmailRejected))
            self.emit(EmailNotSent(recipient.tenant, str(error), delay.total_seconds()))
            await self.store.record_failed(lease, str(error), delay)
            if isinstance(error, MailServerUnavailable):
                raise
        else:
            await due.record_sent(lease)
            self.emit(EmailSent(recipient.tenant, due.endpoints))
        return True
