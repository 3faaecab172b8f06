"""An endpoint's own request format: a signature that `hmac` describes, and headers for the event's ID and type.

Relay sends them beside the signature profile's headers, and keys both signatures with the endpoint's secret. A format
is checked with the rest of the endpoint whenever either changes, so signing cannot fail.

If the header holds one signature, the old secret signs until a rotation's overlap ends. That gives the receiver time to
accept the new secret too.
"""

from __future__ import annotations

import re
from base64 import b64encode
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import PUBLIC_HEADERS, SIGNATURE_HEADERS, is_reserved
from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import EndpointConfig, SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import InvalidSecret, is_private_key, new_secret
from relay.domain.vendors.header_names import header_key
from relay.domain.vendors.option_fields import ROTATIONS, SENDING_FIELDS, SENT_ENCODINGS, UPPERCASE_HEX
from relay.domain.vendors.options import MAX_SECRET_LENGTH, InvalidOption, check_choice, check_header_name, parse_hmac
from relay.domain.vendors.schemes import ED25519, Hmac
from relay.domain.vendors.timestamps import FORMATS

FORMAT_FIELDS = ("hmac", "event_id_header", "event_type_header")

ALWAYS_SENT = frozenset({
    *PUBLIC_HEADERS, "content-digest", "traceparent", "relay-attempt", "relay-delivery-id", "relay-event-id",
    "relay-event-type", "relay-generation", "relay-hops", "relay-journal-position", "relay-receipt-id",
    "relay-received-at",
})  # fmt: skip
"""The headers that every request has before it is signed."""

_NOT_IN_THE_HEADER = re.compile(r"[\t\r\n{}]")


def has_format(endpoint: EndpointConfig | Destination) -> bool:
    return (endpoint.hmac, endpoint.event_id_header, endpoint.event_type_header) != (None, None, None)


def parse_format(hmac: Mapping[str, Any]) -> Hmac:
    """Return the signer for an endpoint's `hmac`, or raise `InvalidOption`."""
    if hmac.get("algorithm") == ED25519:
        raise InvalidOption("hmac.algorithm", "use a hash function; for Ed25519, use the signature profile ed25519")
    given = {name: value for name, value in hmac.items() if value is not None}
    sending = {
        each.name: check_choice(f"hmac.{each.name}", given.pop(each.name), each.choices)
        for each in SENDING_FIELDS
        if each.name in given
    }
    # Unlike a source, an endpoint can have a timestamp header that is not the place of {timestamp}.
    if given.get("timestamp_prefix") or "{timestamp}" not in given.get("signed_text", ""):
        given.pop("timestamp_header", None)
    is_uppercase = check_choice("hmac.encoding", given.get("encoding", "hex"), SENT_ENCODINGS) == UPPERCASE_HEX
    scheme = parse_hmac(given | {"encoding": "hex"} if is_uppercase else given)
    single, listed, shared_prefix = ROTATIONS
    rotation = sending.get("rotation", listed if scheme.lists_signatures else single)
    header = hmac.get("timestamp_header")
    scheme = replace(
        scheme,
        timestamp_header=None if header is None else check_header_name("hmac.timestamp_header", header),
        timestamp_example=FORMATS[sending.get("timestamp_format", "seconds")],
        lists_signatures=rotation != single,
        shares_prefix=rotation == shared_prefix,
        is_uppercase=is_uppercase,
    )
    _check_header_text(scheme)
    if "timestamp_header_format" in sending and not (scheme.timestamp_prefix and scheme.timestamp_header):
        raise InvalidOption("hmac.timestamp_header_format", "the format has no second timestamp; use timestamp_format")
    return scheme


def is_same_format(old: Mapping[str, Any] | None, new: Mapping[str, Any] | None) -> bool:
    """Return whether two valid values of `hmac` differ only in which defaults they state."""
    if old is None or new is None:
        return old is new
    unparsed = ("header", "timestamp_header", "timestamp_header_format")  # Header names are sent in their given case.
    return all(old.get(name) == new.get(name) for name in unparsed) and parse_format(old) == parse_format(new)


def _check_header_text(scheme: Hmac) -> None:
    parts = {"prefix": scheme.prefix, "timestamp_prefix": scheme.timestamp_prefix or "", "separator": scheme.separator}
    for name, text in parts.items():
        if _NOT_IN_THE_HEADER.search(text) or (name != "separator" and text.startswith(" ")):
            raise InvalidOption(f"hmac.{name}", "remove any line break, tab, brace or leading space")
    if scheme.timestamp_prefix and scheme.separator and scheme.separator in scheme.timestamp_example:
        raise InvalidOption("hmac.separator", "use punctuation that does not occur in the timestamp")


def check_format(config: EndpointConfig) -> None:
    """Raise `InvalidOption` if the format is invalid, or conflicts with another of the endpoint's options."""
    if not has_format(config):
        return
    if config.sign_as_vendor:
        fields = ", ".join(name for name in FORMAT_FIELDS if getattr(config, name) is not None)
        raise InvalidOption("sign_as_vendor", f"the vendor's format decides the headers; remove this or {fields}")
    if config.hmac and config.signature is SignatureProfile.ED25519:
        raise InvalidOption("signature", "hmac needs a shared secret; choose another profile, or set hmac to null")
    _check_names(config)
    script = config.transformation
    code = script.script.code.lower() if script and script.enabled else ""
    for name in sorted(headers_from_script(config)):
        if name not in code or is_reserved(name) or (name == "authorization" and config.oauth2):
            remedy = "set it in headers, event_id_header, event_type_header or a script, or remove the placeholder"
            raise InvalidOption("hmac.signed_text", f"the endpoint has no header {name} to sign; {remedy}")


