"""Play one flow: its sender, its receiver, and the person who breaks and repairs it."""

import json
from datetime import timedelta
from urllib.parse import urlsplit

from relay.domain.delivery.request import ErrorClass, SendResult
from tests.extras.notices.fortnight.history import Event, text_about
from tests.extras.notices.fortnight.plan import (
    DAY,
    HOURS,
    NEW,
    OLD,
    RECEIVER_FAULTS,
    SECRET_FAULTS,
    SUBSCRIPTION_FAULTS,
    VERSIONED,
    Cleanup,
    Fault,
    Habit,
)
from tests.extras.notices.fortnight.terminal import commands_in_notice, quoted_commands
from tests.extras.notices.simulation import Heard
from tests.gateway.api.harness import DEADLINE, JSON, URL
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.failing import script_failure
from tests.support.simulated_endpoint import SimulatedEndpoint
from tests.support.vendor_requests import signed_request, vendor_secret

PAUSED_FROM, PAUSED_UNTIL = 2 * DAY, 11 * DAY
BLIP_SECONDS, THROTTLE_SECONDS = 20, 30
STRIPE_RETRY_HOURS = (1, 12, 36, 70)

_SCRIPT = "function handler(webhook) { %s; return webhook; }"
_GOOD_SCRIPT = {"transformation": {"code": _SCRIPT % "webhook.payload.total = 1"}}
_MISTAKES = {
    Fault.MISTYPED_SUBSCRIPTION: {"event_types": ["invoice.*"]},
    Fault.WRONG_URL: {"url": f"{URL}/wrong"},
    Fault.WRONG_SCRIPT: {"transformation": {"code": _SCRIPT % "webhook.payload.totl = 1"}},
    Fault.CRASHING_SCRIPT: {"transformation": {"code": _SCRIPT % "webhook.payload.missing.total = 1"}},
}
"""The faults that an update of the endpoint causes."""


class Receiver(SimulatedEndpoint):
    """An endpoint of a team or of one of its customers."""

    def __init__(self, harness, team, endpoint, respond):
        super().__init__(harness, endpoint, None)
        self.team, self.respond = team, respond
        self.script_crashes = False

    def attempt(self, claimed):
        return script_failure(claimed) if self.script_crashes else super().attempt(claimed)


async def add_chat(world, team):
    """Add the endpoint at which a team gets its notices."""

    def respond(claimed):
        notice = json.loads(claimed.payload)
        world.history.notices[team].append(Heard(world.hour, notice["kind"], notice["text"]))
        return 200

    fields = {"url": URL, "name": "chat", "event_types": ["relay.notice"]}
    chat = await world.call(world.headers(team), "POST", "/v1/endpoints", fields)
    world.receivers[chat["id"]] = Receiver(world.harness, team, chat, respond)


