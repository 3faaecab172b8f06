"""Tests for exporting and applying a configuration, and for withdrawing schemas."""

import asyncio
import itertools
import re
from dataclasses import replace

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.config_files.services.writing import MAX_ATOMIC_CHANGES
from relay.services.auth.tenant_models import TenantChange
from relay.services.endpoints.models import EndpointNew
from tests.extras.config_files.applying import ENDPOINTS, SECRET, URL, apply, export, wait_until_blocked
from tests.services.resending.replays import replay
from tests.services.sources.management import create_vendor
from tests.support.credentials import bearer


@pytest.mark.parametrize("name", ENDPOINTS)
async def test_repeating_a_file_or_its_export_changes_nothing(harness, name):
    config = {"endpoints": {name: ENDPOINTS[name]}}
    assert await apply(harness, config) == [f"create endpoints {name}"]
    exported = await export(harness)
    assert "hunter" not in str(exported)
    assert await apply(harness, config) == await apply(harness, exported, prune=True) == []
    copy = exported["endpoints"][name] | ENDPOINTS[name]
    assert await apply(harness, {"endpoints": {"copy": copy}}) == ["create endpoints copy"]


async def test_url_that_is_masked_only_at_its_tokens_still_applies(harness):
    await harness.create(name="a", url=f"{URL}/billing/4f9a1c77e2?a=b")
    assert await apply(harness, {"endpoints": {"a": {"url": f"{URL}/billing/***?a=***"}}}) == []
    assert await apply(harness, {"endpoints": {"a": {"url": f"{URL}/events/***"}}}) == ["/config/endpoints/a/url"]


async def test_ordinary_path_is_exported_and_its_masked_form_still_applies(harness):
    await harness.create(name="a", url=f"{URL}/stripe")
    assert (await export(harness))["endpoints"]["a"]["url"] == f"{URL}/stripe"
    assert await apply(harness, {"endpoints": {"a": {"url": f"{URL}/***"}}}) == []


async def test_export_has_every_field_that_the_api_can_set(harness):
    await create_vendor(harness)
    await harness.create(name="a", wildcard_sources=["pay"])
    exported = await export(harness)
    # An HTTP endpoint takes neither `aws` nor `login`.
    omitted = EndpointNew.model_fields.keys() - exported["endpoints"]["a"].keys()
    assert omitted == {"name", "secret", "aws", "gcp", "login"}
    assert TenantChange.model_fields.keys() - exported["settings"].keys() == {"name", "kind", "uid", "limits"}


@pytest.mark.parametrize(
    "change",
    [{"secret": "whsec_" + "REVG" * 8}, {"headers": {"Authorization": "hunter2"}}, {"url": f"{URL}?token=hunter2"}],
)
async def test_changed_secret_is_applied_once_and_a_pause_remains(harness, change):
    path = f"/v1/endpoints/{(await harness.create(name='a', **ENDPOINTS['http']))['id']}"
    await harness.send("POST", f"{path}/pause")
    assert [await apply(harness, {"endpoints": {"a": change}}) for _ in range(2)] == [["change endpoints a"], []]
    assert (await harness.get(path)).json()["state"] == "paused"


async def test_masked_header_keeps_its_value_when_another_is_added(harness):
    created = await harness.create(name="a", **ENDPOINTS["plain"])
    await apply(harness, {"endpoints": {"a": {"headers": {"x-word": "***", "X-New": "b"}}}})
    assert (await harness.get(f"/v1/endpoints/{created['id']}")).json()["headers"] == {"x-word": "hunter", "X-New": "b"}


async def test_all_errors_are_reported_and_nothing_is_applied(harness):
    same_uid = {"url": URL, "uid": "x"}
    config = {
        "event_types": {"good": {}, "relay.bad": {}},
        "schemas": {"good/v1": {}, "bad": {}},
        "settings": {"typo": 1},
        "endpoints": {"a": same_uid, "b": same_uid, "c": {"url": URL, "headers": {"Authorization": "***"}}},
    }
    paths = ["event_types/relay.bad", "schemas/bad", "settings/typo", "endpoints/b/uid", "endpoints/c/headers"]
    assert await apply(harness, config) == [f"/config/{path}" for path in paths]


async def test_limits_need_an_operator_and_are_predicted(harness):
    config = {"settings": {"limits": {"max_endpoints": 0}}, "endpoints": {"a": {"url": URL}}}
    assert await apply(harness, config) == ["/config/endpoints"]
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    assert await apply(harness, config) == ["/config/settings"]


