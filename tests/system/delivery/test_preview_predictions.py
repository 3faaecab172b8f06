"""Preview a random change, apply it, and post the same events again. A real dispatcher then does as predicted.

Every seed makes every kind of change, each on top of the earlier ones.
"""

from collections import Counter
from random import Random

import pytest

from tests.extras.svix.api.conftest import organization, server
from tests.services.preview.support import script
from tests.support.installation import UNLIMITED, eventually

__all__ = ["organization", "server"]

DEADLINE = 60.0
EVENTS = 12
EFFECTS = ("rejected", "removed", "added", "failed")
TYPES = ("invoice.paid", "invoice.sent", "order.paid")
CHANNELS = ("eu", "us")
CODE = "if (w.payload.n == w.env.fail) throw Error('bad'); w.cancel = w.payload.n == w.env.cancel"


def endpoint_changes(rng):
    def variables():
        return {"fail": str(rng.randrange(4)), "cancel": str(rng.randrange(4))}

    return [
        {"event_types": rng.sample([*TYPES, "invoice.*", "*.paid"], 2)},
        {"filter": {"data": {"n": {rng.choice(["$gte", "$lte", "$neq"]): rng.randint(1, 2)}}}},
        {"transformation": script(CODE, **variables())},
        {"transformation": script(CODE, **variables())},
        {"description": "Harmless"},
    ]


def random_schema(rng):
    return {"properties": {"n": {"enum": rng.sample(range(4), 2)}}}


class Experiment:
    """Fixed events, and what happened to each when it was last posted."""

    def __init__(self, organization, rng, publish):
        self.installation, self.publish = organization.server.installation, publish
        self.tenant = organization.id
        self.events = [{"type": TYPES[n % len(TYPES)], "n": n % 4, "side": rng.randrange(2)} for n in range(EVENTS)]
        self.stored, self.outcomes, self.seen = {}, [], Counter()

    async def post(self):
        """Post every event, and wait for its outcome."""
        event_ids = {f"e{len(self.stored)}-{self.tenant}-{n}": n for n in range(EVENTS)}
        statuses = {each: self.publish(each, self.events[n]).status_code for each, n in event_ids.items()}
        assert set(statuses.values()) <= {202, 422}
        accepted = {each: n for each, n in event_ids.items() if statuses[each] == 202}

        async def finished():
            rows = await self.installation.fetch(
                """select r.event_id,
                          case when d.id is null then 'unrouted'
                               when d.dead_reason = 'transformation_failed' then 'failed'
                               when d.status <> 'delivered' then null
                               when is_canceled(d.script_runs, d.generation) then 'canceled' else 'sent' end
                   from receipts r left join deliveries d on d.receipt_id = r.id where r.event_id = any ($1)""",
                list(accepted),
            )
            return all(outcome for _, outcome in rows) and dict(rows)

        # A change of schemas can reject every event.
        found = await eventually(finished, DEADLINE, "every delivery has ended") if accepted else {}
        self.outcomes = [found[each] if each in accepted else "rejected" for each in event_ids]
        self.stored |= accepted

    async def verify(self, previewed):
        """Compare a prediction with the outcomes after its change. An event counts once for each stored copy."""
        impact, sample, before = previewed.raise_for_status().json()["impact"], dict(self.stored), self.outcomes
        await self.post()
        actual = {(kind, each) for each, n in sample.items() for kind in differences(before[n], self.outcomes[n])}
        totals = Counter(kind for kind, _ in actual)
        assert Counter({kind: impact[kind] for kind in EFFECTS}) == totals, impact
        assert {(each["kind"], each["event_id"]) for each in impact["examples"]} <= actual
        self.seen += totals


def differences(before, after):
    """Yield the effects on an event. One that was already being rejected is no longer part of the traffic."""
    if before not in (after, "rejected") and after in ("rejected", "failed"):
        yield after
    if (before, after) in (("sent", "unrouted"), ("sent", "canceled"), ("failed", "unrouted")):
        yield "removed"
    if before in ("unrouted", "canceled") and after in ("sent", "failed"):
        yield "added"


async def change_endpoint(experiment, client, receiver, rng, extra):
    """Create an endpoint, make every change in a random order, and then undo the conditions."""
    created = client.post("/endpoints", json={"name": "ledger", "url": receiver.url(), **UNLIMITED})
    path = f"/endpoints/{created.raise_for_status().json()['id']}"
    await experiment.post()
    changes = [*endpoint_changes(rng), extra]
    rng.shuffle(changes)
    for change in (*changes, {"event_types": ["*"], "filter": None, "channels": [], "source": None}):
        previewed = client.post(f"{path}/preview", json=change)
        client.patch(path, json=change).raise_for_status()
        await experiment.verify(previewed)


