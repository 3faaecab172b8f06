"""Tests for the key, source and tenant routes, and for the permissions of each scope."""

import asyncio
import json
from dataclasses import replace
from typing import Any

import asyncpg
import pytest

from relay.app.wiring.routers import ROUTERS
from relay.domain import ids
from relay.domain.auth.credentials import Scope, effective_scopes
from relay.domain.telemetry.events import RejectReason, RequestRefused
from relay.gateway.api.authorization import RoutePermissions
from tests.gateway.api.harness import DEADLINE, JSON, Harness
from tests.gateway.api.openapi_document import operations
from tests.services.scheduling.waiting import in_minutes
from tests.support.asgi import Reply, call
from tests.support.credentials import bearer, signature_headers
from tests.support.installation import eventually

KEYS, SOURCES, TENANTS = "/v1/keys", "/v1/sources", "/v1/tenants"
OTHER = "acct_other"


async def authenticate(harness: Harness, *scopes: str) -> None:
    """Authenticate all later requests with a new key that has these scopes."""
    harness.default_headers[:] = [bearer((await harness.credentials.key(*scopes)).secret)]


async def create(harness: Harness, path: str, **fields: object) -> Any:
    reply = await harness.send("POST", path, fields)
    assert reply.status == 201, reply
    return reply.json()


def status_and_code(reply: Reply) -> tuple[int, str]:
    return reply.status, reply.code


async def test_first_credential_must_be_able_to_create_keys(harness: Harness) -> None:
    for path, body in (
        (KEYS, {"name": "a", "scopes": ["ingest", "read"]}),
        (SOURCES, {"name": "a", "auth": ["hmac"]}),
    ):
        assert status_and_code(await harness.send("POST", path, body)) == (409, "first_key")
    assert (await harness.get(KEYS)).status == 200
    key = await create(harness, KEYS, name="ops", scopes=["operator"])
    assert status_and_code(await harness.get(KEYS)) == (401, "credential_missing")
    harness.default_headers.append(bearer(key["secret"]))
    view = (await harness.get(KEYS)).json()["data"]
    assert view == [{name: value for name, value in key.items() if name != "secret"}]


async def test_last_admin_key_cannot_be_revoked(harness: Harness) -> None:
    await authenticate(harness, "read", "admin")
    (only,) = (await harness.get(KEYS)).json()["data"]
    assert status_and_code(await harness.send("DELETE", f"{KEYS}/{only['id']}")) == (409, "last_key")
    other = await create(harness, KEYS, name="other", scopes=["admin"])
    assert (await harness.send("DELETE", f"{KEYS}/{only['id']}")).status == 204
    assert status_and_code(await harness.get(KEYS)) == (401, "credential_invalid")
    harness.default_headers[:] = [bearer(other["secret"])]
    assert status_and_code(await harness.send("DELETE", f"{KEYS}/{other['id']}")) == (409, "last_key")


async def test_revoked_key_is_rejected_immediately_in_every_process(harness: Harness) -> None:
    await authenticate(harness, "admin")
    async with Harness.start(harness.dsn) as other:
        key = await create(harness, KEYS, name="k", scopes=["read"])
        auth_header = bearer(key["secret"])
        assert (await other.get(KEYS, auth_header)).status == 200
        assert (await harness.send("DELETE", f"{KEYS}/{key['id']}")).status == 204
        reply = await other.get(KEYS, auth_header)
    assert status_and_code(reply) == (401, "credential_invalid")
    assert reply.headers["www-authenticate"] == 'Bearer realm="relay", error="invalid_token"'


