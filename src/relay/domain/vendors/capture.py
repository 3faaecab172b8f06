"""Record the parts of a verified vendor request that `signing` needs to repeat it for a handler.

The result is an `OriginalRequest`, which is stored with the event. Every header is kept, except cookies, a proxy's
headers, possible passwords, and values that contain the source's secret or its URL's token. Those are "withheld": only
their names are kept.

A `Scheme` is one way of signing. A signature that Relay can compute again is not stored. Any other is "opaque", and
is stored with the hash of the body that it covers.
"""

import hashlib
import hmac
import re
from base64 import b64encode
from collections.abc import Collection, Sequence
from string import punctuation
from urllib.parse import quote

from msgspec.structs import replace

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import NO_CONTENT_TYPE_MARK, is_reserved
from relay.domain.vendors.header_names import HeaderKind, header_kind
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.original import BodySignature, Headers, OriginalRequest
from relay.domain.vendors.request import VendorRequest
from relay.domain.vendors.signatures.keys import STANDARD_PREFIX, secret_fingerprint
from relay.domain.vendors.signatures.schemes import MAX_SIGNATURE_HEADER_BYTES, Scheme
from relay.domain.vendors.spelling import by_lowercase, usual_spelling
from relay.domain.vendors.tokens import read_tokens

MAX_HEADERS = 48
MAX_BYTES = 6_144
"""The bounds for one event's kept headers. Many servers reject a request whose headers exceed 8 KiB."""

MAX_WITHHELD = 64
_MAX_NAME_LENGTH = 64
_OF_EVERY_REQUEST = frozenset({"accept-encoding", "connection", "content-length", "content-type", "host"})
_CLOUDEVENT_HEADER = re.compile(r"ce-[a-z0-9]+")
_REQUIRED_ATTRIBUTES = ("ce-id", "ce-source", "ce-specversion", "ce-type")

_MIN_SEARCHED_LENGTH = 8
"""A shorter secret would occur in other text by accident, so only a whole value is compared with it."""

# The start of a JSON Web Token, such as "eyJhbGciOiJIUzI1NiJ9.".
_JWT = re.compile(r"eyJ[\w-]+\.")
# A digest in hex or base64 with an optional label, such as "sha256=9f86d0...".
_BODY_SIGNATURE = re.compile(r"(?P<prefix>[\w-]{1,20}=)?(?P<digest>[A-Za-z0-9+/]{27,128}={0,2})")
# The algorithm and encoding of a digest, by its number of characters.
_FORMAT_BY_LENGTH = {
    40: ("sha1", "hex"),
    64: ("sha256", "hex"),
    128: ("sha512", "hex"),
    28: ("sha1", "base64"),
    44: ("sha256", "base64"),
    88: ("sha512", "base64"),
}


def original_of_test(options: VendorOptions, request: VendorRequest) -> OriginalRequest:
    """Describe the unsigned request of a test event."""
    return replace(capture_unsigned(options, request), is_test=True)


def capture_unsigned(options: VendorOptions, request: VendorRequest) -> OriginalRequest:
    return _capture_headers(options, request, skipped=(), secrets=())


