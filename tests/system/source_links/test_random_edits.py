"""After any edit, no handler gets another source's event, and none stops getting its own without a warning.

Odd seeds edit an organization, which has a configuration file. Even seeds edit a customer, which has a portal and
Svix's routes. A failure prints the edits that led to it.
"""

import hmac
import json
import random
from base64 import b64encode
from itertools import count

import pytest

from tests.support.installation import api, eventually
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.support.vendor_requests import signed_request, vendor_secret
from tests.system.conftest import shared_installation
from tests.system.source_links.interfaces import Api, Apply, Cli, Console, Portal, Svix
from tests.system.source_links.model import KINDS, PROVIDERS, Endpoint, Event, Model, Source

DEADLINE = 120
ROUNDS = 2
SEEDS = [1, 2, *(pytest.param(each, marks=pytest.mark.slow) for each in range(3, 13))]


@pytest.fixture(scope="module")
def relay(request):
    for installation in shared_installation(request, {"RELAY_POLL_SECS": "0.1"}):
        service = installation.up("--single-process")
        with api(service) as http:
            key = http.post("/v1/keys", json={"name": "operator", "scopes": ["operator"]}).json()["secret"]
        yield installation, service, key


class Tenant:
    """A new organization or its customer, with the organization's admin key."""

    def __init__(self, http, url, operator_key, *, is_customer):
        self.http, self.url, self.key, self.id = http, url, operator_key, "acct_default"
        new = {"name": "Acme", "kind": "organization", "endpoint_defaults": {"rate_per_second": 1000, "burst": 1000}}
        self.id = self.organization = self.call("POST", "/v1/tenants", new).json()["id"]
        self.key = self.call("POST", "/v1/keys", {"name": "admin", "scopes": ["admin"]}).json()["secret"]
        if is_customer:
            self.id = self.call("POST", "/v1/tenants", {"name": "Ada", "uid": "ada"}).json()["id"]

    @property
    def authorization(self):
        return {"authorization": f"Bearer {self.key}"}

    def call(self, method, path, body=None, *, may_return=()):
        headers = {**self.authorization, "relay-tenant": self.id}
        response = self.http.request(method, path, json=body, headers=headers, timeout=DEADLINE)
        assert response.is_success or response.status_code in may_return, response.text
        return response


