"""Create, change and rotate vendor sources for the use cases in `sources`, which translate the exceptions."""

from uuid import UUID

from pydantic import SecretStr

from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import TOKEN_ENTROPY_BYTES
from relay.domain.endpoints.source_link import VendorSecret
from relay.domain.vendors.options import check_key, check_secret, find_provider, parse_options
from relay.services.auth.changes import apply_change, apply_source_change
from relay.services.context import Context
from relay.services.endpoints.source_links.earlier_events import note_new_secret
from relay.services.parsing import invalid_field
from relay.services.sources.models import SourceChange, SourceNew
from relay.services.sources.new_secrets import choose_overlap
from relay.store.sources.source_rows import SourceRow
from relay.store.sources.vendors import VendorStore


async def create(ctx: Context, tenant: str, vendor: VendorSecret, new: SourceNew) -> SourceRow:
    options = parse_options(vendor.provider, new.overrides())
    verify_token = _new_token(ctx).expose() if options.provider.uses_verify_token else None
    return await apply_change(
        ctx,
        lambda version: VendorStore(ctx.credentials, tenant, version).create(
            ctx.new_id(),
            new.name,
            options,
            url_token=_new_token(ctx),
            secret=vendor.secret,
            verify_token=verify_token,
            expect_every_seconds=new.expect_every_seconds,
        ),
    )


async def change(
    ctx: Context, source_id: UUID, body: SourceChange, secret: Secret | None, secret_version: str | None
) -> SourceRow:
    if secret is not None:
        await note_new_secret(ctx, source_id, secret)
    return await apply_source_change(
        ctx,
        source_id,
        secret_version,
        lambda version: VendorStore(ctx.credentials, ctx.tenant, version).change(
            source_id, body.settings(), secret, is_restricted=ctx.is_restricted
        ),
    )


async def read_new_secret(ctx: Context, source: SourceRow, given: SecretStr | None) -> tuple[Secret, float]:
    """Return the secret to rotate to, and the overlap of the replaced one."""
    vendor = source.vendor
    assert vendor is not None, "only a vendor source takes a given secret"
    if (secret := given_secret(vendor.provider, given)) is not None:
        if ctx.client.is_apply_step:  # Its plan rotates only if the replaced secret gets an overlap.
            return secret, ctx.deps.secret_overlap_seconds
        options = parse_options(vendor.provider, vendor.overrides)
        check_key(options, secret)
        return secret, await choose_overlap(ctx, source, options, secret)
    if name := find_provider(vendor.provider).secret_name:
        raise invalid_field("secret", f"Provide the vendor's new {name}. Relay cannot generate it.")
    return _new_token(ctx), ctx.deps.secret_overlap_seconds


async def rotate(
    ctx: Context, source_id: UUID, secret: Secret, overlap: float, secret_version: str | None
) -> SourceRow:
    await note_new_secret(ctx, source_id, secret)
    return await apply_source_change(
        ctx,
        source_id,
        secret_version,
        lambda version: VendorStore(ctx.credentials, ctx.tenant, version).rotate(source_id, secret, overlap),
    )


def given_secret(provider: str, given: SecretStr | None) -> Secret | None:
    return None if given is None else check_secret(find_provider(provider), given.get_secret_value())


def _new_token(ctx: Context) -> Secret:
    return Secret(ctx.deps.runtime.entropy(TOKEN_ENTROPY_BYTES).hex())
