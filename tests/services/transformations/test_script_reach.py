"""A script's author decides whether it can change a URL in a private network. Nothing here is sent."""

from dataclasses import replace
from ipaddress import ip_network

from relay.domain import ids
from relay.domain.egress.policy import EgressPolicy
from tests.services.customers.access import restrict, use_own_key
from tests.services.endpoints.editing import change, sign_in
from tests.services.transformations.previews import SAMPLE, allow_scripts, pointers, preview
from tests.support.scripts import handler

PRIVATE_URL = "https://127.0.0.2/hook"
MOVES = {"code": handler("webhook.url += '/admin'")}


async def private_endpoint(harness, organization):
    policy = EgressPolicy(allow_cidrs=(ip_network("127.0.0.2/32"),))
    harness.api.state.deps = replace(harness.api.state.deps, egress=policy)
    await allow_scripts(harness, organization)
    return await harness.create(url=PRIVATE_URL)


async def previewed_url(harness, endpoint, **fields):
    return (await preview(harness, endpoint, **fields, **SAMPLE)).json()["url"]


async def test_preview_of_a_sessions_script_stays_at_the_endpoints_url(harness, organization):
    endpoint = await private_endpoint(harness, organization)
    await sign_in(harness, organization)
    assert await previewed_url(harness, endpoint, transformation=MOVES) is None
    stays = {"code": handler("webhook.method = 'PUT'; webhook.headers.a = 'b'")}
    assert await previewed_url(harness, endpoint, transformation=stays) == PRIVATE_URL
    await change(harness, endpoint, transformation=MOVES)
    organization.act_in("ada")
    await change(harness, endpoint, transformation=MOVES | {"enabled": True})
    assert await previewed_url(harness, endpoint) is None
    assert await previewed_url(harness, endpoint, transformation={"code": f"{MOVES['code']};"})


async def test_organizations_variables_do_not_lift_the_restriction(harness, organization):
    endpoint = await private_endpoint(harness, organization)
    await sign_in(harness, organization)
    await change(harness, endpoint, transformation=MOVES)
    organization.act_in("ada")
    resent = MOVES | {"variables": {"a": "b"}}
    assert pointers(await change(harness, endpoint, transformation=resent)) == ["/transformation/code"]
    assert await previewed_url(harness, endpoint) is None
    assert (await change(harness, endpoint, transformation=resent | {"code": f"{MOVES['code']};"})).status == 200


async def test_each_revision_keeps_its_author(harness, organization):
    endpoint = await private_endpoint(harness, organization)

    async def restricted():
        found = harness.destinations.has_restricted_author
        return [await found(ids.parse(ids.ENDPOINT, endpoint["id"]), revision) for revision in (1, 2, 3)]

    await sign_in(harness, organization)
    await change(harness, endpoint, transformation=MOVES)
    await use_own_key(harness, organization)
    await change(harness, endpoint, transformation={"enabled": False})
    assert await previewed_url(harness, endpoint) is None
    for number in "12":
        await change(harness, endpoint, transformation={"variables": {"a": number}})
    assert await previewed_url(harness, endpoint) == f"{PRIVATE_URL}/admin"
    assert await restricted() == [True, False, False]
    organization.act_in()
    assert (await restrict(harness, organization.id)).status == 200
    assert await restricted() == [True, True, True]
