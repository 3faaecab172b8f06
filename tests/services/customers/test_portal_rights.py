"""Try every route in the OpenAPI document with a portal token. A route that is not listed here must refuse it."""

import pytest

from tests.services.customers.access import portal_headers
from tests.services.customers.operations import OPERATIONS, Victim, attempts, path_of, send
from tests.support.credentials import bearer

READS = {
    "list_endpoints", "get_endpoint", "list_deliveries", "list_endpoint_health", "get_endpoint_health",
    "list_receipts", "get_receipt", "wait_for_receipt", "get_payload", "get_delivery", "get_recovery",
    "list_excluded_endpoints",
    "export_attempts", "export_catalog", "get_aws_identity", "get_version",
    "list_dead_letters", "group_dead_letters", "list_replays", "get_replay", "list_event_types", "get_event_type",
}  # fmt: skip
WRITES = {
    "create_endpoint", "change_endpoint", "remove_endpoint", "pause_endpoint", "disable_endpoint", "resume_endpoint",
    "get_secret", "rotate_secret", "send_test_event", "test_filter", "create_recovery", "cancel_recovery",
    "test_transformation", "preview_endpoint", "dismiss_skipped_events",
    "redrive_receipt", "redrive_delivery", "redrive_dead_letters", "create_replay", "cancel_replay",
}  # fmt: skip


async def customer(harness, organization, uid):
    filled = Victim(harness, organization.customers[uid], organization.headers(uid))
    organization.act_in(uid)
    # The test client disconnects at once, so it can wait only for a closed receipt.
    filled.closed_receipt = (await harness.post_event())["receipt_id"]
    await filled.fill()
    return filled


async def statuses(harness, owner, headers):
    found = {}
    # Removals go last, so that the other operations find their resources.
    for name, operation in sorted(OPERATIONS.items(), key=lambda each: each[1]["method"] == "DELETE"):
        path = path_of(operation, owner.closed_receipt if name == "wait_for_receipt" else owner.resource_for(operation))
        found[name] = (await send(harness, operation, path, headers, owner.body_for(operation))).status
    return found


@pytest.mark.parametrize("read_only", [False, pytest.param(True, marks=pytest.mark.slow)])
async def test_token_reaches_only_the_listed_routes(harness, organization, read_only):
    await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"portal": {"transformations": True}})
    ada = await customer(harness, organization, "ada")
    headers = await portal_headers(harness, organization, "ada", read_only=read_only)
    before = await ada.rows()
    found = await statuses(harness, ada, headers)
    assert {name for name, status in found.items() if status != 403} == (READS if read_only else READS | WRITES)
    assert {name for name, status in found.items() if status == 401 or status >= 500} == set()
    assert (await ada.rows() == before) is read_only

    organization.act_in()
    await harness.send("DELETE", "/v1/tenants/ada/portal-sessions")
    assert set((await statuses(harness, ada, headers)).values()) == {401}


async def test_token_cannot_reach_another_customer_or_the_organization(harness, organization):
    bob = await customer(harness, organization, "bob")
    headers = await portal_headers(harness, organization, "ada")
    before = await bob.rows()
    for name in sorted(READS | WRITES):
        operation = OPERATIONS[name]
        for path, sent, body, is_rejected in attempts(operation, bob, ("bob", bob.tenant, organization.id), headers):
            reply = await send(harness, operation, path, sent, body)
            assert not is_rejected or reply.status in (403, 404), (path, sent)
            assert not any(each in reply.body.decode() for each in bob.ids), (path, sent)
    assert await bob.rows() == before


async def test_token_is_limited_while_relay_allows_anonymous_access(harness):
    await harness.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    await harness.send("POST", "/v1/tenants", {"name": "Ada", "uid": "ada"})
    token = (await harness.send("POST", "/v1/tenants/ada/portal-sessions")).json()["token"]
    assert (await harness.get("/v1/keys", bearer(token))).status == 403
    assert (await harness.get("/v1/endpoints", bearer(f"{token}x"))).status == 401


async def test_receipt_does_not_name_the_organizations_key(harness, organization):
    organization.act_in("ada")
    path = f"/v1/receipts/{(await harness.post_event())['receipt_id']}"
    harness.default_headers[:] = await portal_headers(harness, organization, "ada")
    assert (await harness.get(path)).json()["source"] == organization.id
