"""Verify a transport's credentials, such as `aws`, with their provider before they are saved.

The check is here because a transport's own validation does no I/O.
"""

from collections.abc import Awaitable, Callable, Mapping

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.portal import has_customer_credentials
from relay.services.context import Context
from relay.services.endpoints.credentials.aws import verify_identity
from relay.transports.aws.credentials import AWS

_VERIFIERS: Mapping[str, Callable[[Context, EndpointConfig], Awaitable[None]]] = {AWS.name: verify_identity}
"""The check for each credential that has one. It runs outside any transaction, and raises `ProblemError`."""


async def verify_credentials(ctx: Context, old: EndpointConfig | None, new: EndpointConfig) -> None:
    """Verify the credentials that are new or changed, or that pass between a customer and its organization."""
    if ctx.client.is_apply_step:  # `relay apply` verified them while it planned.
        return
    has_same_owner = old is not None and has_customer_credentials(old) == has_customer_credentials(new)
    verified = old.credentials if old and has_same_owner else {}
    for name, values in new.credentials.items():
        if name in _VERIFIERS and verified.get(name) != values:
            await _VERIFIERS[name](ctx, new)
