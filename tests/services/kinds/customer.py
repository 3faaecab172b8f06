"""Call each interface as a customer."""

import os
from urllib.parse import parse_qsl

from relay.store.dead_letters.jobs import BulkSteps
from tests.gateway.api.scopes.applications import SESSIONS, Site
from tests.services.kinds.kinds import Handler
from tests.services.resending import recoveries, replays

SVIX, PORTAL = "/api/v1/app/{app}", "/portal/{organization}"
ENDPOINT, SVIX_ENDPOINT, MESSAGE = "/v1/endpoints/{id}", SVIX + "/endpoint/{endpoint}", SVIX + "/msg/{msg}"


class Customer(Site):
    """A customer with a handler, and every interface to it."""

    @classmethod
    async def create(cls, organization):
        site = cls(organization)
        site.tokens["session"] = (await site.admin(f"POST {SESSIONS}"))["token"]
        organization.act_in("ada")
        site.handler = await Handler.create(site.harness)
        site.ids = {"app": "ada", "portal": organization.id, "endpoints": site.handler.id}
        site.ids["endpoint"] = (await site.admin(f"GET {SVIX}/endpoint"))["data"][0]["id"]
        return site

    def select(self, delivery):
        self.ids |= {"deliveries": delivery.id, "receipts": delivery.receipt, "msg": delivery.message}

    async def call(self, method, row, *, below=400, **fields):
        path, _, query = row.partition("?")
        who = "session" if path.startswith(PORTAL) else "admin"
        reply = await self.send(who, f"{method} {path}", **dict(parse_qsl(query)), **fields)
        assert reply.status < below, (row, reply)
        return reply

    async def finish_jobs(self):
        await replays.finish(self.harness)
        bulk = BulkSteps(self.harness.database, entropy=os.urandom)
        while await recoveries.step(self.harness) or await bulk.take_step():
            pass

    async def resent(self, deliveries):
        kinds = {each.id: kind for kind, each in deliveries.items()}
        rows = await self.harness.sql("select id::text from deliveries where redriven_at is not null")
        return {kinds[row["id"]] for row in rows}
