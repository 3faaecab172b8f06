"""`adaptive_concurrency` changes the default of `max_in_flight`, but never a limit that a user chose."""

import pytest

from tests.extras.config_files.applying import apply, export
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.editing import change, sign_in

ON, OFF = {"adaptive_concurrency": True}, {"adaptive_concurrency": False}


@pytest.mark.parametrize(
    ("requests", "limits"),
    [
        ([{}, ON, OFF], [32, 256, 32]),
        ([ON, OFF], [256, 32]),
        ([{"max_in_flight": 32}, ON], [32, 32]),
        ([ON | {"max_in_flight": 5}, OFF], [5, 5]),
        ([{}, {"max_in_flight": 32}, ON], [32, 32, 32]),
        ([ON | {"url": "telegram://-100123", "secret": "123456:" + "A" * 35}, OFF], [1, 1]),
    ],
)
async def test_only_a_default_limit_follows_the_option(harness, requests, limits):
    endpoint = (await harness.send("POST", ENDPOINTS, {"url": URL} | requests[0])).json()
    changed = [(await change(harness, endpoint, **each)).json() for each in requests[1:]]
    assert [each["max_in_flight"] for each in (endpoint, *changed)] == limits


async def test_limit_that_an_older_version_stored_holds(harness):
    endpoint = await harness.create()
    await harness.sql("update endpoints set max_in_flight = 5")
    assert (await change(harness, endpoint, **ON)).json()["max_in_flight"] == 5


@pytest.mark.parametrize(("fields", "limit"), [(ON, 256), (ON | {"max_in_flight": 32}, 32)])
async def test_file_turns_it_on_in_one_step(harness, fields, limit):
    await harness.create(name="slow")
    config = {"endpoints": {"slow": fields}}
    assert [await apply(harness, config) for _ in range(2)] == [["change endpoints slow"], []]
    assert (await export(harness))["endpoints"]["slow"].items() >= (ON | {"max_in_flight": limit}).items()


@pytest.mark.parametrize(("defaults", "limit"), [(OFF, None), (ON, 256), (ON | {"max_in_flight": 50}, 50)])
async def test_portal_session_stays_within_the_organizations_limit(harness, organization, defaults, limit):
    await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"endpoint_defaults": defaults})
    await sign_in(harness, organization)
    created = await harness.send("POST", ENDPOINTS, {"url": URL} | ON)
    for reply in (created, await change(harness, await harness.create(), **ON)):
        assert (reply.status == 422, reply.json().get("max_in_flight")) == (limit is None, limit)


async def test_editing_another_field_of_an_export_keeps_the_limit_a_default(harness):
    endpoint, config = await harness.create(name="slow"), await export(harness)
    config["endpoints"]["slow"]["burst"] = 7
    assert await apply(harness, config) == ["change endpoints slow"]
    assert (await change(harness, endpoint, **ON)).json()["max_in_flight"] == 256


@pytest.mark.parametrize(("fields", "warnings"), [(ON, 1), (ON | {"max_in_flight": 100}, 0), ({"burst": 7}, 0)])
async def test_apply_warns_if_the_exported_limit_prevents_growth(harness, fields, warnings):
    await harness.create(name="slow")
    config = await export(harness)
    config["endpoints"]["slow"] |= fields
    assert len((await harness.send("POST", "/v1/config/apply", {"config": config})).json()["warnings"]) == warnings
