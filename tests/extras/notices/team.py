"""A team whose endpoint subscribes to notices about problems."""

import asyncio
import json
from datetime import timedelta

import pytest

from relay.store.maintenance.service_settings import save_service_settings
from tests.support.notices import Disk, create_notifier, pass_time

BASE_URL = "https://relay.example.com"


class Team:
    """Two dispatchers' notifiers, and the notices that they last published."""

    def __init__(self, harness):
        self.harness, self.disk, self.notices = harness, Disk(), []
        self.notifiers = [create_notifier(harness, disk=self.disk) for _ in range(2)]

    async def subscribe(self, name="chat", **fields):
        return await self.harness.create(name=name, **{"event_types": ["relay.notice"]} | fields)

    async def check(self):
        while any(each.has_more for each in await asyncio.gather(*(each.step() for each in self.notifiers))):
            pass

    async def hear(self, minutes=0):
        """Let time pass, deliver the new notices, and return each one's endpoint and kind."""
        await pass_time(self.harness, timedelta(minutes=minutes))
        await self.check()
        rows = await self.harness.sql(
            "update deliveries d set status = 'delivered', acked_at = now() from journal j, endpoints e"
            " where j.receipt_id = d.receipt_id and j.type = 'relay.notice' and e.id = d.endpoint_id"
            " and d.status = 'pending' returning j.number, e.name, j.payload"
        )
        self.notices = [(row["name"], json.loads(row["payload"])) for row in sorted(rows)]
        return [f"{name} {notice['kind']}" for name, notice in self.notices]

    @property
    def notice(self):
        ((_, notice),) = self.notices
        return notice

    async def attempt(self, result, event_type="invoice.paid"):
        await self.harness.post_event(event_type)
        await result(self.harness)


@pytest.fixture
async def team(harness):
    await save_service_settings(harness.database, "gateway", {"base_url": BASE_URL})
    return Team(harness)
