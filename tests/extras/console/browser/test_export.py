"""Download an export from the console."""

import codecs

import pytest
from playwright.async_api import expect


@pytest.mark.slow
async def test_downloads_an_endpoints_attempts(visitor):
    _, page = await visitor.open_page("/console/events")
    await page.get_by_text("More", exact=True).click()
    await page.get_by_role("link", name="Export attempts").click()
    await page.get_by_label("Endpoint", exact=True).fill("ledger-writer")
    async with page.expect_download() as started:
        await page.get_by_role("button", name="Download").click()
    header, *rows = (await (await started.value).path()).read_bytes().split(b"\r\n")[:-1]
    assert header.startswith(codecs.BOM_UTF8 + b"at,")
    assert {row.split(b",")[4] for row in rows} == {b"ledger-writer"}


@pytest.mark.slow
async def test_download_clears_the_error_of_an_earlier_try(visitor):
    monitor, page = await visitor.open_page("/console/export?endpoint=unknown")
    with monitor.expecting("404"):
        await page.get_by_role("button", name="Download").click()
        await expect(page.locator(".field-error")).to_be_visible()
    await page.get_by_label("Endpoint", exact=True).fill("ledger-writer")
    async with page.expect_download():
        await page.get_by_role("button", name="Download").click()
    await expect(page.locator(".field-error, [aria-invalid]")).to_have_count(0)
