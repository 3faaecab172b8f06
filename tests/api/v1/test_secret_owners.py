"""A restricted customer key signs as a vendor only with a secret that the customer supplied."""

from importlib.resources import files

import pytest

from tests.api.harness import ENDPOINTS, URL
from tests.api.v1.test_customer_keys import restrict, use_own_key
from tests.api.v1.test_endpoint_sources import OTHER_URL, SECRET, link, post
from tests.api.v1.test_portal_endpoints import change, destination, sign_in
from tests.api.v1.test_replays import pending, replay
from tests.api.v1.test_source_changes import SOURCES, create_source, patch
from tests.api.v1.test_vendor_sources import rotate

OWN = "the-customers-own-long-secret-value"


@pytest.fixture
async def code(harness, organization):
    await restrict(harness, organization.id)
    organization.act_in("ada")
    return await create_source(harness, "code", provider="github", secret=SECRET)


async def can_sign(harness, source):
    created = await harness.send("POST", ENDPOINTS, {"url": URL, "source": "code", "sign_as_vendor": True})
    tested = await harness.send("POST", f"{SOURCES}/{source['id']}/test", {})
    assert (created.status, tested.status) in ((201, 202), (403, 403))
    return created.status == 201


async def test_control_follows_the_secret_and_not_other_edits(harness, organization, code):
    await use_own_key(harness, organization)
    assert (await patch(harness, code, type_prefix="mine"))["by_customer"]
    assert not await can_sign(harness, code)
    await rotate(harness, code, secret=OWN)
    assert not await can_sign(harness, code)  # The organization's secret still verifies.
    await patch(harness, code, secret=OWN)
    assert await can_sign(harness, code)


@pytest.mark.parametrize(("method", "suffix"), [("PATCH", ""), ("POST", "/rotate")])
@pytest.mark.parametrize("edit", [{"url": OTHER_URL}, {"headers": {"X-Topic": "paid"}}])
async def test_customers_handler_never_gets_the_organizations_secret(harness, organization, code, method, suffix, edit):
    handler, as_organization = (await patch(harness, code, forward_to=URL))["endpoint"], [*harness.default_headers]
    await use_own_key(harness, organization)
    await patch(harness, code, secret=OWN)
    assert (await change(harness, handler, **edit)).status == 200
    assert (await destination(harness, handler)).vendor.secret.expose() == OWN
    assert (await harness.get(f"{ENDPOINTS}/{handler['id']}/secret")).json()["secret"] == OWN
    harness.default_headers[:] = as_organization
    assert (await harness.send(method, f"{SOURCES}/{code['id']}{suffix}", {"secret": SECRET})).json()["warnings"]
    _, signs, secret = await link(harness, handler)
    assert (signs, secret == SECRET) == (False, False)
    assert (await change(harness, handler, sign_as_vendor=True)).code == "invalid"
    await harness.sql("update endpoints set sign_as_vendor = true")  # A gateway of 0.4.0 leaves it on.
    assert (await destination(harness, handler)).vendor.secrets == []


@pytest.mark.parametrize("become", [sign_in, use_own_key])
@pytest.mark.parametrize(("method", "suffix"), [("PATCH", ""), ("POST", "/rotate"), ("DELETE", "")])
async def test_copy_stays_protected_after_its_source_drops_it(harness, organization, code, become, method, suffix):
    holder = await harness.create(signature="github", secret=SECRET, source=None)
    body = None if method == "DELETE" else {"secret": "next"}
    assert (await harness.send(method, f"{SOURCES}/{code['id']}{suffix}", body)).status < 300
    await become(harness, organization)
    assert (await change(harness, holder, url=OTHER_URL)).code == "scope_missing"
    assert (await harness.get(f"{ENDPOINTS}/{holder['id']}/secret")).code == "scope_missing"


async def test_replacing_the_source_gives_no_control_of_its_copy(harness, organization, code):
    handler = (await patch(harness, code, forward_to=URL))["endpoint"]
    await use_own_key(harness, organization)
    await harness.send("DELETE", f"{SOURCES}/{code['id']}")
    await create_source(harness, "code", provider="github")
    assert (await change(harness, handler, url=OTHER_URL)).code == "scope_missing"


async def test_upgrade_finds_the_secrets_that_a_key_set(harness, organization, code):
    replaced = await create_source(harness, "replaced", provider="github", secret=SECRET)
    await use_own_key(harness, organization)
    await patch(harness, code, type_prefix="mine")
    await patch(harness, replaced, secret=OWN)
    await harness.sql("update sources set customer_owns_from = null")
    (backfill,) = files("relay.store").joinpath("migrations").glob("*_mark_secret_owners.backfill.sql")
    await harness.sql(backfill.read_text(), None)
    assert [row[0] for row in await harness.sql("select name from sources where customer_owns_from <= now()")] == [
        "replaced"
    ]


@pytest.mark.parametrize(
    ("provider", "old", "new"),
    [
        ("hmac", {"hmac": {"header": "X-Mac"}}, {"hmac": {"header": "X-Mac", "signed_text": "a{body}"}}),
        ("api_key", {"secret_header": "X-Key"}, {"secret_header": "X-Other"}),
        ("api_key", {"secret_header": "X-Key"}, {"secret_header": None}),
    ],
)
async def test_only_the_secrets_owner_changes_how_it_is_used(harness, organization, code, provider, old, new):
    source = await create_source(harness, "shop", provider=provider, secret=SECRET, **old)
    await use_own_key(harness, organization)
    bodies = (old | {"type_prefix": "mine"}, new, new | {"secret": OWN}, old)
    replies = [await harness.send("PATCH", f"{SOURCES}/{source['id']}", body) for body in bodies]
    assert [each.status for each in replies] == [200, 403, 200, 200]


@pytest.mark.parametrize(("method", "suffix"), [("PATCH", ""), ("POST", "/rotate")])
async def test_organizations_secret_never_signs_the_customers_events(harness, organization, code, method, suffix):
    source = await create_source(harness, "lab", provider="gitlab", secret=SECRET, forward_to=URL)
    handler, path, as_organization = source["endpoint"], f"{SOURCES}/{source['id']}", [*harness.default_headers]
    await use_own_key(harness, organization)
    await harness.send(method, path + suffix, {"secret": OWN})
    forged = await post(harness, source, ("x-gitlab-token", OWN))
    assert [each.expose() for each in (await destination(harness, handler)).vendor.secrets] == [OWN]
    harness.default_headers[:] = as_organization
    taken = (await harness.send(method, path + suffix, {"secret": SECRET})).json()
    assert (len(taken["warnings"]), taken["previous_secret_expires_at"]) == (1, None)
    await post(harness, source, ("x-gitlab-token", SECRET))
    delivery = (await pending(harness, handler))[forged]
    assert (await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")).status >= 400
    assert (await harness.send("POST", "/v1/listen/sign", {"receipt_id": forged, "url": URL})).code == "invalid"
    await harness.send("DELETE", path)
    await create_source(harness, "lab", provider="gitlab", secret=SECRET)
    assert await replay(harness, await harness.create(source="lab", sign_as_vendor=True)) == 1


async def test_customers_rotation_ends_the_copy_of_the_organizations_secret(harness, organization, code):
    source = await create_source(harness, "pay", provider="stripe", secret=f"whsec_{SECRET}", forward_to=URL)
    await use_own_key(harness, organization)
    await rotate(harness, source, secret=f"whsec_{OWN}")
    assert (await destination(harness, source["endpoint"])).secret.expose() == f"whsec_{OWN}"
    assert await harness.count("endpoints where previous_secret_expires_at > now()") == 0
