"""Routes for sources, API keys, tenants and the audit log."""

from __future__ import annotations

from typing import Annotated

from fastapi import Path, Query, Request, Response

from relay.domain import ids
from relay.gateway.api.json_route import LenientJsonRoute
from relay.gateway.api.owners import call_in_owner
from relay.gateway.api.removals import WITH_WARNINGS, removed
from relay.gateway.api.routing import (
    BODY_ERRORS,
    LIST_ERRORS,
    ApiClient,
    KeyId,
    PageParams,
    Router,
    SourceId,
    TenantInPath,
    request_client,
)
from relay.services import audit
from relay.services.audit import AuditPage, AuditQuery
from relay.services.credentials import keys, tenants
from relay.services.credentials.models import KeyCreated, KeyNew, KeyPage, KeyShown
from relay.services.credentials.tenant_models import TenantChange, TenantNew, TenantPage, TenantQuery, TenantShown
from relay.services.endpoints.flow import source_removal_warnings
from relay.services.parsing import parse_id
from relay.services.sources import sources
from relay.services.sources.models import (
    SourceChange,
    SourceChanged,
    SourceCreated,
    SourceNew,
    SourcePage,
    SourceRotated,
    SourceShown,
)
from relay.services.sources.vendor_models import SourceRotation
from relay.web.problems import ErrorCode, ProblemError
from relay.web.public_url import base_url

router = Router("credentials")

_ERRORS = (*BODY_ERRORS, ErrorCode.INVALID)
_NO_SECRET = SourceRotation.model_validate({})


@router.operation(
    "create_source",
    "POST /sources",
    sources.create_source.permission,
    *_ERRORS,
    ErrorCode.FIRST_KEY,
    ErrorCode.LIMIT_REACHED,
    ErrorCode.UPGRADE_IN_PROGRESS,
    ErrorCode.URL_REFUSED,
    status=201,
)
async def create_source(client: ApiClient, body: SourceNew, request: Request, response: Response) -> SourceCreated:
    """Create a source. A source identifies a system that sends events. The response includes its secret, which is not
    shown again.

    Depending on `auth`, the secret is a bearer token, a signing key or both. To keep the two separate, create an API
    key for the source and use that as the bearer token. The source's secret is then used only for signing.

    To receive a vendor's webhooks, set `provider` instead of `auth`, and give the vendor the `ingest_url`. You can set
    the vendor's `secret` later. Until then, the URL returns 503.
    """
    source = await sources.create_source(client, body, base_url(request.scope))
    response.headers["location"] = f"/v1/sources/{source.id}"
    return source


@router.operation("list_sources", "GET /sources", sources.list_sources.permission, *LIST_ERRORS)
async def list_sources(client: ApiClient, params: PageParams, request: Request) -> SourcePage:
    """List sources, newest first."""
    return await sources.list_sources(client, params, base_url(request.scope))


@router.operation("get_source", "GET /sources/{id}", sources.get_source.permission, ErrorCode.NOT_FOUND)
async def get_source(client: ApiClient, source_id: SourceId, request: Request) -> SourceShown:
    """Get a source. A vendor source includes its last event, duplicate and rejection."""
    return await sources.get_source(client, source_id, base_url(request.scope))


@router.operation(
    "change_source", "PATCH /sources/{id}", sources.change_source.permission, ErrorCode.NOT_FOUND, *_ERRORS
)
async def change_source(client: ApiClient, source_id: SourceId, body: SourceChange, request: Request) -> SourceChanged:
    """Update a source. The change applies to its next request, and its `ingest_url` stays the same.

    Adding `bearer` or `hmac` generates a new secret, which is shown only in this response. The previous secret stops
    working immediately, as it does when you set a vendor's `secret` here instead of rotating it.
    """
    return await sources.change_source(client, source_id, body, base_url(request.scope))


class _RotationRoute(LenientJsonRoute):
    async def ignores_body(self, request: Request) -> bool:
        try:
            source_id = parse_id(ids.SOURCE, request.path_params["id"])
            source = await call_in_owner(
                await request_client(request),
                source_id,
                lambda client: sources.get_source(client, source_id, base_url(request.scope)),
            )
        except ProblemError as error:
            if error.problem.code is not ErrorCode.NOT_FOUND:
                raise
            return False
        return source.provider is None


@router.operation(
    "rotate_source",
    "POST /sources/{id}/rotate",
    sources.rotate_source.permission,
    ErrorCode.NOT_FOUND,
    *_ERRORS,
    route_class=_RotationRoute,
)
async def rotate_source(
    client: ApiClient, source_id: SourceId, request: Request, body: SourceRotation = _NO_SECRET
) -> SourceRotated:
    """Rotate a source's secret. The old secret keeps working until it expires. A source has at most two secrets.

    For a vendor source, send the new `secret`. Repeating it changes nothing. The provider `token` gets a new URL
    instead. Any other source ignores the body and gets a generated secret.
    """
    return await sources.rotate_source(client, source_id, body, base_url(request.scope))


