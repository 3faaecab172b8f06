"""Tests for a worker process's entry point."""

import gc
import socket
import subprocess
import sys
from collections.abc import Iterator

import pytest

from relay.process import worker
from relay.process.control_socket import ControlSocket, Ready, StartupFailure, decode


@pytest.fixture
def unfrozen() -> Iterator[None]:
    """Unfreeze the garbage collector before and after the test."""
    gc.unfreeze()
    yield
    gc.unfreeze()


@pytest.mark.usefixtures("unfrozen")
def test_startup_objects_are_frozen_from_garbage_collection() -> None:
    parent_end, worker_end = socket.socketpair()
    startup_objects = [[] for _ in range(1000)]  # type: ignore[var-annotated] # the contents do not matter
    with parent_end:
        control_socket = ControlSocket(worker_end.detach())
        worker.ready(control_socket)
        tracked = gc.get_objects()
        assert gc.get_freeze_count() > len(tracked)
        assert not {id(each) for each in startup_objects} & {id(each) for each in tracked}
        assert decode(parent_end.recv(1024)) == Ready()
        control_socket.close()


def test_missing_library_is_reported_as_startup_failure() -> None:
    """The broker client is imported lazily, inside the worker's main function."""
    program = """
import sys
from relay.process.roles import Role
from relay.process.worker import main
async def body(work):
    import missing_part
sys.exit(main(Role.DISPATCHER, body, sys.argv[1:]))
"""
    parent_end, worker_end = socket.socketpair()
    with parent_end, worker_end, socket.create_server(("127.0.0.1", 0)) as listener:
        descriptors = (listener.fileno(), worker_end.fileno())
        args = ["--slot=0", f"--listen={descriptors[0]}", f"--control={descriptors[1]}"]
        done = subprocess.run(
            [sys.executable, "-c", program, *args], pass_fds=descriptors, env={}, capture_output=True, check=False
        )
        assert (done.returncode, done.stderr) == (1, b"")
        failure = decode(parent_end.recv(4096).splitlines()[-1])
    assert isinstance(failure, StartupFailure)
    assert "No module named 'missing_part'" in failure.reason
