"""Wait for a dispatcher to react to its broker."""

from relay.broker.address import DEFAULT_STREAM
from tests.support.installation import Service, eventually, metrics
from tests.support.servers.stream_server import StreamServer

DEADLINE = 120.0


async def wait_for_mode(dispatcher: Service, mode: int) -> None:
    """Wait until a dispatcher uses the broker (mode 1) or polls (mode 0)."""

    async def is_in_mode() -> bool:
        return metrics(dispatcher)["relay_broker_mode"] == mode

    await eventually(is_in_mode, DEADLINE, f"{dispatcher} is in mode {mode}")


async def wait_until_empty(broker: StreamServer) -> None:
    """Wait until the stream and its pending list are empty."""

    async def is_empty() -> bool:
        if not broker.client.exists(DEFAULT_STREAM):
            return False
        groups = broker.client.xinfo_groups(DEFAULT_STREAM)
        return not broker.client.xlen(DEFAULT_STREAM) and not sum(group["pending"] for group in groups)

    await eventually(is_empty, DEADLINE, "the stream and its pending list are empty")
