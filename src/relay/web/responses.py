"""An HTTP response as a plain value."""

from msgspec import Struct

Headers = tuple[tuple[bytes, bytes], ...]

JSON = b"application/json"


class HttpResponse(Struct, frozen=True):
    """A complete HTTP response. `headers` are sent in addition to `Content-Type` and `Content-Length`."""

    status: int
    media_type: bytes
    body: bytes
    headers: Headers = ()

    def with_headers(self, headers: Headers) -> HttpResponse:
        return HttpResponse(self.status, self.media_type, self.body, self.headers + headers)

    def all_headers(self) -> Headers:
        if self.status == 204:
            return self.headers
        return ((b"content-type", self.media_type), (b"content-length", b"%d" % len(self.body)), *self.headers)
