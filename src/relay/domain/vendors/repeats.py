"""Recognize the copies of one rejected vendor request, which Relay keeps so that it can verify them again later.

A vendor signs each copy again, and any copy may be forged. One stored "rejection" therefore holds the body once, with
the headers of every later copy (its "repeats"). A retry verifies the copies until one passes. A copy that exceeds the
limits on repeats starts another rejection. A rejection expires with its latest copy.
"""

import hashlib
import re
from collections.abc import Sequence
from datetime import datetime

import msgspec

from relay.domain.events.type_from import TypeHeader
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.rejections import KeptRequest, NewRejection

MAX_REPEATS = 100
MAX_REPEAT_BYTES = 64 * 1024
MAX_VERIFIED_BYTES = 64 * 1024 * 1024
"""The limits on one rejection's repeats: their number, their total size, and the bytes that a retry verifies.

A retry may hash the body once for each repeat.
"""

# Matches headers that usually identify an event, such as `x-github-delivery` or `webhook-id`, in case the source's
# options do not name them. It leaves out `x-request-id`, because proxies set that.
_NAMES_AN_EVENT = re.compile(
    rb"(?:delivery|event|message|notification|topic|webhook)(?:[-_]?(?:id|key|name|type|uuid))?$|idempotency"
    rb"|^ce-(?:id|source)$"
)
_WRONG_SECRET = (
    Rejection.SECRET_MISSING,
    Rejection.SECRET_UNREADABLE,
    Rejection.SIGNATURE_MISMATCH,
    Rejection.URL_SIGNATURE_MISMATCH,
)


class RequestCopy(msgspec.Struct, frozen=True):
    """One arrival of a request."""

    received_at: datetime
    request: KeptRequest

    def with_body(self, body: bytes) -> RequestCopy:
        return RequestCopy(self.received_at, msgspec.structs.replace(self.request, body=body))


def event_headers(options: VendorOptions, request: KeptRequest) -> tuple[tuple[bytes, bytes], ...]:
    """Return the headers that can tell two events with the same body apart."""
    # These options say where to find an event's id, type, subject and ordering key. A `TypeHeader` names a header.
    type_locations = [part for entry in options.types for part in entry]
    locations = (*options.ids, *type_locations, options.subject_from, options.ordering_key_from)
    names = {location.name for location in locations if isinstance(location, TypeHeader)}
    names |= {*options.forward_headers, options.provider.hook_header, "content-type", "content-encoding"}
    headers = []
    for name, value in request.headers:
        if name.decode("latin-1") in names or _NAMES_AN_EVENT.search(name):
            headers.append((name, value))
    return tuple(sorted(headers, key=lambda header: header[0]))


def repeat_fingerprint(options: VendorOptions, request: KeptRequest, scope: str) -> bytes:
    """Return a hash that the copies of a request share, as long as `scope` is the same too."""
    parts = (scope, request.target, event_headers(options, request), hashlib.sha256(request.body).digest())
    return hashlib.sha256(msgspec.msgpack.encode(parts)).digest()


def stored_fingerprint(options: VendorOptions, request: KeptRequest, cause: Rejection) -> bytes:
    """Return the fingerprint under which a rejected request is stored.

    Copies that suggest a wrong secret get a different fingerprint from the others, such as unsigned and stale ones.
    The others then neither hide nor renew the warning about a wrong secret.
    """
    return repeat_fingerprint(options, request, "secret" if cause in _WRONG_SECRET else "other")


def max_repeats(request: KeptRequest, size_limit: int) -> int:
    """Return how many repeats a retry can afford to verify. A compressed body may expand to `size_limit`."""
    is_compressed = any(name == b"content-encoding" for name, _ in request.headers)
    return min(MAX_REPEATS, MAX_VERIFIED_BYTES // max(1, size_limit if is_compressed else len(request.body)))


def add_repeat(repeats: Sequence[RequestCopy], new: NewRejection) -> Sequence[RequestCopy] | None:
    """Return `repeats` with the new copy added, unless it is already there. Return None if it exceeds a limit."""
    repeat = RequestCopy(new.received_at, new.request).with_body(b"")
    if any(earlier.request == repeat.request for earlier in repeats):
        return repeats
    added = [*repeats, repeat]
    return added if len(added) <= new.max_repeats and size_of(added) <= MAX_REPEAT_BYTES else None


def size_of(repeats: Sequence[RequestCopy]) -> int:
    return sum(repeat.request.size for repeat in repeats)


def shown_cause(causes: Sequence[str]) -> str:
    """Choose which copy's cause to show. A wrong secret takes precedence, so that a forged copy cannot hide it."""
    return next((cause for cause in causes if cause in _WRONG_SECRET), causes[0])
