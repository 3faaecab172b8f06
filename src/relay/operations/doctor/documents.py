"""Read the API's documents for the delivery checks, from a gateway or from the services in this process.

The time and the number of requests are bounded, however many tenants and endpoints there are.
"""

import asyncio
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol
from urllib.parse import urlencode

import httpx

from relay.api_client import ApiClient, ApiError, NoResponse
from relay.domain import ids
from relay.domain.auth.references import ALL_TENANTS
from relay.domain.auth.tenants import TenantKind
from relay.operations.doctor.findings import NO_RESPONSE
from relay.wording.customers import uid_or

if TYPE_CHECKING:
    from relay.api_responses import (
        EndpointPage,
        EndpointShown,
        KeyShown,
        NoticesShown,
        SignalsShown,
        SourcePage,
        SourceShown,
        TenantShown,
    )


Query = Mapping[str, str]

REQUEST_SECONDS = 10.0
MAX_PAGES = 10
_PAGE_SIZE = "100"
_LIST_SECONDS = 3.0
_NOT_FOR_THIS_KEY = (httpx.codes.BAD_REQUEST, httpx.codes.FORBIDDEN, httpx.codes.NOT_FOUND)


class Get(Protocol):
    """Returns the document at a path, for a tenant or else the caller's own. Raises `CommandFailed`."""

    async def __call__(self, path: str, query: Query, tenant: str | None, /) -> Any: ...  # noqa: ANN401 - the caller names the type


@dataclass(frozen=True, slots=True)
class Listing[Item]:
    """The items that were read, and whether the list has no others."""

    items: Sequence[Item]
    is_complete: bool


def until_timeout[Item](items: Iterable[Item], seconds: float) -> Iterator[Item]:
    """Yield the items, and stop early once the loop over them has run for `seconds`."""
    deadline = time.monotonic() + seconds
    for item in items:
        yield item
        if time.monotonic() >= deadline:
            return


def over_http(client: ApiClient) -> Get:
    def send(path: str, query: Query, tenant: str | None) -> object:
        headers = {} if tenant is None else {"relay-tenant": tenant}
        return client.send("GET", f"{path}?{urlencode(query)}", content=b"", headers=headers).json()

    return lambda path, query, tenant: asyncio.to_thread(send, path, query, tenant)


