"""Read the audit log. An organization can also read its customers' entries, and an operator can read all."""

from typing import Any

from pydantic import Field

from relay.domain import ids
from relay.domain.auth.audit import AuditAction
from relay.domain.auth.credentials import Scope
from relay.services.context import Context, query
from relay.services.customer_uids import TenantUid
from relay.services.fields import (
    EXAMPLE_ENDPOINT,
    TENANT_HELP,
    EntryText,
    FilterText,
    Known,
    PageQuery,
    Timestamp,
    TimestampInput,
    isoformat,
)
from relay.services.response_model import ResponseModel
from relay.store.auth.audit import AUDIT_NEWEST, AuditCursor, AuditEntry, AuditFilter, AuditLog
from relay.web import paging, timestamps

_BY_TIME = paging.by_timestamp(AuditCursor)


class AuditChange(ResponseModel):
    """A field that was changed."""

    field: str = Field(examples=["url"])
    hidden: bool = Field(
        description="Whether the values were omitted because they are very large or may contain a secret.",
        examples=[True],
    )
    old: Any
    new: Any


class AuditShown(ResponseModel):
    """An audit log entry for a configuration change, a resend or a discarded dead letter."""

    id: EntryText
    at: Timestamp
    tenant: str = Field(description="The tenant that owns the affected resource.", examples=["acct_acme"])
    tenant_uid: TenantUid = None
    actor: str = Field(description="The credential that made the request.", examples=["key:ops"])
    actor_tenant: str = Field(description="The tenant that the credential belongs to.", examples=["acct_acme"])
    action: AuditAction = Field(examples=["endpoint.change"])
    subject: str | None = Field(
        description="The id of the affected resource. Null for bulk operations that are not limited to one receipt.",
        examples=[EXAMPLE_ENDPOINT],
    )
    name: str | None = Field(description="The resource's name when the entry was recorded.", examples=["ledger"])
    changes: list[AuditChange]
    details: dict[str, Any] = Field(description="Additional details, such as request parameters and counts.")

    @classmethod
    def of(cls, entry: AuditEntry) -> AuditShown:
        return cls(
            id=ids.write(ids.AUDIT, entry.id),
            at=timestamps.write(entry.at),
            tenant=entry.tenant,
            actor=entry.actor,
            actor_tenant=entry.actor_tenant,
            action=entry.action,
            subject=entry.subject,
            name=entry.name,
            changes=[
                AuditChange(field=change.field, hidden=change.hidden, old=change.old, new=change.new)
                for change in entry.changes
            ],
            details=dict(entry.details),
        )


class AuditPage(ResponseModel):
    """A page of audit entries, newest first."""

    data: list[AuditShown]
    next_cursor: str | None


class AuditQuery(PageQuery):
    """A filter for listing audit entries."""

    actor: FilterText | None = Field(
        None,
        description="Filter by credential, such as `key:ops`, `ops`, `anonymous` or `local`, or by `details.actor`.",
    )
    action: Known[AuditAction] | None = Field(
        None, description="Filter by action.", json_schema_extra={"example": "endpoint.change"}
    )
    subject: FilterText | None = Field(
        None, description="Filter by the affected resource's name or id, such as an endpoint id or `invoice.paid/v3`."
    )
    since: TimestampInput | None = Field(None, description="Only entries at or after this RFC 3339 time or UTC date.")
    until: TimestampInput | None = Field(None, description="Only entries before this RFC 3339 time or UTC date.")
    tenant: FilterText | None = Field(None, description=f"{TENANT_HELP} An operator can also name a removed tenant.")


@query(Scope.ADMIN)
async def list_audit(ctx: Context, params: AuditQuery) -> AuditPage:
    tenant = await ctx.resolve_tenants(params.tenant)
    matching = AuditFilter(
        actor=params.actor,
        action=params.action,
        subject=params.subject,
        since=params.since,
        until=params.until,
        hides_users=ctx.customer_access is not None,
        hides_outside_actors=ctx.is_restricted,
    )
    one_tenant = tenant if isinstance(tenant, str) else None  # None if the request covers several tenants.
    period = (isoformat(params.since), isoformat(params.until))
    # A cursor is valid only with the same filter values.
    bound_to = (one_tenant, params.actor, params.action, params.subject, *period)
    paginator = paging.Paginator("audit", _BY_TIME, bound_to)
    before = AUDIT_NEWEST if params.cursor is None else paginator.read_cursor(params.cursor)
    page = await ctx.deps.store(AuditLog).list(tenant, matching, before=before, limit=params.limit)
    return AuditPage(
        data=[AuditShown.of(entry) for entry in page.items],
        next_cursor=None if page.next is None else paginator.write_cursor(page.next),
    )
