"""Play one flow: its sender, its receiver, and the person who breaks and repairs it."""

import json
from datetime import timedelta
from urllib.parse import urlsplit

from relay.domain.delivery.request import ErrorClass, SendResult
from tests.extras.notices.fortnight.history import Event
from tests.extras.notices.fortnight.plan import DAY, Cleanup, Fault, Habit
from tests.extras.notices.simulation import Heard
from tests.gateway.api.harness import DEADLINE, JSON, URL
from tests.support.asgi import call
from tests.support.simulated_endpoint import SimulatedEndpoint
from tests.support.vendor_requests import signed_request, vendor_secret

PAUSED_FROM, PAUSED_UNTIL = 2 * DAY, 11 * DAY
BLIP_SECONDS, THROTTLE_SECONDS = 20, 30
STRIPE_RETRY_HOURS = (1, 12, 36, 70)

_SECRET_FAULTS = (Fault.ROTATED_SECRET, Fault.MISTYPED_SECRET, Fault.SECOND_SECRET)
_SUBSCRIPTION_FAULTS = (Fault.MISTYPED_SUBSCRIPTION, Fault.DELETED_HANDLER)


class Receiver(SimulatedEndpoint):
    """An endpoint of a team or of one of its customers."""

    def __init__(self, harness, team, endpoint, respond):
        super().__init__(harness, endpoint, None)
        self.team, self.respond = team, respond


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
        self.events = world.history.events[flow.name]
        self.headers = world.headers(flow.team, flow.customer)
        self.types = [f"{flow.vendor}.{flow.name}" if flow.vendor else f"{flow.name}.*"]
        self.secret = flow.vendor and vendor_secret(flow.vendor)
        self.is_broken = False
        self.source = self.endpoint_path = None
        self._unaccepted = set()
        self._started_at = world.now()
        self._blip_until = self._accepted_at = 0

    async def set_up(self):
        flow = self.flow
        if flow.customer:
            customer = {"name": flow.customer, "uid": flow.customer}
            customer["notification_emails"] = [f"{flow.name}@example.org"]
            await self.world.call(self.world.headers(flow.team), "POST", "/v1/tenants", customer)
        if flow.vendor:
            source = {"name": f"{flow.name}-vendor", "provider": flow.vendor, "secret": self.secret}
            self.source = await self._call("POST", "/v1/sources", source)
        await self._add_endpoint()

    async def act(self, hour):
        flow = self.flow
        if hour == flow.start:
            await self._break()
        if hour == flow.repair:
            await self._repair()
        if hour == flow.cleanup_at and flow.cleanup:
            await self._clean_up()
        await self._indulge_habits(hour)
        if flow.vendor == "stripe":
            await self._retry_like_stripe(hour)
        if count := flow.sends.count(hour):
            await self._send(hour, count)

    async def _call(self, method, path, body=None):
        return await self.world.call(self.headers, method, path, body)

    async def _add_endpoint(self):
        fields = {"url": URL, "name": f"{self.flow.name}-app", "event_types": self.types}
        if self.source:
            fields["source"] = self.source["name"]
        if Habit.FILTER in self.flow.habits:
            fields["filter"] = {"data": {"number": -1}}
        endpoint = await self._call("POST", "/v1/endpoints", fields)
        self.endpoint_path = f"/v1/endpoints/{endpoint['id']}"
        self.world.receivers[endpoint["id"]] = Receiver(self.world.harness, self.flow.team, endpoint, self._respond)

    def _respond(self, claimed):
        event = self.events[json.loads(claimed.payload)["number"]]
        fault = self.flow.fault if self.is_broken else None
        if self.world.seconds < self._blip_until:
            return 502
        if fault is Fault.OUTAGE or (fault is Fault.BAD_EVENTS and event.is_struck):
            response = self.flow.response
            return response if isinstance(response, int) else ErrorClass(response)
        if fault is Fault.THROTTLING:
            if (elapsed := self.world.seconds - self._accepted_at) < THROTTLE_SECONDS:
                # A short first wait lets another batch fail, so that the latest request is a failure.
                return SendResult(status_code=429, headers=(("retry-after", str(THROTTLE_SECONDS if elapsed else 1)),))
            self._accepted_at = self.world.seconds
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
            await self._call("POST", "/v1/events/batch", [self._own_event(number) for number in numbers])
            return
        for number in numbers:
            await self._deliver(number)
        if Habit.DUPLICATES in flow.habits and first % 5 == 0:
            await self._deliver(first)

    def _own_event(self, number):
        event = {"type": f"{self.flow.name}.created", "payload": {"number": number}}
        if Habit.SCHEDULE in self.flow.habits:
            event["deliver_at"] = (self.world.now() + timedelta(days=3)).isoformat()
        return event

    async def _deliver(self, number):
        event, fault = self.events[number], self.flow.fault if self.is_broken else None
        is_wrong = fault in _SECRET_FAULTS and event.is_struck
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

    async def _break(self):
        self.is_broken = True
        if self.flow.fault is Fault.MISTYPED_SUBSCRIPTION:
            await self._call("PATCH", self.endpoint_path, {"event_types": ["invoice.*"]})
        elif self.flow.fault is Fault.DELETED_HANDLER:
            await self._call("DELETE", self.endpoint_path)

    async def _repair(self):
        self.is_broken = False
        if self.flow.fault is Fault.MISTYPED_SUBSCRIPTION:
            await self._call("PATCH", self.endpoint_path, {"event_types": self.types})
        elif self.flow.fault is Fault.DELETED_HANDLER:
            await self._add_endpoint()
        elif self.flow.fault is Fault.ROTATED_SECRET:
            self.secret = vendor_secret(self.flow.vendor, "other")
            await self._call("POST", f"/v1/sources/{self.source['id']}/rotate", {"secret": self.secret})
        elif self.flow.fault is Fault.OUTAGE and (await self._call("GET", self.endpoint_path))["state"] == "disabled":
            await self._call("POST", f"{self.endpoint_path}/resume")

    async def _clean_up(self):
        if self.flow.cleanup is Cleanup.RESEND:
            await self._resend()
        elif self.flow.cleanup is Cleanup.DISCARD:
            await self._discard()
        else:
            for number in sorted(self._unaccepted):
                await self._deliver(number)

    async def _resend(self):
        since = self._started_at.isoformat()
        if self.flow.fault in _SECRET_FAULTS:
            await self._call("POST", f"/v1/sources/{self.source['id']}/rejections/retry")
        elif self.flow.fault not in _SUBSCRIPTION_FAULTS:
            await self._call("POST", "/v1/recoveries", {"since": since, "endpoint": f"{self.flow.name}-app"})
        elif self.source:
            await self._call("POST", f"{self.endpoint_path}/replays", {"since": since, "mode": "missing"})
        else:
            await self._call("POST", "/v1/dead-letters/redrive", {"reason": "no_route"})
        await self.world.run_jobs()

    async def _discard(self):
        if self.flow.fault in _SECRET_FAULTS:
            await self._call("DELETE", f"/v1/sources/{self.source['id']}/rejections")
        elif self.flow.fault in _SUBSCRIPTION_FAULTS:
            await self._call("POST", "/v1/dead-letters/discard", {"reason": "no_route"})
        else:
            await self._call("POST", "/v1/dead-letters/discard", {"consumer": f"{self.flow.name}-app"})
        for event in self.events:
            event.discarded_at = self.world.hour
