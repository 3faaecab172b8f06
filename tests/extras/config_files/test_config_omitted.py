"""Tests for the fields that a configuration omits."""

import pytest

from tests.extras.config_files.applying import ENDPOINTS, URL, apply, export, forget_applies
from tests.services.sources.management import authenticate, create_vendor, patch

CODE = "function handler(webhook) { return webhook; }"
DELETIONS = [
    ("endpoints", {"url": URL}, {"filter": {"data": {"plan": "pro"}}, "event_types": ["a.*"], "timeout_seconds": 3}),
    ("endpoints", {"url": URL}, {"headers": {"Authorization": "hunter"}, "retry": {"max_attempts": 2}, "uid": "u"}),
    ("endpoints", {"url": URL}, {"oauth2": ENDPOINTS["oauth"]["oauth2"], "transformation": {"code": CODE}}),
    ("endpoints", {"url": URL, "adaptive_concurrency": True}, {"max_in_flight": 3, "ack": "explicit"}),
    ("endpoints", ENDPOINTS["chat"], {"rate_per_second": 7, "description": "x"}),
    ("endpoints", ENDPOINTS["pull"], {"max_age_seconds": 600}),
    ("event_types", {}, {"description": "x", "example": 0, "archived": True}),
    ("sources", {"provider": "hmac", "hmac": {"header": "X-Mac"}}, {"type_prefix": "eu", "keep_rejected": False}),
    ("sources", {"auth": ["hmac"]}, {"type_from": "header:X-Type"}),
]


async def send(harness, config, **options):
    reply = await harness.send("POST", "/v1/config/apply", {"config": config, **options})
    assert reply.status == 200, reply
    return reply.json()


async def omitted(harness, config):
    result = await send(harness, config, dry_run=True)
    return {" ".join(each["path"]): set(each["fields"]) for each in result["omitted"]}


@pytest.mark.parametrize(("section", "kept", "deleted"), [each for each in DELETIONS if each[0] != "event_types"])
async def test_field_that_leaves_an_entry_is_reset(harness, section, kept, deleted):
    await authenticate(harness)
    await send(harness, {section: {"a": kept | deleted, "new": kept}})
    short = {section: {"a": kept}}
    for dry_run in (True, False):
        result = await send(harness, short, dry_run=dry_run)
        (change,) = result["changes"]
        assert ({each["field"] for each in change["fields"]}, result["omitted"]) == (set(deleted), [])
    exported = (await export(harness))[section]
    assert exported["a"] == exported["new"]


async def test_a_sources_field_that_no_apply_set_is_kept(harness):
    await authenticate(harness)
    config = {"sources": {"a": {"provider": "token"}}}
    await send(harness, config)
    (source,) = (await harness.get("/v1/sources")).json()["data"]
    await patch(harness, source, type_prefix="eu")
    assert await apply(harness, config) == []
    assert await omitted(harness, config) == {"sources a": {"type_prefix"}}


async def enter_organization(harness):
    tenant = (await harness.send("POST", "/v1/tenants", {"name": "x", "kind": "organization"})).json()
    harness.default_headers[:] = [("Relay-Tenant", tenant["id"])]
    return f"/v1/tenants/{tenant['id']}"


@pytest.mark.parametrize("shorter", [{}, {"portal": {}, "endpoint_defaults": {}}])
async def test_deleted_settings_are_reset_except_default_channels_and_limits(harness, shorter):
    path = await enter_organization(harness)
    expected = (await export(harness))["settings"]
    settings = {
        "strict_schemas": True,
        "portal": {"frame_ancestors": ["https://old.example.com"]},
        "endpoint_defaults": {"timeout_seconds": 3, "channels": ["v2"]},
        "restrict_customer_keys": False,
        "limits": {"max_endpoints": 5},
    }
    await send(harness, {"settings": settings})
    await harness.send("PATCH", path, {"portal": {"name": "From the console"}})
    assert await apply(harness, {"endpoints": {}}) == []

    assert await apply(harness, {"settings": shorter}) == ["change settings"]

    expected["portal"]["name"] = "From the console"
    expected["endpoint_defaults"]["channels"] = ["v2"]
    expected["restrict_customer_keys"] = False
    assert (await export(harness))["settings"] == expected
    assert (await harness.get(path)).json()["limits"]["max_endpoints"] == 5
    assert await apply(harness, {"settings": shorter}) == []


async def test_a_reset_does_not_start_erasing_an_older_organizations_payloads(harness):
    path = await enter_organization(harness)
    await harness.send("PATCH", path, {"svix_payload_retention": False})

    assert (await send(harness, {"settings": {}}))["omitted"] == []
    assert await apply(harness, {"settings": {}}, reset_omitted=True) == []
    assert await apply(harness, {"settings": {"svix_payload_retention": True}}) == ["change settings"]


async def test_a_deleted_setting_that_the_key_cannot_change_is_only_reported(harness):
    await send(harness, {"settings": {"strict_schemas": True, "notify_after_seconds": 600}})
    key = (await harness.send("POST", "/v1/keys", {"name": "ci", "scopes": ["admin"]})).json()
    harness.default_headers[:] = [("Authorization", f"Bearer {key['secret']}")]
    result = await send(harness, {"settings": {}})
    (change,) = result["changes"]
    assert [each["field"] for each in change["fields"]] == ["notify_after_seconds"]
    assert result["omitted"] == [{"path": ["settings"], "fields": ["strict_schemas"]}]


