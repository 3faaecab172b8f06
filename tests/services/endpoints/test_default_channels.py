"""An organization's default channels pin new endpoints, and never move existing ones."""

import pytest

from relay.wording.impact import predates_channels
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.test_own_format import rejected, set_defaults
from tests.services.failures.test_disabled_periods import disable
from tests.services.notices.test_problem_notices import Team
from tests.services.preview.support import preview, succeed
from tests.services.resending.test_recoveries import recover
from tests.support.failing import exhaust

GITHUB = {"provider": "github", "secret": "a long enough webhook secret"}
HANDLERS = {
    "linked": {"source": "gh"},
    "implied": {"signature": "github", "secret": GITHUB["secret"]},
    "filtered": {"filter": {"metadata": {"source": "gh"}}},
    "typed": {"event_types": ["github.*"]},
    "notices": {"event_types": ["relay.notice"]},
}
OTHERS = {"plain": {}, "own": {"channels": ["x"]}, "none": {"channels": []}}
EXPECTED = {name: [] for name in ("gh", "none", *HANDLERS)} | {"plain": ["v1"], "own": ["x"]}


async def channels(harness):
    return {each["name"]: each["channels"] for each in (await harness.get(ENDPOINTS)).json()["data"]}


async def edit(harness, endpoint, **fields):
    return await succeed(harness, "PATCH", f"{ENDPOINTS}/{endpoint['id']}", fields)


@pytest.mark.parametrize("tenant", ["acct_org", "ada"])
async def test_default_skips_handlers_and_explicit_values(harness, organization, tenant):
    assert rejected(await set_defaults(harness, organization.id, channels=["a b"])) == "/endpoint_defaults/channels/0"
    await set_defaults(harness, organization.id, channels=["v1"])
    organization.act_in(tenant)
    await succeed(harness, "POST", "/v1/sources", {"name": "gh", "forward_to": URL, **GITHUB})
    created = {name: await harness.create(name=name, **fields) for name, fields in (HANDLERS | OTHERS).items()}
    assert await channels(harness) == EXPECTED
    for each in (created["plain"], await edit(harness, created["plain"], source="gh")):
        assert "`channels`" in str(each["warnings"])


async def test_apply_pins_new_endpoints_and_never_moves_them(harness, organization):
    config = {
        "sources": {"gh": {"forward_to": URL, **GITHUB}},
        "endpoints": {name: {"url": URL, **fields} for name, fields in (HANDLERS | OTHERS).items()},
    }
    for version, resets in (("v1", False), ("v2", False), ("v2", True)):
        settings = {"endpoint_defaults": {"channels": [version]}}
        body = {"config": config | {"settings": settings}, "reset_omitted": resets}
        await succeed(harness, "POST", "/v1/config/apply", body)
        assert await channels(harness) == EXPECTED


async def test_tests_and_examples_reach_a_pinned_endpoint(harness, organization):
    await succeed(harness, "PUT", "/v1/event-types/invoice.paid", {"example": {"amount": 1}})
    endpoint = await harness.create(name="pinned", channels=["v1"])
    for body in ({}, {"type": "invoice.paid"}):
        assert len((await succeed(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/test", body))["deliveries"]) == 1


async def test_notices_and_operational_events_reach_a_pinned_endpoint(harness):
    team = Team(harness)
    await team.subscribe(channels=["v1"], event_types=["invoice.*", "relay.notice", "relay.endpoint.deleted"])
    failing = await harness.create()
    await team.attempt(exhaust)
    assert await team.hear(5) == ["chat endpoint_failing"]
    await harness.sql("update tenants set operational_events = true")
    await succeed(harness, "DELETE", f"{ENDPOINTS}/{failing['id']}")
    (event,) = (await harness.get("/v1/receipts?type=relay.endpoint.deleted")).json()["data"]
    assert [each["consumer"] for each in event["deliveries"]] == ["chat"]


async def test_default_is_gated_until_it_is_removed(harness, organization):
    used = "select from tenants r, gated_features('tenants', to_jsonb(r)) where is_used and release = '0.6.0'"
    for value, count in ((["v1"], 1), (None, 0)):
        await set_defaults(harness, organization.id, channels=value)
        assert len(await harness.sql(used)) == count


async def test_preview_tells_whether_events_still_lack_channels(harness):
    endpoint, verdicts = await harness.create(), []
    for event_type in ("a", "b"):
        await harness.post_event(event_type)
    await harness.sql("update journal set received_at = received_at - interval '1 second'")
    for event_type, headers in (("a", {"relay_channels": "v1"}), ("b", {"relay_channels": "v1"}), ("a", {})):
        await harness.post_event(event_type, **headers)
        verdicts.append(predates_channels(impact := await preview(harness, endpoint, channels=["v1"])))
        assert not predates_channels(await preview(harness, endpoint, channels=["typo"]))
    assert verdicts == [False, True, False]
    assert {each["type"]: each["removed"] for each in impact["unlabeled"]} == {"a": 2, "b": 1}


async def test_pinning_a_disabled_endpoint_warns_and_can_be_undone_after_a_recovery(harness):
    endpoint = await harness.create(when_disabled="skip", disable_after_seconds=60)
    await disable(harness, endpoint, "failing")
    skipped = await harness.post_event()
    for value, sent in ((["v1"], 0), ([], 1)):
        assert len((await edit(harness, endpoint, channels=value))["warnings"]) == 1 - sent
        await recover(harness)
        assert len((await harness.get(f"/v1/receipts/{skipped['receipt_id']}")).json()["deliveries"]) == sent
