"""The portal offers the events that were never queued for an endpoint."""

import pytest

from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.services.endpoints.editing import change
from tests.services.failures.disabling import act
from tests.services.resending.offers import tick
from tests.services.resending.recoveries import finish


@pytest.fixture
async def ada(harness, organization):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    return Customer(create_portal(harness.api.state.deps), token, {})


def offer_on(page):
    return page.markup.partition("data-left-behind")[2].partition("</div>")[0]


async def test_corrected_channel_is_offered_and_the_check_repeats_it(harness, ada):
    endpoint = await harness.create(channels=["ue"])
    path = f"{BASE}/endpoints/{endpoint['id']}"
    await tick(harness)
    await harness.post_event(relay_channels="eu")

    form = (await ada.open("GET", f"{path}/edit")).form("url")
    saved = await ada.save(f"{path}/edit", **form | {"channels": "eu"})
    offer = offer_on(await ada.open("GET", saved.location))
    assert 'name="missing_since"' in offer
    assert offer.count("<time") == 1

    await change(harness, endpoint, description="Europe")
    started = await ada.open("POST", f"{path}/recover")
    await finish(harness, "/v1" + started.location.removeprefix(BASE))
    assert 'name="missing_since"' in offer_on(await ada.open("GET", started.location))


async def test_turned_off_endpoint_counts_what_passed(harness, ada):
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    await harness.post_batch(3)
    pages = f"{BASE}/endpoints/{endpoint['id']}", f"{BASE}/deliveries?status=failed"

    for page in pages:
        offer = offer_on(await ada.open("GET", page))
        assert "3 events" in offer
        assert "<form" not in offer
    await act(harness, endpoint, "resume")
    for page in pages:
        assert 'name="turned_off_since"' in offer_on(await ada.open("GET", page))
