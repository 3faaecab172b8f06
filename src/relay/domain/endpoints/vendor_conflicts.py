"""Find the settings that do not work beside a vendor's signature.

`forward_to` turns on `sign_as_vendor`, which a program for 0.4.0 does not know. A change that adds such a setting
therefore turns the option off, unless it also names the option. Both outcomes have a warning.
"""

from __future__ import annotations

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import SIGNATURE_HEADERS
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.signing import STANDARD_PROFILES
from relay.domain.endpoints.source_link import VENDOR_PROFILES
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.passwords import Password
from relay.domain.vendors.schemes import ED25519, Hmac, Scheme, StandardWebhooks
from relay.domain.vendors.special_schemes import Ecdsa

CHANGED_BODY = (
    "The script changed the body, and only the vendor can sign it. "
    "With `sign_as_vendor`, this event becomes a dead letter."
)


def has_public_key(options: VendorOptions, secret: Secret | None) -> bool:
    if secret is None:
        return any(map(_needs_public_key, options.schemes))
    return bool(options.schemes) and not any(scheme.can_sign(secret.expose()) for scheme in options.schemes)


def find_conflicts(config: EndpointConfig, options: VendorOptions | None, secret: Secret | None) -> list[str]:
    """Describe each effect that `sign_as_vendor` has on the endpoint's other settings, or would have."""
    if options is None:
        return []
    conflicts, is_public = [], has_public_key(options, secret)
    if is_public and options.signs_url:
        conflicts.append("every event is a dead letter, because only the vendor can sign another URL")
    if is_public and config.transformation and config.transformation.enabled:
        conflicts.append("a body that the script changes is a dead letter, because only the vendor can sign it")
    custom = {name.lower() for name in config.headers}
    if config.oauth2:
        custom.add("authorization")
    has_vendors_profile = config.signature is VENDOR_PROFILES.get(options.provider.name)
    for scheme in options.schemes:
        # A public key's list has the vendor's old timestamp, so a retry would fail the endpoint's own check too.
        is_listed = isinstance(scheme, StandardWebhooks) and config.signature in STANDARD_PROFILES and not is_public
        endpoint_headers = custom if is_listed or has_vendors_profile else custom | SIGNATURE_HEADERS[config.signature]
        if scheme.header in endpoint_headers and not isinstance(scheme, Password):
            conflicts.append(f"the vendor's {scheme.header} header conflicts with the endpoint's own")
    return conflicts


def added_conflicts(
    old: EndpointConfig, new: EndpointConfig, options: VendorOptions | None, secret: Secret | None
) -> list[str]:
    known = find_conflicts(old, options, secret)
    return [conflict for conflict in find_conflicts(new, options, secret) if conflict not in known]


def describe_conflict(conflict: str, *, is_signing: bool) -> str:
    if is_signing:
        return f"With `sign_as_vendor`, {conflict}. Turn it off if your handler verifies Relay's signature."
    return (
        f"Relay turned off `sign_as_vendor`: with it, {conflict}. "
        "Requests no longer have the vendor's signature. If your handler verifies that, turn it on again."
    )


def _needs_public_key(scheme: Scheme) -> bool:
    return isinstance(scheme, Ecdsa) or (isinstance(scheme, Hmac) and scheme.algorithm == ED25519)