class Editor:
    """Makes random edits, each in Relay and in the model."""

    def __init__(self, rng, tenant, interfaces, receiver):
        self.rng, self.tenant, self.interfaces, self.receiver = rng, tenant, interfaces, receiver
        self.model, self.numbers, self.disconnected, self.used = Model(), count(), set(), []

    def edit(self, action, kind, item, **fields):
        """Make an edit that the model already has, and check the warnings. Rarely used interfaces are preferred."""
        offered = [each for each in self.interfaces if each.supports(action, kind, fields)]
        interface = min(self.rng.sample(offered, len(offered)), key=self.used.count)
        self.used.append(interface)
        print(type(interface).__name__, action, kind, item.name, fields)  # noqa: T201 - pytest shows it after a failure
        warnings = getattr(interface, action)(kind, item, fields) or []
        # The notice about renamed types must not pass for a warning about a disconnection.
        warnings = [each for each in warnings if "Relay renamed" not in each and "wildcard" not in each]
        before, self.disconnected = self.disconnected, self.model.disconnected()
        for section, name in self.disconnected - before:
            if section in interface.warns_about:
                is_own = (section, name) == (kind, item.name)
                assert any(is_own or name in each for each in warnings), f"The edit silently disconnected {name}."
        self._check_lists()

    def _check_lists(self):
        for kind in ("sources", "endpoints"):
            listed = self.tenant.call("GET", f"/v1/{kind}").json()["data"]
            assert {each["name"] for each in listed} == getattr(self.model, kind).keys()
            for shown in listed:
                item = getattr(self.model, kind)[shown["name"]]
                item.id, item.url = shown["id"], shown.get("ingest_url", item.url)
                if (kind, item.name) in self.disconnected:
                    assert shown["warnings"], f"{item.name} is disconnected without a warning."
                elif kind == "endpoints" and item.filter is None:
                    assert shown["warnings"] == []

    def source(self):
        return self.rng.choice(list(self.model.sources.values()))

    def endpoint(self):
        return self.rng.choice(list(self.model.endpoints.values()))

    def _url(self):
        return self.receiver.url(f"/hooks/{next(self.numbers)}")

    def _start(self, endpoint):
        """Return the start of the types of the endpoint's source, or sometimes a wrong one."""
        right = self.model.sources.get(endpoint.source) or self.source()
        return self.rng.choice([f"{right.prefix}.", f"{right.prefix}.", f"{self.source().prefix}.", ""])

    def _update(self, endpoint, **fields):
        vars(endpoint).update(fields)
        self.edit("update", "endpoints", endpoint, **fields)

    def add_sources(self):
        for name in sorted(PROVIDERS.keys() - self.model.sources.keys()):
            provider, forwarding = PROVIDERS[name], {}
            source = self.model.sources[name] = Source(name, vendor_secret(provider, next(self.numbers)), provider)
            source.first_event = len(self.model.events)
            if name not in self.model.endpoints:
                self.model.endpoints[name] = Endpoint(name, self._url(), name, sign_as_vendor=True)
                forwarding = {"forward_to": self.model.endpoints[name].url}
            self.edit("create", "sources", source, provider=provider, secret=source.secret, **forwarding)

    def delete_source(self):
        self.edit("delete", "sources", self.model.sources.pop(self.source().name))

    def change_prefix(self):
        source = self.source()
        for endpoint in [each for each in self.model.endpoints.values() if each.source == source.name][:1]:
            self._update(endpoint, event_types=[f"{source.prefix}.{self.rng.choice(['*', 'invoice.*'])}"])
        self.model.change_prefix(source, self.rng.choice(sorted({"stripe", "billing", "eu"} - {source.prefix})))
        self.edit("update", "sources", source, type_prefix=source.prefix)

    def change_secret(self):
        source = self.source()
        source.secret = vendor_secret(PROVIDERS[source.name], next(self.numbers))
        source.has_had_handler = True  # A first handler is only offered the replaced secret's events.
        self.edit("update", "sources", source, secret=source.secret)

    def add_endpoint(self):
        name = f"handler-{next(self.numbers)}"
        fields = {"url": self._url(), "source": self.source().name, "sign_as_vendor": self.rng.random() < 0.5}
        self.model.endpoints[name] = Endpoint(name, **fields)
        self.edit("create", "endpoints", self.model.endpoints[name], **fields)

    def delete_endpoint(self):
        self.edit("delete", "endpoints", self.model.endpoints.pop(self.endpoint().name))

    def change_link(self):
        source = None if self.rng.random() < 0.25 else self.source().name
        self._update(self.endpoint(), source=source, sign_as_vendor=bool(source) and self.rng.random() < 0.7)

    def change_types(self):
        endpoint = self.endpoint()
        self._update(endpoint, event_types=[self._start(endpoint) + self.rng.choice(["*", "invoice.*", KINDS[0]])])

    def forget_prefix(self):
        endpoint = self.endpoint()
        for types in (["invoice.paid"], ["*"]):
            self._update(endpoint, event_types=types)

    def change_filter(self):
        endpoint = self.endpoint()
        named, sources = self._start(endpoint) + self.rng.choice(KINDS), {"$in": [self.source().name]}
        filters = [None, {"type": {"$neq": named}}, {"type": named}, {"metadata": {"source": sources}}]
        self._update(endpoint, filter=self.rng.choice(filters))

    def try_channels(self):
        endpoint = self.endpoint()
        for channels in (["eu"], []):
            self._update(endpoint, channels=channels)

    def change_metadata(self):
        self._update(self.endpoint(), metadata={"team": f"team{next(self.numbers)}"})

    def change_url(self):
        self._update(self.endpoint(), url=self._url())

    def shuffled_edits(self):
        edits = [
            *(self.add_sources, self.delete_source, self.change_prefix, self.change_secret, self.add_endpoint),
            *(self.delete_endpoint, self.change_link, self.change_types, self.forget_prefix, self.change_filter),
            *(self.try_channels, self.change_metadata, self.change_url),
        ]
        return self.rng.sample(edits, len(edits))


