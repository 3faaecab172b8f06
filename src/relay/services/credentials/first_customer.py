"""Tell a caller that is outside any organization how to create a customer."""

from __future__ import annotations

from dataclasses import replace

from relay.domain.auth.credentials import Scope
from relay.domain.auth.tenants import TenantKind
from relay.services.context import Context
from relay.services.parsing import invalid_field
from relay.web.problems import ErrorCode, ProblemError, reject

_MAX_SUGGESTED = 3


async def require_organization(ctx: Context, field: str) -> None:
    """Raise `ProblemError` unless the caller acts in an organization: `invalid` for an operator, or `scope_missing`."""
    if ctx.is_organization:
        return
    cause = f"A customer needs an organization, and {ctx.tenant} is not one."
    convert = f"`relay admin tenants update {ctx.tenant} --kind organization --restrict-customer-keys`"
    effect = "Its keys can then act in its customers. The last flag restricts keys that you give to customers."
    if not ctx.is_operator:
        if ctx.caller.organization is not None:
            remedy = "Use the organization's key, and omit Relay-Tenant, --tenant and RELAY_TENANT."
            missing = {} if ctx.caller.home else {"scope": str(Scope.OPERATOR)}
            raise reject(ErrorCode.SCOPE_MISSING, f"{cause} {remedy}", **missing)
        remedy = f"Your key cannot convert it. Use an organization's key, or ask an operator to run {convert}. {effect}"
        raise reject(ErrorCode.SCOPE_MISSING, f"{cause} {remedy}", scope=str(Scope.OPERATOR))
    if not (organizations := await _suggest_organizations(ctx)):
        raise invalid_field(field, f"{cause} To convert it, run {convert} and try again. {effect}")
    remedy = f"Name an organization, such as {organizations[0]}, in Relay-Tenant or a client's `tenant`."
    problem = invalid_field(field, f"{cause} {remedy}").problem
    raise ProblemError(replace(problem, extra={**problem.extra, "organizations": organizations}))


async def _suggest_organizations(ctx: Context) -> list[str]:
    """Return organizations that an operator may have meant. One who selected a standard tenant meant that tenant."""
    if ctx.caller.organization is not None:
        return [ctx.caller.organization]
    if ctx.selected_tenant is not None:
        return []
    found = await ctx.tenants.page(None, kind=TenantKind.ORGANIZATION, search=None, after="", limit=_MAX_SUGGESTED)
    return [each.id for each in found]
