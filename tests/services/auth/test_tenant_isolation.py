"""Tests for tenant isolation: on every route, another tenant's resources behave as if they did not exist."""

from dataclasses import dataclass
from typing import Any, get_args
from urllib.parse import unquote

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.stakes import Operation
from tests.gateway.api.harness import JSON, Harness, new_id
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import Reply, call
from tests.support.credentials import bearer

THEIRS = "acct_theirs"

BY_ID: dict[str, tuple[str, object]] = {
    "get_endpoint": ("endpoint", None),
    "get_endpoint_health": ("endpoint", None),
    "change_endpoint": ("endpoint", {"burst": 7}),
    "remove_endpoint": ("endpoint", None),
    "list_deliveries": ("endpoint", None),
    "pause_endpoint": ("endpoint", None),
    "disable_endpoint": ("endpoint", None),
    "resume_endpoint": ("endpoint", None),
    "dismiss_skipped_events": ("endpoint", None),
    "send_test_event": ("endpoint", None),
    "rotate_secret": ("endpoint", {}),
    "preview_endpoint": ("endpoint", {"burst": 7}),
    "test_filter": ("endpoint", {"filter": {}}),
    "test_transformation": (
        "endpoint",
        {"transformation": {"code": "function handler(w) { return w }"}, "type": "a", "payload": {}},
    ),
    "receive_deliveries": ("endpoint", {}),
    "ack_leases": ("endpoint", {"leases": []}),
    "nack_leases": ("endpoint", {"leases": []}),
    "release_leases": ("endpoint", {"leases": []}),
    "extend_leases": ("endpoint", {"leases": []}),
    "create_replay": ("endpoint", {"since": "2020-01-01", "mode": "all"}),
    "list_replays": ("endpoint", None),
    "get_replay": ("replay", None),
    "get_recovery": ("recovery", None),
    "cancel_replay": ("replay", None),
    "cancel_recovery": ("recovery", None),
    "get_receipt": ("receipt", None),
    "wait_for_receipt": ("receipt", None),
    "list_excluded_endpoints": ("receipt", None),
    "get_payload": ("receipt", None),
    "erase_payload": ("receipt", None),
    "erase_payload_if_closed": ("receipt", None),
    "get_erasure": ("erasure", None),
    "acknowledge": ("receipt", {"consumer": "ours"}),
    "redrive_receipt": ("receipt", {}),
    "get_delivery": ("delivery", None),
    "redrive_delivery": ("delivery", None),
    "cancel_delivery": ("delivery", None),
    "send_delivery_now": ("delivery", None),
    "get_schema": ("schema", None),
    "withdraw_schema": ("schema", None),
    "get_event_type": ("schema", None),
    "change_event_type": ("schema", {"description": "theirs"}),
    "remove_event_type": ("schema", None),
    "change_source": ("source", {"auth": ["bearer"]}),
    "get_source": ("source", None),
    "rotate_source": ("source", None),
    "send_source_test": ("source", None),
    "list_rejections": ("source", None),
    "retry_rejections": ("source", None),
    "discard_rejections": ("source", None),
    "remove_source": ("source", None),
    "get_key": ("key", None),
    "revoke_key": ("key", None),
}
"""Operations on one resource, each with the kind of resource and the request body."""

BY_ID_IN_BODY = {"preview_stakes"}

LISTS = {
    "list_audit",
    "list_endpoints",
    "list_endpoint_health",
    "list_receipts",
    "list_dead_letters",
    "list_schemas",
    "list_event_types",
    "list_sources",
    "list_keys",
}
"""List operations, which must not return another tenant's items."""

COUNTS = {"group_dead_letters"}
"""List operations whose responses carry a timestamp and therefore never repeat exactly."""

BULK = {"redrive_dead_letters", "discard_dead_letters"}

BY_RECEIPT_IDS = ("cancel_receipts", "uncancel_receipts")

