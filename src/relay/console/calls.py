"""Calls of the API in this process: the console asks what any program could ask, as whoever looks at it.

Owns how such a call is made and how its answer comes back. What may be asked and what is done is the API's alone, so no
rule of it stands here a second time. Invariants: a call has its visitor's rights and no others; and nothing that is
quoted into a path leads it to another route.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import httpx
from starlette.types import ASGIApp, Receive, Scope, Send

from relay.web.auth.caller import SPOKEN_FOR, Caller
from relay.web.bodies import Intake
from relay.web.middleware import Guard
from relay.web.problems import ErrorCode, Problem

Json = Any
"""What the API answers, decoded."""

_BASE = "http://relay.internal"
"""Stands in the request's url, and goes nowhere."""

_NO_SUCH = Problem(ErrorCode.NOT_FOUND, "there is nothing of that name")
_TOO_LONG = Problem(ErrorCode.MALFORMED, "no name, id or filter is that long")


class ApiRefused(Exception):
    """The API answered with a problem document. `errors` are its faults by field, a pointer and a detail each."""

    def __init__(self, status: int, document: Mapping[str, Any]) -> None:
        super().__init__(str(document.get("detail", "")))
        self.status = status
        self.code = ErrorCode(document["code"])
        self.title = str(document["title"])
        self.detail = str(document.get("detail", ""))
        self.errors: tuple[tuple[str, str], ...] = tuple(
            (str(each["pointer"]), str(each["detail"])) for each in document.get("errors", ())
        )


class Api:
    """The API as one caller reaches it. Every call raises `ApiRefused`."""

    def __init__(self, app: ASGIApp, caller: Caller) -> None:
        self._app = app
        self._caller = caller
        self._transport = httpx.ASGITransport(self._speak, raise_app_exceptions=True)

    async def get(self, path: str, query: Mapping[str, str | None] | None = None) -> Json:
        """Ask for JSON. What is None or empty in the query is left out."""
        return (await self._call("GET", path, query)).json()

    async def get_tagged(self, path: str) -> tuple[Json, str]:
        """Ask for JSON; with its `ETag`, under which (`if_match`) a change is made only to what was seen here."""
        answer = await self._call("GET", path)
        return answer.json(), answer.headers["etag"]

    async def look(self, path: str) -> tuple[int, Json]:
        """Ask for JSON that comes with whatever status, as health does."""
        answer = await self._answer("GET", path)
        return answer.status_code, answer.json()

    async def get_bytes(self, path: str) -> tuple[bytes, str]:
        """Ask for a body as it is; with its content type."""
        answer = await self._call("GET", path)
        return answer.content, answer.headers.get("content-type", "application/octet-stream")

    async def post(
        self, path: str, body: Json = None, *, idempotency_key: str | None = None, if_match: str | None = None
    ) -> Json:
        """Have something done. Under an idempotency key it is done once, however often it is asked for."""
        headers = _given({"idempotency-key": idempotency_key, "if-match": if_match})
        answer = await self._call("POST", path, body=body, headers=headers)
        return answer.json() if answer.content else None

    async def patch(self, path: str, body: Json, *, if_match: str | None = None) -> Json:
        """Change something."""
        return (await self._call("PATCH", path, body=body, headers=_given({"if-match": if_match}))).json()

    async def put(self, path: str, content: bytes) -> Json:
        """Put a document, as these bytes of JSON."""
        answer = await self._call("PUT", path, headers={"content-type": "application/json"}, content=content)
        return answer.json() if answer.content else None

    async def delete(self, path: str) -> None:
        """Remove something."""
        await self._call("DELETE", path)

    async def _call(
        self,
        method: str,
        path: str,
        query: Mapping[str, str | None] | None = None,
        *,
        body: Json = None,
        content: bytes | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> httpx.Response:
        answer = await self._answer(method, path, query, body=body, content=content, headers=headers)
        if answer.status_code >= 400:
            raise ApiRefused(answer.status_code, answer.json())
        return answer

    async def _answer(
        self,
        method: str,
        path: str,
        query: Mapping[str, str | None] | None = None,
        *,
        body: Json = None,
        content: bytes | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> httpx.Response:
        if _leads_elsewhere(path):
            raise ApiRefused(_NO_SUCH.kind.status, _NO_SUCH.document())
        asked = {name: value for name, value in (query or {}).items() if value}
        try:
            url = httpx.URL(_BASE + path, params=asked or None)
        except httpx.InvalidURL:
            raise ApiRefused(_TOO_LONG.kind.status, _TOO_LONG.document()) from None
        request = httpx.Request(method, url, json=body, content=content, headers=headers)
        answer = await self._transport.handle_async_request(request)
        await answer.aread()
        return answer

    async def _speak(self, scope: Scope, receive: Receive, send: Send) -> None:
        scope[SPOKEN_FOR] = self._caller
        # the body comes from here, so there is no sender who goes on with it after the answer
        scope[Guard.INTAKE] = Intake.of(scope, receive)
        await self._app(scope, receive, send)


def _given(headers: Mapping[str, str | None]) -> dict[str, str]:
    return {name: value for name, value in headers.items() if value is not None}


def _leads_elsewhere(path: str) -> bool:
    """Whether the API would see other segments than these: httpx resolves those of dots (RFC 3986, 5.2.4), which
    quoting leaves as they are, and ASGI makes a slash of a quoted one. No id or name has either."""
    return any(segment in {".", ".."} or "%2F" in segment.upper() for segment in path.split("/"))