def capture(
    options: VendorOptions, request: VendorRequest, scheme: Scheme, secret: str, active: Sequence[Secret], now: float
) -> OriginalRequest:
    """Describe a request that `scheme` verified with `secret`.

    `active` has the source's saved secrets. Each can be a list, with one part for each of the user's vendor accounts.
    """
    # The request may also have valid signatures of the vendor's other schemes.
    verified, recomputable_headers = [], []
    for candidate in options.schemes:
        if candidate is scheme or _verifies(candidate, request, secret, now):
            verified.append(candidate)
            if candidate.can_sign(secret):
                recomputable_headers.append(candidate.header)
    all_parts: list[str] = []
    account_secrets: list[str] = []  # The parts of the first list that contains `secret`.
    for saved in active:
        parts = options.provider.secret_parts(saved.expose())
        all_parts += parts
        if options.provider.split_secret and not account_secrets and secret in parts:
            account_secrets = parts
    original = _capture_headers(options, request, skipped=recomputable_headers, secrets=all_parts)
    body_signatures = _find_body_signatures(original, request.body, secret)
    opaque_signatures = tuple(
        (name, value) for name, value in original.opaque_signatures if name not in body_signatures
    )
    # Record which accounts signed, so that a handler's request is signed with the same accounts' secrets.
    accounts = []
    for part in account_secrets:
        has_signed = part == secret or _verifies(scheme, request, part, now)
        accounts.append((secret_fingerprint(part), has_signed))
    return replace(
        original,
        layouts={used.header: used.layout(request) for used in verified},
        body_signatures=tuple(body_signatures.values()),
        opaque_signatures=opaque_signatures,
        body_sha256=original.body_sha256 if opaque_signatures else b"",
        has_standard_secret=secret.startswith(STANDARD_PREFIX),
        accounts=tuple(accounts),
    )


def _verifies(scheme: Scheme, request: VendorRequest, secret: str, now: float) -> bool:
    is_present = 0 < len(request.header(scheme.header)) <= MAX_SIGNATURE_HEADER_BYTES
    return is_present and scheme.verify(request, secret, now) is None  # `verify` returns a rejection, or None.


def _capture_headers(
    options: VendorOptions, request: VendorRequest, skipped: Collection[str], secrets: Sequence[str]
) -> OriginalRequest:
    """Choose the headers to keep. Leave out those named in `skipped`, and those that reveal any of the `secrets`."""
    searched = _searched_credentials(request, secrets)
    # The kinds of the headers that the source's provider or options name. A `PROOF` is a signature or a digest.
    declared = options.declared_headers
    candidates = []
    for name, value in request.text_headers():
        kind = declared.get(name) or header_kind(name)
        if kind not in (HeaderKind.ORDINARY, HeaderKind.PROOF) or name in skipped or value in secrets:
            continue
        if _has_auth_scheme(value) or any(secret in value for secret in searched):
            continue
        is_undeclared = name not in declared
        size = len(name) + len(value.encode()) + 4  # The colon, the space and the line ending take four bytes.
        candidates.append((is_undeclared, size, name, value, kind))
    headers: list[tuple[str, str]] = []
    opaque_signatures: list[tuple[str, str]] = []
    bytes_left = MAX_BYTES
    # The declared headers come first, and then the shortest.
    for is_undeclared, size, name, value, kind in sorted(candidates)[:MAX_HEADERS]:
        if size > bytes_left:
            continue
        bytes_left -= size
        if kind is HeaderKind.PROOF or (is_undeclared and _JWT.match(value)):
            opaque_signatures.append((name, value))
        else:
            headers.append((name, value))
    # The names of the headers that a handler gets: those kept here, those that Relay computes again, and the vendor's
    # credentials ("tokens"), which are stored separately and encrypted.
    passed_on = {*dict(headers), *dict(opaque_signatures), *skipped, *read_tokens(options, request)}
    return OriginalRequest(
        options.provider.name,
        tuple(headers),
        has_omitted_headers=len(headers) + len(opaque_signatures) < len(candidates),
        opaque_signatures=tuple(opaque_signatures),
        body_sha256=hashlib.sha256(request.body).digest() if opaque_signatures else b"",
        spellings=_unusual_spellings(request, passed_on.difference(options.spellings)),
        withheld=_withheld(request, passed_on),
    )