CREATES: dict[str, Any] = {
    "post_event": {"type": "invoice.paid"},
    "post_batch": [{"type": "invoice.paid", "payload": {}}],
    "create_endpoint": {"url": "https://example.com/", "name": "ours"},
    "put_schema": {"type": "object"},
    "put_event_type": {"description": "theirs"},
    "apply_config": {"config": {"endpoints": {}, "event_types": {"our.type": {}}, "schemas": {}}, "prune": True},
    "create_source": {"name": "new-source", "auth": ["hmac"]},
    "create_recovery": {"since": "2020-01-01"},
    "create_erasure": {"subject": "ours"},
    "create_key": {"name": "new-key", "scopes": ["read"]},
}
"""Create operations, with names that the other tenant also uses."""

OPERATOR_ONLY: dict[str, object] = {
    "create_tenant": {"name": "x"},
    "put_customer": {"strict_schemas": True},
    "change_tenant": {"strict_schemas": True},
    "remove_tenant": None,
}
OWN_TENANT_ONLY = {
    "list_tenants",
    "get_tenant",
    "preview_schema",
    "preview_schema_changes",
    "read_signals",
    "count_deliveries",
    "listen",
    "sign_listened_event",
    "export_attempts",
    "export_config",
    "export_catalog",
    "get_aws_identity",
    "get_version",
    "read_notices",
    "add_notice_recipient",
    "remove_notice_recipient",
    "send_test_notice",
}
ORGANIZATIONS_ONLY = {"create_portal_session", "revoke_portal_sessions", "get_secret"}
"""Operations that a standard tenant cannot use. test_customer_isolation.py covers them."""
PROCESS_ROUTES = {"healthz", "readyz", "metrics"}
TENANT_FROM_URL = {"receive_webhook"}
"""Operations that take no API key. tests/gateway/ingest/vendors shows that their caller cannot choose the tenant."""


@dataclass(frozen=True)
class TwoTenants:
    """The authentication headers of two tenants, and the IDs of the first tenant's resources."""

    harness: Harness
    ours: list[tuple[str, str]]
    theirs: list[tuple[str, str]]
    resource_ids: dict[str, str]

    async def call(self, name: str, body: object = None, *, tenant: list[tuple[str, str]], **path_values: str) -> Reply:
        """Call an operation by its ID."""
        operation = operations()[name]
        path = operation["path"]
        for placeholder, value in path_values.items():
            path = path.replace(f"{{{placeholder}}}", value)
        if operation["path"].endswith("/wait"):
            path += "?timeout=0"
        self.harness.default_headers[:] = tenant
        return await self.harness.send(operation["method"], path, body)

    async def state(self) -> list[bytes]:
        """Return everything that the first tenant can read."""
        visible = [await self.call(name, tenant=self.ours) for name in sorted(LISTS)]
        visible += [
            await self.call(name, tenant=self.ours, **path_values(name, self.resource_ids))
            for name in ("get_endpoint", "list_replays", "get_receipt", "get_payload", "get_delivery", "get_schema")
        ]
        assert {reply.status for reply in visible} == {200}
        return [reply.body for reply in visible]


def path_values(name: str, resource_ids: dict[str, str]) -> dict[str, str]:
    """Return the path parameters of an operation on one resource."""
    kind, _ = BY_ID[name]
    return {"type": resource_ids["type"], "version": "v1"} if kind == "schema" else {"id": resource_ids[kind]}


UNKNOWN_IDS = {
    "endpoint": f"ep_{'1' * 32}",
    "replay": f"rpl_{'1' * 32}",
    "recovery": f"rcv_{'1' * 32}",
    "receipt": f"rcp_{'1' * 32}",
    "delivery": "11111111-1111-1111-1111-111111111111",
    "source": f"src_{'1' * 32}",
    "key": f"key_{'1' * 32}",
    "erasure": f"era_{'1' * 32}",
    "type": "no.such",
}


