"""Sign outgoing requests so that receivers can verify their origin and integrity.

A profile is a signature format. Most copy a vendor's format, so that the vendor's own library can verify the request.
Every profile signs the exact body bytes, by default with HMAC-SHA256:

    profile    key                           signed                  header
    relay      UTF-8 of the whole secret     <seconds>.<body>        Relay-Signature: v1=<hex>[,v1=<hex>]
    standard   base64-decoded after whsec_   <id>.<seconds>.<body>   webhook-signature: v1,<base64>[ v1,<base64>]
    svix       as `standard`                 as `standard`           webhook-signature, and the same in svix-signature
    stripe     UTF-8 of the whole secret     <seconds>.<body>        Stripe-Signature: t=<seconds>,v1=<hex>[,v1=<hex>]
    github     UTF-8 of the whole secret     <body>                  X-Hub-Signature-256: sha256=<hex>, and SHA-1
    ed25519    an Ed25519 private key        see `ed25519`           webhook-signature: v1a,<base64> v2a,<base64>
    none       –                             –                       –

The ID is the delivery's for `standard`. For `svix`, it is the message ID, which is the same for all endpoints.

`ed25519` is `standard` with another kind of key. Rotating to the other kind of key therefore switches an endpoint
between those two profiles. `svix` accepts both kinds.

During the overlap period of a rotation, both secrets sign, newest first. GitHub's header holds one signature, so that
profile uses only the new secret. A signer's keys are never printed.

Secrets are validated when they are saved, so signing cannot fail:

- A generated secret is `whsec_` + base64 of 32 random bytes, and works with every HMAC profile.
- A custom secret for `standard` is `whsec_` + base64 (standard alphabet, padded) of 24 to 64 bytes.
  `svix` allows up to 75 bytes, as Svix does.
- A custom secret for any other profile is 16 to 256 printable ASCII characters without leading or trailing spaces. The
  whole string is the key, including any `whsec_` prefix.
- An endpoint with a custom signature format (the `hmac` option) can import any secret. If it is not base64, `standard`
  and `svix` use its UTF-8 bytes.
"""

import hashlib
import hmac
import re
from base64 import b64decode, b64encode
from dataclasses import dataclass, field
from typing import assert_never
from uuid import UUID

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.ed25519 import PRIVATE_PREFIX, PrivateKey
from relay.domain.ids import ENDPOINT, write
from relay.domain.svix import ids
from relay.domain.vendors.signatures.keys import standard_key, stripe_secrets

SECRET_PREFIX = "whsec_"  # noqa: S105 - a prefix, not a secret
SECRET_ENTROPY_BYTES = 32

_MIN_KEY_BYTES = 24
_MAX_KEY_BYTES = {SignatureProfile.STANDARD: 64, SignatureProfile.SVIX: 75, SignatureProfile.ED25519: 75}
"""The profiles whose secret is a base64-encoded key, and that key's maximum size."""

STANDARD_PROFILES = frozenset(_MAX_KEY_BYTES)
"""The profiles that send `webhook-signature`, which can hold HMAC and Ed25519 signatures together."""
ED25519_PROFILES = frozenset({SignatureProfile.ED25519, SignatureProfile.SVIX})
"""The profiles whose current secret can be an Ed25519 key."""

# SHA-256's block size, and translation tables that XOR each byte with HMAC's two pads.
_BLOCK_BYTES = 64
_INNER_PAD = bytes(byte ^ 0x36 for byte in range(256))
_OUTER_PAD = bytes(byte ^ 0x5C for byte in range(256))
# 16 to 256 printable ASCII characters, without a space at either end.
_TEXT_SECRET = re.compile(r"[!-~][ -~]{14,254}[!-~]")

Headers = tuple[tuple[str, str], ...]


class InvalidSecret(ValueError):
    """The secret is invalid for the signature profile. The message says how to fix it, without quoting it."""


