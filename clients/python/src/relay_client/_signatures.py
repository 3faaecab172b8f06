"""Verify the signatures of all of Relay's profiles. Each covers a prefix and the body, with HMAC-SHA256 or Ed25519."""

import hmac
import re
import time
from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator
from typing import Any, Literal, NamedTuple, Protocol

from relay_client._errors import InvalidSignature

Profile = Literal["relay", "standard", "svix", "stripe", "github", "ed25519"]

_CONTAINS_PUBLIC_KEY = re.compile("whpk_[A-Za-z0-9+/]{40}")
"""Anyone can know a public key, so it is never an HMAC secret, even if it was copied with quotes or without padding."""
_PUBLIC_KEY = re.compile("whpk_[A-Za-z0-9+/]{43}=")
_MAX_ED25519_SIGNATURES = 16
_SPACE = ",? |,(?=v1a?,)"
"""The separator of Standard Webhooks signatures. A web server may have joined the header's lines with a comma."""


class _Headers(Protocol):
    def items(self) -> Iterable[tuple[Any, Any]]: ...


class _Signed(NamedTuple):
    """The signatures of one profile in a request, and the text that they cover before the body."""

    profile: Profile
    timestamp: str | None
    prefix: str
    signatures: list[str]
    is_ed25519: bool = False


def verify(
    body: bytes | str,
    headers: _Headers | Iterable[tuple[Any, Any]],
    secret: str | Iterable[str],
    *,
    tolerance: float = 300,
    profile: Profile | None = None,
) -> None:
    """Raise `InvalidSignature` unless the request was signed with `secret` within `tolerance` seconds of now.

    `body` is the raw request body. Header names can have any case. During a rotation, `secret` can be a list. The
    headers determine the signature profile, unless you restrict it with `profile`. GitHub's format has no timestamp,
    so it counts only with `profile="github"`. For Ed25519, `secret` is the `whpk_` public key.
    """
    secrets: list[Any] = [secret] if isinstance(secret, str) else list(secret or ())
    if not secrets or not all(isinstance(each, str) and each.strip() for each in secrets):
        raise ValueError("`secret` must be a non-empty string, or a list of them.")
    # A secret from a file often ends in a newline, or starts with a byte order mark.
    secrets += [bare for each in secrets if (bare := each.lstrip("\ufeff").strip()) not in (each, "")]
    public_keys = {each.lstrip("\ufeff").strip() for each in secrets if _CONTAINS_PUBLIC_KEY.search(each)}
    if not all(map(_PUBLIC_KEY.fullmatch, public_keys)):
        raise ValueError("A public key must be whpk_ followed by the base64 of 32 bytes.")
    secrets = [each for each in secrets if not _CONTAINS_PUBLIC_KEY.search(each)]
    if not isinstance(body, bytes | bytearray | memoryview | str):
        raise TypeError("`body` must be the raw request body, not parsed JSON.")
    raw = body.encode(errors="surrogatepass") if isinstance(body, str) else bytes(body)
    candidates = [each for each in _parse(_by_name(headers)) if each.signatures and profile in (None, each.profile)]
    if not candidates:
        raise InvalidSignature("The request has no signature.")
    if profile is None:
        # Otherwise, an expired signature of another profile could pass as one without a timestamp.
        candidates = [each for each in candidates if each.profile != "github"]
        if not candidates:
            raise InvalidSignature('The signature has GitHub\'s format. To accept it, pass profile="github".')
    valid = [
        each
        for each in candidates
        if any(_matches(each, raw, key) for key in (public_keys if each.is_ed25519 else secrets))
    ]
    if not valid:
        raise InvalidSignature("The signature does not match. Check the secret, and pass the body unchanged.")
    if not any(_is_recent(each.timestamp, tolerance) for each in valid):
        raise InvalidSignature(f"The signature's timestamp is more than {tolerance:g} seconds from this clock.")


def _by_name(headers: _Headers | Iterable[tuple[Any, Any]]) -> dict[str, str]:
    """Return each header by its lowercase name, and join its lines.

    Several lines come as pairs with the same name, or as a list, as in Lambda's `multiValueHeaders`.
    """
    pairs = headers.items() if hasattr(headers, "items") else headers
    lines: dict[str, list[str]] = {}
    for name, value in pairs:
        values = value if isinstance(value, list | tuple) else [value]
        lines.setdefault(_text(name).lower(), []).extend(map(_text, values))
    return {name: _join(name, each) for name, each in lines.items()}


def _join(name: str, lines: list[str]) -> str:
    separator = " " if name in ("webhook-signature", "svix-signature") else ","
    return separator.join(dict.fromkeys(lines)).strip()  # An ID or a timestamp that is given twice counts once.


def _text(value: object) -> str:
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)


def _parse(headers: dict[str, str]) -> Iterator[_Signed]:
    def values(header: str, label: str, separator: str = ",") -> list[str]:
        parts = (part.strip() for part in re.split(separator, headers.get(header, "")))
        return [part.removeprefix(label) for part in parts if part.startswith(label)]

    timestamp = headers.get("relay-timestamp", "")
    yield _Signed("relay", timestamp, f"{timestamp}.", values("relay-signature", "v1="))
    standard: dict[Profile, str] = {"standard": "webhook", "svix": "svix"}
    for profile, name in standard.items():
        timestamp = headers.get(f"{name}-timestamp", "")
        prefix = f"{headers.get(f'{name}-id', '')}.{timestamp}."
        yield _Signed(profile, timestamp, prefix, values(f"{name}-signature", "v1,", _SPACE))
        asymmetric = values(f"{name}-signature", "v1a,", _SPACE)[:_MAX_ED25519_SIGNATURES]
        yield _Signed("svix" if profile == "svix" else "ed25519", timestamp, prefix, asymmetric, is_ed25519=True)
    timestamp = next(iter(values("stripe-signature", "t=")), "")
    yield _Signed("stripe", timestamp, f"{timestamp}.", values("stripe-signature", "v1="))
    yield _Signed("github", None, "", values("x-hub-signature-256", "sha256="))


def signature(profile: Profile, prefix: str, body: bytes, secret: str) -> str | None:
    """Return the signature as it appears in a header, or None if the secret belongs to another profile."""
    message = prefix.encode(errors="replace") + body
    if profile not in ("standard", "svix"):
        return hmac.digest(secret.encode(), message, "sha256").hex()
    digits = secret.removeprefix("whsec_").rstrip("=")  # A vendor's secret can have any amount of padding.
    try:
        key = b64decode(digits + "=" * (-len(digits) % 4), validate=True)
    except ValueError:
        return None
    return b64encode(hmac.digest(key, message, "sha256")).decode() if key else None


def _matches(signed: _Signed, body: bytes, secret: str) -> bool:
    if signed.is_ed25519:
        from relay_client._ed25519 import is_signed_by  # noqa: PLC0415 - needs an optional dependency

        message = signed.prefix.encode(errors="replace") + body
        return any(is_signed_by(secret, each, message) for each in signed.signatures)
    expected = signature(signed.profile, signed.prefix, body, secret)
    return expected is not None and any(
        hmac.compare_digest(expected.encode(), each.encode(errors="replace")) for each in signed.signatures
    )


def _is_recent(timestamp: str | None, tolerance: float) -> bool:
    if timestamp is None:  # GitHub's format has no timestamp.
        return True
    return bool(re.fullmatch("[0-9]{1,15}", timestamp)) and abs(time.time() - int(timestamp)) <= tolerance
