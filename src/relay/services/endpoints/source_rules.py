"""Apply the rules of `relay.domain.endpoints.source_link` to requests. The functions here raise `ProblemError`.

An endpoint can forge a vendor if it has `sign_as_vendor`, or holds a source's secret as its own. Only a caller who may
set that secret decides what such an endpoint sends, and where.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from relay.domain.auth.credentials import Scope
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import Destination, Endpoint, EndpointConfig
from relay.domain.endpoints.implied_links import Vendors, held_sources, with_requested_link, without_implied_link
from relay.domain.endpoints.source_link import VendorSecret, follows_secret, has_vendor_profile
from relay.services.context import Context
from relay.services.endpoints.models import EndpointChange, EndpointNew
from relay.services.endpoints.rotation import generate_secret
from relay.services.parsing import invalid_field
from relay.store.db.errors import EndpointChanged
from relay.store.endpoints.config import ConfigChange, Rotation
from relay.web.problems import ErrorCode, ProblemError, reject

_LINK = frozenset({"source", "sign_as_vendor"})
_PROTECTED = ("source", "sign_as_vendor", "url", "transformation", "signature", "hmac")


@dataclass(frozen=True, slots=True)
class _Secrets:
    """An endpoint's signing secrets, and its tenant's vendor sources."""

    vendors: Vendors
    current: Secret | None
    previous: Secret | None

    def vendor(self, config: EndpointConfig) -> VendorSecret | None:
        return self.vendors.get(config.source or "")

    def held(self, config: EndpointConfig) -> set[str]:
        return {name for each in (self.current, self.previous) for name in held_sources(config, each, self.vendors)}

    def forged(self, config: EndpointConfig) -> list[VendorSecret | None]:
        """Return the sources that the endpoint can sign for. None stands for one that was deleted."""
        held: list[VendorSecret | None] = [self.vendors[name] for name in self.held(config)]
        return [*held, self.vendor(config)] if config.sign_as_vendor else held


def may_set_secret(ctx: Context, vendor: VendorSecret | None) -> bool:
    """Return whether the caller controls a source. A restricted key does not control its organization's."""
    if ctx.is_portal or Scope.ADMIN not in ctx.caller.scopes:
        return False
    return not ctx.is_restricted or (vendor is not None and vendor.by_customer)


async def has_control(ctx: Context, endpoint: Endpoint) -> bool:
    """Return whether the caller controls every source that the endpoint can sign for."""
    if may_set_secret(ctx, None):
        return True
    return all(may_set_secret(ctx, each) for each in (await _load_secrets(ctx, endpoint)).forged(endpoint.config))


async def require_control(ctx: Context, endpoint: Endpoint, action: str) -> None:
    if not await has_control(ctx, endpoint):
        raise _denied(action)


async def require_readable_secret(ctx: Context, endpoint: Endpoint) -> None:
    """Keep a copy of a vendor's secret from portal sessions and restricted keys."""
    if ctx.is_restricted:
        secrets, config = await _load_secrets(ctx, endpoint), endpoint.config
        if held_sources(config, secrets.current, secrets.vendors) or follows_secret(config, secrets.vendor(config)):
            raise reject(
                ErrorCode.SCOPE_MISSING, "The endpoint signs with its vendor's secret. Get it from the vendor."
            )


async def read_new(
    ctx: Context, body: EndpointNew, config: EndpointConfig, supplied: Secret | None
) -> tuple[EndpointConfig, Secret | None]:
    """Return a new endpoint with its link, and the source's secret if the endpoint follows it."""
    if config.source is None and config.filter is None and not has_vendor_profile(config, None):
        return config, None
    vendors = await ctx.credentials.vendor_secrets(ctx.tenant)
    await _check_link(ctx, config, vendors)
    if _LINK.isdisjoint(body.model_fields_set) and may_set_secret(ctx, None):
        config = with_requested_link(config, supplied, vendors)
    vendor = vendors.get(config.source or "")
    if vendor is None or vendor.secret is None or not follows_secret(config, vendor):
        return config, None
    if supplied not in (None, vendor.secret):
        detail = f"The profile {config.signature} signs with the source's secret. Omit `secret`, or change `signature`."
        raise invalid_field("secret", detail)
    return config, vendor.secret