class Documents:
    """The documents that one caller can see. All methods can raise `CommandFailed`.

    `tenant` limits them to one tenant and its customers. `within` is the time limit of each request, in seconds.
    """

    check = "api"
    """The check that fails if a document cannot be read."""

    def __init__(self, get: Get, tenant: str | None = None, within: float = REQUEST_SECONDS) -> None:
        self._get_document = get
        self._tenant = None if tenant == ALL_TENANTS else tenant
        self._within = within

    @property
    def sees_own_key(self) -> bool:
        """Whether `keys` includes the caller's own. A selected tenant may have none."""
        return self._tenant is None

    async def tenants(self) -> Listing[str | None]:
        """List the IDs of the organizations and standard tenants to check. None stands for the caller's own."""
        if self._tenant is not None:
            return Listing([self._tenant], is_complete=True)
        organizations = await self._list("/v1/tenants", {"kind": TenantKind.ORGANIZATION}, is_optional=True)
        others = await self._list("/v1/tenants", {"kind": TenantKind.STANDARD}, is_optional=True)
        tenants = [tenant["id"] for tenant in (*organizations.items, *others.items)]
        return Listing(tenants or [None], organizations.is_complete and others.is_complete)

    async def signals(self, tenant: str | None) -> SignalsShown:
        """Return a tenant's health measurements, such as its backlog and open problems, including its customers."""
        query = {"include_customers": "true"}
        signals: SignalsShown | None = await self._get_if_allowed(
            "/v1/signals", query | {"check_channels": "true", "check_turned_off": "true"}, tenant
        )
        if signals is not None and (signals["problems"] or not signals["problems_incomplete"]):
            return signals
        # A slow search must not hide the other problems. An older gateway can also reject a parameter.
        unchecked: SignalsShown = await self._get("/v1/signals", query, tenant)
        return unchecked

    async def tenant_name(self, tenant_id: str) -> str:
        tenant: TenantShown | None = await self._get_if_allowed(f"/v1/tenants/{tenant_id}", {})
        return tenant_id if tenant is None else uid_or(tenant["name"], tenant["uid"])

    async def endpoint(self, endpoint_id: str, tenant: str | None = None) -> EndpointShown | None:
        try:
            ids.parse(ids.ENDPOINT, endpoint_id)
        except ids.InvalidId:
            return None
        endpoint: EndpointShown | None = await self._get_if_allowed(f"/v1/endpoints/{endpoint_id}", {}, tenant)
        return endpoint

    async def endpoints(self, **filters: str) -> Listing[EndpointShown]:
        """List the newest endpoints of the caller's tenant, then those of the other tenants that it can see."""
        return await self._list_in_all_tenants("/v1/endpoints", filters)

    async def keys(self) -> Listing[KeyShown]:
        """List the keys that are not revoked, in the same tenants as `endpoints`."""
        return await self._list_in_all_tenants("/v1/keys", {})

    async def sources(self, tenant: str | None) -> Listing[SourceShown]:
        page: SourcePage = await self._get("/v1/sources", {"limit": _PAGE_SIZE}, tenant)
        return Listing(page["data"], is_complete=not page["next_cursor"])

    async def notices(self, tenant: str | None) -> NoticesShown | None:
        """Return the recipients of notices, or None if the caller may not read them."""
        notices: NoticesShown | None = await self._get_if_allowed("/v1/notices", {}, tenant)
        return notices

    async def has_endpoints(self, tenant: str | None) -> bool:
        page: EndpointPage = await self._get("/v1/endpoints", {"limit": "1"}, tenant)
        return bool(page["data"])

    async def _is_organization(self, tenant_id: str) -> bool:
        tenant: TenantShown = await self._get(f"/v1/tenants/{tenant_id}", {})
        return tenant["kind"] == TenantKind.ORGANIZATION.value

    async def _list_in_all_tenants(self, path: str, filters: Query) -> Listing[Any]:
        in_own_tenant = await self._list(path, filters)
        if self._tenant is not None and not await self._is_organization(self._tenant):
            return in_own_tenant  # For an operator, `*` would ignore the selected tenant.
        in_all_tenants = await self._list(path, {**filters, "tenant": ALL_TENANTS}, is_optional=True)
        by_id = {item["id"]: item for item in (*in_own_tenant.items, *in_all_tenants.items)}
        return Listing(list(by_id.values()), in_own_tenant.is_complete and in_all_tenants.is_complete)

    async def _list(self, path: str, filters: Query, *, is_optional: bool = False) -> Listing[Any]:
        """Read up to `MAX_PAGES` of a list. An optional list is empty if the caller may not read it."""
        get = self._get_if_allowed if is_optional else self._get
        items: list[object] = []
        query = {**filters, "limit": _PAGE_SIZE}
        for _ in until_timeout(range(MAX_PAGES), _LIST_SECONDS):
            page = await get(path, query) or {"data": [], "next_cursor": None}
            items += page["data"]
            if not page["next_cursor"]:
                return Listing(items, is_complete=True)
            query["cursor"] = page["next_cursor"]
        return Listing(items, is_complete=False)

    async def _get_if_allowed(self, path: str, query: Query, tenant: str | None = None) -> Any:  # noqa: ANN401 - the caller names the type
        try:
            return await self._get(path, query, tenant)
        except ApiError as error:
            if error.status in _NOT_FOR_THIS_KEY and error.problem is not None:
                return None
            raise

    async def _get(self, path: str, query: Query, tenant: str | None = None) -> Any:  # noqa: ANN401 - the caller names the type
        try:
            # httpx's own timeout starts again with every byte.
            async with asyncio.timeout(self._within):
                return await self._get_document(path, query, tenant or self._tenant)
        except TimeoutError:
            raise NoResponse(f"{NO_RESPONSE} to {path} within {self._within:g} s. Check the database's load.") from None
