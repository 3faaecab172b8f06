"""An organization whose customers get emails."""

import asyncio

import pytest

from relay.domain.auth.secret import Secret
from relay.extras.notices.smtp import Mailer, SmtpServer
from tests.support.failing import exhaust, fail_for, fail_script
from tests.support.notices import create_notifier
from tests.support.organizations import UIDS
from tests.support.servers.mail import AGE_WIDESPREAD_FAILURES, SENDER, Inbox

HOUR = 3_600
KINDS = ("failing", "disabled", "recovered", "no more", "dead letters", "failed events", "started", "ended")


class Scene:
    """An organization, a sender and its mail server."""

    def __init__(self, harness, organization):
        self.harness, self.organization, self.inbox, self.events = harness, organization, Inbox(), []
        mailer = Mailer(SmtpServer.from_url(Secret(self.inbox.url())), SENDER, "")
        self.sender = create_notifier(harness, mailer, self.events.append)

    async def configure(self, tenant, **fields):
        self.organization.act_in()
        assert (await self.harness.send("PATCH", f"/v1/tenants/{tenant}", fields)).status == 200

    async def add_failing(self, uid, event_type="a"):
        await self.configure(uid, notification_emails=[f"{uid}@example.org"])
        self.organization.act_in(uid)
        endpoint = await self.harness.create(event_types=[event_type])
        await self.attempt(uid, exhaust, event_type)
        return f"/v1/endpoints/{endpoint['id']}"

    async def add_broken_script(self, uid, **fields):
        await self.configure("acct_org", notification_emails=["org@example.org"])
        await self.configure(uid, notification_emails=[f"{uid}@example.org"])
        self.organization.act_in(uid)
        endpoint = await self.harness.create(transformation={"code": "function handler() {}"}, **fields)
        await self.attempt(uid, fail_script)
        return f"/v1/endpoints/{endpoint['id']}"

    async def attempt(self, uid, result, event_type="a"):
        self.organization.act_in(uid)
        await self.harness.post_event(event_type)
        await result(self.harness)

    async def emails(self, after_failing_for=HOUR):
        """Run two checks at once, and return each new email's mailbox and kind."""
        await fail_for(self.harness, after_failing_for)
        self.inbox.messages.clear()
        await asyncio.gather(self.sender.step(), self.sender.step())
        return sorted(
            f"{message['To'].partition('@')[0]} {next(each for each in KINDS if each in message['Subject'])}"
            for message in self.inbox.messages
        )

    async def start_outage(self):
        await self.configure("acct_org", notification_emails=["org@example.org"])
        for uid in UIDS:
            await self.add_failing(uid)
        assert await self.emails(0) == []

    async def attempt_all(self, result):
        for uid in UIDS:
            await self.attempt(uid, result)

    async def emails_after(self, minutes):
        await self.harness.sql(AGE_WIDESPREAD_FAILURES, minutes)
        return await self.emails(0)

    async def skip_delays(self):
        await self.harness.sql("update email_recipients set due_at = now()")


@pytest.fixture
def scene(harness, organization):
    created = Scene(harness, organization)
    with created.inbox.serving():
        yield created
