"""Tests for the audit log: each change gets one immutable entry that names its actor, and nothing else gets one."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote, urlsplit

import pytest
from fastapi.routing import APIRoute

from relay.domain.auth.audit import AuditActor
from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.endpoints.config import EndpointConfig
from relay.gateway.api.lazy_route import built_routes
from relay.store.db.errors import WriteRejected
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from tests.gateway.api.harness import ENDPOINTS, JSON, URL, Harness, new_id
from tests.services.sources.management import create_source
from tests.support.asgi import Reply, call
from tests.support.credentials import TENANT, bearer

AUDIT = "/v1/audit"
OTHER = "acct_other"
UNKNOWN_ID = "0" * 32


@dataclass(frozen=True, slots=True)
class Change:
    """A mutating request and its expected audit entry. A `subject` of None means the ID in the response."""

    path: str
    action: str
    subject: str | None
    body: object = None


Case = Callable[[Harness], Awaitable[Change]]
"""A function that sets up a change."""


async def create_endpoint(harness: Harness) -> str:
    created: str = (await harness.create())["id"]
    return created


async def create_dead_letter(harness: Harness) -> Any:
    await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=404,
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    return accepted


def endpoint_case(action: str, suffix: str = "", body: object = None) -> Case:
    async def prepare(harness: Harness) -> Change:
        endpoint = await create_endpoint(harness)
        return Change(f"{ENDPOINTS}/{endpoint}{suffix}", action, endpoint, body)

    return prepare


def plain_case(path: str, action: str, subject: str | None, body: object) -> Case:
    async def prepare(_: Harness) -> Change:
        return Change(path, action, subject, body)

    return prepare


def credential_case(kind: str, action: str, fields: object, suffix: str = "", body: object = None) -> Case:
    async def prepare(harness: Harness) -> Change:
        reply = await harness.send("POST", f"/v1/{kind}", fields)
        assert reply.status == 201, reply
        created = reply.json()["id"]
        return Change(f"/v1/{kind}/{created}{suffix}", action, created, body)

    return prepare


async def retry_case(harness: Harness) -> Change:
    """Keep a rejected request, because a retry of nothing is not audited."""
    source = await create_source(harness, "code", provider="github", secret="a long enough webhook secret")
    headers = [JSON, ("x-github-event", "push"), ("x-hub-signature-256", f"sha256={'0' * 64}")]
    reply = await call(harness.app, "POST", urlsplit(source["ingest_url"]).path, headers=headers, body=b"{}")
    assert reply.status == 401, reply
    return Change(f"/v1/sources/{source['id']}/rejections/retry", "source.retry_rejections", source["id"])


def dead_letters_case(action: str) -> Case:
    async def prepare(harness: Harness) -> Change:
        await create_dead_letter(harness)
        return Change(f"/v1/dead-letters/{action}", f"dead_letters.{action}", "", {"consumer": "ledger"})

    return prepare


async def receipt_case(harness: Harness) -> Change:
    receipt = (await create_dead_letter(harness))["receipt_id"]
    return Change(f"/v1/receipts/{receipt}/redrive", "receipt.redrive", receipt)


async def waiting_case(harness: Harness, verb: str) -> Change:
    await harness.create()
    delivery = (await harness.post_event())["deliveries"][0]["id"]
    return Change(f"/v1/deliveries/{delivery}/{verb}", f"delivery.{verb.replace('-', '_')}", delivery)


async def delivery_case(harness: Harness) -> Change:
    delivery = (await create_dead_letter(harness))["deliveries"][0]["id"]
    return Change(f"/v1/deliveries/{delivery}/redrive", "delivery.redrive", delivery)


async def withdrawal_case(harness):
    await harness.send("PUT", "/v1/schemas/a/v1", {})
    return await plain_case("/v1/schemas/a/v1", "schema.withdraw", "a/v1", None)(harness)


async def event_type_change_case(harness: Harness) -> Change:
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"description": "Paid"})
    return Change("/v1/event-types/invoice.paid", "event_type.put", "invoice.paid", {"archived": True})


async def event_type_removal_case(harness: Harness) -> Change:
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"description": "Paid"})
    return Change("/v1/event-types/invoice.paid", "event_type.remove", "invoice.paid")


async def payload_case(harness: Harness) -> Change:
    receipt = (await harness.post_event())["receipt_id"]
    return Change(f"/v1/receipts/{receipt}/payload", "payload.erase", receipt)


async def canceling_case(harness: Harness, verb: str) -> Change:
    receipt = (await harness.post_event())["receipt_id"]
    if verb == "uncancel":
        await harness.send("POST", "/v1/receipts/cancel", {"receipt_ids": [receipt]})
    return Change(f"/v1/receipts/{verb}", f"receipt.{verb}", receipt, {"receipt_ids": [receipt]})


async def closed_payload_case(harness: Harness) -> Change:
    await harness.send("PATCH", "/v1/tenants/acct_default", {"unrouted": "close"})
    receipt = (await harness.post_event())["receipt_id"]
    return Change(f"/v1/receipts/{receipt}/payload/if-closed", "payload.erase", receipt)


async def replay_case(harness: Harness) -> Change:
    return Change(f"{ENDPOINTS}/{await create_endpoint(harness)}/replays", "replay.create", None, REPLAY)


async def recovery_cancel_case(harness: Harness) -> Change:
    recovery = (await harness.send("POST", "/v1/recoveries", {"since": "2026-01-01"})).json()["id"]
    return Change(f"/v1/recoveries/{recovery}", "replay.cancel", recovery)


async def replay_cancel_case(harness: Harness) -> Change:
    replay = (await harness.send("POST", (await replay_case(harness)).path, REPLAY)).json()["id"]
    return Change(f"/v1/replays/{replay}", "replay.cancel", replay)


async def put_customer_case(harness: Harness) -> Change:
    await harness.send("PATCH", f"/v1/tenants/{TENANT}", {"kind": "organization"})
    return Change("/v1/tenants/ada", "tenant.create", None, {"name": "Ada"})


def portal_sessions_case(action: str) -> Case:
    async def prepare(harness: Harness) -> Change:
        await harness.send("PATCH", f"/v1/tenants/{TENANT}", {"kind": "organization"})
        customer = (await harness.send("POST", "/v1/tenants", {"name": "Ada", "uid": "ada"})).json()["id"]
        path = f"/v1/tenants/{customer}/portal-sessions"
        await harness.send("POST", path, {})
        return Change(path, action, customer)

    return prepare


async def recipient_removal_case(harness):
    await harness.send("POST", "/v1/notices/recipients", RECIPIENT)
    return Change("/v1/notices/recipients/remove", "tenant.change", TENANT, RECIPIENT)


RECIPIENT = {"target": "ops@example.com"}
REPLAY = {"since": "2026-01-01", "mode": "all"}
KEY = {"name": "spare", "scopes": ["read"]}
SOURCE = {"name": "billing", "auth": ["hmac"]}

CASES: dict[tuple[str, str], Case] = {
    ("POST", "/v1/endpoints"): plain_case(ENDPOINTS, "endpoint.create", None, {"url": URL}),
    ("PATCH", "/v1/endpoints/{id}"): endpoint_case("endpoint.change", body={"burst": 7}),
    ("DELETE", "/v1/endpoints/{id}"): endpoint_case("endpoint.remove"),
    ("POST", "/v1/endpoints/{id}/pause"): endpoint_case("endpoint.pause", "/pause"),
    ("POST", "/v1/endpoints/{id}/disable"): endpoint_case("endpoint.disable", "/disable"),
    ("POST", "/v1/endpoints/{id}/resume"): endpoint_case("endpoint.resume", "/resume"),
    ("POST", "/v1/endpoints/{id}/dismiss"): endpoint_case("endpoint.dismiss", "/dismiss"),
    ("POST", "/v1/endpoints/{id}/rotate-secret"): endpoint_case("endpoint.rotate_secret", "/rotate-secret"),
    ("POST", "/v1/endpoints/{id}/test"): endpoint_case("endpoint.test", "/test"),
    ("POST", "/v1/notices/recipients"): plain_case("/v1/notices/recipients", "tenant.change", TENANT, RECIPIENT),
    ("POST", "/v1/notices/recipients/remove"): recipient_removal_case,
    ("POST", "/v1/notices/test"): plain_case("/v1/notices/test", "notice.test", TENANT, None),
    ("POST", "/v1/keys"): plain_case("/v1/keys", "key.create", None, KEY),
    ("DELETE", "/v1/keys/{id}"): credential_case("keys", "key.revoke", KEY),
    ("POST", "/v1/sources"): plain_case("/v1/sources", "source.create", None, SOURCE),
    ("PATCH", "/v1/sources/{id}"): credential_case("sources", "source.change", SOURCE, body={"auth": ["bearer"]}),
    ("POST", "/v1/sources/{id}/rotate"): credential_case("sources", "source.rotate", SOURCE, "/rotate"),
    ("POST", "/v1/sources/{id}/rejections/retry"): retry_case,
    ("DELETE", "/v1/sources/{id}/rejections"): credential_case(
        "sources", "source.discard_rejections", SOURCE, "/rejections"
    ),
    ("POST", "/v1/sources/{id}/test"): credential_case(
        "sources", "source.test", {"name": "shop", "provider": "token"}, "/test"
    ),
    ("DELETE", "/v1/sources/{id}"): credential_case("sources", "source.remove", SOURCE),
    ("POST", "/v1/tenants"): plain_case("/v1/tenants", "tenant.create", OTHER, {"id": OTHER, "name": "Other"}),
    ("PUT", "/v1/tenants/{id}"): put_customer_case,
    ("PATCH", "/v1/tenants/{id}"): plain_case(
        f"/v1/tenants/{TENANT}", "tenant.change", TENANT, {"strict_schemas": True}
    ),
    ("DELETE", "/v1/tenants/{id}"): credential_case("tenants", "tenant.remove", {"id": OTHER, "name": "Other"}),
    ("PUT", "/v1/schemas/{type:path}/{version}"): plain_case(
        "/v1/schemas/invoice.paid/v1", "schema.put", "invoice.paid/v1", {"type": "object"}
    ),
    ("DELETE", "/v1/schemas/{type:path}/{version}"): withdrawal_case,
    ("POST", "/v1/config/apply"): plain_case(
        "/v1/config/apply", "event_type.put", "a", {"config": {"event_types": {"a": {}}}}
    ),
    ("POST", "/v1/receipts/{id}/redrive"): receipt_case,
    ("POST", "/v1/receipts/cancel"): lambda harness: canceling_case(harness, "cancel"),
    ("POST", "/v1/receipts/uncancel"): lambda harness: canceling_case(harness, "uncancel"),
    ("POST", "/v1/deliveries/{id}/redrive"): delivery_case,
    ("POST", "/v1/deliveries/{id}/cancel"): lambda harness: waiting_case(harness, "cancel"),
    ("POST", "/v1/deliveries/{id}/send-now"): lambda harness: waiting_case(harness, "send-now"),
    ("POST", "/v1/dead-letters/redrive"): dead_letters_case("redrive"),
    ("POST", "/v1/dead-letters/discard"): dead_letters_case("discard"),
    ("PUT", "/v1/event-types/{type:path}"): plain_case(
        "/v1/event-types/invoice.paid", "event_type.put", "invoice.paid", {"description": "Paid"}
    ),
    ("PATCH", "/v1/event-types/{type:path}"): event_type_change_case,
    ("DELETE", "/v1/event-types/{type:path}"): event_type_removal_case,
    ("DELETE", "/v1/receipts/{id}/payload"): payload_case,
    ("DELETE", "/v1/receipts/{id}/payload/if-closed"): closed_payload_case,
    ("POST", "/v1/erasures"): plain_case("/v1/erasures", "erasure.create", None, {"subject": "user-7"}),
    ("POST", "/v1/endpoints/{id}/replays"): replay_case,
    ("DELETE", "/v1/replays/{id}"): replay_cancel_case,
    ("POST", "/v1/recoveries"): plain_case("/v1/recoveries", "replay.create", None, {"since": "2026-01-01"}),
    ("DELETE", "/v1/recoveries/{id}"): recovery_cancel_case,
    ("POST", "/v1/tenants/{id}/portal-sessions"): portal_sessions_case("portal_session.create"),
    ("DELETE", "/v1/tenants/{id}/portal-sessions"): portal_sessions_case("portal_session.revoke"),
}

NOT_AUDITED = {
    **{
        ("POST", f"/v1/endpoints/{{id}}/{verb}"): "recorded as an attempt"
        for verb in ("receive", "ack", "nack", "extend")
    },
    ("POST", "/v1/endpoints/{id}/release"): "only undoes a lease",
    ("POST", "/v1/listen/sign"): "changes nothing; test_listen.py covers a revealed secret",
    ("POST", "/v1/listen"): "changes nothing",
    ("POST", "/v1/receipts/{id}/acks"): "recorded with the delivery; only a manual one is audited",
    ("POST", "/v1/endpoints/{id}/preview"): "changes nothing",
    ("POST", "/v1/stakes"): "changes nothing",
    ("POST", "/v1/schemas/preview"): "changes nothing",
    ("POST", "/v1/schemas/{type:path}/{version}/preview"): "changes nothing",
    ("POST", "/v1/endpoints/{id}/filter/test"): "changes nothing",
    ("POST", "/v1/endpoints/{id}/transformation/test"): "changes nothing",
}

each_change = pytest.mark.parametrize(("method", "route"), CASES)


async def as_operator(harness: Harness) -> None:
    """Authenticate all later requests with the operator key `ops`."""
    created = await harness.credentials.key("operator", name="ops")
    harness.default_headers[:] = [bearer(created.secret)]


async def entries(harness: Harness, query: str = "tenant=*") -> list[Any]:
    return await harness.pages(f"{AUDIT}?{query}")


async def send_with_key(harness: Harness, secret: str, method: str, path: str, *headers: tuple[str, str]) -> Reply:
    return await call(harness.app, method, path, headers=[bearer(secret), *headers])


async def test_every_mutating_route_has_a_case(harness: Harness) -> None:
    changing = {
        (method, route.path)
        for route in built_routes(harness.api.routes)
        if isinstance(route, APIRoute)
        for method in (route.methods or set()) - {"GET", "HEAD", "OPTIONS"}
    }
    assert changing == CASES.keys() | NOT_AUDITED.keys()


@each_change
async def test_change_is_audited_once_with_its_actor(harness: Harness, method: str, route: str) -> None:
    await as_operator(harness)
    change = await CASES[method, route](harness)
    before = await entries(harness)
    reply = await harness.send(method, change.path, change.body)
    assert reply.status < 300, reply
    entry, *others = await entries(harness)
    assert others == before
    subject = reply.json()["id"] if change.subject is None else change.subject or None
    expected = (change.action, subject, "key:ops", TENANT)
    assert (entry["action"], entry["subject"], entry["actor"], entry["actor_tenant"]) == expected


@each_change
async def test_forbidden_change_is_not_audited(harness: Harness, method: str, route: str) -> None:
    await as_operator(harness)
    change = await CASES[method, route](harness)
    before = await entries(harness)
    reader = await harness.credentials.key("read", "ingest")
    rejected = await send_with_key(harness, reader.secret, method, change.path)
    assert rejected.status == 403
    assert await entries(harness) == before


@pytest.mark.parametrize(("method", "route"), [each for each in CASES if "{id}" in each[1]])
async def test_change_to_unknown_resource_is_not_audited(harness: Harness, method: str, route: str) -> None:
    await as_operator(harness)
    prefixes = {
        "endpoints": "ep_",
        "keys": "key_",
        "sources": "src_",
        "tenants": "acct_",
        "receipts": "rcp_",
        "replays": "rpl_",
        "recoveries": "rcv_",
    }
    kind = route.split("/")[2]
    unknown_id = prefixes[kind] + UNKNOWN_ID if kind in prefixes else "00000000-0000-7000-8000-000000000000"
    bodies = {"endpoints": {"burst": 7}, "sources": {"auth": ["hmac"]}, "tenants": {"strict_schemas": True}}
    body = bodies[kind] if method in ("PATCH", "PUT") else REPLAY if route.endswith("/replays") else None
    assert (await harness.send(method, route.replace("{id}", unknown_id), body)).status == 404
    assert await entries(harness) == []


NO_OP_REQUESTS = {
    "duplicate endpoint name": ("POST", "/v1/endpoints", {"url": URL, "name": "ledger"}, 422),
    "rejected URL": ("POST", "/v1/endpoints", {"url": "ftp://example.com"}, 422),
    "duplicate key name": ("POST", "/v1/keys", {"name": "ops", "scopes": ["read"]}, 422),
    "duplicate tenant": ("POST", "/v1/tenants", {"id": TENANT, "name": "x"}, 422),
    "unchanged tenant": ("PATCH", f"/v1/tenants/{TENANT}", {"strict_schemas": False}, 200),
    "tenant in use": ("DELETE", f"/v1/tenants/{TENANT}", None, 409),
    "conflicting schema": ("PUT", "/v1/schemas/invoice.paid/v1", {"type": "array"}, 409),
    "identical schema": ("PUT", "/v1/schemas/invoice.paid/v1", {"type": "object"}, 200),
    "dry run": ("POST", "/v1/dead-letters/discard", {"dry_run": True}, 202),
    "nothing to re-drive": ("POST", "/v1/dead-letters/redrive", {"consumer": "ledger"}, 202),
}


@pytest.mark.parametrize("case", NO_OP_REQUESTS)
async def test_request_without_effect_is_not_audited(harness: Harness, case: str) -> None:
    await as_operator(harness)
    await harness.create(name="ledger")
    await harness.send("PUT", "/v1/schemas/invoice.paid/v1", {"type": "object"})
    before = await entries(harness)
    method, path, body, status = NO_OP_REQUESTS[case]
    assert (await harness.send(method, path, body)).status == status
    assert await entries(harness) == before


@pytest.mark.parametrize("change", [{}, {"burst": 20}])
async def test_no_op_patch_is_not_audited(harness: Harness, change: Any) -> None:
    endpoint = await harness.create(burst=20)
    before = await harness.count("audit")
    assert (await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", change)).status == 200
    assert await harness.count("audit") == before


@pytest.mark.parametrize(("state", "reason"), [("paused", None), ("disabled", "first")])
async def test_pausing_inactive_endpoint_is_unaudited_no_op(harness, state, reason):
    endpoint = await create_endpoint(harness)
    stop = "update endpoints set status = $1::text::endpoint_status, status_cause = $2, status_reason = $3"
    await harness.sql(stop, state, "manual" if state == "paused" else "gone", reason)
    before = [await harness.count("audit"), (await harness.get(f"{ENDPOINTS}/{endpoint}")).json()]
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint}/pause")).status == 200
    assert [await harness.count("audit"), (await harness.get(f"{ENDPOINTS}/{endpoint}")).json()] == before


async def test_source_removal_entry_lists_revoked_keys(harness: Harness) -> None:
    await as_operator(harness)
    source = (await harness.send("POST", "/v1/sources", {"name": "billing", "auth": ["bearer"]})).json()["id"]
    for name in ("b", "a", "ended"):
        await harness.send("POST", "/v1/keys", {"name": name, "scopes": ["ingest"], "source": "billing"})
    ended, *_ = [each["id"] for each in await harness.pages("/v1/keys") if each["name"] == "ended"]
    await harness.send("DELETE", f"/v1/keys/{ended}")
    await harness.send("DELETE", f"/v1/sources/{source}")
    (entry,) = await entries(harness, "action=source.remove")
    assert entry["details"] == {"keys": ["a", "b"]}


async def test_idempotent_redrive_is_audited_once(harness: Harness) -> None:
    accepted = await create_dead_letter(harness)
    before = await harness.count("audit")
    for _ in range(2):
        path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
        reply = await call(harness.app, "POST", path, headers=[("Idempotency-Key", "once")])
        assert reply.status == 202
    assert await harness.count("audit") == before + 1


async def test_change_rolls_back_if_audit_write_fails(harness: Harness) -> None:
    endpoints = EndpointStore(harness.database, Vault([new_key()])).with_author(AuditActor("key:ops", TENANT, new_id()))

    async def create(name: str) -> None:
        config = EndpointConfig(name=name, url=URL)
        await endpoints.create(TENANT, new_id(), config, secret_id=new_id(), secret=Secret("whsec_x"))

    await create("first")
    with pytest.raises(WriteRejected):
        await create("second")  # An `AuditActor` carries the ID of a single entry.
    assert [each["name"] for each in await harness.sql("select name from endpoints")] == ["first"]


@pytest.mark.parametrize("statement", ["update audit set actor = 'unknown'", "delete from audit", "truncate audit"])
async def test_audit_entries_are_immutable(harness: Harness, statement: str) -> None:
    await harness.create()
    before = await entries(harness)
    with pytest.raises(WriteRejected):
        await harness.sql(statement)
    assert await entries(harness) == before != []


async def test_audit_log_contains_no_secrets(harness: Harness) -> None:
    await as_operator(harness)
    given = {"url": "https://example.com/token-in-path?k=token-in-query", "headers": {"X-Api-Key": "token-in-header"}}
    endpoint = await harness.create(**given, secret="whsec_" + "QUJD" * 11)
    path = f"{ENDPOINTS}/{endpoint['id']}"
    changed = {"url": "https://example.com/token-in-new-path", "headers": {"X-Api-Key": "token-in-new-header"}}
    replies = [await harness.send("PATCH", path, changed), await harness.send("POST", f"{path}/rotate-secret")]
    replies += [await harness.send("POST", "/v1/keys", KEY), await harness.send("POST", "/v1/sources", SOURCE)]
    replies.append(await harness.send("POST", f"/v1/sources/{replies[-1].json()['id']}/rotate"))
    secrets = [endpoint["secret"], *(reply.json()["secret"] for reply in replies[1:])]
    text = " ".join(row[0] for row in await harness.sql("select a::text from audit a"))
    assert text.count("key:ops") == 6
    assert [each for each in ("token-in", *secrets) if each in text] == []


async def test_endpoint_change_lists_fields_and_hides_sensitive_values(harness: Harness) -> None:
    endpoint = await harness.create(burst=20)
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"url": f"{URL}/new", "burst": 30})
    (entry,) = await entries(harness, "action=endpoint.change")
    assert entry["changes"] == [
        {"field": "url", "hidden": True, "old": None, "new": None},
        {"field": "burst", "hidden": False, "old": 20, "new": 30},
    ]


async def test_cross_tenant_change_records_both_tenants(harness: Harness) -> None:
    await as_operator(harness)
    await harness.credentials.tenant(OTHER)
    theirs = await harness.credentials.key("admin", tenant=OTHER)
    harness.default_headers.append(("Relay-Tenant", OTHER))
    await harness.create()
    del harness.default_headers[1:]
    reply = await send_with_key(harness, theirs.secret, "GET", AUDIT)
    (entry,) = reply.json()["data"]
    assert (entry["tenant"], entry["actor"], entry["actor_tenant"]) == (OTHER, "key:ops", TENANT)


async def test_only_operator_reads_other_tenants_entries(harness: Harness) -> None:
    await as_operator(harness)
    await harness.send("POST", "/v1/tenants", {"id": OTHER, "name": "Other"})
    await harness.create()
    admin = await harness.credentials.key("admin")
    seen = (await send_with_key(harness, admin.secret, "GET", AUDIT)).json()["data"]
    assert [each["action"] for each in seen] == ["endpoint.create"]
    assert (await send_with_key(harness, admin.secret, "GET", f"{AUDIT}?tenant={OTHER}")).status == 403
    assert (await send_with_key(harness, admin.secret, "GET", f"{AUDIT}?tenant=*")).json()["data"] == seen
    assert [each["action"] for each in await entries(harness, f"tenant={OTHER}")] == ["tenant.create"]
    assert [each["action"] for each in await entries(harness)] == ["endpoint.create", "tenant.create"]


async def test_operator_can_read_removed_tenants_entries(harness: Harness) -> None:
    await as_operator(harness)
    await harness.send("POST", "/v1/tenants", {"id": OTHER, "name": "Other"})
    await harness.send("DELETE", f"/v1/tenants/{OTHER}")
    assert [each["action"] for each in await entries(harness, f"tenant={OTHER}")] == ["tenant.remove", "tenant.create"]


async def test_read_scope_cannot_read_audit_log(harness: Harness) -> None:
    await as_operator(harness)
    reader = await harness.credentials.key("read")
    assert (await send_with_key(harness, reader.secret, "GET", AUDIT)).status == 403


async def test_filters_select_matching_entries(harness: Harness) -> None:
    await as_operator(harness)
    endpoint = await create_endpoint(harness)
    await harness.send("POST", f"{ENDPOINTS}/{endpoint}/pause")
    other = await harness.credentials.key("admin", name="other")
    assert (await send_with_key(harness, other.secret, "POST", f"{ENDPOINTS}/{endpoint}/resume")).status == 200
    await create_endpoint(harness)

    async def actions(query: str) -> list[str]:
        return [each["action"].removeprefix("endpoint.") for each in await entries(harness, query)]

    assert await actions("actor=key:other") == await actions("actor=other") == ["resume"]
    assert await actions("action=endpoint.create") == ["create", "create"]
    assert await actions(f"subject={endpoint}") == ["resume", "pause", "create"]
    assert await actions(f"subject={endpoint}&actor=key:ops&action=endpoint.pause") == ["pause"]
    later = quote((datetime.now(UTC) + timedelta(minutes=5)).isoformat())
    assert await actions(f"since={later}") == []
    assert len(await actions(f"until={later}")) == 4
    (row,) = await harness.sql("select at from audit where action = 'endpoint.pause'")
    at = quote(row["at"].isoformat())
    assert await actions(f"since={at}") == ["create", "resume", "pause"]
    assert await actions(f"until={at}") == ["create"]


async def test_unknown_action_error_lists_valid_actions(harness: Harness) -> None:
    rejected = await harness.get(f"{AUDIT}?action=endpoint.destroy")
    assert (rejected.status, rejected.json()["code"]) == (400, "bad_filter")
    assert "endpoint.remove" in rejected.json()["detail"]


@pytest.mark.parametrize("query", ["tenant=*", "", "actor=anonymous", "action=endpoint.create"])
async def test_paging_lists_tied_entries_once_during_writes(harness: Harness, query: str) -> None:
    await harness.sql(
        "insert into audit (id, tenant, actor, actor_tenant, action)"
        " select gen_random_uuid(), $1, case when n % 100 = 0 then 'anonymous' else 'key:ops' end, $1,"
        " case when n % 100 = 0 then 'endpoint.create' else 'endpoint.pause' end from generate_series(1, 700) n",
        TENANT,
    )
    expected = {"tenant=*": 700, "": 700}.get(query, 7)
    existing = {row["id"].hex for row in await harness.sql("select id from audit")}
    listed = await harness.pages(f"{AUDIT}?{query}" if query else AUDIT, 90, between=lambda: create_endpoint(harness))
    names = [each["id"].removeprefix("aud_") for each in listed]
    assert len(names) == len(set(names))
    assert len(set(names) & existing) == expected


async def test_concurrent_changes_are_listed_in_commit_order(harness: Harness) -> None:
    endpoint = (await harness.create(rate_per_second=100))["id"]
    for start in (101, 201):
        patches = [harness.send("PATCH", f"{ENDPOINTS}/{endpoint}", {"rate_per_second": start + n}) for n in range(16)]
        assert {reply.status for reply in await asyncio.gather(*patches)} == {200}
    entries = (await harness.get(f"{AUDIT}?action=endpoint.change&limit=100")).json()["data"]
    changes = [change for entry in reversed(entries) for change in entry["changes"]]
    assert len(changes) == 32
    assert [change["old"] for change in changes[1:]] == [change["new"] for change in changes[:-1]]
