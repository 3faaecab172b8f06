"""Tests for path routing and the error middleware."""

import logging

import pytest
from starlette.responses import PlainTextResponse
from starlette.types import ASGIApp, Receive, Scope, Send

from relay.web.bodies import Disconnected, RequestBody
from relay.web.errors import ErrorCode, reject
from relay.web.middleware import ErrorMiddleware, route_by_path
from tests.support.asgi import call


def raising(error: Exception, *, after_start: bool = False) -> ASGIApp:
    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        if after_start:
            await send({"type": "http.response.start", "status": 200, "headers": []})
        raise error

    return app


async def test_requests_are_routed_by_exact_path() -> None:
    app = route_by_path({"/v1/events": PlainTextResponse("ingest")}, PlainTextResponse("api"))
    assert (await call(app, "POST", "/v1/events")).body == b"ingest"
    for path in ("/v1/events/", "/v1/event", "/", "/v1/events/batch"):
        assert (await call(app, "GET", path)).body == b"api"


async def test_non_http_scope_goes_to_fallback() -> None:
    seen: list[str] = []

    async def other(scope: Scope, receive: Receive, send: Send) -> None:
        seen.append(scope["type"])

    async def nothing(*_: object) -> None: ...

    await route_by_path({"/v1/events": PlainTextResponse("ingest")}, ErrorMiddleware(other))(
        {"type": "lifespan"}, nothing, nothing
    )  # type: ignore[arg-type] # never called
    assert seen == ["lifespan"]


async def test_problem_error_becomes_problem_document() -> None:
    reply = await call(ErrorMiddleware(raising(reject(ErrorCode.NOT_FOUND, "no"))), "GET", "/")
    assert (reply.status, reply.code) == (404, "not_found")


async def test_bug_is_logged_and_hidden_from_client(caplog: pytest.LogCaptureFixture) -> None:
    reply = await call(ErrorMiddleware(raising(RuntimeError("the password is 1234"))), "GET", "/")
    assert (reply.status, reply.code) == (500, "internal")
    assert b"1234" not in reply.body
    assert [record.levelno for record in caplog.records] == [logging.ERROR]
    assert "1234" in caplog.text


async def test_bug_after_response_start_propagates() -> None:
    with pytest.raises(RuntimeError):
        await call(ErrorMiddleware(raising(RuntimeError("late"), after_start=True)), "GET", "/")


async def test_disconnected_client_gets_no_response() -> None:
    async def receive() -> dict[str, str]:
        return {"type": "http.disconnect"}

    async def send(_: object) -> None:
        raise AssertionError("no response may be sent after a disconnect")

    await ErrorMiddleware(raising(Disconnected()))({"type": "http", "headers": []}, receive, send)


async def test_response_with_unread_body_closes_connection() -> None:
    reply = await call(ErrorMiddleware(PlainTextResponse("no such path", 404)), "POST", "/", body=[b"a", b"b"])
    assert reply.headers["connection"] == "close"
    assert reply.messages[-1] == {"type": "http.response.body", "body": b""}
    assert reply.body == b"no such path"


async def test_response_after_full_read_keeps_connection() -> None:
    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        request_body: RequestBody = scope[ErrorMiddleware.REQUEST_BODY]
        body = await request_body.read(10)
        await PlainTextResponse(body.decode())(scope, receive, send)

    reply = await call(ErrorMiddleware(app), "POST", "/", body=[b"a", b"b"])
    assert reply.body == b"ab"
    assert "connection" not in reply.headers
