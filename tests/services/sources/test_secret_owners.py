"""A restricted customer key signs as a vendor only with a secret that the customer supplied."""

import hmac
from contextlib import asynccontextmanager
from importlib.resources import files

import pytest

from relay.domain.delivery.vendor_retries import VENDOR_MARK
from relay.domain.endpoints.source_link import INHERITED_SCHEME
from relay.domain.vendors.signing import CannotSign
from relay.transports.http.request import prepare
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.customers.access import restrict, use_own_key
from tests.services.endpoints.editing import change, destination, sign_in
from tests.services.resending.replays import pending, replay
from tests.services.sources.links import OTHER_URL, SECRET, link, post
from tests.services.sources.management import SOURCES, create_source, patch
from tests.services.sources.vendor_sources import rotate
from tests.transports.samples import CLAIMED, ENTROPY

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
    await harness.sql("update endpoints set sign_as_vendor = true")  # As if the change had not reached it.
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
    loss, _remedy = taken["warnings"]
    assert (loss.split()[0], taken["previous_secret_expires_at"]) == ("1", None)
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


@asynccontextmanager
async def without_endpoint_changes(harness):
    """Leave the endpoint as a crash right after the source's commit would."""
    columns = "secret_id, previous_secret_id, previous_secret_expires_at, sign_as_vendor"
    (before,) = await harness.sql(f"select {columns} from endpoints")  # noqa: S608 - constant columns
    yield
    await harness.sql(f"update endpoints set ({columns}) = ($1, $2, $3, $4)", *before)  # noqa: S608 - constant columns


async def stripe_signers(harness, source, *secrets):
    """Return those of the secrets that sign a request to the source's handler."""
    claimed = CLAIMED._replace(source=source["name"], forwarded=(VENDOR_MARK,), sign_with_previous=True)
    prepared = prepare(await destination(harness, source["endpoint"]), user_agent="Relay/1", timeout_seconds=1)
    sent = prepared.request(claimed, timestamp=1, entropy=ENTROPY)
    signatures = {each: hmac.digest(f"whsec_{each}".encode(), b"1." + sent.body, "sha256").hex() for each in secrets}
    return [each for each in secrets if signatures[each] in str(sent.headers)]


@pytest.mark.parametrize(("method", "suffix"), [("PATCH", ""), ("POST", "/rotate")])
async def test_outdated_copy_never_signs(harness, organization, code, method, suffix):
    source = await create_source(harness, "pay", provider="stripe", secret=f"whsec_{SECRET}", forward_to=URL)
    await use_own_key(harness, organization)
    async with without_endpoint_changes(harness):
        await harness.send(method, f"{SOURCES}/{source['id']}{suffix}", {"secret": f"whsec_{OWN}"})
    assert await stripe_signers(harness, source, SECRET, OWN) == [OWN]
    await rotate(harness, source, secret="whsec_next")
    assert await stripe_signers(harness, source, SECRET, OWN, "next") == [OWN, "next"]


@pytest.mark.parametrize("provider", ["token", "stripe"])
async def test_copy_never_signs_for_a_later_source(harness, organization, code, provider):
    source = await create_source(harness, "pay", provider="stripe", secret=f"whsec_{SECRET}", forward_to=URL)
    await use_own_key(harness, organization)
    await harness.send("DELETE", f"{SOURCES}/{source['id']}")
    async with without_endpoint_changes(harness):
        later = await create_source(harness, "pay", provider=provider)
    await harness.send("DELETE", f"{SOURCES}/{later['id']}")
    with pytest.raises(CannotSign):
        await stripe_signers(harness, source)


async def mark_owners_again(harness):
    await harness.sql("update sources set customer_owns_from = null, scheme_by_customer = false")
    (backfill,) = files("relay.store").joinpath("migrations").glob("*_mark_secret_owners.backfill.sql")
    await harness.sql(backfill.read_text(), None)


SCHEMES = [
    ("hmac", "hmac", {"header": "X-Mac"}, {"header": "X-Mac", "signed_text": "a{body}"}),
    ("api_key", "secret_header", "X-Key", "X-Other"),
]


@pytest.mark.parametrize(("provider", "option", "plain", "chosen"), SCHEMES)
@pytest.mark.parametrize("origin", ["create", "change", "upgrade"])
async def test_inherited_scheme_never_signs(harness, organization, code, provider, option, plain, chosen, origin):
    source = await create_source(harness, "shop", provider=provider, secret=SECRET, **{option: plain})
    as_organization = [*harness.default_headers]
    await use_own_key(harness, organization)
    if origin == "create":
        source = await create_source(harness, "own", provider=provider, **{option: chosen})
    else:
        await patch(harness, source, secret="first")
        await patch(harness, source, **{option: chosen})
    assert (await patch(harness, source, secret=OWN)).get("takeover_requires") is None
    if origin == "upgrade":
        await mark_owners_again(harness)
    harness.default_headers[:] = as_organization
    handler = await harness.create(source=source["name"], sign_as_vendor=True)
    path, signing = f"{ENDPOINTS}/{handler['id']}", {"sign_as_vendor": True}
    async with without_endpoint_changes(harness):
        assert INHERITED_SCHEME in (await patch(harness, source, secret=SECRET))["warnings"]
    assert (await destination(harness, handler)).vendor.secrets == []
    rotated = await harness.send("POST", f"{SOURCES}/{source['id']}/rotate", {"secret": "second"})
    assert INHERITED_SCHEME in rotated.json()["warnings"]
    assert (await destination(harness, handler)).vendor is None
    if origin == "upgrade":
        await mark_owners_again(harness)
    assert (await harness.send("PATCH", path, signing)).status == 422
    assert (await harness.send("POST", f"{SOURCES}/{source['id']}/test", {})).status == 422
    assert (await patch(harness, source, **{option: chosen}))["takeover_requires"] == option
    assert (await patch(harness, source, secret=SECRET, **{option: plain}))["takeover_requires"] is None
    await rotate(harness, source, secret="next")
    assert (await harness.send("PATCH", path, signing)).status == 200
    assert (await destination(harness, handler)).vendor.secret.expose() == "next"


@pytest.mark.parametrize("is_restricted", [True, False])
async def test_takeover_keeps_a_trusted_scheme(harness, organization, is_restricted):
    if is_restricted:
        await restrict(harness, organization.id)
    organization.act_in("ada")
    source = await create_source(harness, "shop", provider="hmac", hmac={"header": "X-Mac"})
    as_organization = [*harness.default_headers]
    await use_own_key(harness, organization)
    own = await patch(harness, source, secret=OWN, hmac={"header": "X-Mac" if is_restricted else "X-Other"})
    harness.default_headers[:] = as_organization
    assert (await patch(harness, source, secret=SECRET))["hmac"] == own["hmac"]