async def test_pruned_endpoints_do_not_count_toward_the_limit(harness):
    def config(limit, names):
        return {"settings": {"limits": {"max_endpoints": limit}}, "endpoints": {name: {"url": URL} for name in names}}

    await apply(harness, config(2, "ab"))
    assert await apply(harness, config(2, "ac")) == ["/config/endpoints"]
    assert await apply(harness, config(2, "acd"), prune=True) == ["/config/endpoints"]
    assert await apply(harness, config(2, "ac"), prune=True) == ["create endpoints c", "remove endpoints b"]
    # A tenant that is over its limit can only shrink.
    assert await apply(harness, config(1, "d"), prune=True) == ["/config/endpoints"]
    assert await apply(harness, config(1, "a"), prune=True) == ["change settings", "remove endpoints c"]


async def test_admin_applies_an_export_from_a_tenant_with_other_limits(harness):
    exported = await export(harness)
    assert await apply(harness, {"settings": {"limits": {"max_endpoints": 5}}}) == ["change settings"]
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    assert await apply(harness, exported) == []


async def test_entry_with_too_many_numbers_is_rejected_before_they_are_converted(harness):
    endpoint = {"url": URL, "filter": {"data": {"a": [1e300] * 10_000}}}
    assert await apply(harness, {"endpoints": {"a": endpoint}}) == ["/config/endpoints/a"]


async def test_prune_touches_only_given_sections(harness):
    await apply(harness, {"event_types": {"a": {}}, "schemas": {"a/v1": {}}, "endpoints": {"a": {"url": URL}}})
    for section, name in (("event_types", "a"), ("endpoints", "a"), ("schemas", "a/v1")):
        assert await apply(harness, {section: {}}) == []
        assert await apply(harness, {section: {}}, prune=True) == [f"remove {section} {name}"]
        assert (await export(harness))[section] == {}
    assert await apply(harness, {"schemas": {"a/v1": {}}}) == ["create schemas a/v1"]


async def test_prune_refuses_undelivered_events(harness):
    deps, minutes = harness.api.state.deps, itertools.count(step=60)
    harness.api.state.deps = replace(deps, runtime=replace(deps.runtime, monotonic=lambda: next(minutes)))
    await harness.create(name="a")
    await harness.post_event()
    assert await apply(harness, {"endpoints": {}}, prune=True) == ["/config/endpoints/a"]
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    assert await apply(harness, {"endpoints": {}}, prune=True) == ["/config/endpoints/a"]
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await apply(harness, {"endpoints": {}}, prune=True) == ["remove endpoints a"]


async def test_prune_waits_for_earlier_events_of_an_endpoint_that_is_never_idle(harness):
    await harness.create(name="a")
    await harness.post_event()
    deps = harness.api.state.deps

    async def deliver_and_post(seconds):
        if seconds:
            await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
            await harness.post_event()

    harness.api.state.deps = replace(deps, runtime=replace(deps.runtime, sleep=deliver_and_post))
    reply = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {}}, "prune": True})
    assert (reply.status, len(reply.json()["warnings"])) == (200, 1)
    assert await harness.sql("select from deliveries where status = 'delivered'")


async def prune_while_an_event_arrives(harness, locked="endpoints", **kept):
    """Prune endpoints, and post an event while the apply waits for the rows of a locked table."""
    async with asyncio.timeout(30), harness.database.transaction() as holder:
        await holder.execute(f"select from {locked} for no key update")
        body = {"config": {"endpoints": kept}, "prune": True}
        pruning = asyncio.create_task(harness.send("POST", "/v1/config/apply", body))
        await wait_until_blocked(pruning, holder)
        await harness.post_event()
    return await pruning


async def test_prune_removes_and_names_an_endpoint_that_gets_an_event_after_planning(harness):
    await harness.create(name="a", event_types=["unused"])
    await harness.create(name="b")
    reply = await prune_while_an_event_arrives(harness)
    assert [each.split()[0] for each in reply.json()["warnings"]] == ["b"]
    assert (await export(harness))["endpoints"] == {}


async def test_warning_of_a_rename_resends_only_the_missed_event(harness):
    await harness.create(name="old")
    await harness.post_event()
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    reply = await prune_while_an_event_arrives(harness, new={"url": URL, "secret": SECRET})
    mode, since = re.search(r"--status (\w+) --since (\S+)", reply.json()["warnings"][-1]).groups()
    (new,) = (await harness.get("/v1/endpoints")).json()["data"]
    assert await replay(harness, new, mode, since=since) == 1


