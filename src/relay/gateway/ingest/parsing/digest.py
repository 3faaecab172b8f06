"""Check a request body against its `Relay-Content-Digest` header, which has the syntax of RFC 9530.

A body that does not match can contain another request's credentials, for example if two processes wrote to one socket.
Check it before anything parses it, and never quote the body or the header in an error.
"""

import hashlib
import re
from binascii import a2b_base64

from relay.gateway.ingest.parsing.headers import CONTENT_DIGEST, Headers
from relay.web.errors import ErrorCode, reject

# Matches one digest, such as "sha-256=:<base64>:", and ignores any parameters after it.
_MEMBER = re.compile(rb"(?P<algorithm>[a-z*][a-z0-9_.*-]*)=:(?P<digest>[A-Za-z0-9+/]*)={0,2}:(?:;[ -~]*)?")
_SHA256_CHARACTERS = 43
"""The length of a SHA-256 digest in Base64, without its padding."""

_INVALID_HEADER = (
    "Invalid Relay-Content-Digest header. Send one SHA-256 digest of the body, in the form `sha-256=:<base64>:`."
)


def check_digest(headers: Headers, body: bytes) -> bytes:
    """Return the body unchanged, or raise `ProblemError` (`malformed`, `digest_mismatch`)."""
    value = headers.get(CONTENT_DIGEST)
    if value is not None and _parse_sha256(value) != hashlib.sha256(body).digest():
        raise reject(
            ErrorCode.DIGEST_MISMATCH,
            "The body does not match Relay-Content-Digest, so nothing was stored. Send the request again on a new "
            "connection. If this continues, check that no processes share a connection and no proxy changes the body.",
        )
    return body


def _parse_sha256(value: bytes) -> bytes:
    """Return the header's SHA-256 digest. Digests of other algorithms are ignored."""
    digests = set()
    for text in value.split(b","):
        member = _MEMBER.fullmatch(text.strip(b" \t"))
        if member is None:
            raise reject(ErrorCode.MALFORMED, _INVALID_HEADER)
        if member["algorithm"] == b"sha-256":
            digests.add(member["digest"])
    digest = digests.pop() if len(digests) == 1 else b""
    if len(digest) != _SHA256_CHARACTERS:
        raise reject(ErrorCode.MALFORMED, _INVALID_HEADER)
    return a2b_base64(digest + b"=")
