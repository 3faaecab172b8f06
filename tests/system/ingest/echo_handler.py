"""Connect a vendor's source to a handler that records its requests."""

import asyncio
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from tests.support.every_vendor import secret_of
from tests.support.installation import api, eventually
from tests.support.vendor_requests import SignedRequest, source_fields
from tests.system.conftest import LONG_TIMEOUTS

DEADLINE = 120.0


class Echo(BaseHTTPRequestHandler):
    """Keeps each request, and returns its headers."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        headers = {name.lower(): ", ".join(self.headers.get_all(name)) for name in self.headers}
        self.server.names = set(self.headers)
        self.server.requests.append(SignedRequest(f"http://{headers['host']}{self.path}", headers, body))
        self.send_response(self.server.statuses.pop(0) if self.server.statuses else 200)
        self.end_headers()
        self.wfile.write(json.dumps(headers).encode())

    def log_message(self, *_):
        pass


class EchoServer(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Echo)
        self.url, self.requests = f"http://127.0.0.1:{self.server_port}", []
        self.statuses = []

    async def take(self, count):
        await eventually(lambda: asyncio.sleep(0, len(self.requests) >= count), DEADLINE, f"{count} requests")
        taken, self.requests = self.requests, []
        assert len(taken) == count
        return taken


@pytest.fixture
def echo():
    with EchoServer() as server:
        Thread(target=server.serve_forever, args=(0.05,)).start()
        yield server
        server.shutdown()


@pytest.fixture
def call(installation):
    """Call the API of a running installation, which has the default timeouts, with an admin key."""
    for name in LONG_TIMEOUTS:
        del installation.environment[name]
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    assert dispatcher.started
    with api(gateway) as client:

        def call(method, path, **body):
            response = client.request(method, f"/v1/{path}", json=body or None)
            assert response.is_success, response.text
            return response.content and response.json()

        client.headers["authorization"] = f"Bearer {call('POST', 'keys', name='admin', scopes=['admin'])['secret']}"
        yield call


def connect(call, provider, url, **fields):
    secret = {"secret": secret_of(provider)} if secret_of(provider) else {}
    return call("POST", "sources", name=provider, forward_to=url, **source_fields(provider) | secret | fields)


def resend(call, source):
    call("POST", f"endpoints/{source['endpoint']['id']}/replays", since=source["created_at"], mode="all")
