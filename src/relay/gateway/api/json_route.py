"""Route classes that read a JSON body with a size limit.

They replace FastAPI's body reader, which has no size limit, accepts NaN and returns 500 for an unknown charset. Their
checks run in the same order as those of the ingest routes.
"""

from collections.abc import Callable, Coroutine, Sequence
from typing import Any, ClassVar

import msgspec
from fastapi import Request, Response
from fastapi.exceptions import RequestValidationError
from fastapi.routing import APIRoute
from pydantic_core import ErrorDetails

from relay.domain.events.exact_json import decode_exact, decode_rounded
from relay.gateway.api.parameters import body_parameter
from relay.services.parsing import filter_error
from relay.web.bodies import BodyReader, RequestBody
from relay.web.errors import ErrorCode, reject
from relay.web.json_bodies import check_depth, decode_json, json_content_type_error
from relay.web.middleware import ErrorMiddleware

Handler = Callable[[Request], Coroutine[Any, Any, Response]]


class JsonRequest(Request):
    """A request whose body has already been read and decoded."""

    def __init__(self, request: Request, body: bytes = b"", value: object = None) -> None:
        super().__init__(request.scope, request.receive)
        self._content = body
        self._value = value

    async def body(self) -> bytes:
        return self._content

    async def json(self) -> object:
        return self._value


class JsonRoute(APIRoute):
    """An API route that validates its JSON body before FastAPI handles the request.

    The application must use `ErrorMiddleware` and have a `BodyReader` in its state. The body is optional if the
    handler's `body` parameter has a default.
    """

    # The error code for a body that is JSON null.
    NO_OBJECT: ClassVar[ErrorCode] = ErrorCode.INVALID
    # The error message for a missing body.
    NO_BODY: ClassVar[str] = "The request has no body. Send JSON."
    # The body's size limit, if it differs from the application's.
    MAX_BODY_BYTES: ClassVar[int | None] = None
    # The errors that the class adds to each of its operations in the OpenAPI document.
    ERRORS: ClassVar[tuple[ErrorCode, ...]] = ()

    def get_route_handler(self) -> Handler:
        handle = super().get_route_handler()
        body = body_parameter(self.endpoint)

        async def read_and_handle(request: Request) -> Response:
            if body is None:
                return await self._run(handle, JsonRequest(request))
            return await self._run(handle, await self._read(request, is_required=body.default is body.empty))

        return read_and_handle

    async def _run(self, handle: Handler, request: JsonRequest) -> Response:
        return await handle(request)

    def _decode(self, body: bytes) -> object:
        return decode_rounded(body)

    async def _read(self, request: Request, *, is_required: bool) -> JsonRequest:
        request_body: RequestBody = request.scope[ErrorMiddleware.REQUEST_BODY]
        if request_body.ended:  # Nothing has been read yet, so the request has no body.
            if is_required:
                raise reject(ErrorCode.MALFORMED, self.NO_BODY)
            return JsonRequest(request)
        error = json_content_type_error(request.headers.get("content-type", "").encode("latin-1"))
        if error is not None:
            raise reject(ErrorCode.CONTENT_TYPE, error)
        if request.headers.get("content-encoding", "identity").strip().lower() != "identity":
            raise reject(ErrorCode.CONTENT_TYPE, "Content-Encoding is not supported. Send the body uncompressed.")
        bodies: BodyReader = request.app.state.bodies
        body = await bodies.read(request_body, self.MAX_BODY_BYTES)
        if not body and is_required:
            raise reject(ErrorCode.MALFORMED, self.NO_BODY)
        check_depth(body)
        try:
            value = decode_json(self._decode, body)
        except msgspec.ValidationError:
            detail = "A number in the body is too large. The limit is 1.8e308, or 4,300 digits for an integer."
            raise reject(ErrorCode.MALFORMED, detail) from None
        # FastAPI treats null as a missing body. Reject it here if the body is optional, or FastAPI would apply the
        # defaults. Also reject it for a filter, which has its own error code.
        is_filter = self.NO_OBJECT is ErrorCode.BAD_FILTER
        if value is None and (not is_required or is_filter):
            raise reject(self.NO_OBJECT, "The body must be a JSON object.")
        return JsonRequest(request, body, value)


class ExactJsonRoute(JsonRoute):
    """A route whose body contains an event's payload. Numbers are decoded without rounding."""

    def _decode(self, body: bytes) -> object:
        return decode_exact(body)


class FilterRoute(JsonRoute):
    """A route whose body is a filter. An invalid body returns `bad_filter`, like an invalid query string."""

    NO_OBJECT = ErrorCode.BAD_FILTER
    NO_BODY = "The request has no body. Send a JSON object with a filter, or {} to select everything."

    def get_route_handler(self) -> Handler:
        handle = super().get_route_handler()

        async def handle_filter(request: Request) -> Response:
            try:
                return await handle(request)
            except RequestValidationError as error:
                raise filter_error(relative(error.errors())) from None

        return handle_filter


def relative(errors: Sequence[ErrorDetails]) -> list[ErrorDetails]:
    """Remove FastAPI's leading `body` or `query` from each error's location."""
    return [{**error, "loc": error["loc"][1:]} for error in errors]
