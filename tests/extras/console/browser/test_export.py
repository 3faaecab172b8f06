"""Download an export from the console."""

import codecs

import pytest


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
