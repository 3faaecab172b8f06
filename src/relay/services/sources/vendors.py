"""Create, change and rotate vendor sources for the use cases in `sources`, which translate the exceptions."""

from __future__ import annotations

from uuid import UUID

from pydantic import SecretStr

from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import TOKEN_ENTROPY_BYTES
from relay.domain.vendors.options import VendorOptions, check_secret, find_provider, parse_options
from relay.services.context import Context
from relay.services.credentials.changes import apply_change, apply_source_change
from relay.services.parsing import invalid_field
from relay.services.sources.models import SourceChange, SourceNew
from relay.store.sources.source_rows import SourceRow, VendorRow
from relay.store.sources.vendors import VendorStore


def validate_new(provider: str, new: SourceNew) -> tuple[VendorOptions, Secret | None]:
    _reject_auth(new)
    return parse_options(provider, new.overrides()), _given_secret(provider, new.secret)


def read_secret(provider: str, body: SourceChange) -> Secret | None:
    _reject_auth(body)
    return _given_secret(provider, body.secret)


async def create(ctx: Context, tenant: str, provider: str, new: SourceNew) -> SourceRow:
    options, secret = validate_new(provider, new)
    _check_size_limit(ctx, new.max_payload_bytes, None)
    verify_token = _new_token(ctx).expose() if options.provider.uses_verify_token else None
    return await apply_change(
        ctx,
        lambda version: VendorStore(ctx.credentials, tenant, version).create(
            ctx.new_id(),
            new.name,
            options,
            url_token=_new_token(ctx),
            secret=secret,
            verify_token=verify_token,
            expect_every_seconds=new.expect_every_seconds,
        ),
    )


async def change(
    ctx: Context, source_id: UUID, vendor: VendorRow, body: SourceChange, secret_version: str | None
) -> SourceRow:
    secret = read_secret(vendor.provider, body)
    _check_size_limit(ctx, body.max_payload_bytes, vendor.overrides.get("max_payload_bytes"))
    return await apply_source_change(
        ctx,
        source_id,
        secret_version,
        lambda version: VendorStore(ctx.credentials, ctx.tenant, version).change(
            source_id, body.settings(), secret, is_restricted=ctx.is_restricted
        ),
    )


async def rotate(
    ctx: Context, source_id: UUID, provider: str, given: SecretStr | None, secret_version: str | None
) -> SourceRow:
    if given is None and (name := find_provider(provider).secret_name):
        raise invalid_field("secret", f"Provide the vendor's new {name}. Relay cannot generate it.")
    secret = _given_secret(provider, given) or _new_token(ctx)
    overlap = ctx.deps.secret_overlap_seconds
    return await apply_source_change(
        ctx,
        source_id,
        secret_version,
        lambda version: VendorStore(ctx.credentials, ctx.tenant, version).rotate(source_id, secret, overlap),
    )


def _check_size_limit(ctx: Context, requested: int | None, stored: int | None) -> None:
    """Reject a restricted customer's size limit if it exceeds Relay's own, because the gateway would not honor it.

    The stored limit is always accepted, because a form can send it back unchanged.
    """
    allowed = ctx.deps.limits.max_payload_bytes
    if ctx.is_restricted and requested is not None and requested != stored and requested > allowed:
        raise invalid_field("max_payload_bytes", f"Your key cannot exceed Relay's size limit. Use at most {allowed}.")


def _reject_auth(body: SourceNew | SourceChange) -> None:
    for field in ("auth", "certificate_subject"):
        if getattr(body, field) is not None:
            raise invalid_field(field, f"Omit {field}: the provider decides how the source authenticates.")


def _given_secret(provider: str, given: SecretStr | None) -> Secret | None:
    return None if given is None else check_secret(find_provider(provider), given.get_secret_value())


def _new_token(ctx: Context) -> Secret:
    return Secret(ctx.deps.runtime.entropy(TOKEN_ENTROPY_BYTES).hex())
