"""A download that fails midway."""

from relay.store.db.errors import StoreUnavailable
from relay.web.downloads import Download, DownloadResponse


async def failing_download(scope, receive, send):
    async def chunks():
        yield b"row\n"
        raise StoreUnavailable("the database went away")

    await DownloadResponse(Download("a.csv", "text/csv", b"head\n", chunks()))(scope, receive, send)