async def test_dead_letters_of_an_earlier_endpoint_with_the_name_do_not_block_a_prune(harness):
    earlier = await harness.create(name="a")
    await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await harness.send("DELETE", f"/v1/endpoints/{earlier['id']}")
    await harness.create(name="a")
    assert await apply(harness, {"endpoints": {}}, prune=True) == ["remove endpoints a"]


async def test_apply_that_fails_at_a_removal_changes_nothing(harness):
    await harness.create(name="a")
    await harness.create(name="b", event_types=["relay.*"])
    before, audited = await export(harness), await harness.count("audit")
    config = {
        "settings": {"limits": {"max_endpoints": 2}, "operational_events": True},
        "event_types": {"a": {}},
        "schemas": {"a/v1": {}},
        "endpoints": {"b": {"ordering": "key", "secret": SECRET}, "c": {"url": URL}},
    }
    async with asyncio.timeout(30), harness.database.transaction() as holder:
        await holder.execute("update endpoints set removed_at = now() where name = 'a'")
        applying = asyncio.create_task(harness.send("POST", "/v1/config/apply", {"config": config, "prune": True}))
        await wait_until_blocked(applying, holder)
    assert (await applying).status == 404
    del before["endpoints"]["a"]
    assert (await export(harness), await harness.count("audit")) == (before, audited)
    assert await harness.count("receipts") == 0


async def test_slow_apply_does_not_block_other_tenants_changes(harness):
    await harness.create(name="a")
    config = {"schemas": {"a/v1": {}}, "endpoints": {"a": {"description": "A"}, "b": {"url": URL}, "c": {"url": URL}}}
    await harness.create(name="other")
    async with asyncio.timeout(30), harness.database.transaction() as holder:
        await holder.execute("update endpoints set name = 'c' where name = 'other'")  # The apply's last insert waits.
        applying = asyncio.create_task(harness.send("POST", "/v1/config/apply", {"config": config}))
        await wait_until_blocked(applying, holder)
        assert await holder.fetchval("select locked_by_apply(array_agg(id)) from endpoints") == []
        before = await holder.fetchrow("select rules, schemas from versions for no key update nowait")
        await holder.execute("update endpoints set name = 'other' where name = 'c'")
    assert (await applying).status == 200
    assert [*(await harness.sql("select rules, schemas from versions"))[0]] == [before[0] + 3, before[1] + 1]


async def test_apply_reports_each_endpoint_change_as_an_event(harness):
    config = {"settings": {"operational_events": True}, "endpoints": {"ops": {"url": URL, "event_types": ["relay.*"]}}}
    await apply(harness, config)
    before = await harness.count("receipts")
    await apply(harness, {"endpoints": {"a": {"url": URL}, "ops": {"event_types": ["relay.*"], "ordering": "key"}}})
    assert await harness.count("receipts") == before + 2


async def test_very_large_apply_is_made_in_several_transactions(harness):
    config = {"event_types": {f"a{number}": {} for number in range(MAX_ATOMIC_CHANGES + 1)}}
    assert len(await apply(harness, config)) == await harness.count("event_types") == MAX_ATOMIC_CHANGES + 1
    assert len(await harness.sql("select distinct xmin::text from event_types")) == 2


async def test_prune_reports_an_event_that_arrives_during_the_removal(harness):
    await harness.create(name="a")
    assert len((await prune_while_an_event_arrives(harness, "versions")).json()["warnings"]) == 1
    assert await harness.count("deliveries") == 1


async def test_customer_has_no_configuration_and_withdraws_only_its_own_schemas(harness):
    async def enter(**fields):
        tenant = (await harness.send("POST", "/v1/tenants", {"name": "x", **fields})).json()
        harness.default_headers[:] = [("Relay-Tenant", tenant["id"])]

    await enter(kind="organization")
    await apply(harness, {"schemas": {"a/v1": False}})
    await enter(uid="ada")
    assert (await harness.get("/v1/config")).status == 403
    assert (await harness.send("POST", "/v1/config/apply", {"config": {}})).status == 403
    assert (await harness.send("DELETE", "/v1/schemas/a/v1")).status == 404
    await harness.send("PUT", "/v1/schemas/a/v1", {})
    assert (await harness.send("DELETE", "/v1/schemas/a/v1")).status == 204
    assert (await harness.get("/v1/schemas/a/v1")).body == b"false"
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).code == "schema_violation"


