"""Tests for streamed downloads over a real connection."""

import asyncio

import pytest

from relay.web.downloads import INCOMPLETE, Download, DownloadResponse
from tests.web.downloads import failing_download
from tests.web.server.serving import GET, TIMEOUT_SECONDS, host_and_port, served


async def test_failure_ends_with_an_error_instead_of_the_last_chunk(caplog):
    async with asyncio.timeout(TIMEOUT_SECONDS), served(failing_download) as server:
        reader, writer = await asyncio.open_connection(*host_and_port(server))
        writer.write(GET)
        assert (await reader.read()).endswith(INCOMPLETE + b"\r\n")
        writer.close()
    assert [record.message for record in caplog.records] == ["download_failed"]


@pytest.mark.parametrize("leaves", [False, True])
async def test_source_is_closed_when_the_client_stalls_or_leaves(leaves):
    closed = asyncio.Event()

    async def endless():
        try:
            while True:
                await asyncio.sleep(0)
                yield b"" if leaves else bytes(100_000)
        finally:
            closed.set()

    response = DownloadResponse(Download("a.csv", "text/csv", b"", endless()), stall_seconds=0.1)
    async with asyncio.timeout(TIMEOUT_SECONDS), served(response) as server:
        reader, writer = await asyncio.open_connection(*host_and_port(server))
        writer.write(GET)
        await reader.readline()
        if leaves:
            writer.close()
        await closed.wait()
        writer.close()
