"""Saving an organization's `chat_transformation`, and keeping it from its customers."""

import pytest

from relay.domain import ids
from tests.extras.config_files.applying import apply
from tests.gateway.api.harness import ENDPOINTS
from tests.services.customers.access import portal_headers
from tests.services.endpoints.editing import change
from tests.support.credentials import bearer

CODE = "function handler(webhook) { webhook.payload = 'private words'; return webhook; }"
SLACK = {"url": "slack://T1/B2", "secret": "s3cretToken"}


async def patch(harness, tenant, **fields):
    return await harness.send("PATCH", f"/v1/tenants/{tenant}", fields)


async def act_as_customers_key(harness, organization):
    organization.act_in("ada")
    key = await harness.send("POST", "/v1/keys", {"name": "ada", "scopes": ["admin"]})
    harness.default_headers[:] = [bearer(key.json()["secret"])]


@pytest.mark.parametrize("code", ["function handler(", "function other() {}", ""])
async def test_invalid_script_is_rejected(harness, organization, code):
    reply = await patch(harness, organization.id, chat_transformation=code)
    assert [each["pointer"] for each in reply.json()["errors"]] == ["/chat_transformation"]
    assert await apply(harness, {"settings": {"chat_transformation": code}}) == ["/config/settings/chat_transformation"]


async def test_customer_cannot_have_one(harness, organization):
    reply = await patch(harness, "ada", chat_transformation=CODE)
    assert [each["pointer"] for each in reply.json()["errors"]] == ["/chat_transformation"]


@pytest.mark.parametrize("restricted", [True, False])
async def test_customer_cannot_read_or_try_it(harness, organization, restricted):
    portal = {"transformations": True, "transports": ["slack"]}
    await patch(harness, organization.id, chat_transformation=CODE, portal=portal, restrict_customer_keys=restricted)
    assert "private words" not in str((await harness.get("/v1/audit")).json())
    organization.act_in("ada")
    path = f"{ENDPOINTS}/{(await harness.create(**SLACK))['id']}"
    sample = {"type": "invoice.paid", "payload": {}}
    assert "private words" in (await harness.send("POST", f"{path}/transformation/test", sample)).json()["body"]

    await act_as_customers_key(harness, organization)
    for headers in (list(harness.default_headers), await portal_headers(harness, organization, "ada")):
        harness.default_headers[:] = headers
        assert (await harness.send("POST", f"{path}/transformation/test", sample)).status == 422
        for read in (path, "/v1/tenants", f"/v1/tenants/{organization.id}", "/v1/config", "/v1/audit"):
            assert "private words" not in str((await harness.get(read)).json())


async def test_organization_is_responsible_once_the_customers_script_is_turned_off(harness, organization):
    portal = {"transformations": True, "transports": ["slack"]}
    await patch(harness, organization.id, chat_transformation=CODE, portal=portal)
    await act_as_customers_key(harness, organization)
    chat, customer = await harness.create(**SLACK, transformation={"code": CODE}), organization.customers["ada"]
    responsible = ("select responsible_tenant($1, $2, 'transformation_failed')", ids.parse(ids.ENDPOINT, chat["id"]))
    assert (await harness.sql(*responsible, customer))[0][0] == customer
    await change(harness, chat, transformation={"enabled": False})
    assert (await harness.sql(*responsible, customer))[0][0] == organization.id


@pytest.mark.parametrize(("shared", "warnings"), [(None, 1), (CODE, 0)])
async def test_removing_a_chats_script_warns_only_if_none_takes_over(harness, organization, shared, warnings):
    await patch(harness, organization.id, chat_transformation=shared)
    organization.act_in("ada")
    chat = await harness.create(**SLACK, transformation={"code": CODE})
    await harness.post_event("invoice.paid")
    assert len((await change(harness, chat, transformation=None)).json()["warnings"]) == warnings
