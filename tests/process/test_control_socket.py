"""Tests for the control socket between a worker and its parent."""

import socket
import threading

import pytest

from relay.process.control_socket import ControlSocket, Ready, StartupFailure, StartupReport, decode, encode

TIMEOUT_SECONDS = 10.0


@pytest.mark.parametrize("report", [Ready(), StartupFailure("the port is taken: ünï\ncode")], ids=str)
def test_report_round_trips_as_one_line(report: StartupReport) -> None:
    line = encode(report)
    assert line.count(b"\n") == 1
    assert decode(line) == report


@pytest.mark.parametrize("line", [b'{"ready": fal', b"[]", b"{}", b"\xff", b'{"ready": false}'])
def test_invalid_report_decodes_to_none(line: bytes) -> None:
    assert decode(line) is None


def test_worker_detects_parent_exit() -> None:
    parent_end, worker_end = socket.socketpair()
    parent_exited = threading.Event()
    worker = ControlSocket(worker_end.detach())
    worker.watch(parent_exited.set)
    assert not parent_exited.is_set()
    parent_end.close()
    assert parent_exited.wait(TIMEOUT_SECONDS)
    worker.close()


def test_reporting_to_exited_parent_does_not_raise() -> None:
    parent_end, worker_end = socket.socketpair()
    worker = ControlSocket(worker_end.detach())
    parent_end.close()
    worker.report(Ready())
    worker.close()


def test_heartbeats_are_dropped_while_the_parent_does_not_read():
    parent_end, worker_end = socket.socketpair()
    worker_end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1024)
    worker = ControlSocket(worker_end.detach())
    with parent_end:
        for _ in range(20_000):
            worker.heartbeat()
        assert 0 < len(parent_end.recv(20_000)) < 20_000
    worker.close()
