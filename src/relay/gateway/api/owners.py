"""Let an organization use the ID of a customer's resource without naming that customer.

The request first runs in the caller's own tenant. If that finds nothing, it runs again in the customer that owns the
ID. A `Client` is a caller acting in one tenant. Its `looks_in_customers` is true for an organization's request that
names no tenant. `relay.services.owners` finds the owner.
"""

from collections.abc import Awaitable, Callable, Iterable
from functools import wraps
from typing import Any
from uuid import UUID

from pydantic import BaseModel

from relay.services.context import Client
from relay.services.owners import client_in_owner, generated_id
from relay.web.errors import ProblemError

ID_FIELDS = ("receipt_id", "event_id", "endpoint")
"""The query parameters and body fields that can select a resource by its ID."""


def finding_owner[R](handler: Callable[..., Awaitable[R]], *, takes_filter: bool) -> Callable[..., Awaitable[R]]:
    """Wrap a route handler so that it also finds the resources of the caller's customers.

    Set `takes_filter` if the handler changes whatever its body selects. Such a request succeeds and uses its
    idempotency key even if nothing matches, so the owner must be found first.
    """

    @wraps(handler)
    async def handle(**arguments: Any) -> R:  # noqa: ANN401 - each handler has its own parameters
        client: Client | None = arguments.get("client")
        if client is None or not client.looks_in_customers:
            return await handler(**arguments)

        def call(caller: Client) -> Awaitable[R]:
            return handler(**{**arguments, "client": caller})

        id_in_path = next((argument for argument in arguments.values() if isinstance(argument, UUID)), None)
        resource = id_in_path or _id_in_fields(arguments.values())
        if resource is None or _names_tenant(arguments.values()):
            return await call(client)
        if takes_filter and id_in_path is None:
            owner = await client_in_owner(client, resource)
            return await call(owner or client)
        return await call_in_owner(client, resource, call, is_list=id_in_path is None)

    return handle


async def call_in_owner[R](
    client: Client, resource: UUID, call: Callable[[Client], Awaitable[R]], *, is_list: bool = False
) -> R:
    """Run `call` in the client's tenant. If it is rejected, run it again in the customer that owns `resource`.

    With `is_list`, an empty list also leads to the second run.
    """
    if not client.looks_in_customers:
        return await call(client)
    try:
        result = await call(client)
    except ProblemError as rejection:
        # Not only a 404: a service may validate its input against the wrong tenant before it loads the resource.
        owner = await client_in_owner(client, resource) if rejection.problem.kind.status < 500 else None
        if owner is None:
            raise
    else:
        is_empty_list = is_list and getattr(result, "data", None) == []
        owner = await client_in_owner(client, resource) if is_empty_list else None
        if owner is None:
            return result
    return await call(owner)


def _names_tenant(arguments: Iterable[object]) -> bool:
    return any(isinstance(argument, BaseModel) and getattr(argument, "tenant", None) for argument in arguments)


def _id_in_fields(arguments: Iterable[object]) -> UUID | None:
    """Return the first ID that Relay generated among the `ID_FIELDS` of a handler's arguments."""
    for argument in arguments:
        if not isinstance(argument, BaseModel):
            continue
        for name in ID_FIELDS:
            value = getattr(argument, name, None)
            resource = generated_id(value) if isinstance(value, str) else None
            if resource is not None:
                return resource
    return None