class _HmacKey:
    """An HMAC-SHA256 key (RFC 2104). It is faster than `hmac.digest`, and a test checks that the results match.

    Precomputed hash states would be slightly faster still, but would take several times the memory for every endpoint.
    """

    __slots__ = ("_block",)

    def __init__(self, key: bytes) -> None:
        if len(key) > _BLOCK_BYTES:
            key = hashlib.sha256(key).digest()
        self._block = key.ljust(_BLOCK_BYTES, b"\0")

    def mac(self, prefix: bytes, body: bytes) -> bytes:
        inner = hashlib.sha256(self._block.translate(_INNER_PAD) + prefix)
        inner.update(body)
        return hashlib.sha256(self._block.translate(_OUTER_PAD) + inner.digest()).digest()


@dataclass(frozen=True, slots=True)
class Signer:
    """A reusable signer with its keys, newest first. Use `create_signer` to build one."""

    profile: SignatureProfile
    keys: tuple[_HmacKey, ...] = field(repr=False)

    def headers(self, timestamp: int, signed_id: UUID, event_type: str, body: bytes) -> Headers:
        """Return the signature headers for one attempt.

        `timestamp` is in Unix seconds. `signed_id` is the receipt's ID for `svix`, and otherwise the delivery's.
        """
        match self.profile:
            case SignatureProfile.RELAY:
                return _relay(self.keys, timestamp, body)
            case SignatureProfile.STANDARD:
                return _standard(self.keys, timestamp, str(signed_id), body)
            case SignatureProfile.SVIX:
                return _svix(self.keys, timestamp, signed_id, body)
            case SignatureProfile.STRIPE:
                return _stripe(self.keys, timestamp, body)
            case SignatureProfile.GITHUB:
                return _github(self.keys[0], str(signed_id), event_type, body)
            case SignatureProfile.NONE:
                return ()
            case SignatureProfile.ED25519:
                return _standard(self.keys, timestamp, str(signed_id), body)
            case _:
                assert_never(self.profile)

    def standard_signatures(self, prefix: bytes, body: bytes) -> str:
        """Return Standard Webhooks signatures of `prefix` and `body`, separated by spaces.

        `prefix` is `<id>.<seconds>.`. A request that also has a vendor's signature uses the vendor's ID and time.
        """
        return " ".join(["v1," + b64encode(key.mac(prefix, body)).decode() for key in self.keys])

    def older_headers(self, body: bytes) -> Headers:  # noqa: ARG002 - a subclass uses it
        """Return legacy signature headers, which only `github` has. An endpoint may set its own with the same names."""
        return ()


@dataclass(frozen=True, slots=True)
class _GitHubSigner(Signer):
    """A signer that also has GitHub's SHA-1 signature."""

    secret: Secret

    def older_headers(self, body: bytes) -> Headers:
        return (("X-Hub-Signature", "sha1=" + hmac.digest(self.secret.expose().encode(), body, "sha1").hex()),)


@dataclass(frozen=True, slots=True)
class _Ed25519Signer(Signer):
    """A signer with at least one Ed25519 key. It is a separate class so that HMAC signing pays nothing for it.

    It signs with `mixed_keys`, which holds the keys of both kinds. The inherited `keys` holds only the HMAC keys.
    """

    mixed_keys: tuple[_HmacKey | PrivateKey, ...] = field(repr=False)
    endpoint_id: str

    def headers(self, timestamp: int, signed_id: UUID, event_type: str, body: bytes) -> Headers:  # noqa: ARG002 - overrides
        is_svix = self.profile is SignatureProfile.SVIX
        message_id = ids.encode(ids.MESSAGE, signed_id) if is_svix else str(signed_id)
        signature = self.standard_signatures(f"{message_id}.{timestamp}.".encode(), body)
        values = (("id", message_id), ("timestamp", str(timestamp)), ("signature", signature))
        prefixes = ("webhook", "svix") if is_svix else ("webhook",)
        return tuple((f"{prefix}-{name}", value) for prefix in prefixes for name, value in values)

    def standard_signatures(self, prefix: bytes, body: bytes) -> str:
        content = prefix + body
        return " ".join(self._sign(key, content) for key in self.mixed_keys)

    def _sign(self, key: _HmacKey | PrivateKey, content: bytes) -> str:
        if isinstance(key, PrivateKey):
            return key.signatures(self.endpoint_id, content)
        return "v1," + b64encode(key.mac(b"", content)).decode()


