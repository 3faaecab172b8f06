"""A scripted AMQP server for the fast tests, because RabbitMQ needs ten seconds of CPU time to start."""

import asyncio
from collections import Counter
from contextlib import asynccontextmanager, closing, suppress

from pika import frame, spec

_START = spec.Connection.Start(server_properties={"capabilities": {"publisher_confirms": True}})
_REPLIES = {
    spec.Connection.StartOk: spec.Connection.Tune(channel_max=8, frame_max=131072),
    spec.Connection.Open: spec.Connection.OpenOk(),
    spec.Connection.Close: spec.Connection.CloseOk(),
    spec.Channel.Open: spec.Channel.OpenOk(),
    spec.Channel.Close: spec.Channel.CloseOk(),
    spec.Confirm.Select: spec.Confirm.SelectOk(),
}


@asynccontextmanager
async def stub_rabbitmq(max_channels=8):
    """Yield a URL and the received frames. Every payload of one frame is confirmed, except for `nack` and `alarm`.

    `max_channels` is the user's limit.
    """
    frames = []

    async def serve(reader, writer):
        tags = Counter()
        with closing(writer), suppress(asyncio.IncompleteReadError, ConnectionError):
            await reader.readexactly(8)
            writer.write(frame.Method(0, _START).marshal())
            while head := await reader.readexactly(7):
                _, received = frame.decode_frame(head + await reader.readexactly(int.from_bytes(head[3:]) + 1))
                frames.append(received)
                channel, reply = received.channel_number, _REPLIES.get(type(getattr(received, "method", None)))
                if isinstance(received, frame.Body):
                    tags[channel] += 1
                    reply = (spec.Basic.Nack if received.fragment == b"nack" else spec.Basic.Ack)(tags[channel])
                    if received.fragment == b"alarm":
                        channel, reply = 0, spec.Connection.Blocked("low on disk")
                elif isinstance(reply, spec.Channel.OpenOk) and channel > max_channels:
                    text = f"number of channels opened for user has reached the user limit of ({max_channels})"
                    channel, reply = 0, spec.Connection.Close(530, text, 20, 10)
                if reply is not None:
                    writer.write(frame.Method(channel, reply).marshal())

    with closing(await asyncio.start_server(serve, "127.0.0.1", 0)) as server:
        yield f"amqp://127.0.0.1:{server.sockets[0].getsockname()[1]}/?exchange=events", frames
