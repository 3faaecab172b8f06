"""An HTTP response as a plain value."""

from __future__ import annotations

from typing import NamedTuple

Headers = tuple[tuple[bytes, bytes], ...]

JSON = b"application/json"


class HttpResponse(NamedTuple):
    """A complete response. `headers` are sent in addition to `Content-Type` and `Content-Length`.

    This class is a tuple because a response is created for every event, and tuples are cheap to create.
    """

    status: int
    media_type: bytes
    body: bytes
    headers: Headers = ()
