"""Every interface warns of a second endpoint with the same URL and an overlapping subscription."""

import pytest

from relay.domain.endpoints.duplicates import describe_duplicate
from tests.gateway.api.harness import ENDPOINTS

URL = "https://example.com/hooks?token=Zq7xK2mVb9Lr4TtW8pYc3NdH"
WARNING = describe_duplicate("first")


@pytest.mark.parametrize(
    ("second", "warns"),
    [({}, True), ({"event_types": ["order.*"]}, False), ({"url": URL.replace("Zq7", "Ab1")}, False)],
)
async def test_creation(harness, second, warns):
    await harness.create(name="first", url=URL, event_types=["invoice.*"])
    created = await harness.create(**{"url": URL, **second})
    assert (WARNING in created["warnings"]) is warns


@pytest.mark.parametrize(("method", "suffix"), [("PATCH", ""), ("POST", "/preview")])
@pytest.mark.parametrize(
    ("before", "change", "warns"),
    [
        ({}, {"url": URL}, True),
        ({"url": URL, "event_types": ["order.*"]}, {"event_types": ["*.paid"]}, True),
        ({"url": URL}, {"event_types": ["order.*"]}, False),
        ({"url": URL}, {"description": "Moves to a new secret."}, False),
    ],
)
async def test_edit(harness, method, suffix, before, change, warns):
    await harness.create(name="first", url=URL, event_types=["invoice.*"])
    second = await harness.create(**before)
    changed = await harness.send(method, f"{ENDPOINTS}/{second['id']}{suffix}", change)
    assert (WARNING in changed.json()["warnings"]) is warns


async def test_endpoint_does_not_duplicate_itself(harness):
    first = await harness.create(name="first", url=URL)
    changed = await harness.send("PATCH", f"{ENDPOINTS}/{first['id']}", {"event_types": ["invoice.*"]})
    assert WARNING not in changed.json()["warnings"]


@pytest.mark.parametrize(
    ("is_stored", "names", "prune", "warns"),
    [(False, ["first", "second"], False, True), (True, ["second"], False, True), (True, ["second"], True, False)],
)
async def test_apply_compares_the_endpoints_that_remain(harness, is_stored, names, prune, warns):
    if is_stored:
        await harness.create(name="first", url=URL)
    config = {"endpoints": {name: {"url": URL} for name in names}}
    applied = await harness.send("POST", "/v1/config/apply", {"config": config, "prune": prune})
    assert (f"second: {WARNING}" in applied.json()["warnings"]) is warns
