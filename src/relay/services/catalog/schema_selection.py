"""Choose the schema for an event, and describe a violation. Ingest and previews share these rules.

A catalog's `numbers` maps a tenant and an event type to its schemas' version numbers, in ascending order. Its `strict`
has the tenants that require a schema for every type.
"""

from collections.abc import Sequence

from msgspec import Struct

from relay.domain.schemas.name import SchemaName, format_version
from relay.store.catalog.schemas import SchemaCatalog
from relay.web.errors import MAX_FIELD_ERRORS, ErrorCode, FieldError, Problem

BEYOND_BOUNDS = FieldError("", "validation exceeded its time or memory limit")


class ValidationRequest(Struct, frozen=True):
    """A payload to validate. `key` is its idempotency key. `organization` is set if the tenant is a customer.

    `team` is the tenant that hears of repeated violations, if any. `allowed_types` has the cached patterns of a source
    that is limited to them. `home` is that source's tenant, if the event is for one of its customers.
    """

    tenant: str
    source: str
    key: str | None
    type: str
    requested_schema: SchemaName | None
    payload: bytes
    organization: str | None = None
    team: str | None = None
    allowed_types: frozenset[str] | None = None
    home: str | None = None


def select_schema(catalog: SchemaCatalog, request: ValidationRequest) -> SchemaName | Problem | None:
    """Return the schema that the payload must match, None if it needs none, or the reason to reject the event."""
    if is_exempt(catalog, request):
        return None
    owner = schema_owner(catalog, request)
    versions = catalog.numbers.get((owner, request.type)) or ()
    requested_schema = request.requested_schema
    if requested_schema is None:
        if not versions:
            return violation(f"Event type {request.type} has no schema, and this tenant requires one for every type.")
        requested_schema = SchemaName(request.type, versions[-1])
    elif requested_schema.type != request.type:
        return violation(f"The requested schema is {requested_schema}, but the event type is {request.type}.")
    elif requested_schema.number not in versions:
        available = ", ".join(map(format_version, versions[-MAX_FIELD_ERRORS:])) or "none"
        return violation(f"Schema {requested_schema} does not exist. Available versions: {available}.")
    return requested_schema


def schema_owner(catalog: SchemaCatalog, request: ValidationRequest) -> str:
    """Return the tenant whose schema applies. A customer inherits its organization's, unless it has its own."""
    if request.organization is None or (request.tenant, request.type) in catalog.numbers:
        return request.tenant
    return request.organization


def is_exempt(catalog: SchemaCatalog, request: ValidationRequest) -> bool:
    """Return whether the event has no schema and needs none."""
    owner = schema_owner(catalog, request)
    return (
        request.requested_schema is None
        and not catalog.numbers.get((owner, request.type))
        and request.tenant not in catalog.strict
        and owner not in catalog.strict
    )


def violation(detail: str, field_errors: Sequence[FieldError] = ()) -> Problem:
    """Return a `schema_violation` problem. Without `field_errors`, `detail` applies to the whole payload."""
    return Problem(ErrorCode.SCHEMA_VIOLATION, detail, errors=field_errors or (FieldError("", detail),))


def without_quotes(errors: Sequence[FieldError]) -> list[FieldError]:
    """Keep only the errors' pointers, because a detail can quote hidden types, as in an `enum` of all types."""
    return [FieldError(error.pointer, "the value is not allowed") for error in errors]


def describe_mismatch(name: SchemaName, errors: Sequence[FieldError]) -> str:
    first = errors[0]
    where = f" at {first.pointer}" if first.pointer else ""
    more = f" (and {len(errors) - 1} more)" if len(errors) > 1 else ""
    return f"The payload does not match schema {name}{where}: {first.detail}{more}."
