"""A customer can neither read nor find a canceled event's payload. Its organization can."""

import base64
import hashlib
import re
from dataclasses import dataclass
from pathlib import Path

import pytest

import relay.store
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.portal.app import create_portal
from relay.extras.svix.api.app import SvixApi
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES, attempt_record
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import call
from tests.support.credentials import bearer

SECRET = "tangerine4711"
PAYLOAD = b'{"type":"invoice.paid","note":"tangerine4711"}'
FORMS = (SECRET, base64.b64encode(PAYLOAD).decode(), hashlib.sha256(PAYLOAD).hexdigest())
FILTER = {"data": {"note": SECRET}}
SCRIPT = {"code": "function handler(webhook) { return webhook; }"}


@dataclass
class Scene:
    """A customer's event, whose one attempt got a response that quotes the payload."""

    harness: object
    ids: dict[str, str]
    callers: dict[str, list[tuple[str, str]]]
    token: str

    async def send(self, caller, method, path, body=None):
        self.harness.default_headers[:] = self.callers[caller]
        return await self.harness.send(method, path.format(**self.ids), body)

    async def get_from_svix(self, caller, path):
        svix = SvixApi(self.harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES)
        credential = [header for header in self.callers[caller] if header[0].lower() == "authorization"]
        return await call(svix, "GET", path.format(**self.ids), headers=credential)

    async def change(self, verb):
        body = {"receipt_ids": [self.ids["receipt"]]}
        assert (await self.send("organization", "POST", f"/v1/receipts/{verb}", body)).json()["count"] == 1


@pytest.fixture
async def scene(harness, organization):
    token = (await new_session(organization))["token"]
    await harness.send("PATCH", "/v1/tenants/acct_org", {"portal": {"transformations": True}})
    organization.act_in("ada")
    as_organization = list(harness.default_headers)
    key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]})).json()
    endpoint = await harness.create(uid="ledger")
    headers = [*as_organization, JSON, ("Relay-Subject", "user_7"), ("Idempotency-Key", "inv_1")]
    event = (await call(harness.app, "POST", "/v1/events", headers=headers, body=PAYLOAD)).json()
    claimed = await harness.claim()
    failure = attempt_record(
        claimed,
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=422,
        dead_reason=DeadReason.PERMANENT_FAILURE,
        reason=f"422 {SECRET}",
        response_headers=f"x-note: {SECRET}",
    )
    await harness.queue.record([failure._replace(snippet=PAYLOAD.decode())])
    ids = {"receipt": event["receipt_id"], "message": event["event_id"], "delivery": str(claimed.id)}
    callers = {"organization": as_organization, "key": [bearer(key["secret"])], "session": [bearer(token)]}
    return Scene(harness, ids | {"endpoint": endpoint["id"]}, callers, token)


def reveals(reply):
    assert reply.status in (200, 410), reply
    return any(form in reply.body.decode() for form in FORMS)


@pytest.mark.parametrize("customer", ["key", "session"])
@pytest.mark.parametrize(
    "path",
    [
        "/v1/receipts",
        "/v1/receipts?deliveries=0",
        "/v1/receipts?search={receipt}",
        "/v1/receipts/{receipt}",
        "/v1/receipts/{receipt}/payload",
        "/v1/deliveries/{delivery}",
        "/v1/endpoints/{endpoint}/deliveries",
        "/v1/endpoints/{endpoint}/health",
        "/v1/attempts/export",
    ],
)
async def test_only_the_organization_reads_a_canceled_event(scene, customer, path):
    await scene.change("cancel")
    assert not reveals(await scene.send(customer, "GET", path))
    assert reveals(await scene.send("organization", "GET", path))
    await scene.change("uncancel")
    assert reveals(await scene.send(customer, "GET", path))


@pytest.mark.parametrize(
    "path",
    [
        "/api/v1/app/ada/msg",
        "/api/v1/app/ada/msg/{message}",
        "/api/v1/app/ada/endpoint/ledger/msg",
        "/api/v1/app/ada/attempt/msg/{message}",
        "/api/v1/app/ada/attempt/endpoint/ledger?with_msg=true",
    ],
)
async def test_only_the_organization_reads_a_canceled_message(scene, path):
    assert reveals(await scene.get_from_svix("session", path))
    await scene.change("cancel")
    assert not reveals(await scene.get_from_svix("session", path))
    assert reveals(await scene.get_from_svix("organization", path))


