"""Choose an endpoint's signing secret when it is created, rotated or given another signature profile or format.

After a rotation, the previous secret also signs for a while, which is called the overlap. The profile is the built-in
signature scheme that `signature` selects, and `hmac` is a custom format. A `Destination` is the stored endpoint with
its decrypted secrets.
"""

from relay.domain.auth.secret import Secret
from relay.domain.endpoints import signing
from relay.domain.endpoints.config import EndpointConfig, SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.format_secrets import check_imported_secret, has_one_signature, new_secret_for
from relay.services.context import Context
from relay.services.parsing import invalid_field
from relay.store.endpoints.config import SecretRotation


def generate_secret(ctx: Context, *, ed25519: bool, hmac: dict[str, str] | None = None) -> Secret:
    entropy = ctx.deps.runtime.entropy(signing.SECRET_ENTROPY_BYTES)
    return new_secret_for(hmac, entropy) if hmac else signing.new_secret(entropy, ed25519=ed25519)


def is_rotation(current: Destination, secret: Secret | None, overlap: float | None) -> bool:
    """Return whether a request changes the secrets.

    A request with the current secret does not, unless it ends a running overlap by asking for an overlap of 0.
    """
    return secret != current.secret or (overlap == 0 and current.previous_secret is not None)


def is_undo(current: Destination, new: EndpointConfig, secret: Secret | None) -> bool:
    """Return whether a rotation goes back to the previous secret, in a format that holds only one signature.

    During an overlap, such a format signs with only the previous secret. Going back must therefore start no overlap,
    which would switch to the secret that is being abandoned.
    """
    return has_one_signature(new.hmac) and secret == current.previous_secret


def planned_overlap(
    ctx: Context, current: Destination, new: EndpointConfig, secret: Secret | None, requested: float | None
) -> float:
    """Return the overlap for a secret that `relay apply` sets.

    If the same change adds a format with one signature, the receiver already has the secret, so the default is 0.
    """
    is_import = current.hmac is None and has_one_signature(new.hmac)
    if is_undo(current, new, secret) or (is_import and requested is None):
        return 0.0
    return ctx.deps.secret_overlap_seconds if requested is None else requested


def rotation_for_change(
    ctx: Context, current: Destination, new: EndpointConfig, supplied: Secret | None = None
) -> SecretRotation | None:
    """Return the rotation that a new `signature` or `hmac` needs, or None if the endpoint can keep its secrets.

    `supplied` is a secret to rotate to. Raise `ProblemError` if the stored secrets cannot sign after the change and no
    rotation replaces them.
    """
    if current.hmac or new.hmac:
        current_error = _why_cannot_sign(current, new, current.secret)
        previous_error = None
        if not current_error and current.previous_secret:
            previous_error = _why_cannot_sign(current, new, current.previous_secret)
        if (current_error or previous_error) and supplied is not None:
            return SecretRotation(ctx.new_id(), supplied, overlap_seconds=0.0)
        if current_error:
            remedy = "Rotate to a secret that fits. Use an overlap of 0, or wait for the overlap to end."
            raise invalid_field("hmac", f"The current secret does not fit: {current_error}. {remedy}")
        if previous_error:
            remedy = "Wait for the overlap to end, or rotate to the current secret with an overlap of 0."
            raise invalid_field("hmac", f"The previous secret still signs and does not fit: {previous_error}. {remedy}")
    return None if new.hmac else _rotation_for_profile(ctx, current, new.signature, supplied)


def _why_cannot_sign(current: Destination, new: EndpointConfig, secret: Secret) -> str | None:
    """Return the reason that a stored secret cannot sign after the change, if any."""
    if signing.is_private_key(current.options.signature, secret.expose()):
        return "hmac needs a shared secret instead of an Ed25519 key"
    try:
        if new.hmac:
            check_imported_secret(new.signature, new.hmac, secret.expose())
        else:
            signing.create_signer(new.signature, (secret,))
    except signing.InvalidSecret as error:
        return str(error)
    return None


def _rotation_for_profile(
    ctx: Context, current: Destination, profile: SignatureProfile, supplied: Secret | None = None
) -> SecretRotation | None:
    """Return the rotation that a change to `profile` needs, or None if the endpoint can keep its secrets.

    Raise `ProblemError` if they do not fit. An HMAC secret is never generated here, because a change cannot return one.
    """
    if profile is current.options.signature:
        return None
    was_ed25519 = signing.is_private_key(current.options.signature, current.secret.expose())
    if supplied is None and profile is SignatureProfile.ED25519 and not was_ed25519:
        supplied = generate_secret(ctx, ed25519=True)
    if supplied is not None and signing.is_private_key(profile, supplied.expose()) != was_ed25519:
        # The endpoint moves between an HMAC secret and an Ed25519 key. Only the standard profiles can send both
        # signatures at once, which an overlap needs.
        can_overlap = {current.options.signature, profile} <= signing.STANDARD_PROFILES
        return SecretRotation(ctx.new_id(), supplied, ctx.deps.secret_overlap_seconds if can_overlap else 0.0)
    if was_ed25519 and profile not in signing.ED25519_PROFILES:
        detail = f"The signature profile {profile} needs an HMAC secret. Rotate to a whsec_ secret of your own first."
        raise invalid_field("signature", detail)
    secrets = filter(None, (current.secret, current.previous_secret))
    if not all(signing.can_keep_secret(current.options.signature, profile, secret) for secret in secrets):
        detail = (
            f"The current or previous secret has the wrong format for the signature profile {profile}. Rotate the "
            "secret first: generated secrets work with every profile."
        )
        raise invalid_field("signature", detail)
    return None
