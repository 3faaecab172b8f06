"""Rotate an endpoint's signing secret, or replace a chat's token.

After a rotation, the old secret also signs for a while, which is called the overlap. A chat's token has no overlap.
`hmac` is an endpoint's custom signature format. If `revisions` is given, the endpoint's current revision must be among
them. The `rotation` module has the rules that also apply when another kind of change replaces the secret.

An endpoint's profile is its `signature` option. A supplied key can switch it between the standard and Ed25519 profiles.
"""

from dataclasses import replace
from functools import partial
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret, warn_of_env_syntax
from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import profile_after_rotation
from relay.domain.endpoints.source_link import describe_link_change
from relay.services.context import Context, command
from relay.services.endpoints import validation
from relay.services.endpoints.credentials import access
from relay.services.endpoints.secrets.models import SecretGiven, SecretRotated
from relay.services.endpoints.secrets.rotation import generate_secret, is_rotation, is_undo
from relay.services.endpoints.service import Versioned, load_endpoint, load_revision, retry_if_changed
from relay.services.endpoints.source_links import handlers
from relay.services.endpoints.source_links import rules as source_rules
from relay.services.endpoints.stakes import read_rotation
from relay.services.endpoints.transformations import rules as transformation_rules
from relay.services.parsing import not_found
from relay.store.endpoints.config import SecretRotation
from relay.transports.registry import DRIVERS
from relay.web import timestamps
from relay.wording.stakes import at_stake, warnings_of


@command(portal=True, is_repair=True, charges_itself=True)
async def rotate_secret(
    ctx: Context,
    endpoint_id: UUID,
    given: SecretGiven,
    revisions: frozenset[int] | None = None,
    *,
    overlap_seconds: float | None = None,
) -> Versioned[SecretRotated]:
    """Replace the secret. The overlap is that of `given`, else `overlap_seconds`, else the server's default."""
    if given.overlap_seconds is not None:
        overlap_seconds = given.overlap_seconds
    overlap = ctx.deps.secret_overlap_seconds if overlap_seconds is None else overlap_seconds
    before = await load_endpoint(ctx, endpoint_id)
    await ctx.use_storage(given, changes=1, replaces_secret=True)
    rotate = partial(_rotate, ctx, endpoint_id, given, revisions, overlap)
    endpoint, secret, warnings = await retry_if_changed(rotate, revisions)
    if endpoint is None:
        raise not_found("endpoint")
    expires_at = timestamps.write_optional(endpoint.previous_secret_expires_at)
    rotated = SecretRotated(
        id=ids.write(ids.ENDPOINT, endpoint.id),
        secret=endpoint.public_key or secret.expose(),
        public_key=endpoint.public_key,
        previous_secret_expires_at=expires_at,
        warnings=[*warnings, *warn_of_env_syntax(secret), *describe_link_change(before.config, endpoint.config)],
    )
    return Versioned(rotated, endpoint.revision)


async def _rotate(
    ctx: Context, endpoint_id: UUID, given: SecretGiven, revisions: frozenset[int] | None, overlap_seconds: float
) -> tuple[Endpoint | None, Secret, list[str]]:
    """Try the rotation once. Return the endpoint (None if it was deleted meanwhile), its secret, and the warnings.

    Where a step depends on the endpoint as it was read, `revisions` is narrowed to that revision, so that a concurrent
    change makes the write fail.
    """
    endpoint = await load_revision(ctx, endpoint_id, revisions)
    signs = DRIVERS[endpoint.config.transport].signs
    if not signs:  # The secret is a token, not a signing key.
        access.require_changeable(ctx, await access.allowed_transports(ctx), endpoint.config.transport, "secret")
        transformation_rules.check_token_change(ctx, endpoint.config)
        revisions = frozenset({endpoint.revision})  # A concurrent change could add secrets.
    profile = endpoint.config.signature
    if given.secret is not None:
        profile = profile_after_rotation(profile, given.secret.get_secret_value())
    supplied = validation.read_rotation(replace(endpoint.config, signature=profile), given)
    if supplied and signs:
        # Read the endpoint's `Destination`, which has its decrypted secrets.
        current = (await ctx.deps.destinations.read([endpoint_id])).get(endpoint_id)
        if isinstance(current, Destination) and current.revision == endpoint.revision:
            # Sending the current secret again changes nothing, unless an overlap of 0 ends the current overlap.
            # Without `hmac`, only a 0 in `given` does that. The Svix API passes its overlap separately from `given`.
            requested_overlap = overlap_seconds if current.hmac else given.overlap_seconds
            if not is_rotation(current, supplied, requested_overlap):
                return endpoint, supplied, []
            # A format with one signature signs with the previous secret during an overlap. Returning to that secret
            # must not start a new overlap, which would sign with the other one.
            if is_undo(current, endpoint.config, supplied):
                overlap_seconds = 0.0
    if (supplied and signs) or endpoint.config.hmac:
        # A concurrent change could select a profile or format that the secret does not fit.
        revisions = frozenset({endpoint.revision})
    secret = supplied or generate_secret(ctx, ed25519=endpoint.public_key is not None, hmac=endpoint.config.hmac)
    rotation = SecretRotation(ctx.new_id(), secret, overlap_seconds if signs else 0.0)
    # A new secret can also change `source` and `sign_as_vendor`, depending on whether it is a vendor's secret.
    linked_config = await source_rules.read_rotation(ctx, endpoint, secret)
    changes_config = profile is not endpoint.config.signature or linked_config != endpoint.config
    if changes_config:
        set_fields = partial(
            replace, signature=profile, source=linked_config.source, sign_as_vendor=linked_config.sign_as_vendor
        )
        # If the endpoint becomes a handler, the change also fills in a handler's default options.
        change = await handlers.complete_inferred_change(ctx, endpoint.config, set_fields)
        revisions = frozenset({endpoint.revision})
        rotated = await ctx.endpoints.update(ctx.tenant, endpoint_id, change, revisions=revisions, rotation=rotation)
    else:
        rotated = await ctx.endpoints.rotate_secret(
            ctx.tenant,
            endpoint_id,
            secret_id=rotation.secret_id,
            secret=secret,
            overlap_seconds=rotation.overlap_seconds,
            revisions=revisions,
            profile=profile,
        )
    stakes = at_stake(read_rotation(ctx, endpoint, overlap_seconds)) if signs else []
    return rotated, secret, warnings_of(stakes)