@pytest.mark.parametrize("scope", [scope.value for scope in Scope])
async def test_scope_grants_exactly_its_operations(harness: Harness, scope: str) -> None:
    await authenticate(harness, "operator")
    bound = {"endpoint": (await harness.create(transport="pull", url=None))["id"]} if scope == "consume" else {}
    key = await create(harness, KEYS, name="tried", scopes=[scope], **bound)
    unknown_id = "0" * 32
    for name, operation in operations().items():
        permission = RoutePermissions(ROUTERS).required(operation["method"], operation["path"])
        if permission is None or name in ("post_event", "post_batch"):
            continue
        path = operation["path"].replace("{id}", f"rcp_{unknown_id}").replace("{type}", "a").replace("{version}", "v1")
        reply = await call(harness.app, operation["method"], path, headers=[bearer(key["secret"])])
        is_missing = reply.status == 403 and reply.code == "scope_missing"
        accepted = {permission.scope, *permission.alternatives}
        # Outside an organization, managing tenants takes an operator. The other routes reject the empty body first.
        if name in ("remove_tenant", "create_portal_session", "revoke_portal_sessions"):
            accepted = {Scope.OPERATOR}
        assert is_missing == accepted.isdisjoint(effective_scopes([Scope(scope)])), name
        assert reply.status != 401, name
    assert await harness.count("endpoints") == len(bound)


def test_openapi_documents_required_scopes() -> None:
    for name, operation in operations().items():
        is_public = not operation["path"].startswith("/v1/")
        assert (operation["security"] == []) == is_public, name
        scope_needed = RoutePermissions(ROUTERS).required_scope(operation["method"], operation["path"])
        assert is_public or f"`{scope_needed}`" in operation["description"], name
        assert ("401" in operation["responses"]) == (not is_public or name == "receive_webhook"), name


@pytest.mark.parametrize("path", ["/healthz", "/readyz", "/metrics", "/openapi.json", "/docs"])
async def test_root_paths_need_no_credential(harness: Harness, path: str) -> None:
    await authenticate(harness, "admin")
    harness.default_headers.clear()
    assert (await harness.get(path)).status in (200, 503)


@pytest.mark.parametrize("path", ["/v1", "/v1/", "/v1/nothing", "/v1/keys/", "/v1//keys"])
async def test_unknown_path_requires_authentication(harness: Harness, path: str) -> None:
    await authenticate(harness, "admin")
    assert (await harness.get(path)).status == 404
    harness.default_headers.clear()
    assert status_and_code(await harness.get(path)) == (401, "credential_missing")


async def test_key_cannot_have_more_permissions_than_its_creator(harness: Harness) -> None:
    await authenticate(harness, "admin")
    for fields in ({"scopes": ["operator"]}, {"scopes": ["read"], "tenant": OTHER}):
        assert status_and_code(await harness.send("POST", KEYS, {"name": "k", **fields})) == (403, "scope_missing")
    assert status_and_code(await harness.send("POST", SOURCES, {"name": "s", "auth": ["hmac"], "tenant": OTHER})) == (
        403,
        "scope_missing",
    )
    assert status_and_code(await harness.send("POST", TENANTS, {"name": "t"})) == (403, "scope_missing")
    assert await harness.count("keys") == 1


async def send_after_concurrent_change(harness: Harness, statement: str, *call: Any) -> Reply:
    """Send a request that blocks behind a concurrent credential change, and return its response."""

    async def is_blocked() -> bool:
        waiting = "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        return bool(await holder.fetch(waiting))

    holder = await asyncpg.connect(harness.dsn)
    try:
        async with holder.transaction():
            await holder.execute("update versions set credentials = credentials + 1")
            await holder.execute(statement)
            request = asyncio.create_task(harness.send(*call))
            await eventually(is_blocked, DEADLINE, "the request is blocked by the concurrent change")
    finally:
        await holder.close()
    return await request


@pytest.mark.parametrize(("revoked", "status"), [("other", 201), ("caller", 401)])
async def test_blocked_change_rechecks_its_caller(harness: Harness, revoked: str, status: int) -> None:
    """A key that is being revoked cannot create a successor. Any other key waits and then succeeds."""
    await authenticate(harness, "admin")
    caller = await create(harness, KEYS, name="caller", scopes=["admin"])
    await create(harness, KEYS, name="other", scopes=["admin"])
    harness.default_headers[:] = [bearer(caller["secret"])]
    statement = f"update keys set revoked_at = now() where name = '{revoked}'"  # noqa: S608 - the name is a test parameter
    reply = await send_after_concurrent_change(
        harness, statement, "POST", KEYS, {"name": "successor", "scopes": ["admin"]}
    )
    assert reply.status == status
    results = await harness.sql("select actor from audit where name = 'successor'")
    assert [row["actor"] for row in results] == ["key:caller"] * (status == 201)


