"""Run the flows for 14 days. The gateway, the queue, the retry rules, the jobs, retention and the notifier are real.

A receiver is a function, so no request leaves the process. It also stands in for its endpoint's script.
"""

import asyncio
import json
import time
from collections import Counter
from dataclasses import replace

from relay.app.wiring.key_usage import write_key_usage
from relay.dispatcher.maintenance.jobs import job_steps
from relay.dispatcher.maintenance.partitions import PartitionMaintainer
from relay.dispatcher.maintenance.pruner import Pruner
from relay.dispatcher.maintenance.stats_rollup import StatsRollup
from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.auth.tenants import TenantKind
from relay.extras.notices.smtp import Mailer, SmtpServer
from relay.store.disk.reclaim import SpaceReclaimer
from relay.store.maintenance.retention import DEFAULT_RETENTION, Retention
from relay.store.signals.rollup import SignalRollup
from relay.store.stats.attempts import AttemptStatsStore
from tests.extras.notices.fortnight.actors import Actor, add_chat
from tests.extras.notices.fortnight.history import History, Run, Sample
from tests.extras.notices.fortnight.plan import (
    DAY,
    EDITORS,
    EPILOGUE_HOURS,
    HOURS,
    MISTAKES,
    NEW,
    ORGANIZATION,
    OUTAGES,
    PROJECTS,
    TEAMS,
    UNTIDY,
    VENDORS,
    VERSIONED,
)
from tests.extras.notices.fortnight.terminal import is_preview, quoted_commands, run_command
from tests.gateway.api.harness import DEADLINE, JSON, new_id
from tests.support.asgi import call
from tests.support.claiming import claim_due
from tests.support.credentials import bearer
from tests.support.failing import sweep
from tests.support.notices import Disk, create_notifier
from tests.support.servers.mail import SENDER

MINUTE, HOUR = 60, 3600

CHECK_HOURS = 2
"""The notifier and the pruner are expensive, so they run this often. A blip or a disabling also runs the notifier."""

SAMPLE_HOURS = 6
SAMPLE_TURNS = (*TEAMS, OUTAGES, UNTIDY, *TEAMS, MISTAKES, ORGANIZATION, PROJECTS)
"""The views are expensive, so the teams take turns."""

CLAIM_SECONDS, MAX_CLAIMS, MIN_RETRY_SECONDS = 2, 10, 30
"""The clock advances after each claim, and a retry waits for the next step, so the machine's speed decides nothing."""


def advancing_runtime(clock):
    """Return a runtime whose caches also expire by the advanced clock."""
    return replace(clock.runtime(), monotonic=lambda: time.monotonic() + clock.offset[0])


