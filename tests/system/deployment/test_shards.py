"""Two shards are isolated, and a tenant can move between them as `docs/operations/scaling.md` describes.

Each shard has its own database, gateway and dispatcher. They share only the encryption keys.
"""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.store.encryption.vault import new_key
from tests.support.consistency import assert_consistent
from tests.support.database import Server
from tests.support.installation import NO_CA_CONTEXT, UNLIMITED, Installation, Service
from tests.support.servers.receiver import Receiver
from tests.support.tenant_moves import COPIED, RETIRED, TENANT, copy_tenant, leave_tenant
from tests.system.conftest import fresh_database, managed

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

    def create_tenant(self, tenant: str, url: str, **options: str) -> tuple[str, str]:
        """Create a tenant with an API key and an endpoint, and return the secrets of both."""
        self.create("/tenants", self.operator, {"id": tenant, "name": tenant})
        key = self.create("/keys", self.operator, {"name": "own", "scopes": ["admin"]}, Relay_Tenant=tenant)["secret"]
        return key, self.create("/endpoints", key, {"url": url, "name": "ledger", **UNLIMITED, **options})["secret"]

    def send(self, key: str, name: str, **headers: str) -> httpx.Response:
        """Post an event about the subject `ada` with this idempotency key."""
        return self.call(
            "POST",
            "/events",
            key,
            {"type": "order.paid", "name": name},
            Idempotency_Key=name,
            Relay_Subject="ada",
            **headers,
        )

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


@pytest.mark.slow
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


async def test_ordered_tenant_moves_and_returns(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    one, two = shards
    acme, secret = one.create_tenant(ACME, receiver.url("/verify/acme"), ordering="endpoint")
    receiver.trust(secret, "acme")
    one.create("/sources", acme, {"name": "billing", "auth": ["hmac"]})
    assert one.call("PUT", "/schemas/order.paid/v1", acme, {}).is_success
    receipts = [one.send(acme, name).json()["receipt_id"] for name in "abc"]
    await one.installation.wait_until_delivered(3, CLOSED_SECONDS)

    for old, new, names, total in ((one, two, "de", 2), (two, one, "fg", 5)):
        external_id = old.call("GET", "/aws-identity", acme).json()["external_id"]
        assert copy_tenant(old.dsn, new.dsn) == COPIED
        assert new.call("GET", "/aws-identity", acme).json()["external_id"] == external_id
        assert leave_tenant(old.dsn, new.dsn).startswith(RETIRED)
        assert old.send(acme, "late").status_code == 401
        history, receipts = receipts, [new.send(acme, name).json()["receipt_id"] for name in names]
        # The receiver acknowledges only requests with a valid signature.
        await new.installation.wait_until_delivered(total, CLOSED_SECONDS)

        payload = f"/receipts/{history[0]}/payload"
        assert old.call("GET", payload, old.operator, Relay_Tenant=ACME).status_code == 200
        erasure = old.create("/erasures", old.operator, {"subject": "ada"}, Relay_Tenant=ACME)
        assert (erasure["status"], erasure["count"]) == ("done", len(history))
        assert old.call("GET", payload, old.operator, Relay_Tenant=ACME).status_code == 410

    assert [json.loads(body)["name"] for body in receiver.bodies()] == list("abcdefg")
    partitions, numbers = zip(
        *(each.header("relay-journal-position").split(":") for each in receiver.received()), strict=True
    )
    assert len(set(partitions)) == 1
    assert all(int(earlier) < int(later) for earlier, later in pairwise(numbers))
    for shard in shards:
        await assert_consistent(shard.dsn)


@pytest.mark.slow
async def test_saas_has_one_organization_in_each_shard(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    homes = {}
    for uid, shard in zip(("cus_1", "cus_2"), shards, strict=True):
        shard.create("/tenants", shard.operator, {"id": ACME, "name": "Acme", "kind": "organization"})
        key = shard.create("/keys", shard.operator, {"name": "app", "scopes": ["admin"]}, Relay_Tenant=ACME)["secret"]
        shard.create("/tenants", key, {"name": uid, "uid": uid})
        endpoint = shard.create("/endpoints", key, {"url": receiver.url(f"/verify/{uid}")}, Relay_Tenant=uid)
        receiver.trust(endpoint["secret"], uid)
        homes[uid] = shard, key

    for home, (shard, key) in homes.items():
        for uid in homes:
            assert shard.send(key, uid, Relay_Tenant=uid).status_code == (202 if uid == home else 404)
        await shard.installation.wait_until_delivered(1, CLOSED_SECONDS)
        assert [json.loads(body)["name"] for body in receiver.bodies(f"/verify/{home}")] == [home]
        assert len(shard.call("GET", "/receipts?tenant=*", key).json()["data"]) == 1
        assert shard.create("/erasures", key, {"subject": "ada"}, Relay_Tenant=home)["count"] == 1
        await assert_consistent(shard.dsn)

    one, two = shards
    for output in (copy_tenant(one.dsn, two.dsn), leave_tenant(one.dsn)):
        assert re.search(rf"ERROR: .*{ACME}", output), output


@pytest.mark.slow
async def test_tenant_with_pending_deliveries_cannot_move(shards: tuple[Shard, Shard], receiver: Receiver) -> None:
    one, two = shards
    acme, _ = one.create_tenant(ACME, receiver.url("/always500"))
    assert one.send(acme, "pending").status_code == 202

    for output in (copy_tenant(one.dsn, two.dsn), leave_tenant(one.dsn)):
        assert re.search(rf"ERROR: .*{ACME}", output), output

    assert (one.send(acme, "more").status_code, two.send(acme, "more").status_code) == (202, 401)


@pytest.mark.slow
async def test_tenant_with_a_conflicting_source_name_cannot_move(
    shards: tuple[Shard, Shard], receiver: Receiver
) -> None:
    """Each shard stores the first use of a name without its tenant, so the two rows collide."""
    one, two = shards
    acme, _ = one.create_tenant(ACME, receiver.url())
    globex, _ = two.create_tenant(GLOBEX, receiver.url())
    for shard, key in ((one, acme), (two, globex)):
        shard.create("/sources", key, {"name": "billing", "auth": ["hmac"]})

    assert "sources_name" in copy_tenant(one.dsn, two.dsn)

    assert one.send(acme, "stays").status_code == 202
    await one.installation.wait_until_delivered(1, CLOSED_SECONDS)
    assert two.call("GET", "/tenants", two.operator).text.count(ACME) == 0