async def test_rotation_uses_auth_methods_after_concurrent_change(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="billing", auth=["bearer"])
    statement = "update sources set auth = '{hmac}', secret_sha256 = null where name = 'billing'"
    rotated = await send_after_concurrent_change(harness, statement, "POST", f"{SOURCES}/{source['id']}/rotate")
    body = b'{"type":"invoice.paid"}'
    headers = [("Content-Type", "application/json"), *signature_headers("billing", rotated.json()["secret"], body)]
    assert (await call(harness.app, "POST", "/v1/events", headers=headers, body=body)).status == 202


async def test_rotation_fails_if_source_became_mtls_only(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="billing", auth=["bearer"])
    statement = "update sources set auth = '{mtls}', certificate_subject = 'b', secret_sha256 = null"
    rotated = await send_after_concurrent_change(
        harness, f"{statement} where name = 'billing'", "POST", f"{SOURCES}/{source['id']}/rotate"
    )
    assert status_and_code(rotated) == (422, "invalid")


async def test_operator_acts_in_selected_tenant(harness: Harness) -> None:
    await authenticate(harness, "operator")
    tenant = await create(harness, TENANTS, name="Acme")
    assert tenant["id"].startswith("acct_")
    tenant_headers = ("Relay-Tenant", tenant["id"])
    key = await create(harness, KEYS, name="theirs", scopes=["admin"], tenant=tenant["id"])
    source = await create(harness, SOURCES, name="their-source", auth=["bearer"], tenant=tenant["id"])
    assert [each["id"] for each in (await harness.get(KEYS, tenant_headers)).json()["data"]] == [key["id"]]
    assert [each["id"] for each in (await harness.get(SOURCES, tenant_headers)).json()["data"]] == [source["id"]]
    assert (await harness.get(SOURCES)).json()["data"] == []
    unknown_tenant = await harness.send("POST", KEYS, {"name": "x", "scopes": ["read"], "tenant": OTHER})
    assert [error["pointer"] for error in unknown_tenant.json()["errors"]] == ["/tenant"]
    assert status_and_code(await harness.get(KEYS, ("Relay-Tenant", OTHER))) == (403, "scope_missing")
    harness.default_headers[:] = [bearer(key["secret"])]
    assert [each["id"] for each in (await harness.get(TENANTS)).json()["data"]] == [tenant["id"]]
    assert status_and_code(await harness.get(KEYS, ("Relay-Tenant", "acct_default"))) == (403, "scope_missing")


async def test_only_operator_can_revoke_operator_key(harness: Harness) -> None:
    """This holds even if the key belongs to a tenant that has its own admin."""
    await authenticate(harness, "operator")
    operators = list(harness.default_headers)
    key = await create(harness, KEYS, name="ops", scopes=["operator"])
    admin = await create(harness, KEYS, name="admin", scopes=["admin"])
    harness.default_headers[:] = [bearer(admin["secret"])]
    assert status_and_code(await harness.send("DELETE", f"{KEYS}/{key['id']}")) == (403, "scope_missing")
    assert key["id"] in {each["id"] for each in (await harness.get(KEYS)).json()["data"]}
    harness.default_headers[:] = operators
    assert (await harness.send("DELETE", f"{KEYS}/{key['id']}")).status == 204


