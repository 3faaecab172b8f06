"""Test the pages for filters and replays."""

from tests.extras.console.pages.endpoint_forms import form_fields
from tests.services.resending.replays import finish


async def test_filter_is_tried_and_then_saved(harness, browser):
    endpoint = await harness.relay.create()
    await harness.relay.post_batch(3)
    path, pattern = f"/console/endpoints/{endpoint['id']}/filter", '{"data": {"$gte": 1}}'
    await browser.get(path)

    invalid = [await browser.post(path, {"filter": text}) for text in ("{", "[]", '{"data": {"$gte": []}}')]
    tried = await browser.post(path, {"filter": pattern})
    unsaved = (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()
    await browser.save(path, {"filter": pattern, "save": "yes"})

    assert [page.status for page in invalid] == [422, 422, 422]
    assert "data.$gte" in invalid[2].text
    assert (tried.values("data-examined"), tried.values("data-matched"), unsaved["filter"]) == (["3"], ["2"], None)
    assert (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()["filter"] == {"data": {"$gte": 1}}


async def test_receipt_without_subscribers_is_not_shown_as_failed(harness, browser):
    await harness.relay.create(filter={"id": "other"})
    accepted = await harness.relay.post_event()

    page = await browser.get(f"/console/receipts/{accepted['receipt_id']}")

    assert page.status == 200
    assert not any("stopped" in classes or "bad" in classes.split() for classes in page.values("class"))


async def test_replay_is_started_watched_and_canceled(harness, browser):
    await harness.relay.post_batch(2)
    path = f"/console/endpoints/{(await harness.relay.create())['id']}/replays"
    await browser.get(path)
    assert (await browser.post(path, {"since": "soon", "mode": "all"})).status == 422

    counting = (await browser.post(path, {"since": "2020-01-01", "mode": "all", "dry_run": "yes"})).location
    await finish(harness.relay)
    assert (await browser.get(counting)).values("data-count") == ["2"]
    confirmed = (await browser.post(path, form_fields(await browser.get(counting)))).location
    same = [(await harness.relay.get(url.replace("/console", "/v1"))).json() for url in (counting, confirmed)]
    assert [each["dry_run"] for each in same] == [True, False]
    assert len({(each["since"], each["until"], each["mode"]) for each in same}) == 1
    await browser.post(f"{confirmed}/cancel")
    replay = (await browser.post(path, {"since": "2020-01-01 12:00", "mode": "missing"})).location
    assert (await browser.get(replay)).values("data-status") == ["running"]
    await browser.post(f"{replay}/cancel")

    assert (await browser.get(replay)).values("data-status") == ["canceled"]
    assert await harness.relay.count("deliveries") == 0


async def test_forms_warn_about_a_filter_with_an_unreadable_time(harness, browser):
    path, form = (
        f"/console/endpoints/{(await harness.relay.create())['id']}",
        {"filter": '{"time": {"$gte": "12/31/2025"}}'},
    )
    assert not (await browser.get(path)).texts("data-warning")
    await browser.get(f"{path}/filter")
    tried = await browser.post(f"{path}/filter", form)
    await browser.post(f"{path}/filter", {**form, "save": "yes"})
    defaults = form_fields(await browser.get("/console/endpoints/new"))
    created = await browser.post(
        "/console/endpoints/new", {**defaults, **form, "name": "ledger", "url": "https://example.com/"}
    )
    for page in (tried, created, await browser.get(path), await browser.get(f"{path}/edit")):
        assert len(page.texts("data-warning")) == 1
