"""The real 0.12.0 skips events, and is upgraded directly or through 0.13.0. None is lost, or sent once dismissed."""

import json
import re

import pytest

from tests.support.installation import api, eventually
from tests.support.releases import RELEASES, ReleasedCode
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import (
    TIMEOUT_SECONDS,
    from_release,
    retry_503,
    run_migrate,
    stop_services,
)

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

FIRST_TO_CONVERT = next(release for release in RELEASES if release.version == "0.13.0")
POSTPONE_HALF = "update skip_conversions set next_step_at = 'infinity' where id % 2 = 0"
IS_CONVERTED = "select not exists (select from skip_conversions where next_step_at < 'infinity')"


class Endpoints:
    """Uses the API of the current `gateway`. Each endpoint has its own event types, and each event has a label."""

    def __init__(self, installation, receiver):
        self.gateway = installation.services[0]
        self._installation, self._receiver = installation, receiver
        self._paths = {}

    def call(self, method, path, body=None):
        with api(self.gateway) as client:
            return retry_503(lambda: client.request(method, path, json=body)).json()

    def act(self, name, action):
        return self.call("POST", f"{self._paths[name]}/{action}")

    def edit(self, name, **fields):
        self.call("PATCH", self._paths[name], fields)

    def add(self, name, **fields):
        fields |= {"name": name, "url": self._receiver.url("/status/410"), "event_types": [f"{name}.*"]}
        self._paths[name] = (
            "/v1/endpoints/" + self.call("POST", "/v1/endpoints", fields | {"when_disabled": "skip"})["id"]
        )

    def post(self, name, label, action="created", channel=None):
        event = {"type": f"{name}.{action}", "label": label}
        headers = {"Relay-Channels": channel} if channel else {}
        with api(self.gateway) as client:
            return retry_503(lambda: client.post("/v1/events", json=event, headers=headers)).json()["receipt_id"]

    async def add_disabled(self, name, **fields):
        """Add an endpoint that Relay disables, discard the event that caused it, and repair the URL."""
        self.add(name, **fields)
        self.post(name, "gone")
        await self.until(lambda: self.call("GET", self._paths[name])["state"] == "disabled", f"{name} is disabled")
        self.call("POST", "/v1/dead-letters/discard", {"consumer": name})
        self.repair(name)

    def repair(self, name):
        self.edit(name, url=self._receiver.url(f"/ok?{name}"))

    def missing(self, name):
        health = self.call("GET", f"{self._paths[name]}/health")
        return health["dead"] + health["skipped"]

    async def until(self, condition, description):
        async def check():
            return condition()

        await eventually(check, TIMEOUT_SECONDS, description)

    async def recover(self, name, **fields):
        """Recover an endpoint, and return the labels of all the events that it has accepted."""
        path = "/v1/recoveries/" + self.call("POST", "/v1/recoveries", {"endpoint": name, **fields})["id"]
        await self.until(lambda: self.call("GET", path)["status"] == "done", f"{name} is recovered")
        is_idle = "select not exists (select from deliveries where status in ('pending', 'in_flight'))"
        await eventually(lambda: self._installation.value(is_idle), TIMEOUT_SECONDS, "everything is sent")
        return [json.loads(each.body)["label"] for each in self._receiver.received() if each.query == name]


@pytest.fixture(params=["directly", "unconverted", "half converted", "converted"])
def upgrade(request, installation, tmp_path):
    """Return a function that upgrades, possibly by way of 0.13.0, and returns this version's gateway."""

    async def pass_through(release):
        with release.running_in(installation):
            run_migrate(installation)
            if request.param == "unconverted":
                return
            if request.param == "half converted":
                await installation.fetch(POSTPONE_HALF)
            dispatcher = installation.dispatcher()
        await eventually(lambda: installation.value(IS_CONVERTED), TIMEOUT_SECONDS, "0.13.0 has converted")
        assert dispatcher.stop() == 0
        await installation.fetch("update skip_conversions set next_step_at = now()")

    async def run():
        await stop_services(installation)
        if request.param != "directly":
            await pass_through(ReleasedCode(FIRST_TO_CONVERT, tmp_path / "converting"))
        run_migrate(installation)
        gateway = installation.gateway()
        assert installation.dispatcher().started
        return gateway

    return run


@from_release("0.12.0")
async def test_upgrade_hides_no_skipped_event(installation, receiver, upgrade):
    endpoints = Endpoints(installation, receiver)
    await endpoints.add_disabled("ordered", ordering="endpoint")
    for name in ("dismissed", "confirmed", "resumed", "edited", "canceled"):
        await endpoints.add_disabled(name)
    canceled = {"receipt_ids": [endpoints.post("canceled", "undone")]}
    endpoints.call("POST", "/v1/receipts/cancel", canceled)
    for name, channels in {"manual": [], "widened": ["eu"], "dropped": []}.items():
        endpoints.add(name, channels=channels)
        endpoints.repair(name)
        endpoints.act(name, "disable")
    endpoints.post("dropped", "dismissed")
    endpoints.act("dropped", "dismiss")
    endpoints.post("dropped", "kept")
    for channel in ("eu", "us"):
        endpoints.post("widened", channel, channel=channel)
    endpoints.edit("edited", event_types=["edited.created"])
    endpoints.post("edited", "unsubscribed then", action="deleted")
    for name in ("ordered", "dismissed", "confirmed", "resumed", "edited", "manual"):
        endpoints.post(name, "first")
    endpoints.act("dismissed", "dismiss")
    endpoints.act("confirmed", "disable")
    endpoints.edit("edited", event_types=["edited.*"])
    for name in ("ordered", "dismissed", "confirmed", "resumed", "edited", "manual"):
        endpoints.post(name, "second")
    for name in ("confirmed", "resumed", "manual", "widened", "dropped"):
        endpoints.act(name, "resume")
    endpoints.edit("widened", channels=["eu", "us"])

    endpoints.gateway = await upgrade()
    endpoints.post("ordered", "upgraded")

    expected = {"ordered": 3, "dismissed": 1, "confirmed": 1, "resumed": 2, "edited": 2, "manual": 0}
    await endpoints.until(lambda: {name: endpoints.missing(name) for name in expected} == expected, "all are counted")
    assert await installation.value("select count(*) from dead_letters_noted where reason = 'endpoint_disabled'") == 0
    assert await endpoints.recover("ordered") == ["first", "second", "upgraded"]
    assert await endpoints.recover("dismissed", since="2020-01-01") == ["second"]
    assert await endpoints.recover("confirmed") == ["first"]
    assert sorted(await endpoints.recover("resumed")) == ["first", "second"]
    assert sorted(await endpoints.recover("edited")) == ["first", "second"]
    assert await endpoints.recover("manual") == []
    endpoints.call("POST", "/v1/receipts/uncancel", canceled)
    assert await endpoints.recover("canceled") == ["undone"]

    offers = offered_by_doctor(installation)
    arrived = {name: sorted(await endpoints.recover(name, turned_off_since=since)) for name, since in offers.items()}
    both = ["first", "second"]
    assert arrived == {"manual": both, "confirmed": both, "widened": ["eu"], "dropped": ["kept"]}
    assert offered_by_doctor(installation) == {}
    assert installation.run("admin", "verify").returncode == 0


def offered_by_doctor(installation):
    """Return the start of each offer, by the endpoint's name."""
    checks = json.loads(installation.run("doctor", "--json").stdout)["checks"]
    texts = [check["text"] for check in checks if check["check"] == "passed events"]
    return dict(re.search(r"(\w+): .*--turned-off-since ([^ `]+)", text).groups() for text in texts)
