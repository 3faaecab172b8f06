"""The console asks before it locks out a producer, and says what a deletion or an empty field will do."""

import pytest

from tests.support.organizations import create_organization
from tests.support.questions import answer_to

SETTINGS = "/console/settings"


async def signed_in(harness, secret):
    browser = harness.browser()
    await browser.sign_in(secret)
    return browser


@pytest.mark.parametrize(
    ("tenant", "field", "text", "saved", "code"),
    [("ada", "uid", "eve", "eve", "uid_changed"), ("acct_org", "strict_schemas", "true", True, "schemas_required")],
)
async def test_a_tenants_form_asks(harness, tenant, field, text, saved, code):
    organization = await create_organization(harness.relay, uids=("ada",))
    organization.act_in("ada")
    await harness.relay.post_event()
    organization.act_in()
    tenant = organization.customers.get(tenant, tenant)
    browser, path = await signed_in(harness, organization.secret), f"{SETTINGS}/tenants/{tenant}/settings"
    form = (await browser.get(path)).form("metadata") | {field: text}

    page = await browser.post(path, form)

    assert code in page.values("data-stake")
    assert (await harness.relay.get(f"/v1/tenants/{tenant}")).json()[field] != saved
    await browser.post(path, form | answer_to(page))
    assert (await harness.relay.get(f"/v1/tenants/{tenant}")).json()[field] == saved


async def test_the_list_of_tenants_asks_before_it_requires_schemas(harness):
    organization = await create_organization(harness.relay, uids=())
    await harness.relay.post_event()
    browser = await signed_in(harness, (await harness.relay.credentials.key("operator")).secret)
    path = f"{SETTINGS}/tenants/{organization.id}/change"
    for fields, stakes, is_strict in (({}, ["schemas_required"], False), ({"confirmed": "yes"}, [], True)):
        assert (await browser.post(path, {"strict": "yes", **fields})).values("data-stake") == stakes
        assert (await harness.relay.get("/v1/tenants/acct_org")).json()["strict_schemas"] is is_strict


@pytest.mark.parametrize(
    ("owners", "is_strict", "code"),
    [
        ([None], False, "unvalidated"),
        ([None], True, "type_rejected"),
        ([None, None], True, "other_schema"),
        ([None, "ada"], True, "inherited_schema"),
        (["ada"], True, "type_rejected"),
    ],
)
async def test_deleting_a_schema_says_what_applies_then(harness, owners, is_strict, code):
    organization = await create_organization(harness.relay, uids=("ada",))
    await harness.relay.send("PATCH", "/v1/tenants/acct_org", {"strict_schemas": is_strict})
    for number, owner in enumerate(owners, 1):
        organization.act_in(owner)
        await harness.relay.send("PUT", f"/v1/schemas/paid/v{number}", {"type": "object"})
    key = await harness.relay.credentials.key(tenant=organization.customers.get(owners[-1], organization.id))
    page = await (await signed_in(harness, key.secret)).get(f"{SETTINGS}/schemas/paid/v{len(owners)}/remove")
    assert page.values("data-stake") == [code]


async def test_the_key_form_shows_an_inherited_expiry(harness):
    await create_organization(harness.relay, uids=())
    new = {"name": "temporary", "scopes": ["admin"], "expires_at": "2099-03-04T05:06:07Z"}
    browser = await signed_in(harness, (await harness.relay.send("POST", "/v1/keys", new)).json()["secret"])
    (hint,) = (await browser.get(f"{SETTINGS}/keys")).texts('id="expires_at-hint"')
    assert "2099-03-04 05:06:07" in hint
