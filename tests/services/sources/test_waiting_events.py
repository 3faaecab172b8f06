"""Changing a source's secret counts the waiting events that the new one will sign."""

import re

import pytest

from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.sources.links import SECRET, post
from tests.services.sources.management import SOURCES, authenticate, create_source


@pytest.fixture
async def source(harness):
    """A source with three events that wait at two handlers, and an endpoint's test."""
    await authenticate(harness)
    source = await create_source(harness, "code", provider="github", secret=SECRET, forward_to=URL)
    second = await harness.create(name="second", source="code", sign_as_vendor=True)
    for _ in range(3):
        await post(harness, source, github_secret=SECRET)
    assert (await harness.send("POST", f"{ENDPOINTS}/{second['id']}/test", {})).status == 202
    return source


@pytest.mark.parametrize("way", ["update", "rotate", "apply", "dry run"])
async def test_only_a_new_secret_reports_the_count(harness, source, way):
    path = f"{SOURCES}/{source['id']}"
    handlers = ["2"] if way == "rotate" else []
    for secret, expected in ((SECRET, []), ("live", ["3", *handlers])):
        config = {"sources": {"code": {"provider": "github", "secret": secret}}}
        request = {
            "update": ("PATCH", path, {"secret": secret}),
            "rotate": ("POST", f"{path}/rotate", {"secret": secret}),
        }.get(way, ("POST", "/v1/config/apply", {"config": config, "dry_run": way == "dry run"}))
        assert re.findall(r" (\d+) ", " ".join((await harness.send(*request)).json()["warnings"])) == expected


async def test_dead_letters_count_until_they_are_discarded(harness, source):
    await harness.sql("update deliveries set status = 'dead', dead_at = now(), dead_reason = 'internal_error'")
    for secret, expected in (("next", ["3", "3"]), ("live", [])):
        changed = await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"secret": secret})
        assert re.findall(r" (\d+) ", " ".join(changed.json()["warnings"])) == expected
        await harness.send("POST", "/v1/dead-letters/discard", {})


async def test_count_says_when_it_reached_its_bound(harness, source):
    for bound, expected in ((2, (2, 0, False)), (8, (3, 0, True))):
        (row,) = await harness.database.fetch("count_events_to_sign", source["tenant"], "code", bound, None)
        assert tuple(row) == expected
