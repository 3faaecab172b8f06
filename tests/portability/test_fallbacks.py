"""Force each fallback, and compare it with the Linux implementation where there is one."""

import asyncio
import errno
import fcntl
import os
import resource
import select
import socket
import subprocess
import sys
from ipaddress import ip_address

import psutil
import pytest

from relay.embedded.postgres.configuration import ServerEnvironment, settings_text
from relay.embedded.postgres.postmaster import is_server_of
from relay.embedded.sockets import SOCKET_NAME
from relay.portability import files, network, processes, resources
from relay.portability.poller import READ, open_poller


@pytest.fixture
def no_procfs(monkeypatch):
    for module in (files, network, processes, resources):
        monkeypatch.setattr(module, "has_procfs", lambda: False)


def test_process_is_reported_until_it_exits(no_procfs, tmp_path):
    args = (sys.executable, "-c", "input(1)", "-D", "/data/zoë/Application Support/a - b")
    with subprocess.Popen(args, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=tmp_path) as child:
        child.stdout.read(1)
        assert processes.working_directory(child.pid) == tmp_path
        found = processes.read_process(child.pid)
        assert (found.parent, found.args) == (os.getpid(), args)
        assert child.pid in {each.pid for each in processes.list_processes()}
        assert processes.memory_kib(os.getpid()) > 0
        child.kill()
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        assert processes.read_process(child.pid) is None
    assert processes.read_process(child.pid) is None


def test_another_users_server_is_assumed_alive(no_procfs, tmp_path, monkeypatch):
    def deny(process):
        raise psutil.AccessDenied(process.pid)

    monkeypatch.setattr(psutil.Process, "cmdline", deny)
    monkeypatch.setattr(psutil.Process, "cwd", deny)
    monkeypatch.setattr(psutil.Process, "name", lambda _: "postgres")
    assert is_server_of(processes.read_process(os.getpid()), tmp_path)


@pytest.mark.skipif(not psutil.LINUX, reason="only Linux can lack a process table")
def test_process_is_alive_although_proc_is_not_mounted(tmp_path, monkeypatch):
    monkeypatch.setattr(psutil, "PROCFS_PATH", str(tmp_path))
    assert not processes.read_process(os.getpid()).is_exact
    assert processes.read_process(2**31 - 1) is None
    assert processes.list_processes() == []


def test_server_with_unreadable_command_line_is_identified_by_its_socket(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    process = processes.ProcessInfo(42, 0, ("",), is_exact=False)
    copy = tmp_path / "copy"
    copy.mkdir()
    for directory in (tmp_path, copy):
        (directory / "postmaster.pid").write_text(f"42\n{tmp_path}\n0\n5432\n.\n")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(SOCKET_NAME)
        listener.listen()
        assert (is_server_of(process, tmp_path), is_server_of(process, copy)) == (True, False)
    assert not is_server_of(process, tmp_path)


def test_ifconfig_output_of_macos():
    output = """en0: flags=8863<UP,BROADCAST> mtu 1500
\tether 3c:22:fb:00:00:01
\tinet6 fe80::1c%en0 prefixlen 64 secured scopeid 0x6
\tinet 192.0.2.7 netmask 0xffffff00 broadcast 192.0.2.255
"""
    assert network.parse_ifconfig(output) == {ip_address("fe80::1c"), ip_address("192.0.2.7")}


def test_memory_file_falls_back_to_a_private_temporary_file(no_procfs):
    with files.memory_file(b"key") as path:
        assert (path.read_bytes(), path.stat().st_mode & 0o777) == (b"key", 0o600)
    assert not path.exists()


def test_drive_cache_is_flushed_where_fsync_does_not(tmp_path, monkeypatch):
    def fail(_descriptor, _command):
        raise OSError(errno.EIO, "I/O error")

    server = ServerEnvironment("18.6", 2**30, tmp_path, 5432, "relay")
    assert "fsync_writethrough" not in settings_text(server, {})
    monkeypatch.setattr(fcntl, "F_FULLFSYNC", 51, raising=False)
    assert "wal_sync_method = 'fsync_writethrough'" in settings_text(server, {})
    with (tmp_path / "file").open("w") as file:
        files.flush_to_disk(file.fileno())  # Linux rejects the command, as a network file system does.
        monkeypatch.setattr(fcntl, "fcntl", fail)
        with pytest.raises(OSError, match="I/O error"):
            files.flush_to_disk(file.fileno())


def test_open_file_limit_rises_below_a_hidden_maximum(monkeypatch):
    applied = []

    def setrlimit(_kind, limits):
        if limits[0] > 10_240:
            raise ValueError("current limit exceeds maximum limit")
        applied.append(limits[0])

    monkeypatch.setattr(resource, "getrlimit", lambda _kind: (256, resource.RLIM_INFINITY))
    monkeypatch.setattr(resource, "setrlimit", setrlimit)
    resources.raise_open_file_limit(65_536)
    assert applied == [8192]


@pytest.mark.parametrize("has_epoll", [True, False])
async def test_poller_does_not_report_the_next_owner_of_an_idle_descriptor(has_epoll, monkeypatch):
    if not has_epoll:
        monkeypatch.delattr(select, "epoll")
    woken = asyncio.Event()
    poller = open_poller(asyncio.get_running_loop(), woken.set)
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()) as client:
        fd = client.fileno()
        poller.watch(fd, READ)
        assert poller.poll() == []
        listener.accept()[0].close()
        await asyncio.wait_for(woken.wait(), 30)
        poller.watch_idle(fd)
        assert poller.poll() == [(fd, READ)]
        with socket.create_connection(listener.getsockname()) as other:
            listener.accept()[0].close()
            assert other.recv(1) == b""
            os.dup2(other.fileno(), fd)
            assert poller.poll() == []
    poller.close()