def create_signer(
    profile: SignatureProfile, secrets: tuple[Secret, ...], endpoint_id: str = "", *, is_imported: bool = False
) -> Signer:
    """Build a signer from one secret, or from two (newest first) while a replaced secret is still valid.

    An Ed25519 key needs the `endpoint_id` from `signed_endpoint_id`. `is_imported` allows the free-form secret of an
    endpoint with a custom `hmac` format.
    Raises `InvalidSecret` if a base64 secret is malformed, and `ValueError` if there are no secrets.
    """
    if profile is SignatureProfile.NONE:
        return Signer(profile, ())
    if not secrets:
        raise ValueError(f"the signature profile {profile} needs a secret")
    texts = [secret.expose() for secret in secrets]
    if is_imported and profile in STANDARD_PROFILES:
        return Signer(profile, tuple(_HmacKey(standard_key(text) or text.encode()) for text in texts))
    if profile is SignatureProfile.STRIPE:
        # A secret copied from a Stripe source can be a list of secrets. The receiver verifies with just one of them,
        # so also sign with each one separately.
        for text in tuple(texts):
            texts += [part for part in stripe_secrets(text) if part != text]
    keys = tuple(_key(profile, text) for text in texts)
    hmac_keys = tuple(key for key in keys if isinstance(key, _HmacKey))
    if profile is SignatureProfile.GITHUB:
        return _GitHubSigner(profile, hmac_keys, secrets[0])
    has_only_hmac = hmac_keys == keys
    return Signer(profile, hmac_keys) if has_only_hmac else _Ed25519Signer(profile, hmac_keys, keys, endpoint_id)


def signed_endpoint_id(profile: SignatureProfile, endpoint_id: UUID, svix_id: str | None) -> str:
    """Return the endpoint ID that Ed25519 `v2a` signatures cover. For `svix`, it is the one that the Svix API shows."""
    if profile is SignatureProfile.SVIX:
        return svix_id or ids.encode(ids.ENDPOINT, endpoint_id)
    return write(ENDPOINT, endpoint_id)


def is_private_key(profile: SignatureProfile, text: str) -> bool:
    """Return whether a secret is an Ed25519 key. The HMAC secrets of other profiles can have any prefix."""
    return profile in STANDARD_PROFILES and text.startswith(PRIVATE_PREFIX)


def public_key(profile: SignatureProfile, secret: Secret) -> str | None:
    """Return the public key of an Ed25519 key, or None for any other secret."""
    return _private_key(secret.expose()).public_key() if is_private_key(profile, secret.expose()) else None


def profile_after_rotation(profile: SignatureProfile, text: str) -> SignatureProfile:
    """Return the profile that an endpoint has after a rotation to the given secret."""
    if profile not in (SignatureProfile.STANDARD, SignatureProfile.ED25519):
        return profile
    return SignatureProfile.ED25519 if is_private_key(profile, text) else SignatureProfile.STANDARD


def can_keep_secret(old: SignatureProfile, new: SignatureProfile, secret: Secret) -> bool:
    """Return whether a stored secret can sign for a new profile, with the same algorithm."""
    try:
        key = _key(new, secret.expose())
    except InvalidSecret:
        return False
    return isinstance(key, PrivateKey) == is_private_key(old, secret.expose())


def new_secret(entropy: bytes, *, ed25519: bool = False) -> Secret:
    """Build an Ed25519 key, or a secret for every HMAC profile, from `SECRET_ENTROPY_BYTES` random bytes."""
    if len(entropy) != SECRET_ENTROPY_BYTES:
        raise ValueError(f"a secret requires {SECRET_ENTROPY_BYTES} random bytes")
    return PrivateKey(entropy).secret() if ed25519 else Secret(SECRET_PREFIX + b64encode(entropy).decode())


