"""An HTTP response as a plain value."""

from __future__ import annotations

from msgspec import Struct

Headers = tuple[tuple[bytes, bytes], ...]

JSON = b"application/json"


class HttpResponse(Struct, frozen=True):
    """A complete HTTP response. `headers` are sent in addition to `Content-Type` and `Content-Length`."""

    status: int
    media_type: bytes
    body: bytes
    headers: Headers = ()

    def all_headers(self) -> Headers:
        if self.status == 204:
            return self.headers
        return ((b"content-type", self.media_type), (b"content-length", b"%d" % len(self.body)), *self.headers)
