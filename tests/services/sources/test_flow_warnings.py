"""Responses and the doctor warn when a source and its endpoints do not reach each other."""

import pytest

from tests.extras.config_files.applying import URL
from tests.services.sources.flows import diagnose
from tests.services.sources.management import authenticate, create_source, patch


@pytest.fixture
async def source(harness):
    await authenticate(harness)
    return await create_source(harness, "payments", provider="stripe", secret="whsec_hunter", forward_to=URL)


async def test_a_type_without_the_prefix_is_reported_everywhere(harness, source):
    path = f"/v1/endpoints/{source['endpoint']['id']}"
    assert (source["warnings"], await diagnose(harness)) == ([], ())

    wrong_type, unreceived = (await harness.send("PATCH", path, {"event_types": ["invoice.*"]})).json()["warnings"]

    assert "stripe.invoice.*" in wrong_type
    assert (await harness.get(path)).json()["warnings"] == [wrong_type]
    assert (await harness.get(f"/v1/sources/{source['id']}")).json()["warnings"][1] == unreceived
    assert len(await diagnose(harness)) == 2
    assert (await harness.create(source="payments", event_types=["invoice.*"]))["warnings"] == [wrong_type]


async def test_a_new_prefix_names_the_endpoints_that_it_leaves_behind(harness, source):
    await harness.create(name="archive", event_types=["stripe.*"])
    await harness.create(name="filtered", source="payments", filter={"type": "stripe.invoice.paid"})
    warnings = (await patch(harness, source, type_prefix="billing"))["warnings"]
    assert [each.split(":")[0] for each in warnings] == ["filtered", "archive"]


@pytest.mark.parametrize(("when_disabled", "count"), [("hold", 0), ("skip", 2)])
async def test_disabling_the_last_handler_warns_if_it_skips_events(harness, source, when_disabled, count):
    path = f"/v1/endpoints/{source['endpoint']['id']}"
    await harness.send("PATCH", path, {"when_disabled": when_disabled})
    assert len((await harness.send("POST", f"{path}/disable")).json()["warnings"]) == count


@pytest.mark.parametrize("order", [1, -1])
async def test_a_removal_warns_about_the_side_that_remains(harness, source, order):
    first, second = [f"/v1/sources/{source['id']}", f"/v1/endpoints/{source['endpoint']['id']}"][::order]
    assert "payments" in (await harness.send("DELETE", first)).headers["relay-warning"]
    assert len((await harness.get(second)).json()["warnings"]) == len(await diagnose(harness)) == 1
    assert "relay-warning" not in (await harness.send("DELETE", second)).headers


@pytest.mark.parametrize("link", [{"source": "payments"}, {"event_types": ["stripe.*"]}])
async def test_latest_only_warns_about_a_vendors_keys_and_order(harness, source, link):
    endpoint = await harness.create(name="debounced", ordering="key", latest_only=True, **link)
    (keyless,) = endpoint["warnings"]
    changed = await patch(harness, source, ordering_key_from="body:id")
    (unordered,) = (await harness.get(f"/v1/endpoints/{endpoint['id']}")).json()["warnings"]

    assert ["ordering_key_from" in each for each in (keyless, unordered)] == [True, False]
    assert changed["warnings"] == [f"debounced: {unordered}"]
    assert (await patch(harness, source, ordering_key_from=None))["warnings"] == [f"debounced: {keyless}"]
    assert len(await diagnose(harness)) == 1


async def test_apply_gives_the_warnings_of_latest_only(harness):
    await authenticate(harness)
    script = {"code": 'function handler(w) { w.cancel = w.payload.ref !== "main"; return w; }'}
    deploy = {"url": URL, "source": "code", "ordering": "key", "latest_only": True, "transformation": script}
    for place in (None, "body:repository.id", None):
        sources = {"code": {"provider": "token", "ordering_key_from": place}}
        config = {"sources": sources, "endpoints": {"deploy": deploy}}
        applied = (await harness.send("POST", "/v1/config/apply", {"config": config})).json()
        (shown,) = (await harness.get("/v1/endpoints")).json()["data"]
        assert len(shown["warnings"]) == 2
        assert applied["warnings"][-2:] == [f"deploy: {each}" for each in shown["warnings"]]
