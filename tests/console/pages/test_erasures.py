"""Test the pages that erase a payload or a subject's events."""


async def test_payload_is_erased_after_confirmation(harness, browser):
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    assert f"{url}/erase" in (await browser.get(url)).values("href")
    assert (await browser.get(f"{url}/erase")).status == 200
    page = await browser.get((await browser.post(f"{url}/erase")).location)
    assert "data-erased" in page.markup
    assert not {f"{url}/redrive", f"{url}/payload"} & set(page.values("href"))


async def test_subject_is_erased(harness, browser):
    await harness.relay.post_event(Relay_Subject="ada")
    await browser.get("/console/erasures")
    assert (await browser.post("/console/erasures", {"subject": ""})).status == 422
    page = await browser.get((await browser.post("/console/erasures", {"subject": "ada"})).location)
    assert page.values("data-status") == ["done"]
    assert len(await harness.relay.sql("select from journal where erased_at is not null")) == 1