async def read_change(
    ctx: Context, endpoint: Endpoint, body: EndpointChange, change: ConfigChange
) -> tuple[ConfigChange, Rotation | None]:
    """Return `change` with its effect on the link, and the rotation that gives or takes away the source's secret."""
    if body.model_fields_set.isdisjoint((*_PROTECTED, "filter", "metadata")):
        return change, None
    old, secrets = endpoint.config, await _load_secrets(ctx, endpoint)
    new = change(old)
    if (new.source, new.sign_as_vendor) not in ((old.source, old.sign_as_vendor), (old.source, False)):
        await _check_link(ctx, new, secrets.vendors)
    if _LINK.isdisjoint(body.model_fields_set) and may_set_secret(ctx, None) and not old.sign_as_vendor:
        before, after = (with_requested_link(each, secrets.current, secrets.vendors) for each in (old, new))
        new = after if after.sign_as_vendor and not before.sign_as_vendor else new

    def apply(latest: EndpointConfig) -> EndpointConfig:
        if any(getattr(latest, name) != getattr(old, name) for name in (*_LINK, "signature")):
            raise EndpointChanged
        changed = replace(change(latest), source=new.source, sign_as_vendor=new.sign_as_vendor)
        for name in _PROTECTED:
            if getattr(changed, name) != getattr(latest, name):
                _require(ctx, secrets.forged(latest), f"change its {name}")
        if old.source and new.source not in (None, old.source) and not ctx.client.is_planned:  # An apply plans this.
            return without_implied_link(changed, old.source)
        return changed

    secret = _secret_after(ctx, old, new, secrets)
    return apply, None if secret is None else Rotation(ctx.new_id(), secret, 0.0)


async def read_rotation(ctx: Context, endpoint: Endpoint, secret: Secret) -> EndpointConfig:
    """Return the endpoint as it is with a new secret. One header cannot carry both that and the vendor's signature."""
    config, secrets = endpoint.config, await _load_secrets(ctx, endpoint)
    vendor = secrets.vendor(config)
    if follows_secret(config, vendor) or secrets.held(config):
        _require(ctx, secrets.forged(config), "rotate its secret")
    if not config.sign_as_vendor:
        is_handler = may_set_secret(ctx, None) and held_sources(config, secret, secrets.vendors)
        return with_requested_link(config, secret, secrets.vendors) if is_handler else config
    is_own = vendor is not None and vendor.secret not in (None, secret)
    return replace(config, sign_as_vendor=False) if is_own and follows_secret(config, vendor) else config


def _secret_after(ctx: Context, old: EndpointConfig, new: EndpointConfig, secrets: _Secrets) -> Secret | None:
    """Return the secret that replaces all of the endpoint's secrets, or None if it keeps them."""
    before, after = secrets.vendor(old), secrets.vendor(new)
    followed, has_moved = follows_secret(old, before), new.source != old.source
    if after is not None and after.secret is not None and follows_secret(new, after):
        return after.secret if has_moved or not followed else None
    if followed and (has_moved or not new.sign_as_vendor):
        return generate_secret(ctx, ed25519=False, hmac=new.hmac)
    if has_moved and (held := secrets.held(old)) and new.source not in held:
        is_own = not held_sources(old, secrets.current, secrets.vendors)
        return secrets.current if is_own else generate_secret(ctx, ed25519=False, hmac=new.hmac)
    return None


async def _check_link(ctx: Context, config: EndpointConfig, vendors: Vendors) -> None:
    if config.source is None:
        return
    if config.sign_as_vendor:
        _require(ctx, [vendors.get(config.source)], "set it up")
    if config.source in vendors:
        return
    if not await ctx.credentials.has_source(ctx.tenant, config.source):
        raise invalid_field("source", f"No source is named {config.source}. Create it first.")
    if config.sign_as_vendor:
        raise invalid_field("sign_as_vendor", f"The source {config.source} has no provider. Turn this option off.")


def _require(ctx: Context, vendors: list[VendorSecret | None], action: str) -> None:
    if not all(may_set_secret(ctx, each) for each in vendors):
        raise _denied(action)


def _denied(action: str) -> ProblemError:
    detail = f"This endpoint signs as a vendor. Only an admin of its source can {action}."
    return reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.ADMIN))


async def _load_secrets(ctx: Context, endpoint: Endpoint) -> _Secrets:
    vendors = await ctx.credentials.vendor_secrets(ctx.tenant)
    found = (await ctx.deps.destinations.read([endpoint.id])).get(endpoint.id) if vendors else None
    if isinstance(found, Destination):
        return _Secrets(vendors, found.secret, found.previous_secret)
    return _Secrets(vendors, None, None)
