"""Find the endpoint settings that conflict with `sign_as_vendor`, which adds the vendor's signature to each request.

Creating a source with `forward_to` turns that option on for its handler, so a user may never have chosen it. Relay
therefore turns it off when a change adds a conflicting setting, unless the change also sets the option explicitly.
Either way, the caller gets a warning.
"""

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import SIGNATURE_HEADERS
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.signing import STANDARD_PROFILES
from relay.domain.endpoints.source_link import VENDOR_PROFILES
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.signatures.passwords import Password
from relay.domain.vendors.signatures.schemes import ED25519, Hmac, Scheme, StandardWebhooks
from relay.domain.vendors.signatures.special_schemes import Ecdsa

CHANGED_BODY = (
    "The script changed the body, and only the vendor can sign it. "
    "With `sign_as_vendor`, this event becomes a dead letter."
)


def has_public_key(options: VendorOptions, secret: Secret | None) -> bool:
    """Return whether the source has only the vendor's public key, with which Relay can verify but not sign."""
    if secret is None:
        return any(map(_needs_public_key, options.schemes))
    return bool(options.schemes) and not any(scheme.can_sign(secret.expose()) for scheme in options.schemes)


def find_conflicts(config: EndpointConfig, options: VendorOptions | None, secret: Secret | None) -> list[str]:
    """Describe each conflict between `sign_as_vendor` and the endpoint's other settings, even if the option is off.

    `options` and `secret` belong to the endpoint's vendor source. A "scheme" is one way in which the vendor signs.
    """
    if options is None:
        return []
    conflicts = []
    only_vendor_can_sign = has_public_key(options, secret)
    if only_vendor_can_sign and options.signs_url:
        conflicts.append("every event is a dead letter, because only the vendor can sign another URL")
    if only_vendor_can_sign and config.transformation and config.transformation.enabled:
        conflicts.append("a body that the script changes is a dead letter, because only the vendor can sign it")
    custom_headers = {name.lower() for name in config.headers}
    if config.oauth2:
        custom_headers.add("authorization")
    signs_in_vendor_format = config.signature is VENDOR_PROFILES.get(options.provider.name)
    for scheme in options.schemes:
        # A Standard Webhooks header can list both the vendor's signature and the endpoint's. That fails with a public
        # key, because the list then keeps the vendor's old timestamp, which the receiver rejects on a retry.
        can_share_header = (
            isinstance(scheme, StandardWebhooks) and config.signature in STANDARD_PROFILES and not only_vendor_can_sign
        )
        signature_cannot_conflict = can_share_header or signs_in_vendor_format
        endpoint_headers = (
            custom_headers if signature_cannot_conflict else custom_headers | SIGNATURE_HEADERS[config.signature]
        )
        # A header with the vendor's password is not a conflict: the endpoint's own header takes priority over it.
        if scheme.header in endpoint_headers and not isinstance(scheme, Password):
            conflicts.append(f"the vendor's {scheme.header} header conflicts with the endpoint's own")
    return conflicts


def added_conflicts(
    old: EndpointConfig, new: EndpointConfig, options: VendorOptions | None, secret: Secret | None
) -> list[str]:
    known = find_conflicts(old, options, secret)
    return [conflict for conflict in find_conflicts(new, options, secret) if conflict not in known]


def describe_conflict(conflict: str, *, is_signing: bool) -> str:
    """Word a conflict as a warning. `is_signing` is false if Relay turned `sign_as_vendor` off because of it."""
    if is_signing:
        return f"With `sign_as_vendor`, {conflict}. Turn it off if your handler verifies Relay's signature."
    return (
        f"Relay turned off `sign_as_vendor`: with it, {conflict}. "
        "Requests no longer have the vendor's signature. If your handler verifies that, turn it on again."
    )


def _needs_public_key(scheme: Scheme) -> bool:
    return isinstance(scheme, Ecdsa) or (isinstance(scheme, Hmac) and scheme.algorithm == ED25519)