async def create_tenants(harness: Harness) -> TwoTenants:
    """Create a tenant with one resource of each kind, and a second tenant."""
    ours = [bearer((await harness.credentials.key("admin")).secret)]
    await harness.credentials.tenant(THEIRS)
    theirs = [bearer((await harness.credentials.key("admin", tenant=THEIRS)).secret)]
    harness.default_headers[:] = ours
    endpoint = await harness.create(name="ours")
    accepted = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    schema = await call(
        harness.app, "PUT", "/v1/schemas/our.type/v1", headers=[*ours, ("Content-Type", "application/json")], body=b"{}"
    )
    assert schema.status == 201, schema
    await harness.send("PUT", "/v1/event-types/our.type", {"description": "ours"})
    replay = await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/replays", BY_ID["create_replay"][1])
    resource_ids = {
        "recovery": (await harness.send("POST", "/v1/recoveries", CREATES["create_recovery"])).json()["id"],
        "replay": replay.json()["id"],
        "endpoint": endpoint["id"],
        "receipt": accepted["receipt_id"],
        "delivery": accepted["deliveries"][0]["id"],
        "source": ids.write(ids.SOURCE, (await harness.credentials.source("hmac")).id),
        "key": ids.write(ids.KEY, (await harness.credentials.key("read")).id),
        "erasure": (await harness.send("POST", "/v1/erasures", {"subject": "ours"})).json()["id"],
        "type": "our.type",
    }
    return TwoTenants(harness, ours, theirs, resource_ids)


def test_every_route_has_a_case() -> None:
    assert set(operations()) == {
        *BY_ID,
        *BY_ID_IN_BODY,
        *LISTS,
        *COUNTS,
        *BULK,
        *BY_RECEIPT_IDS,
        *CREATES,
        *OPERATOR_ONLY,
        *OWN_TENANT_ONLY,
        *ORGANIZATIONS_ONLY,
        *PROCESS_ROUTES,
        *TENANT_FROM_URL,
    }


