"""A broker's failures become errors that the forwarder retries."""

import asyncio
import socket
import struct

import aiormq
import pytest

from relay.extras.forwarder.broker import BrokerError, broker_call


@pytest.mark.timeout(60)
async def test_reset_during_the_amqp_handshake_is_a_broker_error():
    async def reset(reader, writer):
        await reader.readexactly(8)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        writer.close()

    async with await asyncio.start_server(reset, "127.0.0.1", 0) as server:
        with pytest.raises(BrokerError):
            async with broker_call():
                await aiormq.connect(f"amqp://127.0.0.1:{server.sockets[0].getsockname()[1]}/")
