"""Path parameters cannot reach another resource."""

from __future__ import annotations

import pytest

from tests.console.world import Browser, ConsoleWorld


@pytest.mark.parametrize("name", ["../../metrics", "../endpoints", "a/../../keys", "."])
async def test_dots_in_a_name_lead_to_no_other_route(browser: Browser, name: str) -> None:
    assert (await browser.get(f"/console/settings/schemas/{name}")).status == 404


async def test_a_quoted_slash_in_an_id_leads_to_no_other_route(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create()
    assert (await browser.get(f"/console/endpoints/{endpoint['id']}%2Fdeliveries")).status == 404