def check_secret(profile: SignatureProfile, text: str) -> Secret:
    """Validate a custom secret for a profile, or raise `InvalidSecret`."""
    if text.startswith("v1,"):
        raise InvalidSecret("remove the prefix 'v1,' from the secret; the secret should start with whsec_")
    if not _TEXT_SECRET.fullmatch(text):
        raise InvalidSecret(
            "the secret must be 16 to 256 printable ASCII characters without leading or trailing spaces"
        )
    if profile in ED25519_PROFILES and is_private_key(profile, text):
        return _private_key(text).secret()
    if profile is SignatureProfile.ED25519:
        raise InvalidSecret("the signature profile ed25519 needs a private key, which starts with whsk_")
    if profile is SignatureProfile.STANDARD and is_private_key(profile, text):
        raise InvalidSecret("a private key (whsk_) needs the signature profile ed25519 or svix")
    _key(profile, text)  # This raises `InvalidSecret` if the profile needs base64 and the text is malformed.
    return Secret(text)


def _key(profile: SignatureProfile, text: str) -> _HmacKey | PrivateKey:
    if is_private_key(profile, text):
        return _private_key(text)
    return _HmacKey(_decode_standard(text, _MAX_KEY_BYTES[profile]) if profile in _MAX_KEY_BYTES else text.encode())


def _private_key(text: str) -> PrivateKey:
    key = PrivateKey.parse(text)
    if key is None:
        raise InvalidSecret("whsk_ must be followed by the base64 of a 32-byte seed, or of a seed and its public key")
    return key


def _decode_standard(text: str, max_bytes: int) -> bytes:
    encoded = text.removeprefix(SECRET_PREFIX)
    if len(encoded) == len(text):
        raise InvalidSecret("a Standard Webhooks secret must start with whsec_")
    try:
        key = b64decode(encoded, validate=True)
    except ValueError:
        key = b""
    # Re-encoding rejects input that decoders treat differently, such as stray bits or unusual padding.
    if b64encode(key).decode() != encoded:
        raise InvalidSecret(
            "whsec_ must be followed by standard base64 (using + and /), padded with = to a multiple of four characters"
        )
    if not _MIN_KEY_BYTES <= len(key) <= max_bytes:
        raise InvalidSecret(f"whsec_ must be followed by the base64 of {_MIN_KEY_BYTES} to {max_bytes} random bytes")
    return key


def _relay(keys: tuple[_HmacKey, ...], timestamp: int, body: bytes) -> Headers:
    seconds = str(timestamp)
    prefix = f"{seconds}.".encode()
    signature = ",".join(["v1=" + key.mac(prefix, body).hex() for key in keys])
    return ("Relay-Timestamp", seconds), ("Relay-Signature", signature)


def _standard(keys: tuple[_HmacKey, ...], timestamp: int, message_id: str, body: bytes) -> Headers:
    seconds = str(timestamp)
    prefix = f"{message_id}.{seconds}.".encode()
    # Separate signatures with exactly one space. The Python Standard Webhooks library fails on more than one.
    signature = " ".join(["v1," + b64encode(key.mac(prefix, body)).decode() for key in keys])
    return ("webhook-id", message_id), ("webhook-timestamp", seconds), ("webhook-signature", signature)


def _svix(keys: tuple[_HmacKey, ...], timestamp: int, receipt_id: UUID, body: bytes) -> Headers:
    standard = _standard(keys, timestamp, ids.encode(ids.MESSAGE, receipt_id), body)
    return (*standard, *[(name.replace("webhook-", "svix-"), value) for name, value in standard])


def _stripe(keys: tuple[_HmacKey, ...], timestamp: int, body: bytes) -> Headers:
    prefix = f"{timestamp}.".encode()
    signature = "".join([",v1=" + key.mac(prefix, body).hex() for key in keys])
    return (("Stripe-Signature", f"t={timestamp}{signature}"),)


def _github(key: _HmacKey, delivery_id: str, event_type: str, body: bytes) -> Headers:
    signature = "sha256=" + key.mac(b"", body).hex()
    return ("X-Hub-Signature-256", signature), ("X-GitHub-Event", event_type), ("X-GitHub-Delivery", delivery_id)
