"""An HTTP response as a plain value."""

from __future__ import annotations

from typing import NamedTuple

Headers = tuple[tuple[bytes, bytes], ...]

JSON = b"application/json"


class HttpResponse(NamedTuple):
    """A complete HTTP response. `headers` are sent in addition to `Content-Type` and `Content-Length`.

    Every ingested event needs a response, so this class is a tuple, which is cheap to create.
    """

    status: int
    media_type: bytes
    body: bytes
    headers: Headers = ()