class Actor:
    """The people and programs around one flow."""

    def __init__(self, world, flow):
        self.world, self.flow = world, flow
        self.trace = world.history.traces[flow.name]
        self.events = self.trace.events
        self.headers = world.headers(flow.team, flow.customer)
        self.types = [f"{flow.vendor}.{flow.name}" if flow.vendor else f"{flow.name}.*"]
        self.secret = flow.vendor and vendor_secret(flow.vendor)
        self.is_broken = False
        self.source = self.endpoint_path = self._receiver = self._own_key = None
        self._producer_headers = self.headers
        self._unaccepted = set()
        self._started_at = world.now()
        self._blip_until = self._accepted_at = 0

    async def set_up(self):
        flow = self.flow
        if flow.customer:
            customer = {"name": flow.customer, "uid": flow.customer}
            if flow.has_address:
                customer["notification_emails"] = [f"{flow.name}@example.org"]
            await self.world.call(self.world.headers(flow.team), "POST", "/v1/tenants", customer)
        if flow.vendor:
            source = {"name": f"{flow.name}-vendor", "provider": flow.vendor, "secret": self.secret}
            self.source = await self._call("POST", "/v1/sources", source)
        await self._add_endpoint()
        if flow.fault is Fault.EXPIRED_KEY:
            self._producer_headers = await self._issue_key("backend", flow.start, flow.key_days)
        if Habit.SPARE_KEY in flow.habits:
            await self._issue_key("spare", 10 * DAY, days=90)
        if Habit.OWN_KEY in flow.habits:
            self._own_key = await self._issue_key("own", 9 * DAY, days=90)

    async def act(self, hour):
        flow = self.flow
        if hour == flow.start:
            await self._break()
        if hour == flow.moves_at and flow.channel == OLD:
            self.trace.move_commands = await self._change("PATCH", self.endpoint_path, {"channels": [NEW]})
        if flow.fault and hour == min(flow.repair, HOURS):
            await self._repair()
        if flow.fault and hour == flow.cleans_up_at:
            await self._clean_up()
        if flow.resends and hour >= flow.cleans_up_at and self.trace.repair_commands is None:
            await self._follow_notices()
        await self._indulge_habits(hour)
        if flow.vendor == "stripe":
            await self._retry_like_stripe(hour)
        if count := flow.sends.count(hour):
            await self._send(hour, count)

    async def observe(self, hour):
        """Note whether Relay has disabled a customer's endpoint."""
        flow = self.flow
        can_be_disabled = flow.customer and flow.fault in RECEIVER_FAULTS and flow.start <= hour < flow.cleans_up_at
        if can_be_disabled and await self._is_disabled():
            self.trace.disabled.append(hour)

    async def _is_disabled(self):
        return (await self._call("GET", self.endpoint_path))["state"] == "disabled"

    async def _change(self, method, path, body=None):
        """Make a change, and return the commands that its response suggests."""
        response = await self._call(method, path, body)
        return quoted_commands("\n".join(response.get("warnings", ())))

    async def _issue_key(self, name, expiry, days):
        """Return the headers for a key that expires just before the hour `expiry`, after a life of `days`."""
        name = f"{self.flow.name}-{name}"
        expires_at = self._started_at + timedelta(hours=expiry, minutes=-1)
        key = await self._call(
            "POST", "/v1/keys", {"name": name, "scopes": ["ingest"], "expires_at": expires_at.isoformat()}
        )
        await self.world.harness.sql(
            "update keys set created_at = $2 where name = $1", name, expires_at - timedelta(days=days)
        )
        return [bearer(key["secret"])]

    async def _call(self, method, path, body=None):
        return await self.world.call(self.headers, method, path, body)

    async def _add_endpoint(self):
        fields = {"url": URL, "name": f"{self.flow.name}-app", "event_types": self.types}
        if self.source:
            fields["source"] = self.source["name"]
        if Habit.FILTER in self.flow.habits:
            fields["filter"] = {"data": {"number": -1}}
        if self.flow.channel:
            fields["channels"] = [self.flow.channel]
        if self.flow.response == 429:
            fields["max_in_flight"] = 1  # With the receiver's long waits, this builds a backlog.
        if self.flow.is_ordered:
            fields["ordering"] = "endpoint"
        endpoint = await self._call("POST", "/v1/endpoints", fields)
        self.endpoint_path = f"/v1/endpoints/{endpoint['id']}"
        self._receiver = Receiver(self.world.harness, self.flow.team, endpoint, self._respond)
        self.world.receivers[endpoint["id"]] = self._receiver

    def _respond(self, claimed):
        number = json.loads(claimed.payload)["number"]
        event = self.events[number]
        fault = self.flow.fault if self.is_broken else None
        if self.world.seconds < self._blip_until:
            return 502
        if fault is Fault.WRONG_SCRIPT:
            return self.flow.response
        if fault in (Fault.OUTAGE, Fault.WRONG_URL) or (fault is Fault.BAD_EVENTS and event.is_struck):
            response = self.flow.response
            if response == 429:
                return SendResult(status_code=429, headers=(("retry-after", "3600"),))
            return response if isinstance(response, int) else ErrorClass(response)
        if fault is Fault.THROTTLING:
            if (elapsed := self.world.seconds - self._accepted_at) < THROTTLE_SECONDS:
                # A short first wait lets another batch fail, so that the latest request is a failure.
                return SendResult(status_code=429, headers=(("retry-after", str(THROTTLE_SECONDS if elapsed else 1)),))
            self._accepted_at = self.world.seconds
        self.trace.arrivals.append(number)
        event.arrived_at = min(event.arrived_at, self.world.hour)
        return 200

    async def _send(self, hour, count):
        flow, first = self.flow, len(self.events)
        numbers = range(first, first + count)
        for number in numbers:
            self.events.append(Event(hour, is_struck=self.is_broken and number % flow.one_in == 0))
        if Habit.BLIPS in flow.habits and first % 3 == 1:
            self._blip_until = self.world.seconds + BLIP_SECONDS
            self.world.blips.append(flow.team)
        if not flow.vendor:
            await self._publish(numbers)
            return
        for number in numbers:
            await self._deliver(number)
        if Habit.DUPLICATES in flow.habits and first % 5 == 0:
            await self._deliver(first)

    async def _publish(self, numbers):
        fault = self.flow.fault if self.is_broken else None
        channels = [self.flow.channel]
        if self.flow.team in VERSIONED:
            channels = [OLD] if fault is Fault.OLD_CHANNEL else [OLD, NEW]
        batch = []
        for number in numbers:
            self.events[number].is_deliverable = fault not in (Fault.EXPIRED_KEY, Fault.OLD_CHANNEL)
            batch += [self._own_event(number, channel) for channel in channels]
        await self._post_batch(self._producer_headers, batch, is_expired=fault is Fault.EXPIRED_KEY)

    async def _post_batch(self, headers, batch, *, is_expired=False):
        body = json.dumps(batch).encode()
        reply = await call(
            self.world.harness.app, "POST", "/v1/events/batch?atomic=false", headers=[*headers, JSON], body=body
        )
        assert reply.status in ((401,) if is_expired else (200, 202)), (self.flow, reply)

    def _own_event(self, number, channel):
        event = {"type": f"{self.flow.name}.created", "payload": {"number": number}}
        if channel:
            event["channels"] = [channel]
        if Habit.SCHEDULE in self.flow.habits:
            event["deliver_at"] = (self.world.now() + timedelta(days=3)).isoformat()
        return event

    async def _deliver(self, number):
        event, fault = self.events[number], self.flow.fault if self.is_broken else None
        is_wrong = fault in SECRET_FAULTS and event.is_struck
        secret = vendor_secret(self.flow.vendor, "other") if is_wrong else self.secret
        await self._post_to_source(number, self.flow.name, secret, 401 if is_wrong else 200)
        if is_wrong:
            event.rejected_at = self.world.hour
            self._unaccepted.add(number)
        else:
            self._unaccepted.discard(number)

    async def _retry_like_stripe(self, hour):
        for number in sorted(self._unaccepted):
            if hour - self.events[number].sent_at in STRIPE_RETRY_HOURS:
                await self._deliver(number)

    async def _post_to_source(self, number, event_type, secret, status):
        """Without a `secret`, send what a scanner would."""
        url, event_id = self.source["ingest_url"], f"evt_{number}"
        body = json.dumps({"id": event_id, "type": event_type, "number": number}).encode()
        headers = [JSON]
        if secret:
            options = {"secret": secret, "event_id": event_id, "timestamp": self.world.now().timestamp()}
            github = {"x-github-event": event_type} if self.flow.vendor == "github" else {}
            headers = signed_request(self.flow.vendor, url, body, headers=github, **options).headers.items()
        reply = await call(self.world.harness.app, "POST", urlsplit(url).path, headers=headers, body=body)
        assert reply.status == status, (self.flow, reply)
        await self.world.harness.activity.finish(DEADLINE)

    async def _indulge_habits(self, hour):
        habits, name = self.flow.habits, self.flow.name
        if Habit.SCANNER in habits and hour % (2 * DAY) == 7:
            for number in range(4):
                await self._post_to_source(f"scan_{hour}_{number}", name, None, 401)
        if Habit.STRAY_SIGNATURE in habits and hour % DAY == 9:
            await self._post_to_source(f"stray_{hour}", name, vendor_secret(self.flow.vendor, "stray"), 401)
        if Habit.UNWANTED_TYPES in habits and hour % 10 == 3:
            await self._post_to_source(f"unwanted_{hour}", "unwanted", self.secret, 200)
        if Habit.PAUSE in habits and hour in (PAUSED_FROM, PAUSED_UNTIL):
            await self._call("POST", f"{self.endpoint_path}/{'pause' if hour == PAUSED_FROM else 'resume'}")
        if Habit.SHORT_KEYS in habits and hour % (9 * DAY) == 0:
            self._producer_headers = await self._issue_key(hour, hour + 10 * DAY, days=10)
        unwanted = [{"type": f"{name}.archived", "channels": ["archive"], "payload": {}}]
        if Habit.OTHER_PROJECT in habits and hour % 10 == 3:
            await self._post_batch(self.headers, unwanted)
        if Habit.OWN_KEY in habits and hour % 6 == 3:
            await self._post_batch(self._own_key, unwanted, is_expired=hour > 9 * DAY)

    async def _break(self):
        self.is_broken = True
        self._receiver.script_crashes = self.flow.fault is Fault.CRASHING_SCRIPT
        if self.flow.fault in _MISTAKES:
            await self._call("PATCH", self.endpoint_path, _MISTAKES[self.flow.fault])
        elif self.flow.fault is Fault.DELETED_HANDLER:
            await self._call("DELETE", self.endpoint_path)

    async def _repair(self):
        self.is_broken = self._receiver.script_crashes = False
        commands = None
        match self.flow.fault:
            case Fault.MISTYPED_SUBSCRIPTION:
                commands = await self._change("PATCH", self.endpoint_path, {"event_types": self.types})
            case Fault.WRONG_URL:
                commands = await self._change("PATCH", self.endpoint_path, {"url": URL})
            case Fault.WRONG_SCRIPT | Fault.CRASHING_SCRIPT:
                commands = await self._change("PATCH", self.endpoint_path, _GOOD_SCRIPT)
            case Fault.ROTATED_SECRET:
                self.secret = vendor_secret(self.flow.vendor, "other")
                commands = await self._change(
                    "POST", f"/v1/sources/{self.source['id']}/rotate", {"secret": self.secret}
                )
            case Fault.OUTAGE if await self._is_disabled():
                commands = await self._change("POST", f"{self.endpoint_path}/resume")
                await self.world.finish_recoveries()
            case Fault.DELETED_HANDLER:
                await self._add_endpoint()
            case Fault.EXPIRED_KEY:
                self._producer_headers = self.headers
        self.trace.repair_commands = commands

    async def _clean_up(self):
        if self.flow.cleanup is Cleanup.DISCARD:
            await self._discard()
        elif self.flow.cleanup is Cleanup.REDELIVER:
            await self._redeliver()
        elif self.trace.repair_commands is not None:
            await self._run(self.trace.repair_commands)
        elif self.flow.customer:
            await self._look_up_dead_letters()

    async def _redeliver(self):
        if not self.flow.vendor:
            await self._publish([number for number, event in enumerate(self.events) if not event.is_deliverable])
        for number in sorted(self._unaccepted):
            await self._deliver(number)

    async def _follow_notices(self):
        """A repair outside Relay has no response, so the team takes its commands from the last notice of each kind."""
        by_kind = {}
        for notice in self.world.history.notices[self.flow.team]:
            # A notice about a deleted handler cannot know the name of its replacement.
            text = text_about(self.flow.name, notice).replace("--endpoint HANDLER", f"--endpoint {self.flow.name}-app")
            if commands := commands_in_notice(text):
                by_kind[notice.kind] = commands
        for commands in by_kind.values():
            await self._run(commands)

    async def _look_up_dead_letters(self):
        """An organization gets no notice about a customer's dead letters, so it asks Relay about each one."""
        for letter in (await self._call("GET", "/v1/dead-letters"))["data"]:
            shown = await self.world.run_command(self.flow.team, f"relay events show {letter['receipt_id']} --text")
            await self._run(quoted_commands(shown.output))

    async def _run(self, commands):
        for command in commands:
            if all(run.command != command for run in self.trace.runs):
                self.trace.runs += await self.world.follow_command(self.flow.team, command)

    async def _discard(self):
        if self.flow.fault in SECRET_FAULTS:
            await self._call("DELETE", f"/v1/sources/{self.source['id']}/rejections")
        elif self.flow.fault in SUBSCRIPTION_FAULTS:
            await self._call("POST", "/v1/dead-letters/discard", {"reason": "no_route"})
        else:
            await self._call("POST", "/v1/dead-letters/discard", {"consumer": f"{self.flow.name}-app"})
        for event in self.events:
            event.discarded_at = self.world.hour