async def test_conflicting_tenant_selectors_are_rejected(harness: Harness) -> None:
    """The header and the body or query may both name the tenant, but they must agree."""
    await authenticate(harness, "operator")
    await create(harness, TENANTS, id=OTHER, name="Other")
    for named, given in ((OTHER, "acct_default"), ("acct_default", OTHER)):
        tenant_headers = [*harness.default_headers, ("Relay-Tenant", named), JSON]
        for path, fields in ((KEYS, {"scopes": ["read"]}), (SOURCES, {"auth": ["hmac"]})):
            body = json.dumps({"name": f"{named}-x", "tenant": given, **fields}).encode()
            reply = await call(harness.app, "POST", path, headers=tenant_headers, body=body)
            assert [each["pointer"] for each in reply.json()["errors"]] == ["/tenant"]
            body = json.dumps({"name": f"{named}-x", "tenant": named, **fields}).encode()
            assert (await call(harness.app, "POST", path, headers=tenant_headers, body=body)).json()["tenant"] == named
        assert status_and_code(await harness.get(f"/v1/audit?tenant={given}", ("Relay-Tenant", named))) == (
            400,
            "bad_filter",
        )
        assert (await harness.get(f"/v1/audit?tenant={named}", ("Relay-Tenant", named))).status == 200


async def test_duplicate_scopes_and_auth_methods_are_merged(harness: Harness) -> None:
    await authenticate(harness, "admin")
    assert (await create(harness, KEYS, name="k", scopes=["read", "ingest", "read"]))["scopes"] == ["ingest", "read"]
    assert (await create(harness, SOURCES, name="s", auth=["bearer", "bearer"]))["auth"] == ["bearer"]


async def test_only_empty_tenant_can_be_removed(harness: Harness) -> None:
    await authenticate(harness, "operator")
    path = f"{TENANTS}/{(await create(harness, TENANTS, id=OTHER, name='Other'))['id']}"
    source = await create(harness, SOURCES, name="s", auth=["hmac"], tenant=OTHER)
    assert status_and_code(await harness.send("DELETE", path)) == (409, "tenant_in_use")
    assert status_and_code(await harness.send("DELETE", f"{TENANTS}/acct_default")) == (409, "tenant_in_use")
    tenant_headers = [*harness.default_headers, ("Relay-Tenant", OTHER)]
    assert (await call(harness.app, "DELETE", f"{SOURCES}/{source['id']}", headers=tenant_headers)).status == 204
    assert (await harness.send("DELETE", path)).status == 204
    for gone in (path, f"{TENANTS}/unknown", f"{TENANTS}/acct_missing"):
        assert status_and_code(await harness.send("DELETE", gone)) == (404, "not_found")
    again = await harness.send("POST", TENANTS, {"id": OTHER, "name": "Other"})
    assert again.json()["errors"][0]["pointer"] == "/id"


async def test_tenants_are_paged_in_id_order(harness: Harness) -> None:
    await authenticate(harness, "operator")
    names = ["acct_default", *(f"acct_{n:02}" for n in range(7))]
    for tenant in names[1:]:
        await create(harness, TENANTS, id=tenant, name=tenant)
    assert [each["id"] for each in await harness.pages(TENANTS, limit=3)] == sorted(names)


async def test_source_rotates_and_hides_its_secret(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="billing", auth=["bearer", "hmac", "bearer"])
    assert source["secret"].startswith("whsec_")
    assert source["auth"] == ["bearer", "hmac"]
    rotated = await harness.send("POST", f"{SOURCES}/{source['id']}/rotate")
    assert rotated.status == 200
    assert rotated.json()["secret"] != source["secret"]
    (view,) = (await harness.get(SOURCES)).json()["data"]
    assert view["previous_secret_expires_at"] == rotated.json()["previous_secret_expires_at"] is not None
    assert "secret" not in view


async def test_mtls_only_source_has_no_secret(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="m", auth=["mtls"], certificate_subject="CN=m")
    assert source["secret"] is None
    assert status_and_code(await harness.send("POST", f"{SOURCES}/{source['id']}/rotate")) == (422, "invalid")


