"""Revoking a key names the active keys that it created."""

import re

from relay.services.auth.keys import MAX_NAMED
from tests.support.credentials import bearer
from tests.support.organizations import create_organization


async def create(harness, secret, name, scope="admin", **fields):
    harness.default_headers[:] = [bearer(secret)]
    reply = await harness.send("POST", "/v1/keys", {"name": name, "scopes": [scope], **fields})
    assert reply.status == 201, reply
    return reply.json()


async def revoke(harness, secret, key):
    """Return the IDs in the response's warning."""
    harness.default_headers[:] = [bearer(secret)]
    reply = await harness.send("DELETE", f"/v1/keys/{key['id']}")
    assert reply.status == 204, reply
    return set(re.findall(r"key_\w+", reply.headers.get("relay-warning", "")))


async def test_only_its_active_keys_are_named_including_those_of_customers(harness):
    owner = (await create_organization(harness)).secret
    colleague = await create(harness, owner, "colleague")
    spare = await create(harness, colleague["secret"], "spare 鍵")
    customers = await create(harness, colleague["secret"], "shop", tenant="ada")
    revoked = await create(harness, colleague["secret"], "revoked")
    await create(harness, colleague["secret"], "expired")
    await harness.sql("update keys set expires_at = now() where name = 'expired'")
    await create(harness, owner, "unrelated")

    assert await revoke(harness, owner, revoked) == set()
    assert await revoke(harness, owner, colleague) == {spare["id"], customers["id"]}


async def test_keys_from_another_creator_of_the_same_name_are_not_named(harness):
    owner = (await create_organization(harness)).secret
    earlier = await create(harness, owner, "deploy")
    await create(harness, earlier["secret"], "old")
    await revoke(harness, owner, earlier)
    later = await create(harness, owner, "deploy")
    customers = await create(harness, owner, "deploy", tenant="ada")
    await create(harness, customers["secret"], "theirs")

    assert await revoke(harness, owner, later) == set()


async def test_operators_newest_keys_are_named_in_any_tenant(harness):
    owner = (await harness.credentials.key("operator")).secret
    other = await harness.credentials.tenant("acct_other")
    operator = await create(harness, owner, "colleague", "operator")
    created = []
    for number in range(MAX_NAMED + 1):
        created.append((await create(harness, operator["secret"], f"app-{number}", tenant=other))["id"])

    assert await revoke(harness, owner, operator) == set(sorted(created)[1:])
