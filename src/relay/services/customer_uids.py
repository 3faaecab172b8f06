"""Give a customer's `uid` wherever an API response names the customer.

A model opts in by declaring `tenant_uid: TenantUid = None` beside its `tenant`. The router then calls `add_uids`.
"""

from collections.abc import Iterator
from typing import Annotated, Any

from pydantic import BaseModel, Field

from relay.services.context import Client, store_errors
from relay.store.receipts.lookup import Lookup

_OPTS_IN = object()

TenantUid = Annotated[
    str | None,
    _OPTS_IN,
    Field(
        exclude_if=lambda uid: uid is None,
        description="Present if the tenant is a customer with a `uid`, unless that customer is the caller.",
        examples=["cus_42"],
    ),
]


async def add_uids(client: Client, result: object) -> None:
    """Set `tenant_uid` throughout a result. This takes at most one query."""
    if client.caller.is_customer_itself or client.caller.portal is not None:
        return
    records = list(_records(result))
    if not records:
        return
    named = client.caller.customer  # Its uid is set if the request used it.
    if named is not None and named.uid is not None and all(record.tenant == named.id for record in records):
        for record in records:
            record.tenant_uid = named.uid
        return
    with store_errors():
        credentials = await client.deps.authenticator.credential_cache.cached()
        customers = {record.tenant for record in records if record.tenant not in credentials.tenants}
        labels = await client.deps.store(Lookup).labels(None, customers) if customers else {}
    for record in records:
        if label := labels.get(record.tenant):
            record.tenant_uid = label.uid


def _records(value: object) -> Iterator[Any]:
    """Yield the outermost models that have a `TenantUid`. Any other `tenant_uid` has its own rule."""
    if isinstance(value, list):
        for item in value:
            yield from _records(item)
    elif isinstance(value, BaseModel) and _opts_in(value):
        yield value
    elif isinstance(value, BaseModel):
        yield from _records(list(vars(value).values()))


def _opts_in(model: BaseModel) -> bool:
    field = type(model).model_fields.get("tenant_uid")
    return field is not None and _OPTS_IN in field.metadata
