"""Tests for the dispatcher's health and metrics routes."""

import pytest

from relay.app.wiring.dispatcher_http import dispatcher_http
from tests.support.asgi import call


class FakeDispatcher:
    """A dispatcher whose draining state the test controls."""

    draining = False

    def expose(self, accept: str) -> tuple[str, bytes]:
        """Return a metrics body that echoes the Accept header."""
        return "text/plain", f"asked={accept}".encode()

    def is_draining(self) -> bool:
        return self.draining


DISPATCHER = FakeDispatcher()
APP = dispatcher_http(DISPATCHER.expose, DISPATCHER.is_draining)


async def test_healthz_is_ok() -> None:
    reply = await call(APP, "GET", "/healthz")
    assert (reply.status, reply.json()) == (200, {"status": "ok"})


async def test_healthz_reports_draining(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(DISPATCHER, "draining", True)
    reply = await call(APP, "GET", "/healthz")
    assert (reply.status, reply.json()) == (503, {"status": "draining"})


async def test_readyz_omits_broker_when_none_is_configured() -> None:
    reply = await call(APP, "GET", "/readyz")
    assert (reply.status, reply.json()) == (200, {"ready": True, "checks": {"dispatcher": "ok"}})


async def test_readyz_is_ok_with_healthy_broker() -> None:
    reply = await call(dispatcher_http(DISPATCHER.expose, DISPATCHER.is_draining, lambda: None), "GET", "/readyz")
    assert (reply.status, reply.json()) == (200, {"ready": True, "checks": {"dispatcher": "ok", "broker": "ok"}})


async def test_readyz_reports_broker_error() -> None:
    reply = await call(dispatcher_http(DISPATCHER.expose, DISPATCHER.is_draining, lambda: "gone"), "GET", "/readyz")
    assert (reply.status, "gone" in reply.json()["checks"]["broker"]) == (503, True)


async def test_readyz_fails_while_draining(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(DISPATCHER, "draining", True)
    reply = await call(APP, "GET", "/readyz")
    assert (reply.status, reply.json()["checks"]["dispatcher"]) == (503, "draining")


async def test_metrics_receives_accept_header() -> None:
    reply = await call(APP, "GET", "/metrics", headers=[("Accept", "application/openmetrics-text")])
    assert (reply.status, reply.body) == (200, b"asked=application/openmetrics-text")


@pytest.mark.parametrize("path", ["/", "/v1/events"])
async def test_unknown_path_returns_404(path: str) -> None:
    reply = await call(APP, "GET", path)
    assert (reply.status, reply.code) == (404, "not_found")


@pytest.mark.parametrize("path", ["/healthz", "/readyz", "/metrics"])
async def test_post_returns_405(path: str) -> None:
    reply = await call(APP, "POST", path)
    assert (reply.status, reply.code, reply.headers["allow"]) == (405, "method_not_allowed", "GET, HEAD")


async def test_metrics_exception_returns_500() -> None:
    def broken(_: str) -> tuple[str, bytes]:
        raise RuntimeError("broken")

    reply = await call(dispatcher_http(broken, DISPATCHER.is_draining), "GET", "/metrics")
    assert (reply.status, reply.code) == (500, "internal")
