"""Test the console's recovery pages."""

from tests.api.v1.test_recoveries import outage, step

PATH = "/console/recoveries"


async def test_recovery_is_started_canceled_and_started_again(harness):
    await outage(harness.relay)
    browser = harness.browser()
    await browser.get(PATH)
    assert (await browser.post(PATH, {"since": "soon"})).status == 422
    for status, count in (("canceled", "0"), ("done", "2")):
        url = (await browser.post(PATH, {"since": "2020-01-01T00:00"})).location
        if status == "canceled":
            await browser.post(f"{url}/cancel", {})
        while await step(harness.relay):
            pass
        page = await browser.get(url)
        assert (page.values("data-status"), page.values("data-count")) == ([status], [count])
        assert url in (await browser.get(PATH)).markup