@pytest.fixture(params=[1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 6))])
def rng(request):
    return Random(request.param)


async def test_customers_endpoint_and_inherited_schemas(organization, receiver, rng):
    def publish(event_id, event):
        message = {"eventId": event_id, "eventType": event["type"], "channels": [CHANNELS[event["side"]]]}
        return organization.api.post("/app/ada/msg", json={**message, "payload": event})

    organization.api.post("/app", json={"name": "Ada", "uid": "ada"}).raise_for_status()
    customer = organization.server.client(organization.key, "/v1")
    customer.headers["relay-tenant"] = "ada"
    experiment, event_type = Experiment(organization, rng, publish), rng.choice(TYPES)
    await change_endpoint(experiment, customer, receiver, rng, {"channels": [rng.choice(CHANNELS)]})

    for number, owner in enumerate((organization.native, organization.native, customer, organization.native), 1):
        path, schema = f"/schemas/{event_type}/v{number}", random_schema(rng)
        previewed = owner.post(f"{path}/preview", json=schema)
        owner.put(path, json=schema).raise_for_status()
        await experiment.verify(previewed)

    assert set(experiment.seen) == set(EFFECTS)


async def test_own_endpoint_with_sources_and_applied_files(organization, receiver, rng):
    def publish(event_id, event):
        return senders[event["side"]].post("/events", json=event, headers={"idempotency-key": event_id})

    client, senders = organization.native, []
    names = [f"{side}-{organization.id}" for side in CHANNELS]
    for name in names:
        source = client.post("/sources", json={"name": name, "auth": ["bearer"]}).raise_for_status().json()
        senders.append(organization.server.client(source["secret"], "/v1"))
    experiment, event_type = Experiment(organization, rng, publish), rng.choice(TYPES)
    await change_endpoint(experiment, client, receiver, rng, {"source": rng.choice(names)})

    client.post("/dead-letters/discard", json={"consumer": "ledger"}).raise_for_status()  # They would prevent pruning.
    first = {f"{event_type}/v1": random_schema(rng)}
    for config in (
        {"endpoints": {}},
        {"schemas": {**first, f"{event_type}/v2": random_schema(rng)}},
        {"schemas": first},
        {"settings": {"strict_schemas": True}},
    ):
        previewed = client.post("/config/apply", json={"config": config, "prune": True, "dry_run": True})
        client.post("/config/apply", json={"config": config, "prune": True}).raise_for_status()
        await experiment.verify(previewed)

    assert set(experiment.seen) == set(EFFECTS)


async def test_pinned_and_unpinned_producers(organization, rng):
    def publish(event_id, event):
        pin = {"relay-schema": event["pin"]} if event["pin"] else {}
        return senders[event["side"]].post("/events", json=event, headers={"idempotency-key": event_id, **pin})

    client, senders = organization.native, []
    for side in CHANNELS:
        source = client.post("/sources", json={"name": f"{side}-{organization.id}", "auth": ["bearer"]})
        senders.append(organization.server.client(source.raise_for_status().json()["secret"], "/v1"))
    experiment, event_type = Experiment(organization, rng, publish), rng.choice(TYPES)
    pins = [None, "v1", "v2", f"{event_type}/v2"] * (EVENTS // 4)
    rng.shuffle(pins)
    for event, pin in zip(experiment.events, pins, strict=True):
        event.update(type=event_type, pin=pin)
    for version in ("v1", "v2"):
        client.put(f"/schemas/{event_type}/{version}", json={}).raise_for_status()
    for _ in range(2):  # Otherwise, a source that sends both kinds could seem to have begun to pin.
        await experiment.post()

    changes = [("withdraw", "v1"), ("withdraw", "v2"), ("add", "v3"), ("add", "v4")]
    rng.shuffle(changes)
    for action, version in changes:
        path = f"/schemas/{event_type}/{version}"
        if action == "add":
            schema = random_schema(rng)
            previewed = client.post(f"{path}/preview", json=schema)
            client.put(path, json=schema).raise_for_status()
        else:
            previewed = client.post("/schemas/preview", json={"withdraw": f"{event_type}/{version}"})
            client.delete(path).raise_for_status()
        await experiment.verify(previewed)

    assert set(experiment.seen) == {"rejected"}
