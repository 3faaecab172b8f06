"""Decide who may act as a source's vendor, and whether Relay can sign for it."""

from dataclasses import dataclass
from uuid import UUID

from relay.domain.auth.audit import AuditAction
from relay.domain.auth.credentials import Scope
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import Endpoint
from relay.domain.endpoints.source_link import INHERITED_SCHEME, UnmarkedPeriod, is_from_namesake
from relay.domain.endpoints.vendor_conflicts import has_public_key
from relay.domain.vendors.options import VendorOptions
from relay.services.context import Context
from relay.services.endpoints.service import all_endpoints
from relay.services.endpoints.source_links.rules import controls_secret
from relay.services.parsing import invalid_field
from relay.store.auth.audit import AuditLog
from relay.store.journal.feed import FeedEvent
from relay.web.errors import ErrorCode, reject


@dataclass(frozen=True, slots=True)
class Vendor:
    """A vendor source, and one caller's right to sign for it.

    - `is_controlled`: The caller may sign with the source's secret.
    - `has_inherited_scheme`: The secret is the organization's, but a customer with restricted access chose how the
      source signs with it (`hmac` or `secret_header`). Relay then does not sign with that secret.
    - `unmarked_period`: The period in which only the vendor could send events under the source's name. An event
      that arrived in it counts as the vendor's even without the mark.
    - `token_key`: The key that decrypts the stored headers that hold a credential.
    """

    id: UUID
    name: str
    options: VendorOptions
    secrets: list[Secret]
    is_controlled: bool
    has_inherited_scheme: bool
    unmarked_period: UnmarkedPeriod | None
    token_key: Secret | None

    @property
    def lacks_secret(self) -> bool:
        return self.options.provider.needs_secret and not self.secrets

    @property
    def has_public_key(self) -> bool:
        return bool(self.secrets) and has_public_key(self.options, self.secrets[0])

    def has_sent(self, event: FeedEvent) -> bool:
        """Return whether the vendor sent the event, and not an application that has or had the source's name."""
        return not is_from_namesake(self.unmarked_period, event.received_at, is_marked=bool(event.from_vendor))

    def require_control(self) -> None:
        if not self.is_controlled:
            detail = f"Only an admin of the tenant that set the secret of {self.name} can act as its vendor."
            raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.ADMIN))
        if self.has_inherited_scheme:
            raise invalid_field(None, INHERITED_SCHEME)

    async def audit(self, ctx: Context, action: AuditAction, **details: str) -> None:
        await ctx.deps.store(AuditLog).record_source_use(ctx.author, ctx.tenant, action, self.id, self.name, **details)


async def find_vendor(ctx: Context, name: str) -> Vendor | None:
    """Return the tenant's vendor source with this name, or None if there is none or this version cannot read it."""
    source_id = await ctx.sources.find_source_id(ctx.tenant, name)
    credentials = await ctx.deps.authenticator.credential_cache.latest()
    source = credentials.vendor_by_id(source_id) if source_id else None
    if source is None or source.options is None:
        return None
    secrets = source.secrets(ctx.deps.runtime.monotonic())
    is_controlled = controls_secret(ctx)
    stored = (await ctx.sources.vendor_secrets(ctx.tenant)).get(name)
    if not is_controlled and stored:
        # A customer controls a secret that it set itself. `secrets` comes from a cache, which may still hold its
        # organization's earlier secret, so they must all match the stored one.
        set_by_customer = stored.is_customers and all(map(stored.matches, secrets))
        is_controlled = controls_secret(ctx, is_customers=set_by_customer)
    is_inherited = bool(stored and stored.has_inherited_scheme)
    period = await ctx.sources.unmarked_period(ctx.tenant, name)
    return Vendor(source.id, name, source.options, secrets, is_controlled, is_inherited, period, source.token_key)


async def linked_endpoints(ctx: Context, source: str) -> list[Endpoint]:
    """List the endpoints that have this source, newest first."""
    return [endpoint async for endpoint in all_endpoints(ctx, ctx.tenant, source)]
