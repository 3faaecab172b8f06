"""Decide who can use a transport and its credentials. The functions here raise `ProblemError`.

A transport is a kind of endpoint, such as HTTP or SQS. `DRIVERS` has each one's declaration. `CREDENTIALS` has the
credential objects that transports add to an endpoint, such as `aws`.

`ctx.customer_access` is set if the caller is a customer. `ctx.is_restricted` is true if that customer uses a portal
session, or if its organization has set `restrict_customer_keys`.
"""

from collections.abc import Iterator

from pydantic import SecretStr

from relay.domain.auth.credentials import Scope
from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import EndpointConfig
from relay.services.context import Context
from relay.services.endpoints.models import EndpointChange
from relay.services.parsing import invalid_field
from relay.transports.credentials import CredentialField
from relay.transports.interface import CustomerUse
from relay.transports.registry import CREDENTIALS, DRIVERS, PORTAL_TRANSPORTS
from relay.web.errors import ErrorCode, reject


async def allowed_transports(ctx: Context) -> list[str]:
    """Return the transports whose destinations the caller can choose."""
    if ctx.customer_access is None:
        return list(DRIVERS)
    if not ctx.is_restricted:
        return [name for name, driver in DRIVERS.items() if driver.customer_use is not CustomerUse.NONE]
    organization = await ctx.tenants.get(ctx.caller.organization or ctx.tenant)
    portal = organization.config.portal if organization else None
    enabled = portal.transports if portal else ()
    # A restricted customer gets the transports that its organization has enabled, and those open to all customers.
    return [name for name in PORTAL_TRANSPORTS if name in enabled or DRIVERS[name].customer_use is CustomerUse.ALL]


def require_transport(allowed: list[str], transport: str, field: str) -> None:
    if transport not in allowed:
        labels = ", ".join(DRIVERS[name].label for name in allowed)
        raise invalid_field(field, f"You cannot set up {DRIVERS[transport].label} endpoints. Allowed: {labels}.")


def require_changeable(ctx: Context, allowed: list[str], transport: str, field: str) -> None:
    """Reject a change of destination, unless the caller may set up the transport. Some can only add a chat."""
    require_transport(allowed, transport, field)
    if ctx.is_restricted and DRIVERS[transport].has_token:
        raise invalid_field(field, "You cannot change a chat's URL or token. Delete the endpoint, and add another.")


def is_customers_chat(config: EndpointConfig) -> bool:
    """Return whether the endpoint is a chat that a restricted customer added."""
    return config.public_only and DRIVERS[config.transport].has_token


def destination_changes(old: EndpointConfig, new: EndpointConfig) -> list[str]:
    """Return the changed fields among those that decide where messages go, and under whose identity."""
    credentials = [name for name in CREDENTIALS if old.credentials.get(name) != new.credentials.get(name)]
    others = [name for name in ("url", "tls") if getattr(old, name) != getattr(new, name)]
    return others + credentials


def with_real_secrets(body: EndpointChange) -> Iterator[str]:
    """Yield the name of each credential in the request that has an unmasked secret."""
    for name in CREDENTIALS:
        credential = getattr(body, name)
        values = dict(credential).values() if credential else ()
        if any(isinstance(value, SecretStr) and value.get_secret_value() != MASK for value in values):
            yield name


def plain_fields(config: EndpointConfig) -> Iterator[tuple[str, CredentialField, str | bool]]:
    """Yield (credential name, field declaration, value) for each credential field that is set and is not secret."""
    for name, values in config.credentials.items():
        for field in CREDENTIALS[name].fields:
            if field.name in values.plain:
                yield name, field, values.plain[field.name]


def check_operator_fields(ctx: Context, config: EndpointConfig) -> None:
    """Reject a credential field that only an operator may set, unless the caller is one."""
    for name, field, _ in plain_fields(config):
        if field.is_operator_only and not ctx.is_operator:
            detail = f"Only an operator can choose a destination with {name}.{field.name}. Omit it, or ask an operator."
            raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.OPERATOR))


def require_resent_credentials(config: EndpointConfig, body: EndpointChange) -> None:
    """Require the request to contain each credential in full, so that a stored one cannot reach a new destination."""
    for name, values in config.credentials.items():
        given = getattr(body, name)
        if given is None or any(getattr(given, field).get_secret_value() == MASK for field in values.secrets):
            raise invalid_field(name, "Stored credentials do not move to a new destination. Enter them again in full.")
