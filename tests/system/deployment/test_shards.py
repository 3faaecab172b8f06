"""Two shards are isolated, and a tenant can move between them as `docs/operations/scaling.md` describes.

Each shard has its own database, gateway and dispatcher. They share only the encryption keys.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.store.encryption.vault import new_key
from tests.support.consistency import assert_consistent
from tests.support.database import Server
from tests.support.installation import NO_CA_CONTEXT, UNLIMITED, Installation, Service
from tests.support.receiver import Receiver
from tests.support.tenant_moves import COPIED, TENANT, copy_tenant, leave_tenant
from tests.system.conftest import fresh_database, managed

pytestmark = pytest.mark.slow

ACME, GLOBEX = TENANT, "acct_globex"
CLOSED_SECONDS = 30.0


@dataclass(slots=True)
class Shard:
    """A shard and its operator key."""

    installation: Installation
    gateway: Service
    operator: str = ""

    def call(self, method: str, path: str, key: str | None, body: object = None, **headers: str) -> httpx.Response:
        """Send a request to the shard's gateway. Underscores in header names become dashes."""
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        if key is not None:
            sent["authorization"] = f"Bearer {key}"
        url = f"{self.gateway.url}/v1{path}"
        return httpx.request(method, url, json=body, headers=sent, verify=NO_CA_CONTEXT, trust_env=False, timeout=30.0)

    def create(self, path: str, key: str | None, body: object, **headers: str) -> Any:
        """Create a resource, and return its JSON."""
        response = self.call("POST", path, key, body, **headers)
        assert response.is_success, response.text
        return response.json()

    def create_tenant(self, tenant: str, url: str) -> tuple[str, str]:
        """Create a tenant with an API key and an endpoint, and return the secrets of both."""
        self.create("/tenants", self.operator, {"id": tenant, "name": tenant})
        key = self.create("/keys", self.operator, {"name": "own", "scopes": ["admin"]}, Relay_Tenant=tenant)["secret"]
        return key, self.create("/endpoints", key, {"url": url, "name": "ledger", **UNLIMITED})["secret"]

    def send(self, key: str, name: str) -> httpx.Response:
        """Post an event with this idempotency key."""
        return self.call("POST", "/events", key, {"type": "order.paid", "name": name}, Idempotency_Key=name)

    @property
    def dsn(self) -> str:
        assert self.installation.dsn is not None
        return self.installation.dsn


@pytest.fixture
def shards(
    database_server: Server, template_database: str, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[tuple[Shard, Shard]]:
    """Two running shards, each with an operator key."""
    keys = {"RELAY_SECRET_KEYS": new_key().expose()}
    (tmp_path / "one").mkdir()
    (tmp_path / "two").mkdir()
    with (
        fresh_database(database_server, template_database) as first,
        fresh_database(database_server, template_database) as second,
    ):
        for one in managed(Installation(tmp_path / "one", first, keys), request):
            for two in managed(Installation(tmp_path / "two", second, keys), request):
                pair = Shard(one, one.gateway()), Shard(two, two.gateway())
                for each in pair:
                    each.installation.dispatcher()
                    assert each.gateway.started
                    each.operator = each.create("/keys", None, {"name": "ops", "scopes": ["operator"]})["secret"]
                yield pair


async def test_shards_are_isolated(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    one, two = shards
    acme, _ = one.create_tenant(ACME, receiver.url("/ok/acme"))
    globex, _ = two.create_tenant(GLOBEX, receiver.url("/ok/globex"))

    first, second = one.send(acme, "same"), two.send(globex, "same")

    assert (first.status_code, second.status_code) == (202, 202)
    assert (one.send(globex, "other").status_code, two.send(acme, "other").status_code) == (401, 401)
    for shard in shards:
        await shard.installation.wait_until_delivered(1, CLOSED_SECONDS)
    receipt = first.json()["receipt_id"]
    assert one.call("GET", f"/receipts/{receipt}", acme).json()["outcome"] == "delivered"
    assert two.call("GET", f"/receipts/{receipt}", two.operator, Relay_Tenant=GLOBEX).status_code == 404
    assert len(receiver.received()) == 2


async def test_tenant_moves_with_its_keys_and_secrets(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    one, two = shards
    acme, secret = one.create_tenant(ACME, receiver.url("/verify/acme"))
    receiver.trust(secret, "acme")
    globex, _ = two.create_tenant(GLOBEX, receiver.url("/ok"))
    before = one.send(acme, "before").json()["receipt_id"]
    await one.installation.wait_until_delivered(1, CLOSED_SECONDS)

    assert copy_tenant(one.dsn, two.dsn) == COPIED
    assert leave_tenant(one.dsn) == ""

    assert one.send(acme, "after").status_code == 401
    moved = two.send(acme, "after")
    assert moved.status_code == 202, moved.text
    two.send(globex, "theirs")
    await two.installation.wait_until_delivered(2, CLOSED_SECONDS)
    # The receiver verifies signatures from both shards, and each shard keeps its own receipts.
    assert two.call("GET", f"/receipts/{moved.json()['receipt_id']}", acme).json()["outcome"] == "delivered"
    assert one.call("GET", f"/receipts/{before}", one.operator, Relay_Tenant=ACME).json()["outcome"] == "delivered"
    for shard in shards:
        await assert_consistent(shard.dsn)


async def test_tenant_with_pending_deliveries_cannot_move(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    one, two = shards
    acme, _ = one.create_tenant(ACME, receiver.url("/always500"))
    assert one.send(acme, "pending").status_code == 202

    for output in (copy_tenant(one.dsn, two.dsn), leave_tenant(one.dsn)):
        assert re.search(rf"ERROR: .*{ACME}", output), output

    assert (one.send(acme, "more").status_code, two.send(acme, "more").status_code) == (202, 401)


async def test_tenant_with_a_conflicting_source_name_cannot_move(
    shards: tuple[Shard, Shard], receiver: Receiver
) -> None:
    """Source names are unique within an installation, and each shard is a separate installation."""
    one, two = shards
    acme, _ = one.create_tenant(ACME, receiver.url())
    globex, _ = two.create_tenant(GLOBEX, receiver.url())
    for shard, key in ((one, acme), (two, globex)):
        shard.create("/sources", key, {"name": "billing", "auth": ["hmac"]})

    assert "sources_name" in copy_tenant(one.dsn, two.dsn)

    assert one.send(acme, "stays").status_code == 202
    await one.installation.wait_until_delivered(1, CLOSED_SECONDS)
    assert two.call("GET", "/tenants", two.operator).text.count(ACME) == 0
