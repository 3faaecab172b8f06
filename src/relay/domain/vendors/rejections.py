"""Decide which rejected requests to keep for a retry, and which parts of them.

A vendor's authentic request is rejected if the source has the wrong secret. Relay can keep it as a "rejection", and
verify it again after the secret is fixed. A "repeat" is another copy of a request that is already kept.

Relay cannot tell a forged request from an authentic one that met a wrong secret. It therefore never evicts a kept
request: a source that is full keeps no more.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum
from uuid import UUID

from msgspec import Struct, msgpack

from relay.domain.events import marks
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.original import OriginalRequest
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.provider import Provider
from relay.domain.vendors.request import VendorRequest

MAX_COUNT = 1_000
MAX_BYTES = 64 * 1024 * 1024
MAX_DAYS = 7
"""The bounds for one source. A rejection expires before the idempotency key of a later redelivery does."""

RETRIED_HEADER = marks.RETRIED

_MAX_TEST_BYTES = 8 * 1024
"""The largest body that `is_verification_test` parses. A vendor's handshake is never larger."""

_NEVER_AN_EVENT = frozenset(
    {
        Rejection.METHOD_NOT_ALLOWED,
        Rejection.FORM_TOO_LARGE,
        Rejection.VERIFY_TOKEN_MISMATCH,
        Rejection.HANDSHAKE_INVALID,
    }
)
SCANNER_CAUSES = (Rejection.METHOD_NOT_ALLOWED, Rejection.SIGNATURE_MISSING, Rejection.SIGNATURE_MALFORMED)
"""The typical causes of rejection for a bot that probes URLs."""
_UNLIKELY_TO_PASS = frozenset({Rejection.SIGNATURE_MISSING, Rejection.SIGNATURE_MALFORMED, Rejection.TIMESTAMP_STALE})

_UNNEEDED_HEADERS = (
    b"accept",
    b"authorization",
    b"cf-",
    b"connection",
    b"cookie",
    b"forwarded",
    b"proxy-",
    b"true-client-ip",
    b"via",
    b"x-forwarded-",
    b"x-original-",
    b"x-real-ip",
)
"""The prefixes of headers that describe the connection, or that hold a credential for something else."""


class KeptRequest(Struct, frozen=True):
    """The encrypted part of a rejection. `origin` and `target` form the URL that the vendor called."""

    origin: str
    target: str
    headers: list[tuple[bytes, bytes]]
    body: bytes
    # The names with their original capitals.
    header_names: tuple[bytes, ...] = ()
    # Only in a request that was stored with the cause `duplicate_differs`. It stays authentic if the secret changes.
    verified: OriginalRequest | None = None

    @property
    def size(self) -> int:
        """An upper bound for the stored size, which includes framing and an authentication tag."""
        headers = sum([len(name) + len(value) + 12 for name, value in self.headers])
        headers += sum([len(name) + 2 for name in self.header_names])
        headers += len(msgpack.encode(self.verified))
        return len((self.origin + self.target).encode()) + headers + len(self.body) + 128


class NewRejection(Struct, frozen=True):
    """A rejected request that is about to be stored."""

    id: UUID
    received_at: datetime
    cause: Rejection
    subject_digest: bytes | None
    request: KeptRequest
    # A hash that the copies of one request share.
    fingerprint: bytes
    max_repeats: int
    # The idempotency key that the request's event would get.
    event_key: str | None = None


@dataclass(frozen=True, slots=True)
class Usage:
    """The number, the total size and the fingerprints of a source's rejections."""

    count: int = 0
    size: int = 0
    fingerprints: frozenset[bytes] = frozenset()

    def plus(self, size: int, *, is_repeat: bool = False) -> Usage:
        return replace(self, count=self.count + (0 if is_repeat else 1), size=self.size + size)

    def admits(self, cause: Rejection, size: int, *, is_repeat: bool = False) -> bool:
        """Return whether one more fits.

        Unsigned and stale requests fit only while the source is under half full, which leaves room for those that met
        a wrong secret.
        """
        share = 0.5 if cause in _UNLIKELY_TO_PASS else 1
        return (is_repeat or self.count < MAX_COUNT * share) and self.size + size <= MAX_BYTES * share


class Retried(StrEnum):
    """The outcome of a kept request that passed verification."""

    ACCEPTED = "accepted"
    DUPLICATE = "duplicate"
    HANDSHAKE = "handshake"


def awaits_challenge(provider: Provider, cause: Rejection) -> bool:
    """Return whether the sender may repeat the request with its password, as Amazon SNS does after a 401."""
    return provider.uses_basic_authentication and cause is Rejection.SIGNATURE_MISSING


def is_verification_test(provider: Provider, request: VendorRequest, cause: Rejection) -> bool:
    """Return whether the request may be a handshake that the vendor signed wrongly on purpose, to check for a 401."""
    if not provider.tests_verification or cause.status != 401 or len(request.body) > _MAX_TEST_BYTES:
        return False
    return provider.signed_handshake is not None and provider.signed_handshake(request, "") is not None


def is_worth_keeping(options: VendorOptions, method: str, cause: Rejection) -> bool:
    return bool(options.keep_rejected) and method == "POST" and cause not in _NEVER_AN_EVENT


def needed_headers(options: VendorOptions, headers: Sequence[tuple[bytes, bytes]]) -> list[tuple[bytes, bytes]]:
    """Drop the headers that a retry cannot need. Unknown ones stay, because the fix may be to name one in an option."""
    scheme_headers = [scheme.header for scheme in options.schemes]
    # Searching the options as text finds a header's name in any of them.
    options_text = json.dumps([options.to_json(), scheme_headers]).lower().encode()
    needed = []
    for name, value in headers:
        if not name.startswith(_UNNEEDED_HEADERS) or name in options_text:
            needed.append((name, value))
    return needed
