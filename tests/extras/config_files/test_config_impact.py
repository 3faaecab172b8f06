"""Tests for the preview of an apply."""

from urllib.parse import urlsplit

import pytest

from relay.web.errors import ErrorCode, reject
from tests.services.sources.management import authenticate

URL = "https://example.com/hooks"
LEDGER = {"url": URL, "event_types": ["a"], "filter": {"data": {"country": "no"}}}
SCHEMAS = {"a/v1": {"required": ["legacy"]}, "a/v2": {}}
STRICTER = {"schemas": {"a/v3": {"required": ["total"]}}}
KINDS = ("rejected", "removed", "added", "failed")


async def apply(harness, config, query="", **options):
    response = await harness.send("POST", f"/v1/config/apply{query}", {"config": config, **options})
    assert response.status == 200, response.body
    return response.json()


async def effects(harness, config, **options):
    impact = (await apply(harness, config, dry_run=True, **options))["impact"]
    assert impact["checked"]
    return {kind: impact[kind] for kind in KINDS if impact[kind]}


@pytest.fixture
async def traffic(harness):
    await apply(harness, {"schemas": SCHEMAS, "endpoints": {"ledger": LEDGER}})
    for event in ({"country": "no", "total": 1}, {"country": "no"}, {"country": "se", "total": 1}, {"type": "b"}):
        assert (await harness.send("POST", "/v1/events", {"type": "a", **event})).status == 202


async def test_dry_run_counts_each_kind_of_change(harness, traffic):
    everything = {"endpoints": {"all": {"url": URL}}}
    assert await effects(harness, everything) == {"added": 4}
    assert await effects(harness, {"endpoints": {"ledger": LEDGER | {"description": "Books"}}}) == {}
    assert await effects(harness, {"endpoints": {"ledger": LEDGER | {"event_types": ["c"]}}}) == {"removed": 2}
    assert await effects(harness, {"endpoints": {"ledger": {}}}) == {"added": 2}
    assert await effects(harness, STRICTER) == {"rejected": 1}
    wider = {"endpoints": {"ledger": LEDGER | {"filter": None}}}
    assert await effects(harness, STRICTER | wider) == {"rejected": 1, "added": 1}
    assert await effects(harness, {"schemas": {"a/v1": SCHEMAS["a/v1"]}}, prune=True) == {"rejected": 3}
    assert await effects(harness, {"settings": {"strict_schemas": True}}) == {"rejected": 1}


async def test_restored_schema_is_previewed(harness, traffic):
    await apply(harness, STRICTER)
    await harness.send("DELETE", "/v1/schemas/a/v3")
    assert await effects(harness, STRICTER) == {"rejected": 1}


async def test_events_from_before_a_restore_do_not_look_pinned(harness):
    await apply(harness, {"schemas": {"a/v1": {}, "a/v2": {}}})
    await harness.send("DELETE", "/v1/schemas/a/v2")
    await harness.send("POST", "/v1/events", {"type": "a"})
    await apply(harness, {"schemas": {"a/v2": {}}})
    assert await effects(harness, STRICTER) == {"rejected": 1}


async def test_only_a_dry_run_or_a_request_previews(harness, traffic):
    assert (await apply(harness, STRICTER, "?preview=true"))["impact"]["rejected"] == 1
    assert (await apply(harness, {"schemas": {"a/v4": False}}))["impact"] is None
    unchanged = {"settings": {"strict_schemas": False}, "schemas": SCHEMAS, "endpoints": {"ledger": LEDGER}}
    assert (await apply(harness, unchanged, dry_run=True))["impact"] is None


@pytest.mark.parametrize("error", [reject(ErrorCode.RATE_LIMITED, "Busy."), RuntimeError()])
async def test_failed_preview_warns_and_blocks_nothing(harness, monkeypatch, error):
    async def fail(*_):
        raise error

    monkeypatch.setattr("relay.extras.config_files.services.impact.preview_changes", fail)
    result = await apply(harness, STRICTER, "?preview=true")
    assert (result["impact"], len(result["warnings"])) == (None, 1)
    assert (await harness.get("/v1/schemas/a/v3")).status == 200


@pytest.mark.parametrize(("method", "body", "status"), [("PATCH", {"burst": 7}, 200), ("DELETE", None, 404)])
async def test_edit_during_the_preview_is_kept(harness, monkeypatch, method, body, status):
    path = f"/v1/endpoints/{(await harness.create(name='ledger'))['id']}"

    async def interfere(*_):
        await harness.send(method, path, body)

    monkeypatch.setattr("relay.extras.config_files.services.service.preview_plan", interfere)
    config = STRICTER | {"endpoints": {"ledger": LEDGER}}
    applied = await harness.send("POST", "/v1/config/apply?preview=true", {"config": config})
    assert (applied.status, (await harness.get("/v1/schemas/a/v3")).status) == (status, status)
    assert (await harness.get(path)).json().get("burst") == (body and 7)


async def test_source_changes_reach_unlisted_endpoints(harness):
    await authenticate(harness)
    source = {"provider": "token", "type_prefix": "shop", "type_from": "body:kind"}
    paid = {"url": URL, "event_types": ["shop.paid"]}
    await apply(harness, {"sources": {"shop": source}, "endpoints": {"handler": paid | {"source": "shop"}}})
    ingest_url = (await harness.get("/v1/sources")).json()["data"][0]["ingest_url"]
    assert (await harness.send("POST", urlsplit(ingest_url).path, {"kind": "paid"})).status < 300
    renamed = {"sources": {"shop": {"type_prefix": "store"}}}
    assert await effects(harness, renamed) == {}
    assert await effects(harness, {"sources": {}}, prune=True) == {"removed": 1}
    assert await effects(harness, {"sources": {"shop": {"forward_to": f"{URL}/all"}}}) == {"added": 1}
    await apply(harness, {"endpoints": {"unlinked": paid}})
    assert await effects(harness, renamed) == {"removed": 1}
    retyped = await apply(harness, {"sources": {"shop": {"type_from": "body:other"}}}, dry_run=True)
    assert "type_from" in retyped["impact"]["coverage"]["gaps"][-1]


async def test_catalog_that_loses_its_only_schema_is_warned_about(harness):
    catalog = {"event_types": {"invoice.paid": {}}}
    assert not (await apply(harness, catalog | {"schemas": {"invoice.paid/v1": {"type": "object"}}}))["warnings"]
    (warning,) = (await apply(harness, catalog, prune=True))["warnings"]
    assert "invoice.paid/v1" in warning
    assert not (await apply(harness, {"endpoints": {}}))["warnings"]
