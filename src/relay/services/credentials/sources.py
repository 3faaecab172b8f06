"""Manage sources. A secret is returned only by the call that generates it."""

from __future__ import annotations

from functools import partial
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.credentials import Proof, SourceConfig
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, new_secret
from relay.services.context import Context, command, query
from relay.services.credentials.changes import apply_change
from relay.services.credentials.models import (
    SourceChange,
    SourceChanged,
    SourceCreated,
    SourceNew,
    SourcePage,
    SourceRotated,
    SourceShown,
    changed_source,
    created_source,
)
from relay.services.fields import PageQuery
from relay.services.parsing import invalid_field, not_found
from relay.store.auth.credentials import NoSecret, NoSuchSource, SourceHasKeys, SourceRow
from relay.store.db.errors import NameTaken
from relay.store.endpoints.config import NEWEST
from relay.web import paging, timestamps
from relay.web.problems import ProblemError

_LISTING = paging.Paginator("sources", paging.BY_ID)


@command()
async def create_source(ctx: Context, new: SourceNew) -> SourceCreated:
    tenant = await ctx.resolve_tenant(new.tenant, invalid_field)
    secret = _generate_secret(ctx) if Proof.BEARER in new.auth or Proof.HMAC in new.auth else None
    config = SourceConfig(tuple(each for each in Proof if each in new.auth), new.certificate_subject, new.type_from)

    async def create(seen: int) -> SourceRow:
        return await ctx.credentials.create_source(
            tenant,
            ctx.new_id(),
            new.name,
            config,
            secret=secret,
            secret_id=ctx.new_id(),
            is_operator=ctx.is_operator,
            credentials_version=seen,
        )

    try:
        source = await apply_change(ctx, create)
    except NameTaken as error:
        raise _taken(error) from None
    return created_source(source, None if secret is None else secret.expose())


@query()
async def list_sources(ctx: Context, params: PageQuery) -> SourcePage:
    before = NEWEST if params.cursor is None else _LISTING.read_cursor(params.cursor)
    rows = await ctx.credentials.sources(ctx.tenant, before=before, limit=params.limit + 1)
    sources, cursor = _LISTING.page(rows, params.limit, lambda source: source.id)
    return SourcePage(data=[SourceShown.of(source) for source in sources], next_cursor=cursor)


@command()
async def change_source(ctx: Context, source_id: UUID, change: SourceChange) -> SourceChanged:
    secret, update = _generate_secret(ctx), partial(_changed_config, change)

    async def apply(seen: int) -> tuple[SourceRow, bool]:
        return await ctx.credentials.change_source(
            ctx.tenant,
            source_id,
            update,
            secret=secret,
            secret_id=ctx.new_id(),
            is_operator=ctx.is_operator,
            credentials_version=seen,
        )

    try:
        source, has_new_secret = await apply_change(ctx, apply)
    except NoSuchSource:
        raise not_found("source") from None
    except NameTaken as error:
        raise _taken(error) from None
    except SourceHasKeys:
        raise invalid_field("auth", "The source still has keys for bearer authentication. Revoke them first.") from None
    return changed_source(source, secret.expose() if has_new_secret else None)


@command()
async def rotate_source(ctx: Context, source_id: UUID) -> SourceRotated:
    secret, overlap = _generate_secret(ctx), ctx.deps.secret_overlap_seconds
    try:
        source = await apply_change(
            ctx,
            lambda seen: ctx.credentials.rotate_source(
                ctx.tenant,
                source_id,
                secret=secret,
                secret_id=ctx.new_id(),
                overlap_seconds=overlap,
                credentials_version=seen,
            ),
        )
    except NoSuchSource:
        raise not_found("source") from None
    except NoSecret:
        raise invalid_field(
            None, "The source has no secret, because it authenticates only with a certificate."
        ) from None
    expires_at = timestamps.write_optional(source.previous_secret_expires_at)
    return SourceRotated(
        id=ids.write(ids.SOURCE, source.id), secret=secret.expose(), previous_secret_expires_at=expires_at
    )


@command()
async def remove_source(ctx: Context, source_id: UUID) -> None:
    try:
        await apply_change(
            ctx, lambda seen: ctx.credentials.remove_source(ctx.tenant, source_id, credentials_version=seen)
        )
    except NoSuchSource:
        raise not_found("source") from None


def _generate_secret(ctx: Context) -> Secret:
    return new_secret(ctx.deps.runtime.entropy(SECRET_ENTROPY_BYTES))


def _taken(error: NameTaken) -> ProblemError:
    field = "certificate_subject" if "subject" in str(error) else "name"
    return invalid_field(field, "Another source already uses this value. It must be unique across all tenants.")


def _changed_config(change: SourceChange, source: SourceRow) -> SourceConfig:
    """Return the source's settings after the change.

    Removing `mtls` also removes the certificate subject. Removing only the subject is an error, so that `mtls` is never
    turned off by accident.
    """
    auth, subject = source.auth, source.certificate_subject
    if change.auth is not None:
        auth = tuple(method for method in Proof if method in change.auth)
        subject = subject if Proof.MTLS in auth else None
    if "certificate_subject" in change.model_fields_set:
        subject = change.certificate_subject
    if (Proof.MTLS in auth) != (subject is not None):
        raise invalid_field(None, "Set certificate_subject and include mtls in auth, or remove both.")
    type_from = change.type_from if "type_from" in change.model_fields_set else source.type_from
    return SourceConfig(auth, subject, type_from)