def _check_names(config: EndpointConfig) -> None:
    owners = dict.fromkeys(map(header_key, config.headers), "a custom header")
    owners |= dict.fromkeys(PUBLIC_HEADERS, "Relay")
    owners |= dict.fromkeys(SIGNATURE_HEADERS[config.signature], f"the signature profile {config.signature}")
    if config.oauth2:
        owners["authorization"] = "oauth2"
    for field, name in _own_headers(config).items():
        key = header_key(check_header_name(field, name))
        if is_reserved(key):
            raise InvalidOption(field, f"{name} is reserved; use another header")
        if owners.setdefault(key, field) != field:
            raise InvalidOption(field, f"both {field} and {owners[key]} set {name}; change one of them")


def _own_headers(endpoint: EndpointConfig | Destination) -> dict[str, str]:
    """Return the name of each header that the format sets, by its field."""
    names = {f"hmac.{field}": (endpoint.hmac or {}).get(field) for field in ("header", "timestamp_header")}
    names |= {"event_id_header": endpoint.event_id_header, "event_type_header": endpoint.event_type_header}
    return {field: name for field, name in names.items() if name is not None}


def signature_headers(endpoint: EndpointConfig | Destination) -> frozenset[str]:
    """Return the headers of both the profile's and the format's signature."""
    if endpoint.hmac is None:
        return SIGNATURE_HEADERS[endpoint.signature]
    own = {name.lower() for field, name in _own_headers(endpoint).items() if field.startswith("hmac.")}
    return SIGNATURE_HEADERS[endpoint.signature] | own


def headers_from_script(endpoint: EndpointConfig | Destination) -> frozenset[str]:
    """Return the signed headers that a request has only if a script sets them."""
    if endpoint.hmac is None:
        return frozenset()
    configured = map(str.lower, (*dict(endpoint.headers), *_own_headers(endpoint).values()))
    signed = frozenset(parse_format(endpoint.hmac).signed_headers)
    return signed.difference(ALWAYS_SENT, SIGNATURE_HEADERS[endpoint.signature], configured)


def check_imported_secret(profile: SignatureProfile, hmac: Mapping[str, Any], text: str) -> Secret:
    """Validate the secret of an endpoint with `hmac`, or raise `InvalidSecret`. The text is kept exactly."""
    if not 0 < len(text) <= MAX_SECRET_LENGTH or re.search(r"[\x00-\x1f\ud800-\udfff]", text) or text == MASK:
        raise InvalidSecret(f"the secret must be one line of 1 to {MAX_SECRET_LENGTH} characters, and not {MASK}")
    if is_private_key(profile, text):
        raise InvalidSecret("hmac needs a shared secret, but whsk_ starts an Ed25519 private key")
    if not parse_format(hmac).can_sign(text):
        raise InvalidSecret(f"the secret must be {hmac['key_encoding']}, as hmac.key_encoding says")
    return Secret(text)


def new_secret_for(hmac: Mapping[str, Any], entropy: bytes) -> Secret:
    """Build a secret that a receiver can decode without removing a prefix."""
    if hmac.get("key_encoding") == "base64":
        return Secret(b64encode(entropy).decode())
    return Secret(entropy.hex()) if hmac.get("key_encoding") == "hex" else new_secret(entropy)


def has_one_signature(hmac: Mapping[str, Any] | None) -> bool:
    return hmac is not None and not parse_format(hmac).lists_signatures


def keeps_oldest_secret(profile: str, hmac: Mapping[str, Any] | None, overlap_seconds: float | None) -> bool:
    """Return whether a rotation during an overlap replaces the newer secret, because that has signed nothing yet."""
    return overlap_seconds != 0 and profile == SignatureProfile.NONE and has_one_signature(hmac)


def rotation_warning(
    profile: str, hmac: Mapping[str, Any] | None, overlap_seconds: float, *, is_overlapping: bool
) -> str | None:
    """Say what a rotation would do to a header that holds one signature. Return None for any other endpoint."""
    if hmac is None or not has_one_signature(hmac):
        return None
    start = f"{hmac['header']} holds only one signature."
    if not overlap_seconds:
        return f"{start} The new secret signs at once, so the receiver rejects requests unless it has that secret."
    signer = "The secret that you replace"
    if is_overlapping and keeps_oldest_secret(profile, hmac, overlap_seconds):
        start += " Rotating again discards the last rotation's secret, which has signed nothing yet."
        signer = "The secret in use"
    elif is_overlapping:
        start += " A rotation during an overlap immediately stops the oldest secret, which signed it until then."
    hours = overlap_seconds / 3_600
    period = f"{hours:g} hours" if hours > 1 and hours.is_integer() else f"{overlap_seconds:,.10g} seconds"
    return (
        f"{start} {signer} signs the header for {period} after the rotation, and then the new secret does. "
        "Make the receiver accept both secrets before then."
    )