class Traffic:
    """Sends events, and compares the requests that arrive with the model."""

    def __init__(self, editor, installation):
        self.editor, self.installation = editor, installation
        self.model, self.tenant, self.rng = editor.model, editor.tenant, editor.rng
        self.arrived = set()

    async def publish(self):
        """Send an event from each source, and one with an API key that imitates a source."""
        earlier = self.model.note_handlers() - self.arrived
        events = [self._send(each) for each in (*self.model.sources.values(), None)]
        expected = {(each.name, one) for one in events for each in self.model.endpoints.values() if each.wants(one)}
        assert await self._arrivals() == expected | earlier

    async def resend(self):
        """Resend an earlier event to each endpoint that had it, whatever that endpoint's source is now."""
        receipt = self.rng.choice(self.tenant.call("GET", "/v1/receipts?limit=30").json()["data"])
        path = f"/v1/receipts/{receipt['receipt_id']}"
        event = self.model.events[self.tenant.call("GET", f"{path}/payload").json()["number"]]
        deliveries = self.tenant.call("GET", path).json()["deliveries"]
        for each in deliveries:
            self.tenant.call("POST", f"/v1/deliveries/{each['id']}/redrive", may_return=(409,))
        had_it = [each for each in self.model.endpoints.values() if each.id in {d["endpoint_id"] for d in deliveries}]
        assert await self._arrivals() >= {(each.name, event) for each in had_it if self.model.can_resend(each, event)}

    async def replay(self):
        endpoint = self.editor.endpoint()
        job = self.tenant.call("POST", f"/v1/endpoints/{endpoint.id}/replays", {"since": "2026-01-01", "mode": "all"})

        async def is_done():
            return self.tenant.call("GET", f"/v1/replays/{job.json()['id']}").json()["status"] == "done"

        await eventually(is_done, DEADLINE, "the replay ends")
        assert await self._arrivals() == {
            (endpoint.name, each) for each in self.model.events if self.model.can_resend(endpoint, each)
        }

    def _send(self, source):
        kind, number = self.rng.choice(KINDS), len(self.model.events)
        event = Event(number, source and source.name, f"{(source or self.editor.source()).prefix}.{kind}")
        if source is None:
            self.tenant.call("POST", "/v1/events", {"type": event.type, "number": number})
        else:
            body, topic = json.dumps({"id": f"evt_{number}", "type": kind, "number": number}), {"x-shopify-topic": kind}
            sent = signed_request(
                PROVIDERS[source.name], source.url, body.encode(), secret=source.secret, headers=topic
            )
            self.tenant.http.post(sent.url, content=sent.body, headers=sent.headers).raise_for_status()
        self.model.events.append(event)
        return event

    async def _arrivals(self):
        """Wait for all deliveries. Check that each was allowed, and which sources' secrets it verifies with."""

        async def is_idle():
            return not await self.installation.fetch(OPEN_WORK, self.tenant.id)

        await eventually(is_idle, DEADLINE, "all deliveries end")
        receiver, found = self.editor.receiver, set()
        by_url = {each.url: each for each in self.model.endpoints.values()}
        while receiver.requests:
            request = receiver.requests.pop()
            endpoint = by_url[receiver.url(request.line.split()[1])]
            event = self.model.events[json.loads(request.body)["number"]]
            assert endpoint.source in (None, event.source), f"{endpoint.name} got another source's event."
            signers = [name for name, each in self.model.sources.items() if verifies(request, each)]
            assert signers == ([endpoint.source] if endpoint.sign_as_vendor else []), endpoint
            assert all(event.number >= self.model.sources[name].first_event for name in signers), endpoint
            found.add((endpoint.name, event))
        self.arrived |= found
        return found


OPEN_WORK = """
    select from deliveries d join endpoints e on e.id = d.endpoint_id
    where e.tenant = $1 and d.status in ('pending', 'in_flight')
    union all
    select from replays r where r.tenant = $1 and r.status = 'running'
"""


def verifies(request, source):
    key = source.secret.encode()
    if PROVIDERS[source.name] == "shopify":
        return b64encode(hmac.digest(key, request.body, "sha256")).decode() in request.values("x-shopify-hmac-sha256")
    time, *signatures = ",".join(request.values("stripe-signature")).split(",")
    return f"v1={hmac.digest(key, time[2:].encode() + b'.' + request.body, 'sha256').hex()}" in signatures


@pytest.mark.parametrize("seed", SEEDS)
async def test_random_edits(relay, seed):
    installation, service, key = relay
    with api(service) as http, ScriptedServer(responding(OK)) as receiver:
        tenant = Tenant(http, service.url, key, is_customer=seed % 2 == 0)
        interfaces = [each(tenant) for each in (Api, Cli, Console, *([Apply] if seed % 2 else [Svix, Portal]))]
        editor = Editor(random.Random(seed), tenant, interfaces, receiver)
        traffic = Traffic(editor, installation)
        editor.add_sources()
        await traffic.publish()
        for _ in range(ROUNDS):
            for edit in editor.shuffled_edits():
                edit()
                await traffic.publish()
                # The model forgets a deleted source's secret, so it could not verify that source's resends.
                if editor.model.sources.keys() == PROVIDERS.keys():
                    await editor.rng.choice([traffic.resend, traffic.resend, traffic.replay])()
            editor.add_sources()
            await traffic.replay()
    assert set(editor.used) == set(interfaces)
