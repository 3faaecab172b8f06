"""An installation that the real 0.11.0 made delivers the same events after an upgrade, and after a rollback."""

import json
from urllib.parse import urlsplit
from uuid import uuid4

import pytest

from tests.support.installation import api, eventually
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, stop_and_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

SCRIPT = {"code": "function handler(w) { delete w.payload.email; return w }"}
ENDPOINTS = {
    "all": {},
    "created": {"event_types": ["*.created"], "transformation": SCRIPT},
    "handler": {"source": "pay"},
    "orders": {"event_types": ["order.*"]},
    "pinned": {"channels": ["v2"]},
}


class Admin:
    """Calls the API of the current `gateway`, with the installation's first key."""

    def __init__(self, gateway):
        self.gateway, self._headers = gateway, {}
        key = self.call("POST", "/v1/keys", {"name": "admin", "scopes": ["admin", "ingest"]})
        self._headers = {"Authorization": f"Bearer {key['secret']}"}

    def call(self, method, path, body=None):
        with api(self.gateway) as client:
            response = client.request(method, path, json=body, headers=self._headers)
        assert response.is_success, response.text
        return response.content and response.json()

    def add_vendor(self, name):
        created = self.call("POST", "/v1/sources", {"name": name, "provider": "token", "type_prefix": name})
        return urlsplit(created["ingest_url"]).path

    def wildcard_sources(self):
        listed = self.call("GET", "/v1/endpoints")["data"]
        return {each["name"]: each["wildcard_sources"] for each in listed if each["wildcard_sources"]}


@from_release("0.11.0")
async def test_wildcards_and_scripts_survive_an_upgrade_and_a_rollback(installation, receiver, tmp_path):
    admin = Admin(installation.services[0])

    async def is_settled():
        return await installation.value("select bool_and(outcome is not null) from receipts")

    async def deliveries(ingest_path):
        """Send two events. Return each request's endpoint, type, and whether it has the email address."""
        before = len(receiver.received())
        for path, event_type in ((ingest_path, "customer.created"), ("/v1/events", "order.paid")):
            admin.call("POST", path, {"type": event_type, "email": "ada@example.com", "nonce": uuid4().hex})
        await eventually(is_settled, TIMEOUT_SECONDS, "every receipt is closed")
        arrivals = receiver.received()[before:]
        return {(each.query, json.loads(each.body)["type"], b"ada@" in each.body) for each in arrivals}

    def add(name, **fields):
        created = admin.call("POST", "/v1/endpoints", {"name": name, "url": receiver.url(f"/ok?{name}"), **fields})
        return f"/v1/endpoints/{created['id']}"

    pay = admin.add_vendor("pay")
    paths = {name: add(name, **fields) for name, fields in ENDPOINTS.items()}
    own = {("all", "order.paid", True), ("orders", "order.paid", True)}
    from_vendor = {(name, "customer.created", name != "created") for name in ("all", "created", "handler")}
    assert await deliveries(pay) == own | from_vendor

    await stop_and_migrate(installation)
    services = admin.gateway, _ = installation.gateway(), installation.dispatcher()
    kept = {"all": ["pay"], "created": ["pay"]}
    assert admin.wildcard_sources() == kept
    assert await deliveries(pay) == own | from_vendor
    assert await deliveries(admin.add_vendor("later")) == own

    for service in services:
        assert service.stop() == 0
    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation):
        admin.gateway, _ = installation.gateway(), installation.dispatcher()
    assert await deliveries(pay) == own | from_vendor

    admin.call("PATCH", paths["all"], {"description": "Edited"})
    admin.call("PATCH", paths["handler"], {"description": "Edited"})
    admin.gateway = installation.gateway()
    assert admin.wildcard_sources() == kept
    assert admin.call("GET", paths["handler"])["filter"] is None