INVALID: list[tuple[str, str, dict[str, object]]] = [
    (KEYS, "/name", {"scopes": ["read"]}),
    (KEYS, "/name", {"name": " a", "scopes": ["read"]}),
    (KEYS, "/name", {"name": "a\0", "scopes": ["read"]}),
    (KEYS, "/scopes", {"name": "a"}),
    (KEYS, "/scopes", {"name": "a", "scopes": []}),
    (KEYS, "/scopes/0", {"name": "a", "scopes": ["root"]}),
    (KEYS, "/source", {"name": "a", "scopes": ["read"], "source": None}),
    (KEYS, "/source", {"name": "a", "scopes": ["read"], "source": "unknown"}),
    (KEYS, "", {"name": "a", "scopes": ["admin"], "source": "billing"}),
    (KEYS, "/tenant", {"name": "a", "scopes": ["read"], "tenant": "acme"}),
    (KEYS, "/secret", {"name": "a", "scopes": ["read"], "secret": "mine"}),
    (SOURCES, "/name", {"auth": ["hmac"]}),
    (SOURCES, "/name", {"name": "key:a", "auth": ["hmac"]}),
    (SOURCES, "/name", {"name": "anonymous", "auth": ["hmac"]}),
    (SOURCES, "/auth", {"name": "a", "auth": []}),
    (SOURCES, "/auth/0", {"name": "a", "auth": ["password"]}),
    (SOURCES, "", {"name": "a", "auth": ["mtls"]}),
    (SOURCES, "", {"name": "a", "auth": ["hmac"], "certificate_subject": "CN=a"}),
    (TENANTS, "/id", {"name": "a", "id": "acme"}),
    (TENANTS, "/id", {"name": "a", "id": "acct_default"}),
    (TENANTS, "/name", {"name": ""}),
]


@pytest.mark.parametrize(("path", "pointer", "body"), INVALID)
async def test_invalid_field_is_reported_by_pointer(
    harness: Harness, path: str, pointer: str, body: dict[str, object]
) -> None:
    await authenticate(harness, "operator")
    reply = await harness.send("POST", path, body)
    assert status_and_code(reply) == (422, "invalid")
    assert pointer in [error["pointer"] for error in reply.json()["errors"]]


async def test_duplicate_name_is_reported_by_pointer(harness: Harness) -> None:
    await authenticate(harness, "admin")
    for path, fields in (
        (KEYS, {"name": "a", "scopes": ["read"]}),
        (SOURCES, {"name": "a", "auth": ["hmac"]}),
    ):
        await create(harness, path, **fields)
        assert (await harness.send("POST", path, fields)).json()["errors"][0]["pointer"] == "/name"


async def test_source_key_requires_bearer_auth(harness: Harness) -> None:
    await authenticate(harness, "admin")
    await create(harness, SOURCES, name="signer", auth=["hmac"])
    reply = await harness.send("POST", KEYS, {"name": "k", "scopes": ["ingest"], "source": "signer"})
    assert reply.json()["errors"][0]["pointer"] == "/source"


async def test_source_with_two_methods_requires_key_and_signature(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="both", auth=["bearer", "hmac"])
    key = await create(harness, KEYS, name="reader", scopes=["read"], source="both")
    harness.default_headers.clear()
    signature = signature_headers("both", source["secret"], b"")
    assert status_and_code(await harness.get(KEYS, *signature)) == (401, "credential_missing")
    assert status_and_code(await harness.get(KEYS, bearer(key["secret"]))) == (401, "credential_missing")
    assert (await harness.get(KEYS, bearer(key["secret"]), *signature)).status == 200
    wrong = signature_headers("both", "x" * 40, b"")
    assert status_and_code(await harness.get(KEYS, bearer(key["secret"]), *wrong)) == (401, "signature_invalid")


@pytest.mark.parametrize("paths", [("/v1/listen", "/v1/events"), ("/v1/events", "/v1/listen")])
async def test_signed_request_cannot_be_replayed_on_another_path(harness: Harness, paths: tuple[str, str]) -> None:
    """The path is not signed, so an eavesdropper could otherwise post the body as an event, or read events with it."""
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="signer", auth=["bearer", "hmac"])
    key = await create(harness, KEYS, name="reader", scopes=["ingest", "read"], source="signer")
    body = b'{"wait_seconds":0}'
    headers = [("Content-Type", "application/json"), ("Relay-Event-Type", "form.sent"), bearer(key["secret"])]
    headers += signature_headers("signer", source["secret"], body)

    first, replayed = [await call(harness.app, "POST", path, headers=headers, body=body) for path in paths]

    assert first.status in (200, 202)
    assert status_and_code(replayed) == (401, "signature_invalid")


