"""Reveal an endpoint's signing secret. Outside organizations, a secret is shown only when it is created or rotated."""

from uuid import UUID

from pydantic import Field

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.services.context import Context, query
from relay.services.endpoints.secrets.models import PUBLIC_KEY_HELP, SECRET_HELP
from relay.services.endpoints.service import load_endpoint
from relay.services.endpoints.source_links.rules import require_readable_secret
from relay.services.fields import EndpointText, Timestamp
from relay.services.parsing import not_found
from relay.services.response_model import ResponseModel
from relay.store.encryption.vault import DecryptionFailed
from relay.transports.registry import DRIVERS
from relay.web import timestamps
from relay.web.errors import ErrorCode, reject


class SecretShown(ResponseModel):
    """An endpoint's current signing secret."""

    id: EndpointText
    secret: str = Field(description=SECRET_HELP, examples=["whsec_C2FVsBQI..."])
    public_key: str | None = Field(description=PUBLIC_KEY_HELP)
    previous_secret_expires_at: Timestamp | None


@query(Scope.ADMIN, portal=True)
async def get_secret(ctx: Context, endpoint_id: UUID) -> SecretShown:
    """Return the signing secret, and record that in the audit log."""
    if ctx.caller.organization is None:
        detail = "Secrets can be read only in organizations and their customers. Rotate the secret to get a new one."
        raise reject(ErrorCode.SCOPE_MISSING, detail)
    endpoint = await load_endpoint(ctx, endpoint_id)
    if not DRIVERS[endpoint.config.transport].signs:
        raise reject(ErrorCode.NOT_FOUND, "A chat endpoint has no signing secret, and its token is never shown.")
    await require_readable_secret(ctx, endpoint)
    await ctx.use_storage(changes=1)
    try:
        secret = await ctx.endpoints.reveal_secret(ctx.tenant, endpoint_id)
    except DecryptionFailed:
        raise reject(ErrorCode.NOT_FOUND, "No encryption key can decrypt the secret. Rotate it.") from None
    if secret is None:
        raise not_found("endpoint")
    return SecretShown(
        id=ids.write(ids.ENDPOINT, endpoint.id),
        secret=secret.expose(),
        public_key=endpoint.public_key,
        previous_secret_expires_at=timestamps.write_optional(endpoint.previous_secret_expires_at),
    )
