"""Claims about where the console's calls of the API lead."""

from __future__ import annotations

import pytest

from relay.console.calls import Api, ApiRefused
from relay.web.auth.caller import ANONYMOUS
from relay.web.problems import ErrorCode
from tests.console.world import Browser, ConsoleWorld


@pytest.mark.parametrize("name", ["../../metrics", "../endpoints", "a/../../keys", "."])
async def test_dots_in_a_name_lead_to_no_other_route(browser: Browser, name: str) -> None:
    assert (await browser.get(f"/console/settings/schemas/{name}")).status == 404


async def test_a_quoted_slash_in_an_id_leads_to_no_other_route(world: ConsoleWorld) -> None:
    endpoint = await world.relay.create()
    with pytest.raises(ApiRefused) as refused:
        await Api(world.relay.api, ANONYMOUS).get(f"/v1/endpoints/{endpoint['id']}%2Fdeliveries")
    assert refused.value.code is ErrorCode.NOT_FOUND