@pytest.mark.parametrize("header", ["Relay-Deliver-At", "Relay-Ordering-Key"])
async def test_repeat_of_a_signed_event_cannot_change_an_unsigned_header(harness: Harness, header: str) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="signer", auth=["hmac"])
    await harness.create(name="ledger", ordering="key")
    body = b'{"type":"invoice.paid"}'
    signed = [("Content-Type", "application/json"), *signature_headers("signer", source["secret"], body)]

    async def send(*more: tuple[str, str]) -> tuple[object, ...]:
        reply = await call(harness.app, "POST", "/v1/events", headers=[*signed, *more], body=body)
        (delivery,) = await harness.sql("select coalesce(scheduled_for::text, order_key::text) from deliveries")
        return reply.status, reply.body, delivery[0]

    first = status, _, effect = await send((header, in_minutes(10)))
    assert status == 202
    assert effect is not None
    assert await send((header, in_minutes(20))) == await send() == first


async def test_repeat_of_a_signed_event_cannot_change_its_channels(harness: Harness) -> None:
    await authenticate(harness, "admin")
    source = await create(harness, SOURCES, name="signer", auth=["hmac"])
    body = b'{"type":"invoice.paid"}'
    signed = [("Content-Type", "application/json"), *signature_headers("signer", source["secret"], body)]
    for channel, status in (("v1", 202), ("v1", 202), ("v2", 409)):
        reply = await call(harness.app, "POST", "/v1/events", headers=[*signed, ("Relay-Channels", channel)], body=body)
        assert reply.status == status
    assert [row[0] for row in await harness.sql("select channels from journal")] == [["v1"]]


async def test_rejections_are_counted_by_reason(harness: Harness) -> None:
    await authenticate(harness, "admin")
    reader = await create(harness, KEYS, name="r", scopes=["read"])
    harness.default_headers.clear()
    await harness.get(KEYS)
    await harness.get(KEYS, bearer("unknown"))
    await harness.get(KEYS, *signature_headers("unknown", "x" * 40, b""))
    await call(harness.app, "DELETE", f"{KEYS}/{reader['id']}", headers=[bearer(reader["secret"])])
    assert [each.reason for each in harness.recorder.events if isinstance(each, RequestRefused)] == [
        *(RejectReason.CREDENTIAL, RejectReason.CREDENTIAL),
        *(RejectReason.SIGNATURE, RejectReason.SCOPE),
    ]


async def test_database_outage_returns_503(harness: Harness) -> None:
    await authenticate(harness, "admin")
    await harness.database.close()
    assert status_and_code(await harness.get(KEYS)) == (503, "database_unavailable")


@pytest.mark.parametrize("kind", [ids.KEY, ids.SOURCE])
@pytest.mark.parametrize("tail", ["0" * 32, "x", "", "0" * 31 + "G"])
async def test_unknown_id_returns_404(harness: Harness, kind: str, tail: str) -> None:
    await authenticate(harness, "admin")
    path = KEYS if kind == ids.KEY else SOURCES
    assert (await harness.send("DELETE", f"{path}/{kind}{tail}")).status == 404


async def test_concurrent_credential_changes_all_succeed(harness: Harness) -> None:
    await authenticate(harness, "admin")
    results = await asyncio.gather(
        *(harness.send("POST", SOURCES, {"name": f"s{each}", "auth": ["hmac"]}) for each in range(40))
    )
    assert [reply.status for reply in results] == [201] * 40


async def test_credential_lock_timeout_returns_503(harness: Harness) -> None:
    await authenticate(harness, "admin")
    harness.api.state.deps = replace(harness.api.state.deps, credential_turn_seconds=0.0)
    async with (
        harness.api.state.deps.authenticator.credential_cache.change_lock
    ):  # Simulate an earlier change that holds the lock.
        second = await harness.send("POST", SOURCES, {"name": "second", "auth": ["hmac"]})
    assert status_and_code(second) == (503, "overloaded")
    assert (await harness.send("POST", SOURCES, {"name": "second", "auth": ["hmac"]})).status == 201
