"""Report what a request lost. Svix's bodies have no place for that, so each warning is a header."""

from collections.abc import Sequence

from msgspec.structs import replace

from relay.domain.delivery.headers import encode_header_value
from relay.domain.warnings import AnyWarning
from relay.web.responses import HttpResponse

_MAX_WARNINGS = 5
"""Proxies limit the size of a response's headers."""


def with_warnings(response: HttpResponse, warnings: Sequence[AnyWarning]) -> HttpResponse:
    headers = tuple(
        (b"relay-warning", encode_header_value(str(warning)).encode()) for warning in warnings[:_MAX_WARNINGS]
    )
    return replace(response, headers=headers)
