"""Tests for the parent process's startup checks and supervision."""

import asyncio
import logging
import signal
import socket
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest

from relay.app.service import _shared_metrics_dir, bind_sockets
from relay.app.up import LocalStack
from relay.process.errors import CannotRun
from relay.process.roles import Role
from relay.process.worker_pool import _signal
from relay.settings import read
from tests.support.installation import LOOPBACK, free_port

TIMEOUT_SECONDS = 10.0


def test_all_bind_conflicts_are_reported_and_sockets_released() -> None:
    with ExitStack() as stack:
        taken = [stack.enter_context(socket.create_server((LOOPBACK, 0))).getsockname()[1] for _ in range(2)]
        free = free_port()
        settings = read(
            {
                "RELAY_BIND": f"{LOOPBACK}:{taken[0]}",
                "RELAY_METRICS_BIND": f"{LOOPBACK}:{free}",
                "RELAY_TESTKIT_BIND": f"{LOOPBACK}:{taken[1]}",
            }
        )
        with pytest.raises(CannotRun) as rejected:
            bind_sockets([Role.RECEIVER, Role.DISPATCHER, Role.GATEWAY], settings)
        lines = str(rejected.value).splitlines()
        assert [f":{taken[1]}" in lines[0], f":{taken[0]}" in lines[1]] == [True, True]
        stack.enter_context(socket.create_server((LOOPBACK, free)))


def test_unusable_temp_directory_error_mentions_tmpdir(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "nowhere"))
    with pytest.raises(CannotRun, match=r"nowhere.*TMPDIR"), _shared_metrics_dir(Role.GATEWAY):
        pass


async def test_database_supervisor_crash_is_propagated() -> None:
    async def die() -> None:
        raise LookupError("a bug")

    stack = LocalStack(
        "", "", None, None, pools=(), requires_auth=False, database_supervisor=asyncio.create_task(die())
    )
    async with asyncio.timeout(TIMEOUT_SECONDS):
        with pytest.raises(LookupError):
            await stack.watch()


async def test_canceling_watch_leaves_database_supervisor_running() -> None:
    keeper = asyncio.create_task(asyncio.Event().wait())
    stack = LocalStack("", "", None, None, requires_auth=False, pools=(), database_supervisor=keeper)  # type: ignore[arg-type] # only the task's completion matters
    watching = asyncio.create_task(stack.watch())
    await asyncio.sleep(0)
    watching.cancel()
    await asyncio.wait([watching])
    assert not keeper.done()
    keeper.cancel()
    await asyncio.wait([keeper])


async def test_repeated_signals_preserve_worker_exit_status(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.WARNING)
    for _ in range(10):
        process = await asyncio.create_subprocess_exec("sleep", "60")
        for _ in range(20):
            _signal(process, signal.SIGTERM)
        assert await process.wait() == -signal.SIGTERM
        _signal(process, signal.SIGTERM)
    assert caplog.records == []