async def test_only_fields_of_the_last_apply_are_reset(harness):
    await create_vendor(harness)
    endpoint = await harness.create(name="a", description="Old", timeout_seconds=3, wildcard_sources=["pay"])
    path = f"/v1/endpoints/{endpoint['id']}"
    assert await apply(harness, {"endpoints": {"a": {"description": "Old", "wildcard_sources": ["pay"]}}}) == []
    short = {"endpoints": {"a": {}}}
    assert await apply(harness, short) == ["change endpoints a"]
    shown = (await harness.get(path)).json()
    assert (shown["description"], shown["timeout_seconds"], shown["wildcard_sources"]) == (None, 3, ["pay"])
    await harness.send("PATCH", path, {"description": "From the console"})
    assert await apply(harness, short) == []
    await apply(harness, short, reset_omitted=True)
    assert (await harness.get(path)).json()["wildcard_sources"] == ["pay"]


async def test_deleted_parts_of_a_handlers_entry_are_reset(harness):
    await authenticate(harness)
    sources = {name: {"provider": "token", "forward_to": URL} for name in ("a", "new")}
    kept = {"retry": {"max_seconds": 900}, "transformation": {"code": CODE}}
    full = {
        "retry": {"max_seconds": 900, "max_attempts": 4},
        "transformation": {"code": CODE, "variables": {"A": "b"}},
        "headers": {"Authorization": "hunter"},
    }
    await send(harness, {"sources": sources, "endpoints": {"a": full, "new": kept}})
    for endpoints in ({"a": kept, "new": kept}, {"a": {}, "new": {}}):
        await send(harness, {"sources": sources, "endpoints": endpoints})
        exported = (await export(harness))["endpoints"]
        assert exported["a"] == exported["new"] | {"source": "a"}
    assert exported["a"]["transformation"] is None


@pytest.mark.parametrize("in_organization", [False, True])
async def test_deleted_fields_are_named_and_reset_to_those_of_a_new_entry(harness, in_organization):
    await authenticate(harness)
    if in_organization:
        tenant = (await harness.send("POST", "/v1/tenants", {"name": "x", "kind": "organization"})).json()
        harness.default_headers.append(("Relay-Tenant", tenant["id"]))
    full, short, expected = {}, {}, {}
    for number, (section, kept, deleted) in enumerate(DELETIONS):
        full.setdefault(section, {})[f"a{number}"] = kept | deleted
        short.setdefault(section, {}).update({f"a{number}": kept, f"new{number}": kept})
        expected[f"{section} a{number}"] = set(deleted)
    await send(harness, full)
    await forget_applies(harness)
    assert await omitted(harness, full) == await omitted(harness, await export(harness)) == {}
    await send(harness, short)
    assert await omitted(harness, short) == expected
    assert set(await apply(harness, short, reset_omitted=True)) == {f"change {each}" for each in expected}
    assert await omitted(harness, short) == {}
    exported = await export(harness)
    for number, (section, _, _) in enumerate(DELETIONS):
        assert exported[section][f"a{number}"] == exported[section][f"new{number}"]


async def test_settings_and_merged_objects_are_reset(harness):
    path = await enter_organization(harness)
    initial = (await export(harness))["settings"]
    settings = {"strict_schemas": True, "portal": {"name": "A", "color": "#ffffff"}, "limits": {"max_endpoints": 5}}
    settings["endpoint_defaults"] = {"timeout_seconds": 3}
    script = {"code": CODE, "variables": {"A": "b"}, "enabled": False}
    await send(harness, {"settings": settings, "endpoints": {"a": {"url": URL, "transformation": script}}})
    await forget_applies(harness)
    endpoints = {"endpoints": {"a": {"transformation": {"code": CODE}}}}
    assert await omitted(harness, endpoints) == {"endpoints a": {"transformation.variables", "transformation.enabled"}}
    short = {"settings": {"portal": {"name": "A"}}, **endpoints}
    assert (await omitted(harness, short))["settings"] == {"strict_schemas", "portal.color", "endpoint_defaults"}
    assert await apply(harness, short, reset_omitted=True) == ["change settings", "change endpoints a"]
    assert await omitted(harness, short) == {}
    assert await apply(harness, {"settings": {}}, reset_omitted=True) == ["change settings"]
    assert (await export(harness))["settings"] == initial
    assert (await harness.get(path)).json()["limits"]["max_endpoints"] == 5


async def test_limit_that_follows_adaptive_concurrency_is_not_omitted(harness):
    await harness.create(name="a")
    assert await omitted(harness, {"endpoints": {"a": {"adaptive_concurrency": True}}}) == {}


async def test_pruned_type_with_a_schema_stays_archived(harness):
    await harness.send("PUT", "/v1/schemas/old/v1", {"type": "object"})
    await harness.send("PUT", "/v1/event-types/old", {"description": "Old.", "archived": True})
    config = {"event_types": {"new": {"description": "New."}}}
    await send(harness, config, prune=True)
    left = (await harness.get("/v1/event-types/old")).json()
    assert (left["archived"], left["description"]) == (True, "")
    assert not (await send(harness, config, prune=True))["changes"]
