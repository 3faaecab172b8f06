"""Detect a `?tenant=` that was meant to select a tenant. It only filters lists; a write needs `Relay-Tenant`.

The parameter counts as a mistake only if it names another tenant that the caller could select. Any other value may be
the sender's own label, and must not reveal whether such a tenant exists.
"""

from __future__ import annotations

import logging
from urllib.parse import parse_qsl

from msgspec import structs

from relay.domain.auth.references import CustomerKey
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.authenticator import Authenticator
from relay.web.auth.caller import Caller, in_tenant, may_name_customer
from relay.web.responses import HttpResponse

REMEDY = "The `tenant` query parameter does not select a tenant here. Use the Relay-Tenant header instead."

logger = logging.getLogger(__name__)


async def names_other_tenant(
    authenticator: Authenticator, caller: Caller, query: bytes, tenant: str, *, fresh: bool
) -> bool:
    """Return whether the query string names a tenant other than `tenant` that the caller could select.

    `fresh` bypasses the cache of customers. Can raise `StoreUnavailable`.
    """
    references = {value for name, value in parse_qsl(query.decode("latin-1")) if name == "tenant"} - {tenant}
    if not references or caller.portal is not None:
        return False
    selectable = await _resolve(authenticator, caller, references, fresh=fresh)
    if caller.home is not None:  # The caller has left its own tenant, from which it could select others.
        cache = authenticator.credential_cache
        at_home = cache.identify(await cache.cached(), caller.presented)
        if isinstance(at_home, Caller):
            selectable |= await _resolve(authenticator, at_home, references - selectable.keys(), fresh=fresh)
    return any(named != tenant for named in selectable.values())


async def _resolve(
    authenticator: Authenticator, caller: Caller, references: set[str], *, fresh: bool
) -> dict[str, str]:
    """Return the tenant's ID for each ID or uid that the caller can switch to."""
    credentials, customers = await authenticator.credential_cache.cached(), authenticator.customers
    keys: list[CustomerKey] = [
        (caller.tenant, each) for each in references if may_name_customer(caller, credentials, each)
    ]
    found = {key: None if fresh else customers.cached(key) for key in keys}
    found.update(await customers.latest(key for key in keys if found[key] is None))
    resolved = {}
    for reference in references:
        switched = in_tenant(caller, credentials, reference, found.get((caller.tenant, reference)))
        if isinstance(switched, Caller):
            resolved[reference] = switched.tenant
    return resolved


async def warn_of_other_tenant(
    response: HttpResponse, authenticator: Authenticator, caller: Caller, query: bytes
) -> HttpResponse:
    """Add `Relay-Warning` to the response of a publish whose query string names another tenant."""
    try:
        if await names_other_tenant(authenticator, caller, query, caller.tenant, fresh=False):
            return structs.replace(response, headers=(*response.headers, (b"relay-warning", REMEDY.encode())))
    except StoreUnavailable as error:  # The event is stored, so the sender must still get its receipt.
        logger.warning("call_failed", extra={"fields": {"detail": str(error)}})
    return response