async def test_no_route_reveals_a_canceled_event(scene):
    await scene.change("cancel")
    paths = [each["path"] for each in operations().values() if each["method"] == "GET"]
    revealing = set()
    for template in paths:
        for resource in scene.ids.values():
            path = re.sub(r"\{\w+\}", resource, template)
            reply = await scene.send("key", "GET", path)
            if any(form.encode() in reply.body for form in FORMS):
                revealing.add(template)
    assert "/v1/receipts/{id}/payload" in paths
    assert not revealing


@pytest.mark.parametrize("customer", ["key", "session"])
@pytest.mark.parametrize("query", [f"search={SECRET}", "search=gerine47", "search=user_7", "subject=user_7"])
async def test_only_the_organization_finds_a_canceled_event(scene, customer, query):
    assert (await scene.send(customer, "GET", f"/v1/receipts?{query}")).json()["data"]
    await scene.change("cancel")
    assert not (await scene.send(customer, "GET", f"/v1/receipts?{query}")).json()["data"]
    assert (await scene.send("organization", "GET", f"/v1/receipts?{query}")).json()["data"]


@pytest.mark.parametrize("customer", ["key", "session"])
async def test_filter_cannot_probe_a_canceled_event(scene, customer):
    async def matches(caller):
        path = "/v1/endpoints/{endpoint}"
        tested = await scene.send(caller, "POST", f"{path}/filter/test", {"filter": FILTER})
        previewed = await scene.send(caller, "POST", f"{path}/preview", {"filter": {"data": {"note": "other"}}})
        return tested.json()["matched"], previewed.json()["impact"]["removed"]

    assert await matches(customer) == (1, 1)
    await scene.change("cancel")
    assert await matches(customer) == (0, 0)
    assert await matches("organization") == (1, 1)


async def test_explanation_cannot_probe_a_canceled_event(scene):
    await scene.change("cancel")
    for name, note in (("right", SECRET), ("wrong", "other")):
        body = {"name": name, "url": f"https://example.com/{name}", "filter": {"data": {"note": note}}}
        assert (await scene.send("key", "POST", "/v1/endpoints", body)).status == 201

    async def explanations(caller):
        reply = await scene.send(caller, "GET", "/v1/receipts/{receipt}/excluded-endpoints")
        return {each["text"] for each in reply.json()["data"]}

    assert len(await explanations("key")) == 1
    assert len(await explanations("organization")) == 2


@pytest.mark.parametrize("customer", ["key", "session"])
async def test_script_cannot_read_a_canceled_event(scene, customer):
    body = {"transformation": SCRIPT, "receipt_id": scene.ids["receipt"]}
    request = ("POST", "/v1/endpoints/{endpoint}/transformation/test", body)
    assert reveals(await scene.send(customer, *request))
    await scene.change("cancel")
    assert (await scene.send(customer, *request)).code == "payload_erased"
    assert reveals(await scene.send("organization", *request))


@pytest.mark.parametrize("by_id", [False, True])
async def test_customer_cannot_listen_to_a_canceled_event(scene, by_id):
    request = ("POST", "/v1/listen", {"receipt_id": scene.ids["receipt"]} if by_id else {"after": 0})
    assert reveals(await scene.send("key", *request))
    await scene.change("cancel")
    assert not reveals(await scene.send("key", *request))
    assert reveals(await scene.send("organization", *request))


@pytest.mark.parametrize("page", ["/deliveries", "/deliveries/{delivery}", "/events/{receipt}"])
async def test_portal_does_not_show_a_canceled_event(scene, page):
    ada = Customer(create_portal(scene.harness.api.state.deps), scene.token, {})
    path = BASE + page.format(**scene.ids)
    assert SECRET in (await ada.open("GET", path)).text
    await scene.change("cancel")
    shown = await ada.open("GET", path)
    assert (shown.status, SECRET in shown.text) == (200, False)


UNREACHABLE_FOR_CUSTOMERS = {
    "journal/verify",  # An operator's command.
    "queue/claims",  # A canceled event has no delivery to claim or to pull.
    "queue/pull",
    "search/index",  # It stores words, and the matcher checks every result.
}


def test_every_module_that_reads_payloads_withholds_them():
    store = Path(relay.store.__file__).parent
    reads_payload = re.compile(r"(?<!octet_length\()\bj0?\.payload\b")
    readers = {
        str(path.relative_to(store).with_suffix(""))
        for path in store.glob("*/*.sql")
        if path.with_suffix(".py").exists() and reads_payload.search(path.read_text())
    }
    assert readers > UNREACHABLE_FOR_CUSTOMERS
    for reader in readers - UNREACHABLE_FOR_CUSTOMERS:
        module = "receipts/receipts" if reader == "journal/append" else reader  # That module runs its reads.
        assert "find_withheld(" in (store / f"{module}.py").read_text(), reader