async def test_other_tenants_id_looks_like_unknown_id(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    before = await tenants.state()
    for name, (_, body) in BY_ID.items():
        foreign = await tenants.call(name, body, tenant=tenants.theirs, **path_values(name, tenants.resource_ids))
        unknown = await tenants.call(name, body, tenant=tenants.theirs, **path_values(name, UNKNOWN_IDS))
        assert foreign.status == 404, (name, foreign)
        assert foreign.body == unknown.body, name
    assert await tenants.state() == before


async def test_stakes_of_other_tenants_id_look_like_unknown_id(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    for name in sorted(BY_ID.keys() & get_args(Operation)):
        kind, body = BY_ID[name]
        target = "type" if kind == "schema" else kind
        planned = {"operation": name, "id": tenants.resource_ids[target], "body": body or {}}
        own = await tenants.call("preview_stakes", planned, tenant=tenants.ours)
        foreign = await tenants.call("preview_stakes", planned, tenant=tenants.theirs)
        unknown = await tenants.call("preview_stakes", planned | {"id": UNKNOWN_IDS[target]}, tenant=tenants.theirs)
        assert (own.status, foreign.status, foreign.body) == (200, 404, unknown.body), name


async def test_lists_exclude_other_tenants(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    for name in sorted(LISTS | COUNTS):
        ours = await tenants.call(name, tenant=tenants.ours)
        theirs = await tenants.call(name, tenant=tenants.theirs)
        assert len(ours.json()["data"]) >= 1, name
        assert [each for each in theirs.json()["data"] if each.get("tenant") != THEIRS] == [], name


async def test_exported_catalog_excludes_other_tenants(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    assert "our.type" in (await tenants.call("export_catalog", tenant=tenants.ours)).json()["webhooks"]
    assert (await tenants.call("export_catalog", tenant=tenants.theirs)).json()["webhooks"] == {}


@pytest.mark.parametrize("name", sorted(BULK))
@pytest.mark.parametrize("dry_run", [True, False])
async def test_bulk_actions_skip_other_tenants(harness: Harness, name: str, dry_run: bool) -> None:
    """Whatever the filter, nothing matches. Another tenant's endpoint name is treated as unknown."""
    tenants = await create_tenants(harness)
    before = await tenants.state()
    for requested in ({}, {"type": "invoice.*"}, {"reason": "permanent_failure"}):
        reply = await tenants.call(name, {**requested, "dry_run": dry_run}, tenant=tenants.theirs)
        assert (reply.status, reply.json()["count"]) == (202, 0)
    by_name = [
        await tenants.call(name, {"consumer": consumer, "dry_run": dry_run}, tenant=tenants.theirs)
        for consumer in ("ours", "none")
    ]
    assert [reply.code for reply in by_name] == ["bad_filter"] * 2
    assert by_name[0].json()["detail"].replace("ours", "none") == by_name[1].json()["detail"]
    assert await tenants.state() == before


async def test_other_tenants_receipt_is_not_canceled_or_restored(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    body = {"receipt_ids": [tenants.resource_ids["receipt"]]}
    for name in BY_RECEIPT_IDS:
        result = (await tenants.call(name, body, tenant=tenants.theirs)).json()
        assert (result["not_found"], result["deliveries"]) == (body["receipt_ids"], [])
        assert (await tenants.call(name, body, tenant=tenants.ours)).json()["count"] == 1


async def test_create_does_not_affect_other_tenant(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    before = await tenants.state()
    for name, body in CREATES.items():
        created = await tenants.call(name, body, tenant=tenants.theirs, type=tenants.resource_ids["type"], version="v1")
        assert created.status in ((200,) if name == "apply_config" else (201, 202)), (name, created)
    assert await tenants.state() == before


async def test_idempotency_keys_are_per_tenant(harness: Harness) -> None:
    """An idempotency key that another tenant used for a re-drive is still available."""
    tenants = await create_tenants(harness)
    named = ("Idempotency-Key", "K")
    for visible in (tenants.ours, tenants.theirs):
        path = "/v1/dead-letters/redrive"
        reply = await call(harness.app, "POST", path, headers=[*visible, named, JSON], body=b"{}")
        assert "relay-idempotent-replay" not in reply.headers
        assert reply.json()["count"] == (1 if visible is tenants.ours else 0)


@pytest.mark.parametrize("name", sorted(OPERATOR_ONLY))
async def test_tenant_management_requires_operator(harness: Harness, name: str) -> None:
    tenants = await create_tenants(harness)
    for tenant in (THEIRS, "acct_default", "acct_missing"):
        reply = await tenants.call(name, OPERATOR_ONLY[name], tenant=tenants.ours, id=tenant)
        assert (reply.status, reply.code) == (403, "scope_missing")


@pytest.mark.parametrize("tenant", ["acct_missing", "unknown", "acct_%00", "%00"])
async def test_unknown_tenant_returns_404(harness: Harness, tenant: str) -> None:
    harness.default_headers.append(bearer((await harness.credentials.key("operator")).secret))
    for method, body in (("DELETE", None), ("PATCH", {"strict_schemas": True})):
        assert (await harness.send(method, f"/v1/tenants/{unquote(tenant)}", body)).status == 404


async def test_tenant_list_shows_only_own_tenant(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    reply = await tenants.call("list_tenants", tenant=tenants.theirs)
    assert [each["id"] for each in reply.json()["data"]] == [THEIRS]


async def test_signals_cover_only_own_events(harness: Harness) -> None:
    """Commit latency is the exception, because all tenants share the journal."""
    tenants = await create_tenants(harness)
    signals = (await tenants.call("read_signals", tenant=tenants.theirs)).json()
    assert (await tenants.call("read_signals", tenant=tenants.ours)).json()["dead_letter_inflow"]["data"] != []
    assert signals["dead_letter_inflow"]["data"] == []
    assert signals["throughput"] == {"accepted_per_second": 0.0, "acked_per_second": 0.0}
    assert {signals["depth"][each] for each in ("pending", "in_flight", "dead")} == {0}


async def test_unknown_receipt_returns_404(harness: Harness) -> None:
    tenants = await create_tenants(harness)
    reply = await tenants.call("get_receipt", tenant=tenants.ours, id=ids.write(ids.RECEIPT, new_id()))
    assert reply.status == 404