class World:
    """One installation. `receivers` has the receiver of each endpoint ID, and `blips` the teams with a blip now."""

    def __init__(self, harness, clock, inbox, views):
        self.harness, self.clock, self._views = harness, clock, views
        self.history, self.keys, self.receivers = History(), {}, {}
        self.blips, self._has_new_failure = [], False
        self.now = clock.runtime().now
        self._inbox = inbox
        mailer = Mailer(SmtpServer.from_url(Secret(inbox.url())), SENDER, "")
        self._notifier = create_notifier(harness, mailer, disk=Disk())

        # Maintenance takes no rests, and does its hourly work daily.
        runtime = replace(clock.runtime(), monotonic=lambda: self.seconds / DAY, sleep=lambda _: asyncio.sleep(0))
        database, emit = harness.database, harness.recorder
        retention = Retention(database)
        self._pruner = Pruner(retention, SpaceReclaimer(database, runtime), DEFAULT_RETENTION, runtime, emit)
        self._partitions = PartitionMaintainer(harness.health, retention, DEFAULT_RETENTION, runtime, emit)
        self._rollup = StatsRollup(SignalRollup(database), HOUR, runtime.monotonic)
        self._jobs = job_steps(database, runtime.entropy)

    @property
    def seconds(self):
        return self.clock.offset[0]

    @property
    def hour(self):
        return self.seconds / HOUR

    def headers(self, team, customer=None):
        selected = [("Relay-Tenant", customer)] if customer else []
        return [bearer(self.keys[team]), *selected]

    async def call(self, headers, method, path, value=None):
        body = b"" if value is None else json.dumps(value).encode()
        reply = await call(self.harness.app, method, path, headers=[*headers, JSON], body=body)
        assert reply.status < 300, (method, path, reply.body)
        return reply.json() if reply.body else None

    async def run(self, flows, editors, vendors, operator):
        await self._add_teams(dict.fromkeys(flow.team for flow in flows))
        await self._add_teams([EDITORS, VENDORS])
        actors = [Actor(self, flow) for flow in flows]
        for actor in actors:
            await actor.set_up()
        for hour in range(HOURS + EPILOGUE_HOURS):
            self.clock.offset[0] = hour * HOUR
            if hour % CHECK_HOURS == 0:
                await self._maintain(hour)
            for actor in actors:
                await actor.act(hour)
            await editors.act(hour)
            await vendors.act(hour)
            await self._finish_hour(hour)
            for actor in actors:
                await actor.observe(hour)
            team = SAMPLE_TURNS[hour // SAMPLE_HOURS % len(SAMPLE_TURNS)]
            if hour % SAMPLE_HOURS == 0 and hour < HOURS and team in self.keys:
                await self._sample(team)
            await operator.act(hour)
            await vendors.suffer_outage(hour)

    async def read_doctor(self, team):
        return await self._views.doctor(self.keys[team])

    async def run_command(self, team, command):
        exit_code, output = await run_command(command, self._views.url, self.keys[team], self._run_jobs)
        return Run(self.hour, command, exit_code, output)

    async def follow_command(self, team, command):
        """Run a command. If it is a preview, also run the recovery that it prints."""
        runs = [await self.run_command(team, command)]
        if is_preview(command):
            for printed in quoted_commands(runs[0].output):
                if printed.startswith("relay recover"):
                    runs.append(await self.run_command(team, printed))
        return runs

    async def finish_recoveries(self):
        """Run the recovery that an ordered endpoint's resume starts. It first waits for the new rules to spread."""
        self.clock.offset[0] += CLAIM_SECONDS
        await self._run_jobs()

    async def _run_jobs(self):
        while True:
            results = [await kind.take_step() for kind in self._jobs]
            if not any(results):
                return

    async def _add_teams(self, teams):
        credentials = self.harness.credentials
        operator = [bearer((await credentials.key("operator", "admin")).secret)]
        for team in teams:
            if team in (*VERSIONED, PROJECTS):
                defaults = {"channels": [NEW]} if team in VERSIONED else {}
                fields = {"id": team, "name": team, "kind": "organization", "endpoint_defaults": defaults}
                await self.call(operator, "POST", "/v1/tenants", fields)
            else:
                kind = TenantKind.ORGANIZATION if team == ORGANIZATION else TenantKind.STANDARD
                await credentials.tenant(team, kind=kind)
            self.keys[team] = (await credentials.key("admin", "ingest", tenant=team)).secret
            await add_chat(self, team)

    async def _maintain(self, hour):
        await self._pruner.step()
        if hour % DAY == 0:
            await self._partitions.step()
            await self._rollup.step()
            await self._run_jobs()

    async def _finish_hour(self, hour):
        """Dispatch, and check for notices. A new failure gets short steps, because notices have delays of minutes."""
        self._has_new_failure = False
        disablings = await self.harness.count("disabled_periods")
        await self.harness.producers.finish(DEADLINE)
        await write_key_usage(self.harness.authenticator.credential_cache.used, self.harness.credentials.issuer)
        await sweep(self.harness)
        await self._dispatch()
        if self.blips:
            await self._observe_blip()
            self.clock.offset[0] = hour * HOUR + MINUTE
            await self._dispatch()
        if hour % CHECK_HOURS and await self.harness.count("disabled_periods") == disablings:
            return
        if self._has_new_failure:
            self.clock.offset[0] = hour * HOUR + 4 * MINUTE
            await self._dispatch()
        await self.notify()

    async def _observe_blip(self):
        await self.notify()
        if UNTIDY in self.blips and self.hour < 2 * DAY:
            await self._sample(UNTIDY)
        self.blips.clear()

    async def _sample(self, team):
        self.history.samples[team].append(Sample(self.hour, await self._views.read(self.keys[team])))

    async def notify(self):
        while (await self._notifier.step()).has_more:
            await self._dispatch()
        while self._inbox.messages:
            name, _, _ = self._inbox.messages.pop()["To"].partition("@")
            self.history.traces[name].emails.append(self.hour)

    async def _dispatch(self):
        for _ in range(MAX_CLAIMS):
            await self.harness.sql("select from advance_order_keys(100, '')")
            claim = await claim_due(self.harness.queue, batch=200, token=new_id(), lease_seconds=60.0)
            if not claim.deliveries:
                return
            records, counts = [], Counter()
            for claimed in sorted(claim.deliveries, key=lambda claimed: claimed.id):
                receiver = self.receivers[ids.write(ids.ENDPOINT, claimed.endpoint_id)]
                record = self._attempt(receiver, claimed)
                is_ok = record.status_code == 200
                counts[receiver.team, claimed.endpoint_id, 1, not is_ok, is_ok] += 1
                records.append(record)
            await self.harness.queue.record(records)
            await AttemptStatsStore(self.harness.database).add(counts)
            self.clock.offset[0] += CLAIM_SECONDS

    def _attempt(self, receiver, claimed):
        record = receiver.attempt(claimed)
        if record.status_code == 200:
            return record
        self._has_new_failure |= claimed.attempt == 1
        delay = record.delay_seconds and max(record.delay_seconds, MIN_RETRY_SECONDS)
        return record._replace(reason="failed", delay_seconds=delay)
