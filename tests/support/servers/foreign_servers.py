"""Servers that are not Relay, such as a proxy with a login page. Each gives one response to every request."""

from collections.abc import Iterator
from contextlib import contextmanager

from tests.support.servers.scripted_server import ScriptedServer

LOGIN = "http://127.0.0.1:1/login"

_HTML, _JSON = b"Content-Type: text/html", b"Content-Type: application/json"

RESPONSES = {
    "login page": (200, b"<main><h1>Sign in</h1></main>", _HTML),
    "empty object": (200, b"{}", _JSON),
    "health check": (200, b'{"status": "ok"}', _JSON),
    "another API": (200, b'{"id": 1, "data": null}', _JSON),
    "empty 200": (200, b""),
    "204": (204, b""),
    "redirect": (302, b"", b"Location: " + LOGIN.encode()),
    "404 page": (404, b"<h1>Not Found</h1>", _HTML),
    "404 object": (404, b'{"code": 404, "message": "no route"}', _JSON),
}


@contextmanager
def foreign_server(name: str) -> Iterator[str]:
    """Run the server with this name in `RESPONSES`, and yield its URL."""

    def script(peer):
        while peer.read_request() is not None:
            peer.respond(*RESPONSES[name])

    with ScriptedServer(script) as server:
        yield server.url("")
