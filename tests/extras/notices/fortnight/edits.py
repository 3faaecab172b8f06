"""Play a team that edits its subscriptions, on purpose and by mistake. Another handler gets all of its events.

The team accepts an offer only after a real typo, and starts its period no earlier than the typo.
"""

import json
import random
import re
from dataclasses import dataclass

from relay.web import timestamps
from tests.extras.notices.fortnight.actors import Receiver
from tests.extras.notices.fortnight.plan import DAY, EDITORS, HOURS
from tests.extras.notices.fortnight.terminal import quoted_commands
from tests.gateway.api.harness import URL

TYPES = ("invoice.paid", "v2.invoice.paid", "refund.due")
INVOICE, NEW_INVOICE, REFUND = TYPES
SEND_HOURS = 12


@dataclass(frozen=True)
class Step:
    """A change of fields, or an `action` such as a resume. From then on, the team `wants` these types."""

    wants: tuple[str, ...]
    fields: dict | None = None
    action: str | None = None
    is_typo: bool = False
    ends_typo: bool = False


def subscribe(*types, ends_typo=False):
    return Step(types, {"event_types": types}, ends_typo=ends_typo)


def mistype(typo, *others):
    return Step((INVOICE, *others), {"event_types": [typo, *others]}, is_typo=True)


STORIES = {
    "handover": [
        subscribe(INVOICE, "credit.due"),
        subscribe(INVOICE),
        subscribe(INVOICE, REFUND),
        mistype("invoice.payd", REFUND),
        subscribe(REFUND, INVOICE, ends_typo=True),
    ],
    "narrowed-filter": [
        Step(TYPES, {"filter": {"data": {"number": {"$gte": 0}}}, "when_disabled": "skip"}),
        Step((), action="disable"),
        Step(TYPES, action="resume"),
        Step((INVOICE,), {"filter": {"data": {"number": {"$gte": 0}}, "type": INVOICE}}),
    ],
    "new-type": [subscribe(INVOICE), subscribe(NEW_INVOICE)],
    "typo-at-creation": [mistype("invoice.payd"), subscribe(INVOICE, ends_typo=True)],
    "two-edits": [
        subscribe(INVOICE),
        mistype("invoice.payd"),
        mistype("invoice.pad"),
        subscribe(INVOICE, ends_typo=True),
    ],
    "two-edits-from-creation": [mistype("invoice.payd"), mistype("invoice.pad"), subscribe(INVOICE, ends_typo=True)],
    "other-handler": [subscribe(*TYPES)],
}
"""Each endpoint's steps. The first one creates it."""


class EditedEndpoint:
    """One story. `steps` are listed by their hour. `wanted` and `arrivals` have event numbers."""

    def __init__(self, world, name, steps):
        self.world, self.name, self.steps = world, name, steps
        self.wants, self.wanted, self.arrivals, self.runs = (), [], [], []
        self._path, self._typo_at = None, None

    async def take(self, step):
        self.wants = step.wants
        world, headers = self.world, self.world.headers(EDITORS)
        if step.is_typo and self._typo_at is None:
            self._typo_at = timestamps.write(world.now())
        if self._path is None:
            endpoint = await world.call(
                headers, "POST", "/v1/endpoints", {"url": URL, "name": self.name, **step.fields}
            )
            world.receivers[endpoint["id"]] = Receiver(world.harness, EDITORS, endpoint, self._respond)
            self._path = f"/v1/endpoints/{endpoint['id']}"
        elif step.action:
            await world.call(headers, "POST", f"{self._path}/{step.action}")
        else:
            changed = await world.call(headers, "PATCH", self._path, step.fields)
            for command in quoted_commands("\n".join(changed.get("warnings", ()))):
                if step.ends_typo:
                    narrowed = re.sub(r"(?<=--missing-since )\S+", lambda since: max(since[0], self._typo_at), command)
                    self.runs += await world.follow_command(EDITORS, narrowed)

    def _respond(self, claimed):
        self.arrivals.append(json.loads(claimed.payload)["number"])
        return 200

    def violations(self):
        story = f"Endpoint: {self.name}, edited at hours {list(self.steps)}. The team ran {self.runs}."
        if unwanted := sorted(set(self.arrivals).difference(self.wanted)):
            yield f"Promise: no event that was left out on purpose arrives.\n  {story}\n  It got {unwanted}."
        elif sorted(self.arrivals) != self.wanted:
            yield f"Promise: every wanted event arrives once.\n  {story}\n  It got {self.arrivals} of {self.wanted}."
        if any(run.exit_code for run in self.runs):
            yield f"Promise: a printed command works.\n  {story}"


class Editors:
    """The team and its producer. The seed chooses the hours of the edits, and events arrive between any two."""

    def __init__(self, world, seed):
        self.world, self.endpoints, self._sent = world, [], 0
        chance = random.Random(seed)
        for name, steps in STORIES.items():
            hours = sorted(chance.sample(range(DAY, HOURS, DAY + SEND_HOURS), len(steps) - 1))
            self.endpoints.append(EditedEndpoint(world, name, dict(zip([0, *hours], steps, strict=True))))

    async def act(self, hour):
        for endpoint in self.endpoints:
            if hour in endpoint.steps:
                await endpoint.take(endpoint.steps[hour])
        if hour % SEND_HOURS == 1:
            await self._publish()

    async def _publish(self):
        batch = []
        for event_type in TYPES:
            self._sent += 1
            batch.append({"type": event_type, "payload": {"number": self._sent}})
            for endpoint in self.endpoints:
                if event_type in endpoint.wants:
                    endpoint.wanted.append(self._sent)
        await self.world.call(self.world.headers(EDITORS), "POST", "/v1/events/batch", batch)

    def violations(self):
        for endpoint in self.endpoints:
            yield from endpoint.violations()
