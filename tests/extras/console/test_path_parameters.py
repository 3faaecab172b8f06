"""Path parameters cannot reach another resource."""

import pytest

from tests.extras.console.harness import Browser, ConsoleHarness


@pytest.mark.parametrize("name", ["../../metrics", "../endpoints", "a/../../keys", "."])
async def test_dot_segments_in_name_reach_no_other_route(browser: Browser, name: str) -> None:
    assert (await browser.get(f"/console/settings/schemas/{name}")).status == 404


async def test_encoded_slash_in_id_reaches_no_other_route(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create()
    assert (await browser.get(f"/console/endpoints/{endpoint['id']}%2Fdeliveries")).status == 404