@router.operation(
    "remove_source",
    "DELETE /sources/{id}",
    sources.remove_source.permission,
    ErrorCode.NOT_FOUND,
    status=204,
    responses={204: WITH_WARNINGS},
)
async def remove_source(client: ApiClient, source_id: SourceId) -> Response:
    """Remove a source and its keys. Its next request is rejected. Events that it already sent are kept."""
    warnings = await source_removal_warnings(client, source_id)
    await sources.remove_source(client, source_id)
    return removed(warnings)


@router.operation("create_key", "POST /keys", keys.create_key.permission, *_ERRORS, ErrorCode.FIRST_KEY, status=201)
async def create_key(client: ApiClient, body: KeyNew, response: Response) -> KeyCreated:
    """Create an API key. Its secret is shown only in this response. Once the first key exists, requests must be
    authenticated.
    """
    key = await keys.create_key(client, body)
    response.headers["location"] = f"/v1/keys/{key.id}"
    return key


@router.operation("list_keys", "GET /keys", keys.list_keys.permission, *LIST_ERRORS)
async def list_keys(client: ApiClient, params: PageParams) -> KeyPage:
    """List API keys, newest first."""
    return await keys.list_keys(client, params)


@router.operation("get_key", "GET /keys/{id}", keys.get_key.permission, ErrorCode.NOT_FOUND)
async def get_key(client: ApiClient, key_id: KeyId) -> KeyShown:
    """Get an API key, without its secret."""
    return await keys.get_key(client, key_id)


@router.operation(
    "revoke_key", "DELETE /keys/{id}", keys.revoke_key.permission, ErrorCode.NOT_FOUND, ErrorCode.LAST_KEY, status=204
)
async def revoke_key(client: ApiClient, key_id: KeyId) -> Response:
    """Revoke an API key. Its next request is rejected. Events that it already sent are kept."""
    await keys.revoke_key(client, key_id)
    return Response(status_code=204)


@router.operation(
    "create_tenant",
    "POST /tenants",
    tenants.create_tenant.permission,
    ErrorCode.UPGRADE_IN_PROGRESS,
    *_ERRORS,
    status=201,
)
async def create_tenant(client: ApiClient, body: TenantNew) -> TenantShown:
    """Create a tenant. An operator can create any kind of tenant. An organization's admin key creates a customer."""
    return await tenants.create_tenant(client, body)


@router.operation("list_tenants", "GET /tenants", tenants.list_tenants.permission, *LIST_ERRORS)
async def list_tenants(client: ApiClient, params: Annotated[TenantQuery, Query()]) -> TenantPage:
    """List tenants, ordered by id. Unless you are an operator, you see only your own tenant and its customers."""
    return await tenants.list_tenants(client, params)


@router.operation("get_tenant", "GET /tenants/{id}", tenants.get_tenant.permission, ErrorCode.NOT_FOUND)
async def get_tenant(client: ApiClient, tenant: TenantInPath) -> TenantShown:
    """Get a tenant by its id, or a customer by its uid."""
    return await tenants.get_tenant(client, tenant)


@router.operation(
    "put_customer",
    "PUT /tenants/{id}",
    tenants.put_customer.permission,
    ErrorCode.NOT_FOUND,
    *_ERRORS,
    status=201,
    responses={200: {"description": "The customer already existed.", "model": TenantShown}},
)
async def put_customer(
    client: ApiClient,
    uid: Annotated[str, Path(alias="id", description="The customer's uid.", examples=["cus_42"])],
    body: TenantChange,
    response: Response,
) -> TenantShown:
    """Create or update a customer by its uid. Omitted fields keep their values.

    A new customer's `name` defaults to its uid. You can safely repeat this call, or make it concurrently.
    """
    customer, is_new = await tenants.put_customer(client, uid, body)
    response.status_code = 201 if is_new else 200
    return customer


@router.operation(
    "change_tenant",
    "PATCH /tenants/{id}",
    tenants.change_tenant.permission,
    ErrorCode.UPGRADE_IN_PROGRESS,
    ErrorCode.NOT_FOUND,
    ErrorCode.TENANT_IN_USE,
    *_ERRORS,
)
async def change_tenant(client: ApiClient, tenant: TenantInPath, body: TenantChange) -> TenantShown:
    """Update a tenant. Omitted fields keep their values.

    An operator can change any tenant. An organization can change its customers, and its own settings other than `kind`
    and `limits`.
    """
    return await tenants.change_tenant(client, tenant, body)


@router.operation(
    "remove_tenant",
    "DELETE /tenants/{id}",
    tenants.remove_tenant.permission,
    ErrorCode.NOT_FOUND,
    ErrorCode.TENANT_IN_USE,
    status=204,
)
async def remove_tenant(client: ApiClient, tenant: TenantInPath) -> Response:
    """Remove a tenant or delete a customer.

    An organization or an operator can delete a customer. It stops working at once, and its data is removed in the
    background. Only an operator can remove another kind of tenant, which must have no customers, endpoints, sources or
    keys. Its events expire as usual.
    """
    await tenants.remove_tenant(client, tenant)
    return Response(status_code=204)


@router.operation("list_audit", "GET /audit", audit.list_audit.permission, *LIST_ERRORS)
async def list_audit(client: ApiClient, params: Annotated[AuditQuery, Query()]) -> AuditPage:
    """List audit log entries, newest first. Entries are never changed or removed, and contain no secrets."""
    return await audit.list_audit(client, params)