def capture_cloudevent(options: VendorOptions, request: VendorRequest, secrets: Sequence[Secret]) -> Headers:
    """Return the headers to store for a binary CloudEvent, which every endpoint gets.

    They are not validated, because a vendor may never retry. An attribute's name, such as `ce-partitionkey`, is no
    reason to withhold it, but a credential in its value is.
    """
    content_type = request.header("content-type").lower()
    if not request.header("ce-specversion") or content_type.startswith(b"application/cloudevents"):
        return ()
    parts = [part for secret in secrets for part in options.provider.secret_parts(secret.expose())]
    searched = _searched_credentials(request, parts)
    credential_headers = {name for name, kind in options.declared_headers.items() if kind is not HeaderKind.ORDINARY}
    candidates = []
    for name in filter(_CLOUDEVENT_HEADER.fullmatch, request.lowercase_names() - credential_headers):
        raw = request.header(name).strip()
        text = raw.decode(errors="replace")
        is_password = _has_auth_scheme(text) and header_kind(name) is HeaderKind.SECRET
        if is_password or text in parts or any(credential in text for credential in searched):
            continue
        value = quote(raw, safe=punctuation + " ")
        candidates.append((name not in _REQUIRED_ATTRIBUTES, len(name) + len(value) + 4, name, value))
    attributes = []
    bytes_left = MAX_BYTES
    # The required attributes come first, and then the shortest.
    for _, size, name, value in sorted(candidates)[:MAX_HEADERS]:
        if size <= bytes_left:
            bytes_left -= size
            attributes.append((name, value))
    return tuple(attributes) if content_type else (*attributes, NO_CONTENT_TYPE_MARK)


def _searched_credentials(request: VendorRequest, secrets: Sequence[str]) -> list[str]:
    """Return the secrets and the URL's token, which can be the source's only credential. Omit the short ones."""
    url_token = request.url.partition("?")[0].rstrip("/").rpartition("/")[2]  # The last segment of the path.
    return [secret for secret in (*secrets, url_token) if len(secret) >= _MIN_SEARCHED_LENGTH]


def _has_auth_scheme(value: str) -> bool:
    return value[:7].lower().startswith(("basic ", "bearer "))


def _unusual_spellings(request: VendorRequest, names: Collection[str]) -> tuple[str, ...]:
    """Return the original spelling of each header in `names` that arrived with unusual capitalization."""
    if not names:
        return ()
    arrived = by_lowercase(name.decode("latin-1") for name in request.header_names)
    unusual = []
    for name, spelled in arrived.items():
        if name in names and spelled != usual_spelling(name):
            unusual.append(spelled)
    return tuple(unusual)


def _withheld(request: VendorRequest, passed_on: set[str]) -> tuple[str, ...]:
    """Return the names of the headers that are not `passed_on`, apart from those that Relay sets itself.

    If there are too many, connection headers are dropped from the list first.
    """
    names = [name for name in request.lowercase_names() - passed_on - _OF_EVERY_REQUEST if not is_reserved(name)]
    names.sort(key=lambda name: (header_kind(name) is HeaderKind.CONNECTION, name))
    return tuple(name[:_MAX_NAME_LENGTH] for name in names[:MAX_WITHHELD])


def _find_body_signatures(original: OriginalRequest, body: bytes, secret: str) -> dict[str, BodySignature]:
    """Find the opaque signatures that are only an HMAC of the body under `secret`, so Relay can compute them again.

    This hashes the body at most once for each algorithm.
    """
    digests: dict[str, bytes] = {}
    signatures = {}
    for name, value in original.opaque_signatures:
        match = _BODY_SIGNATURE.fullmatch(value)
        if match is None or len(match["digest"]) not in _FORMAT_BY_LENGTH:
            continue
        algorithm, encoding = _FORMAT_BY_LENGTH[len(match["digest"])]
        if algorithm not in digests:
            digests[algorithm] = hmac.digest(secret.encode(), body, algorithm)
        expected = digests[algorithm].hex() if encoding == "hex" else b64encode(digests[algorithm]).decode()
        if hmac.compare_digest(match["digest"], expected):
            signatures[name] = BodySignature(name, match["prefix"] or "", algorithm, encoding)
    return signatures
