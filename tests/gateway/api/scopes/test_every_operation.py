"""Walk the OpenAPI document with an organization's key, so that no `/v1` operation escapes the router's rules."""

import json

from relay.domain.auth.credentials import SOURCE_SCOPES
from tests.gateway.api.harness import JSON
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import call

V1 = {name: operation for name, operation in operations().items() if operation["path"].startswith("/v1/")}
POSTS = {name: operation for name, operation in V1.items() if operation["method"] == "POST"}

NEED_NO_STORED_RESPONSE = {
    "They store the key with their change": """
        post_event post_batch redrive_receipt redrive_delivery cancel_delivery send_delivery_now redrive_dead_letters
        discard_dead_letters""",
    "They change nothing": """
        preview_endpoint test_filter test_transformation preview_schema preview_schema_changes listen
        sign_listened_event preview_stakes""",
    "They set a state, so a repeat does no more": """
        apply_config pause_endpoint disable_endpoint resume_endpoint dismiss_skipped_events acknowledge cancel_receipts
        uncancel_receipts remove_notice_recipient retry_rejections""",
    "Leases protect them": "receive_deliveries ack_leases nack_leases extend_leases release_leases",
}
EXEMPT = {name for names in NEED_NO_STORED_RESPONSE.values() for name in names.split()}
CREATING = {name: operation for name, operation in POSTS.items() if name not in EXEMPT}
"""A new POST counts as creating until it is listed above."""


def valid_body(site, name):
    """Return a body with which a creating operation succeeds. A new operation gets its documented example."""
    bodies = {
        "create_endpoint": {"url": "https://example.com/new"},
        "rotate_secret": {},
        "send_test_event": {},
        "create_replay": {"since": site.since, "mode": "all"},
        "create_recovery": {"since": site.since},
        "create_erasure": {"subject": "somebody"},
        "add_notice_recipient": {"target": "https://example.com/notices"},
        "send_test_notice": {},
        "create_source": {"name": "new", "provider": "token"},
        "rotate_source": {},
        "send_source_test": {},
        "create_key": {"name": "new", "scopes": ["read"]},
        "create_tenant": {"name": "New"},
        "create_portal_session": {},
    }
    return bodies.get(name, example_body(V1[name]))


async def stored_rows(harness):
    """Return every row of every table."""
    tables = await harness.sql("select tablename from pg_tables where schemaname = current_schema()")
    return {name: sorted(map(str, await harness.sql(f"table {name}"))) for (name,) in tables}


def example_body(operation):
    content = operation.get("requestBody", {}).get("content", {}).get("application/json")
    if content is None:
        return None
    if "example" in content:
        return content["example"]
    return next(iter(content["examples"].values()))["value"]


async def send(site, operation, body, query="", headers=()):
    """Call an operation on the customer's resources. The organization finds them by their IDs."""
    path = site.fill(operation["path"]) + query
    all_headers = [*site.organization.headers(), *headers]
    if body is None:
        return await call(site.app, operation["method"], path, headers=all_headers)
    return await call(site.app, operation["method"], path, headers=[*all_headers, JSON], body=json.dumps(body).encode())


async def test_every_operation_rejects_an_unknown_parameter_and_changes_nothing(site):
    before = await stored_rows(site.harness)

    for name, operation in V1.items():
        reply = await send(site, operation, example_body(operation), "?dry_run=true")
        assert reply.status == 400, name
        assert reply.json()["code"] == "bad_filter", name
        assert "'dry_run'" in reply.json()["detail"], name
        assert "bad_filter" in operation["responses"]["400"]["description"], name

    assert await stored_rows(site.harness) == before


async def test_every_creating_post_runs_once_for_a_key(site):
    key = [("Idempotency-Key", "once")]

    for name, operation in CREATING.items():
        body = valid_body(site, name)
        first = await send(site, operation, body, headers=key)
        assert first.status in (200, 201, 202), (name, first)
        before = await stored_rows(site.harness)

        repeat = await send(site, operation, body, headers=key)
        assert (repeat.status, repeat.body) == (first.status, first.body), name
        assert repeat.headers == {**first.headers, "relay-idempotent-replay": "true"}, name
        other = await send(site, operation, {**body, "description": "another"}, headers=key)
        assert (other.status, other.json()["code"]) == (409, "idempotency_key_reused"), name
        assert await stored_rows(site.harness) == before, name

        assert "Idempotency-Key" in [parameter["name"] for parameter in operation["parameters"]], name
        assert "Relay-Idempotent-Replay" in operation["responses"][str(first.status)]["headers"], name


def test_every_exempt_operation_exists():
    assert POSTS.keys() >= EXEMPT


def test_creating_posts_need_a_bearer_token():
    """The stored response's key derives from that token. A source can also use a signature or a certificate."""
    for name, operation in CREATING.items():
        scopes = {scope for alternative in operation["security"] for scope in alternative["bearer"]}
        assert scopes.isdisjoint(SOURCE_SCOPES), name


async def test_no_operation_rejects_a_parameter_that_it_lists(site):
    for name, operation in V1.items():
        listed = [parameter["name"] for parameter in operation["parameters"] if parameter["in"] == "query"]
        query = "".join(f"&{parameter}=true" for parameter in listed)
        reply = await send(site, operation, example_body(operation), f"?unlisted=1{query}")
        rejected = reply.json()["detail"].partition(". ")[0]
        assert [each for each in (*listed, "unlisted") if f"'{each}'" in rejected] == ["unlisted"], name


async def test_document_has_every_v1_route(site):
    served = {route for route in site.routes() if " /v1/" in route}
    assert served == {f"{operation['method']} {operation['path']}" for operation in V1.values()}
