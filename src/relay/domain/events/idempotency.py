"""Parse idempotency keys and fingerprint requests.

Two requests have the same fingerprint only if their event types and body bytes are identical.

The fingerprint of an event with channels has a second part. The SQL function `is_same_request` compares that part only
if both requests have it, so a retry stays a duplicate while a sender starts or stops labeling its events.
"""

import hashlib
import re
from collections.abc import Collection
from uuid import UUID

MAX_KEY_CHARACTERS = 255

VENDOR_KEY_SECONDS = 8 * 86_400
"""How long a vendor's redelivery is recognized. The longest retry period of a vendor is seven days."""

ANY_CONTENT = b""
"""The fingerprint of requests whose content is not compared."""

# The length of a fingerprint's first part.
_CONTENT_BYTES = 32

# A string in double quotes, in which a backslash escapes a quote or a backslash.
_QUOTED = re.compile(r'"((?:[ !#-\[\]-~]|\\["\\])*)"')
_ESCAPED = re.compile(r"\\(.)")
_KEY = re.compile(rf"[!-~]{{1,{MAX_KEY_CHARACTERS}}}")


class InvalidIdempotencyKey(ValueError):
    """The idempotency key is invalid. The message describes the expected format."""


def parse_key(header: str) -> str:
    """Parse an `Idempotency-Key` header, or raise `InvalidIdempotencyKey`.

    The value may be a quoted structured-field string (RFC 9651, 3.3.3), as the IETF draft specifies, or bare, as most
    clients send it. `"k1"` and `k1` are the same key. Parameters after the closing quote are rejected.
    """
    text = header.strip(" \t")
    if text.startswith('"'):
        quoted = _QUOTED.fullmatch(text)
        if quoted is None:
            raise InvalidIdempotencyKey(
                "a quoted Idempotency-Key must end with its closing quote, and inner quotes must be escaped"
            )
        text = _ESCAPED.sub(r"\1", quoted[1])
    return check_key(text)


def check_key(text: str) -> str:
    """Return the key unchanged, or raise `InvalidIdempotencyKey`."""
    if not _KEY.fullmatch(text):
        raise InvalidIdempotencyKey(
            f"an Idempotency-Key must be 1 to {MAX_KEY_CHARACTERS} visible ASCII characters without spaces"
        )
    return text


def message_key(header: bytes) -> str:
    """Return the key to store for a Svix message, whose header may have any length and content.

    The key contains a space, so it cannot equal a key of `POST /v1/events`, which allows none.
    """
    return f"msg {hashlib.blake2b(header, digest_size=16).hexdigest()}"


def vendor_key(source_id: UUID, id_from: str, key: str) -> str:
    """Return the key to store for a vendor's event.

    Stored keys are scoped by the source's name. The hash also covers `source_id` and `id_from`, because the same ID can
    mean another event at a new source with that name, or after `id_from` changes.
    """
    digest = hashlib.blake2b(f"{key} {id_from}".encode(), digest_size=16, salt=source_id.bytes)
    return f"vendor {digest.hexdigest()}"


def vendor_keys(source_id: UUID, id_from: str, key: str, hook: str) -> list[tuple[str, bytes]]:
    """Return the (stored key, fingerprint) pairs to try in turn for a vendor's event, until one does not conflict.

    `key` is the vendor's event ID, and `id_from` says where it was read. Some vendors use one ID for different events
    of several webhooks. `hook` then names the webhook that sent this event, and is otherwise empty.

    A pair conflicts if its key is already stored with another fingerprint. The first pair has the ID's shared key, and
    a fingerprint that identifies the webhook. If another webhook took that key, the last pair gives this one its own.
    """
    shared = vendor_key(source_id, id_from, key)
    if not hook:
        return [(shared, ANY_CONTENT), (f"{shared} ", ANY_CONTENT)]
    digest = hashlib.sha256(hook.encode()).digest()
    # This matches a first copy from a release that did not tell this provider's webhooks apart.
    stored_without_hook = (shared, ANY_CONTENT)
    return [(shared, digest), stored_without_hook, (hook_key(shared, hook), ANY_CONTENT)]


def hook_key(shared: str, hook: str) -> str:
    """Return one webhook's own key for an event: the shared key, and the webhook's fingerprint in hex."""
    return f"{shared} {hashlib.sha256(hook.encode()).hexdigest()}"


def content_keys(shared: str, hook: str, event_type: str, payload_sha256: bytes) -> list[tuple[str, bytes]]:
    """Return pairs like those of `vendor_keys`, for an event whose ID may not be unique.

    The first content with an ID takes its `shared` key, and any other gets its own. The SQL function `has_own_key`
    knows that key's form, and recognizes such a fingerprint by its 16 bytes.
    """
    content = content_fingerprint(event_type, payload_sha256) + hook.encode()
    fingerprint = hashlib.blake2b(content, digest_size=16).digest()
    return [(shared, fingerprint), (f"{shared} {fingerprint.hex()}", ANY_CONTENT)]


def content_fingerprint(event_type: str, payload_sha256: bytes, channels: Collection[str] = ()) -> bytes:
    """Return a 32-byte hash of a request's event type and body, followed by a hash of its channels, if it has any.

    The same JSON with different whitespace or key order has a different hash. Raise `ValueError` unless
    `payload_sha256` is 32 bytes long.
    """
    # The fixed length keeps the boundary between the digest and the event type unambiguous.
    if len(payload_sha256) != hashlib.sha256().digest_size:
        raise ValueError("expected the payload's SHA-256, not the payload")
    content = hashlib.sha256(payload_sha256 + event_type.encode()).digest()
    channels_hash = hashlib.sha256(content + ",".join(sorted(channels)).encode()).digest() if channels else b""
    return content + channels_hash


def has_same_content(one: bytes, other: bytes) -> bool:
    """Return whether two fingerprints are equal apart from their channels."""
    return one[:_CONTENT_BYTES] == other[:_CONTENT_BYTES]
