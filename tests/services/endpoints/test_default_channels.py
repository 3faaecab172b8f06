"""An organization's default channels pin new endpoints, and never move existing ones."""

import pytest

from relay.wording.impact import predates_channels
from tests.extras.notices.team import Team
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.defaults import rejected, set_defaults
from tests.services.endpoints.samples import GITHUB, HANDLERS
from tests.services.failures.disabling import act, disable_as_failing
from tests.services.preview.support import preview, succeed
from tests.services.resending.recoveries import SKIPPING, outage, recover
from tests.services.resending.replays import pending, replay
from tests.support.failing import exhaust
from tests.support.latest_only import LatestOnly
from tests.support.pull import Consumer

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
    mixed = await harness.create(event_types=["*", "github.*"])
    for each in (mixed, await edit(harness, created["plain"], source="gh")):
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


async def test_new_channel_keeps_the_skipped_events(harness):
    endpoint, events = await outage(harness)
    (warning,) = (await edit(harness, endpoint, channels=["v1"]))["warnings"]
    await recover(harness)
    assert "2 missing events" in warning
    assert (await pending(harness, endpoint)).keys() == receipts(*events)


async def pin_and_move(harness, organization, endpoint):
    """Change a payload during an outage. Return the events that the endpoint subscribed to, and an early `v2` copy."""
    missed = [await harness.post_event(relay_channels="v1")]
    await harness.sql(
        """update tenants set endpoint_defaults = '{"channels": ["v1"]}' where id = $1""", organization.id
    )
    await edit(harness, endpoint, channels=["v1"])
    old, early_copy, _ = [await harness.post_event(relay_channels=each) for each in ("v1", "v2", "v3")]
    await edit(harness, endpoint, channels=["v2"])
    _, new = [await harness.post_event(relay_channels=each) for each in ("v1", "v2")]
    return [*missed, old, new], early_copy


def receipts(*events):
    return {each["receipt_id"] for each in events}


@pytest.mark.parametrize("tenant", ["acct_org", "ada"])
async def test_recovery_sends_each_event_in_the_version_of_its_time(harness, organization, tenant):
    organization.act_in(tenant)
    endpoint, unlabeled = await outage(harness)
    path = f"/v1/receipts/{unlabeled[-1]['receipt_id']}"
    diagnosis = (await harness.get(path)).json()["diagnosis"]
    missed, _ = await pin_and_move(harness, organization, endpoint)
    assert (await harness.get(path)).json()["diagnosis"] == diagnosis
    assert [(await recover(harness, dry_run=each))["count"] for each in (True, False, False)] == [5, 5, 0]
    assert (await pending(harness, endpoint)).keys() == receipts(*unlabeled, *missed)


@pytest.mark.parametrize("mode", ["failed", "missing", "all"])
async def test_resend_includes_what_was_missed_in_earlier_channels(harness, organization, mode):
    organization.act_in("ada")
    await harness.post_event()
    endpoint, (dead, unlabeled) = await outage(harness)
    missed, early_copy = await pin_and_move(harness, organization, endpoint)
    await act(harness, endpoint, "resume")
    missing = [unlabeled, *missed, early_copy]
    expected = {"failed": [dead, unlabeled, *missed], "missing": missing, "all": [dead, *missing]}[mode]
    for dry_run in (True, False):
        assert await replay(harness, endpoint, mode, dry_run=dry_run) == len(expected)
    assert (await pending(harness, endpoint)).keys() == receipts(*expected)


@pytest.mark.parametrize(("before", "sent"), [(["v1"], "b-v1"), (["v1", "v2"], "b-v2")])
async def test_latest_only_ends_on_the_newest_state_after_a_move_in_an_outage(harness, organization, before, sent):
    await set_defaults(harness, organization.id, channels=before)
    organization.act_in("ada")
    latest = await LatestOnly.create(harness, **SKIPPING)
    await disable_as_failing(harness, latest.endpoint)
    for name in ("a-v1", "a-v2", "b-v1", "b-v2"):
        await harness.post_event(idempotency_key=name, relay_channels=name[2:], relay_ordering_key="k")
    await edit(harness, latest.endpoint, channels=["v2"])
    await recover(harness)
    assert await latest.drain() == sent.split()


@pytest.mark.parametrize("brief", ["true", "false"])
async def test_export_recreates_each_endpoints_channels(harness, organization, brief):
    await set_defaults(harness, organization.id, channels=["v1"])
    organization.act_in(organization.id)
    await succeed(harness, "POST", "/v1/sources", {"name": "gh", "forward_to": URL, **GITHUB})
    kinds = OTHERS | {name: HANDLERS[name] for name in ("typed", "notices", "filtered")}
    created = [await harness.create(name=name, **fields) for name, fields in kinds.items()]
    before, config = await channels(harness), await succeed(harness, "GET", f"/v1/config?brief={brief}")
    for each in created:
        await succeed(harness, "DELETE", f"{ENDPOINTS}/{each['id']}")
    await succeed(harness, "POST", "/v1/config/apply", {"config": config})
    assert await channels(harness) == before


async def test_pull_endpoint_is_pinned_and_keeps_its_backlog_after_a_move(harness, organization):
    await set_defaults(harness, organization.id, channels=["v1"])
    organization.act_in("ada")
    endpoint = await succeed(harness, "POST", ENDPOINTS, {"name": "worker", "transport": "pull"})
    for name in "ab":
        for version in ("v1", "v2"):
            await harness.post_event(idempotency_key=f"{name}-{version}", relay_channels=version)
        await edit(harness, endpoint, channels=["v2"])
    received = await Consumer(harness, endpoint["id"]).receive()
    assert {each["event_id"] for each in received} == {"a-v1", "b-v2"}
