"""Each slip in changing a payload gets a warning before a customer misses an event."""

from dataclasses import replace

import pytest

from relay.services.auth.tenants import find_tenant
from relay.services.context import Client, query
from relay.services.endpoints.default_channels import missing_channel_warnings
from relay.web.auth.caller import ANONYMOUS
from relay.wording.impact import findings, is_harmful
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.defaults import set_defaults
from tests.services.endpoints.versioned_events import NEW, OLD, publish, publish_both_versions
from tests.services.preview.support import LARGE, preview, succeed
from tests.support.organizations import create_organization

EITHER = {"$or": [LARGE, {"data": {"total": {"$gte": 100}}}]}


async def change_by_api(harness, organization, channels):
    return (await set_defaults(harness, organization.id, channels=channels)).json()["warnings"]


async def change_by_apply(harness, _, channels):
    config = {"settings": {"endpoint_defaults": {"channels": channels}}}
    return (await succeed(harness, "POST", "/v1/config/apply", {"config": config, "dry_run": True}))["warnings"]


@pytest.mark.parametrize("change", [change_by_api, change_by_apply])
async def test_new_default_names_the_types_that_never_had_it(harness, organization, change):
    other = await create_organization(harness, "acct_other", ("zed",))
    other.act_in("zed")
    await publish(harness, "foreign.type", OLD)
    organization.act_in("bob")
    await publish(harness, "product.updated", OLD)
    await publish(harness, "invoice.sent", OLD)
    await publish(harness, "never.labeled")
    organization.act_in("ada")
    endpoint = await harness.create()
    await succeed(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/test", {})
    await publish_both_versions(harness)
    await publish(harness, "invoice.sent", OLD, NEW)
    organization.act_in()
    warning = (await change(harness, organization, [NEW]))[0]
    assert "type never.labeled, product.updated has" in warning
    assert "type never.labeled has" in (await change(harness, organization, [OLD, NEW]))[0]
    assert "never.labeled" not in str(await change(harness, organization, None))


async def test_new_default_says_when_erased_channels_hide_a_type(harness, organization):
    organization.act_in("ada")
    await publish(harness, "product.updated", NEW)
    await harness.sql("update journal set erased_at = now(), channels = null, payload = ''")
    organization.act_in()
    warning = (await change_by_api(harness, organization, [NEW]))[0]
    assert "could not check" in warning
    assert "product.updated" in warning


@pytest.mark.parametrize("limits", [{"max_probes": 1}, {"max_types": 1}])
async def test_cut_search_names_the_newest_type_and_says_that_it_is_incomplete(harness, limits):
    @query()
    async def check(ctx):
        tenant = await find_tenant(ctx, "acct_default")
        changed = replace(tenant.config, endpoint_defaults={"channels": [NEW]})
        return await missing_channel_warnings(ctx, tenant, changed, **limits)

    await succeed(harness, "PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    for event_type in ("a.old", "b.old", "c.newest"):
        await publish(harness, event_type, OLD)
    named, incomplete = await check(Client(harness.api.state.deps, ANONYMOUS))
    assert "c.newest" in named
    assert "could not check" in incomplete


def unreached(impact):
    return [(part["cause"], part["channels"], part["types"]) for part in impact["unreached"]]


@pytest.mark.parametrize(("before", "after"), [([OLD], [OLD, NEW]), ([OLD, NEW], [NEW]), ([OLD], [NEW]), ([], [NEW])])
@pytest.mark.parametrize("has_unchanged_type", [False, True])
async def test_preview_names_a_filter_that_excludes_the_new_version(harness, before, after, has_unchanged_type):
    endpoint = await harness.create(channels=before, filter=LARGE)
    await publish_both_versions(harness)
    if has_unchanged_type:
        await publish(harness, "invoice.sent", OLD, NEW, amount=500)
    impact = await preview(harness, endpoint, channels=after)
    assert unreached(impact) == [("filter", [NEW], ["invoice.paid"])]
    assert is_harmful(impact)
    assert findings(impact)[0].kind == "unreached"
    assert not unreached(await preview(harness, endpoint, channels=after, filter=EITHER))


async def test_filter_that_matched_nothing_is_named_for_a_new_channel_but_not_for_a_pin(harness):
    unpinned, pinned = await harness.create(filter=LARGE), await harness.create(name="p", filter=LARGE, channels=[OLD])
    await publish(harness, "invoice.paid", amount=500)
    await publish(harness, "invoice.paid", OLD, amount=1)
    await publish(harness, "invoice.paid", NEW, total=1)
    assert not unreached(await preview(harness, unpinned, channels=[OLD]))
    assert not unreached(await preview(harness, pinned, description="Same channels"))
    assert unreached(await preview(harness, pinned, channels=[OLD, NEW])) == [("filter", [NEW], ["invoice.paid"])]


async def test_leaving_a_channel_names_the_type_that_was_left_on_it(harness):
    endpoint = await harness.create(channels=[OLD, NEW])
    await publish_both_versions(harness)
    assert not unreached(await preview(harness, endpoint, channels=[NEW]))
    await publish(harness, "product.updated", OLD)
    assert unreached(await preview(harness, endpoint, channels=[NEW])) == [("channels", [NEW], ["product.updated"])]
    assert not unreached(await preview(harness, endpoint, channels=[NEW], event_types=["invoice.*"]))


async def test_apply_checks_changed_and_new_endpoints(harness):
    await harness.create(name="main", channels=[OLD], filter=LARGE)
    await publish_both_versions(harness)
    config = {"endpoints": {name: {"url": URL, "channels": [NEW], "filter": LARGE} for name in ("main", "new")}}
    planned = await succeed(harness, "POST", "/v1/config/apply", {"config": config, "dry_run": True})
    assert unreached(planned["impact"]) == [("filter", [NEW], ["invoice.paid"])] * 2


@pytest.mark.parametrize(
    ("channels", "body", "is_warned"), [([OLD], {"type": "a"}, True), ([OLD], {}, False), ([], {"type": "a"}, False)]
)
async def test_example_for_a_pinned_endpoint_has_a_warning(harness, organization, channels, body, is_warned):
    await succeed(harness, "PUT", "/v1/event-types/a", {"example": {"total": 1}})
    endpoint = await harness.create(channels=channels)
    reply = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test", body)
    assert (reply.status, "relay-warning" in reply.headers) == (202, is_warned)
