"""Fixtures for the broker tests: one real server of each kind per worker, and the production event loop."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from contextlib import AsyncExitStack, ExitStack
from pathlib import Path

import pytest
import uvloop

from relay.broker import RedisStreams
from relay.domain.telemetry.events import Listener
from tests.broker.backends import Backend, MemoryBackend, RedisBackend, parse_url
from tests.support.servers.memory_broker import MemoryStream
from tests.support.servers.stream_server import KINDS, StreamServer, find_stream_program
from tests.support.variants import slow_after


def pytest_asyncio_loop_factories() -> Mapping[str, Callable[[], asyncio.AbstractEventLoop]]:
    return {"uvloop": uvloop.new_event_loop}


@pytest.fixture(scope="session")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[str], StreamServer]]:
    """Yield a function that returns the shared server of a kind, starting it on first use."""
    running: dict[str, StreamServer] = {}
    with ExitStack() as stack:

        def server(kind: str) -> StreamServer:
            if kind not in running:
                program = find_stream_program(kind)
                running[kind] = stack.enter_context(StreamServer(program, tmp_path_factory.mktemp(kind)))
            return running[kind]

        yield server


@pytest.fixture(params=slow_after(1, KINDS))
def server(request: pytest.FixtureRequest, servers: Callable[[str], StreamServer]) -> StreamServer:
    """Return an empty shared server, once for each kind."""
    running = servers(request.param)
    running.client.flushall()
    return running


OwnServer = Callable[..., StreamServer]


@pytest.fixture(params=slow_after(1, KINDS))
def own_server(
    request: pytest.FixtureRequest,
    tmp_path_factory: pytest.TempPathFactory,
    tmp_path: Path,
) -> Iterator[OwnServer]:
    """Yield a function that starts a dedicated server with custom options, once for each kind."""
    program = find_stream_program(request.param)
    with ExitStack() as stack:

        def start(*options: str, sentinel: bool = False) -> StreamServer:
            return stack.enter_context(StreamServer(program, tmp_path, *options, sentinel=sentinel))

        yield start


@pytest.fixture
async def connect() -> AsyncIterator[Callable[..., RedisStreams]]:
    """Yield a function that creates a consumer from a URL. The consumers are closed after the test."""
    async with AsyncExitStack() as stack:

        def create(url: str, consumer: str = "a", emit: Listener = lambda _: None) -> RedisStreams:
            broker = RedisStreams(parse_url(url), consumer=consumer, emit=emit)
            stack.push_async_callback(broker.close)
            return broker

        yield create


@pytest.fixture
async def redis_backend(server: StreamServer) -> AsyncIterator[RedisBackend]:
    """Yield a backend on a real server, once for each kind."""
    backend = RedisBackend(server)
    yield backend
    await backend.close()


@pytest.fixture(params=["memory", *KINDS])
async def backend(request: pytest.FixtureRequest, servers: Callable[[str], StreamServer]) -> AsyncIterator[Backend]:
    """Yield each broker backend, including the in-memory one."""
    created: Backend
    if request.param == "memory":
        created = MemoryBackend(MemoryStream())
    else:
        running = servers(request.param)
        running.client.flushall()
        created = RedisBackend(running)
    yield created
    await created.close()
