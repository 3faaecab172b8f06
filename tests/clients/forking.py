"""A program that sends before, during and after a fork. Each payload names the process that sent it."""

import asyncio
import ctypes
import gc
import os
import signal
import ssl
import sys
import threading
import traceback
from contextlib import ExitStack, contextmanager
from itertools import product

import httpx

from relay_client import AsyncRelay, Relay

URL = sys.argv[1]
TLS = ssl.create_default_context()
TLS.verify_flags &= ~ssl.VERIFY_X509_STRICT


class Wrapper(httpx.BaseTransport):
    def __init__(self):
        self.inner = httpx.HTTPTransport(verify=TLS)

    def handle_request(self, request):
        return self.inner.handle_request(request)


def send(relay):
    return relay.send("a", os.getpid())


def client(http=None, kind=Relay):
    return kind(URL, max_retries=0, http_client=http)


def in_child(function, fork=os.fork):
    if (pid := fork()) == 0:
        signal.alarm(30)
        try:
            function()
            gc.collect()
        except BaseException:  # noqa: BLE001 - the exit status reports it
            traceback.print_exc()
            os._exit(1)
        os._exit(0)
    assert os.waitpid(pid, 0)[1] == 0


@contextmanager
def held_by_another_thread(*locks):
    barrier = threading.Barrier(2, timeout=60)

    def hold():
        with ExitStack() as stack:
            for lock in locks:
                stack.enter_context(lock)
            barrier.wait()
            barrier.wait()

    threading.Thread(target=hold, daemon=True).start()
    barrier.wait()
    yield
    barrier.wait()


def shared_client(http, fork):
    relay = client(http)
    send(relay)
    in_child(lambda: (send(relay), in_child(lambda: send(relay), fork)), fork)
    in_child((http or relay).close, fork)
    send(relay)


def client_created_in_the_child():
    http = httpx.Client(verify=TLS)
    http.post(URL, json=os.getpid())
    in_child(lambda: send(client(http)))


def async_client():
    relay = client(kind=AsyncRelay)
    with asyncio.Runner() as runner:
        runner.run(send(relay))
        in_child(lambda: asyncio.run(send(relay)))
        in_child(lambda: asyncio.run(relay.aclose()))
        runner.run(send(relay))


def held_locks():
    http = httpx.Client(verify=TLS)
    relay = client(http)
    send(relay)
    locks = [each._optional_thread_lock for each in gc.get_objects() if type(each).__name__ == "ConnectionPool"]
    assert locks
    with held_by_another_thread(http.cookies.jar._cookies_lock, *locks):
        in_child(lambda: (send(relay), http.close()))


gc.freeze()  # This makes each collection cheap.
clients = [
    None,
    httpx.Client(verify=TLS),
    httpx.Client(verify=TLS, mounts={"all://": Wrapper()}),
    httpx.Client(transport=httpx.MockTransport(Wrapper().handle_request)),  # Its pool cannot be found.
]
for arguments in product(clients, [os.fork, ctypes.PyDLL(None).fork]):
    shared_client(*arguments)
client_created_in_the_child()
async_client()
held_locks()
