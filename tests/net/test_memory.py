"""Idle connections and libcurl handles hold no large buffers, and large messages still pass through them."""

import ctypes
from dataclasses import replace

import pycurl
import pytest

from relay.extras.loadtest.sink import Behavior, start_sink
from relay.net import tls_buffers
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import LONG_TIMEOUTS, request, sending
from tests.support.servers.scripted_server import ScriptedServer

LIBC = ctypes.CDLL(None)
CONNECTIONS = 50


class _HeapStatistics(ctypes.Structure):
    _fields_ = (("before", ctypes.c_size_t * 7), ("allocated", ctypes.c_size_t), ("after", ctypes.c_size_t * 2))


def allocated_bytes():
    LIBC.mallinfo2.restype = _HeapStatistics
    return LIBC.mallinfo2().allocated


@pytest.mark.skipif(not hasattr(LIBC, "mallinfo2"), reason="needs glibc")
async def test_idle_tls_connection_and_its_handle_hold_less_than_96_kib(tmp_path):
    ca = CertificateAuthority()
    limits = replace(LONG_TIMEOUTS, ca_file=ca.bundle(tmp_path))
    with start_sink(ports=CONNECTIONS + 1, pem_file=ca.server_file(tmp_path)) as sink:
        first, *others = (request(sink.url(Behavior(), index), b"x" * 2_048) for index in range(CONNECTIONS + 1))
        async with sending(limits=limits) as harness:
            await harness.send(first)  # The first handshake also initializes OpenSSL.
            before = allocated_bytes()
            results = await harness.send_all(*others)
            held = allocated_bytes() - before
    assert {each.error_class for each in results} == {None}
    assert 16 * 1024 < held / CONNECTIONS < 96 * 1024


@pytest.mark.parametrize("library", ["GnuTLS/3.8.0", "(OpenSSL/3.6.5) Schannel", "OpenSSL/1.0.2"])
def test_buffers_are_kept_if_libcurl_uses_another_tls_library(monkeypatch, library):
    monkeypatch.setattr(pycurl, "version", f"PycURL/7.49.0 libcurl/8.23.0 {library} zlib/1.2.13")
    assert not tls_buffers.release_when_empty.__wrapped__()


def test_buffers_are_kept_if_the_system_denies_executable_memory(monkeypatch):
    class Denied(ctypes.c_void_p):
        def __init__(self, _function):
            raise MemoryError

    monkeypatch.setattr(tls_buffers, "_Constructor", Denied)
    assert not tls_buffers.release_when_empty.__wrapped__()


async def test_one_tls_connection_carries_small_and_large_messages_in_turn(tmp_path):
    def script(peer):
        for _ in bodies:
            peer.read_request()
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 60000\r\n\r\n" + b"y" * 60_000)

    ca = CertificateAuthority()
    bodies = [bytes(range(256)) * (size // 256) for size in (256, 2**20, 2**14, 2**14 + 256, 256)]
    with ScriptedServer(script, tls=ca.server_context()) as server:
        async with sending(limits=replace(LONG_TIMEOUTS, ca_file=ca.bundle(tmp_path))) as harness:
            results = [await harness.post(server.url(), body) for body in bodies]
    assert {(each.status_code, each.error_class) for each in results} == {(200, None)}
    assert ([each.body for each in server.requests], server.connections) == (bodies, 1)