async def test_only_content_changes_a_schema(harness):
    await harness.send("PUT", "/v1/schemas/a/v1", {"title": "é", "const": 1})
    assert await apply(harness, {"schemas": {"a/v1": {"const": 1, "title": "é"}}}) == []
    assert await apply(harness, {"schemas": {"a/v1": {"const": True, "title": "é"}}}) == ["/config/schemas/a~1v1"]


async def test_withdrawal_restores_the_previous_version(harness):
    await apply(harness, {"schemas": {"a/v1": {}, "a/v2": False}})
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).code == "schema_violation"
    assert [(await harness.send("DELETE", "/v1/schemas/a/v2")).status for _ in range(2)] == [204, 404]
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == 202
    assert (await harness.get("/v1/schemas/a/v2")).status == 404
    assert [each["name"] for each in await harness.pages("/v1/schemas")] == ["a/v1"]
    assert (await harness.send("PUT", "/v1/schemas/a/v2", True)).code == "schema_exists"
    assert await apply(harness, {"schemas": {"a/v2": True}}) == ["/config/schemas/a~1v2"]
    assert (await harness.get("/v1/schemas/a/v2")).status == 404


async def test_identical_content_restores_a_withdrawn_version(harness):
    first = (await harness.send("PUT", "/v1/schemas/a/v1", {"title": "a", "required": ["total"]})).json()
    await harness.send("DELETE", "/v1/schemas/a/v1")
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == 202
    again = [await harness.send("PUT", "/v1/schemas/a/v1", {"required": ["total"], "title": "a"}) for _ in range(2)]
    assert [(each.status, each.json()["sha256"]) for each in again] == [(201, first["sha256"]), (200, first["sha256"])]
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).code == "schema_violation"
    actions = [each["action"] for each in await harness.pages("/v1/audit")]
    assert actions == ["schema.put", "schema.withdraw", "schema.put"]


async def test_schema_change_can_be_undone_and_redone(harness):
    old, new = {"a/v1": {}}, {"a/v1": {}, "a/v2": False}
    for schemas, status in [(new, 422), (old, 202)] * 2:
        assert await apply(harness, {"schemas": schemas}, prune=True)
        assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == status


async def test_unlisted_default_version_gets_a_warning(harness):
    async def named(config, **options):
        response = await harness.send("POST", "/v1/config/apply", {"config": config, **options})
        return [each.split()[0] for each in response.json()["warnings"]]

    await apply(harness, {"schemas": {"a/v1": {}, "a/v2": False}})
    assert await named({"schemas": {"a/v1": {}}}) == await named({"schemas": {}}, dry_run=True) == ["a/v2"]
    assert await named({"schemas": {"a/v2": False}}) == await named({"event_types": {}}) == []
    assert await named({"schemas": {"a/v1": {}}}, prune=True) == []


async def test_withdrawn_version_in_a_cached_catalog_is_not_an_outage(harness):
    await apply(harness, {"schemas": {"a/v1": False}})
    await harness.post_event("other")
    await harness.send("DELETE", "/v1/schemas/a/v1")
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == 202


async def test_example_that_violates_its_schema_gets_a_warning(harness):
    requests = [
        ("PUT", "/v1/event-types/a", {"example": 1}),
        ("PUT", "/v1/schemas/a/v1", {"maximum": 0}),
        ("PUT", "/v1/event-types/a", {"example": 2}),
        ("POST", "/v1/config/apply", {"config": {"event_types": {"a": {"example": 3}}}}),  # This also omits a/v1.
        ("POST", "/v1/config/apply", {"config": {"schemas": {"a/v2": {}}}, "dry_run": True}),
    ]
    assert [len((await harness.send(*each)).json().get("warnings", [])) for each in requests] == [0, 1, 1, 2, 0]


async def test_true_is_not_one(harness):
    for value in (1, True):
        endpoint = {"url": URL, "filter": {"data": {"a": value}}}
        config = {"settings": {"metadata": {"a": value}}, "endpoints": {"a": endpoint}}
        assert [len(await apply(harness, config)) for _ in range(2)] == [2, 0]


async def test_event_type_outside_the_catalog_gets_a_warning(harness):
    await harness.sql("update tenants set operational_events = true")
    endpoints = {"a": {"url": URL, "secret": SECRET, "event_types": ["invoice.*", "invoce.paid", "relay.*"]}}
    for catalog, count in (({}, 0), ({"event_types": {"invoice.paid": {}}}, 1), ({}, 1)):
        reply = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": endpoints, **catalog}})
        assert ["invoce.paid" in each for each in reply.json()["warnings"]] == [True] * count
