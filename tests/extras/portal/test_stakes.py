"""The portal asks before an action affects a customer's undelivered events."""

import re

import pytest

from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.support.questions import answer_to

PAGE = f"{BASE}/endpoints/{{id}}"


async def open_portal(harness, organization, **fields):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    endpoint = await harness.create(**fields)
    await harness.post_event()
    return Customer(create_portal(harness.api.state.deps), token, {"endpoints": endpoint["id"]}), endpoint


def stakes(page):
    return re.findall(r'data-stake="(\w+)"', page.markup)


@pytest.mark.parametrize(("choice", "state"), [("send", "pending"), ("cancel", "canceled")])
async def test_narrowing_requires_a_choice(harness, organization, choice, state):
    ada, endpoint = await open_portal(harness, organization)
    form = {"url": endpoint["url"], "filter": '{"data": {"kind": "other"}}'}
    asked = await ada.open("POST", f"{PAGE}/edit", **form)
    assert stakes(asked) == ["excluded", "unreached"]
    await harness.post_event()
    saved = await ada.open("POST", f"{PAGE}/edit", **form, **answer_to(asked, choice))
    assert "2 events" in (await ada.open("GET", saved.location)).texts('role="status"')[0]
    assert [row[0] for row in await harness.sql("select delivery_state(d) from deliveries d")] == [state] * 2


async def test_pausing_asks_if_events_would_expire(harness, organization):
    ada, _ = await open_portal(harness, organization, max_age_seconds=3600)
    dialog = await ada.open("POST", f"{PAGE}/pause")
    assert stakes(dialog) == ["held", "expiring"]
    assert (await ada.open("POST", f"{PAGE}/pause", seen=dialog.seen)).status == 303
