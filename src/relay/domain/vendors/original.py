"""The parts of a vendor's request that only its handlers get.

Relay uses them to sign a request as the vendor would have. A "scheme" is one of the vendor's ways of signing.

An event's stored ("forwarded") headers hold these parts as JSON under the name `HEADER`, so they are erased with the
payload. They include neither the source's secret nor a signature that Relay can compute again.
"""

from collections.abc import Iterable

import msgspec
from msgspec import Struct

from relay.domain.events import marks

HEADER = marks.VENDOR

Headers = tuple[tuple[str, str], ...]


class Layout(Struct, frozen=True, omit_defaults=True):
    """How a vendor wrote an authentication header, where its scheme accepts several spellings."""

    # The header's value with placeholders, such as `t={timestamp}, {signature}`.
    template: str = ""
    # The scheme's prefixes and separator when the template was read. If they change, the template is ignored.
    syntax: str = ""
    # The timestamp that the vendor sent, as an example of its format.
    timestamp: str = ""
    # Whether the signature was in uppercase hexadecimal.
    is_uppercase: bool = False


class BodySignature(Struct, frozen=True):
    """A further header with an HMAC of the body under the source's secret, such as Gitea's."""

    header: str
    prefix: str
    algorithm: str
    encoding: str


class OriginalRequest(Struct, frozen=True, omit_defaults=True):
    """A description of a vendor's request. The encoded field names are part of the stored format."""

    provider: str
    headers: Headers = ()
    # Whether some headers were dropped because of the size limits.
    has_omitted_headers: bool = False
    # The layout of each scheme whose signature was valid, by header name. If empty, Relay signs with every scheme.
    layouts: dict[str, Layout] = {}
    body_signatures: tuple[BodySignature, ...] = ()
    # The signatures and digests that Relay cannot compute, and the SHA-256 of the body that they cover.
    opaque_signatures: Headers = msgspec.field(default=(), name="proofs")
    body_sha256: bytes = b""
    # Whether the secret that signed the request started with `whsec_`, the prefix of Standard Webhooks.
    has_standard_secret: bool = False
    # If the source has a secret for each of several vendor accounts: each one's fingerprint, and whether it signed.
    accounts: tuple[tuple[str, bool], ...] = ()
    is_test: bool = False
    # The header names that arrived in a different capitalization than Relay would choose.
    spellings: tuple[str, ...] = ()
    # The lowercase names of the headers that were not kept.
    withheld: tuple[str, ...] = ()
    # The vendor's headers that hold a credential, encrypted with the source's `token_key`.
    encrypted_tokens: bytes = b""


_decode = msgspec.json.Decoder(OriginalRequest).decode


def original_as_headers(original: OriginalRequest | None) -> Headers:
    return () if original is None else ((HEADER, msgspec.json.encode(original).decode()),)


def find_original(forwarded: Iterable[tuple[str, str]]) -> OriginalRequest | None:
    """Decode the vendor's request from an event's stored headers.

    Return None for an event that came from no vendor, or that was stored without its original request.
    """
    for name, value in forwarded:
        if name == HEADER and value:
            return _decode(value)
    return None


def withheld_headers(forwarded: Headers) -> list[str]:
    """Return the names of the vendor's headers that an event's handlers do not get."""
    original = find_original(forwarded)
    forwarded_names = dict(forwarded).keys()
    return sorted(set(original.withheld).difference(forwarded_names)) if original else []


def without_signatures(forwarded: Iterable[tuple[str, str]]) -> Headers:
    """Return an event's stored headers without the vendor's credentials or anything derived from its secret."""
    stored = tuple(forwarded)
    original = find_original(stored)
    others = tuple((name, value) for name, value in stored if name != HEADER)
    if original is None:
        return others
    return others + original_as_headers(
        msgspec.structs.replace(original, opaque_signatures=(), accounts=(), encrypted_tokens=b"")
    )
