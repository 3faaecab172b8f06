"""The real 0.12.0 skips events, and runs beside this version and after it. None is lost, or sent once dismissed."""

import json
import re

import pytest

from tests.support.installation import api, eventually
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, retry_503, run_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation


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

    def post(self, name, label, action="created"):
        self.call("POST", "/v1/events", {"type": f"{name}.{action}", "label": label})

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


@from_release("0.12.0")
async def test_upgrade_converts_only_what_relays_own_disabling_skipped(installation, receiver):
    old_gateway, old_dispatcher = installation.services
    endpoints = Endpoints(installation, receiver)
    await endpoints.add_disabled("ordered", ordering="endpoint")
    for name in ("dismissed", "confirmed", "resumed", "edited"):
        await endpoints.add_disabled(name)
    endpoints.add("manual")
    endpoints.repair("manual")
    endpoints.act("manual", "disable")
    endpoints.edit("edited", event_types=["edited.created"])
    endpoints.post("edited", "unsubscribed then", action="deleted")
    for name in ("ordered", "dismissed", "confirmed", "resumed", "edited", "manual"):
        endpoints.post(name, "first")
    endpoints.act("dismissed", "dismiss")
    endpoints.act("confirmed", "disable")
    endpoints.edit("edited", event_types=["edited.*"])
    for name in ("ordered", "dismissed", "confirmed", "resumed", "edited", "manual"):
        endpoints.post(name, "second")
    for name in ("confirmed", "resumed", "manual"):
        endpoints.act(name, "resume")

    run_migrate(installation)
    endpoints.post("ordered", "old gateway")
    endpoints.gateway = installation.gateway()
    assert installation.dispatcher().started
    endpoints.post("ordered", "new gateway")

    expected = {"ordered": 4, "dismissed": 1, "confirmed": 1, "resumed": 2, "edited": 2, "manual": 0}
    await endpoints.until(lambda: {name: endpoints.missing(name) for name in expected} == expected, "all are counted")
    assert old_gateway.stop() == old_dispatcher.stop() == 0
    assert await installation.value("select count(*) from dead_letters_noted where reason = 'endpoint_disabled'") == 0
    assert await endpoints.recover("ordered") == ["first", "second", "old gateway", "new gateway"]
    assert await endpoints.recover("dismissed", since="2020-01-01") == ["second"]
    assert await endpoints.recover("confirmed") == ["first"]
    assert sorted(await endpoints.recover("resumed")) == ["first", "second"]
    assert sorted(await endpoints.recover("edited")) == ["first", "second"]
    assert await endpoints.recover("manual") == []
    by_period = await endpoints.recover("manual", since="2020-01-01", missing_since="2020-01-01")
    assert sorted(by_period) == ["first", "second"]
    assert installation.run("admin", "verify").returncode == 0
    assert "loop_crashed" not in old_dispatcher.log.read_text()


@from_release("0.12.0")
@pytest.mark.parametrize("is_converted", [False, True])
async def test_previous_release_sends_the_missing_events_after_a_rollback(old, installation, receiver, is_converted):
    old_gateway, old_dispatcher = installation.services
    endpoints = Endpoints(installation, receiver)
    for name in ("kept", "dismissed"):
        await endpoints.add_disabled(name)
        endpoints.post(name, "dismissed before")
        endpoints.act(name, "dismiss")
        endpoints.post(name, "before")

    run_migrate(installation)
    new_services = [installation.gateway()]
    if is_converted:
        new_services.append(installation.dispatcher())
        is_done = "select not exists (select from skip_conversions)"
        await eventually(lambda: installation.value(is_done), TIMEOUT_SECONDS, "the conversion has finished")
    endpoints.gateway = new_services[0]
    for name in ("kept", "dismissed"):
        endpoints.post(name, "upgraded")
    endpoints.act("dismissed", "dismiss")

    for service in (*new_services, old_gateway, old_dispatcher):
        assert service.stop() == 0
    with old.running_in(installation):
        endpoints.gateway, _ = installation.gateway(), installation.dispatcher()
    for name in ("kept", "dismissed"):
        endpoints.post(name, "rolled back")

    await endpoints.until(lambda: (endpoints.missing("kept"), endpoints.missing("dismissed")) == (3, 1), "counted")
    assert sorted(await endpoints.recover("kept")) == ["before", "rolled back", "upgraded"]
    assert await endpoints.recover("dismissed", since="2020-01-01") == ["rolled back"]


@from_release("0.12.0")
async def test_dismissal_by_the_previous_release_holds_after_the_next_upgrade(old, installation, receiver):
    old_services = list(installation.services)
    endpoints = Endpoints(installation, receiver)
    for name in ("earlier", "manual", "by_period"):
        endpoints.add(name)
        endpoints.repair(name)
    endpoints.act("earlier", "disable")
    endpoints.post("earlier", "dismissed")
    endpoints.act("earlier", "dismiss")
    endpoints.post("earlier", "kept")

    run_migrate(installation)
    for service in old_services:
        assert service.stop() == 0
    new_services = installation.gateway(), installation.dispatcher()
    endpoints.gateway = new_services[0]
    endpoints.add("gone")
    endpoints.post("gone", "failed")
    is_disabled = "select exists (select from endpoints where name = 'gone' and status = 'disabled')"
    await eventually(lambda: installation.value(is_disabled), TIMEOUT_SECONDS, "gone is disabled")
    endpoints.repair("gone")
    endpoints.post("gone", "dismissed")

    for service in new_services:
        assert service.stop() == 0
    with old.running_in(installation):
        old_services = installation.gateway(), installation.dispatcher()
    endpoints.gateway = old_services[0]
    endpoints.act("manual", "disable")
    for name in ("gone", "manual"):
        endpoints.post(name, "dismissed")
        endpoints.act(name, "dismiss")
        endpoints.post(name, "kept")
    endpoints.act("by_period", "disable")
    endpoints.post("by_period", "passed")
    endpoints.act("by_period", "resume")
    assert await endpoints.recover("by_period", missing_since="2020-01-01") == ["passed"]

    for service in old_services:
        assert service.stop() == 0
    endpoints.gateway, _ = installation.gateway(), installation.dispatcher()
    assert sorted(await endpoints.recover("gone")) == ["failed", "kept"]
    for name in ("earlier", "manual"):
        (offer,) = endpoints.act(name, "resume")["warnings"]
        since = re.search(r"--missing-since ([^ `]+)", str(offer))[1]
        assert await endpoints.recover(name, missing_since=since) == ["kept"]
    assert installation.run("admin", "verify").returncode == 0
