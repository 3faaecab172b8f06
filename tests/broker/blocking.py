"""Wait until a reader blocks on the broker."""

from tests.support.installation import eventually
from tests.support.servers.stream_server import StreamServer


async def until_blocked(server: StreamServer, count: int = 1) -> None:
    """Wait until `count` reads are blocked on the server."""

    async def are_blocked() -> bool:
        return bool(server.client.info("clients")["blocked_clients"] == count)

    await eventually(are_blocked, 30, f"{count} reads are blocked")
