"""The base of the typed calls, such as `relay.customers`."""

from collections.abc import AsyncIterator, Iterator, Mapping
from copy import copy
from dataclasses import replace
from typing import Any, Protocol, Self
from urllib.parse import quote


class _Client(Protocol):
    def request(
        self,
        method: str,
        path: str,
        *,
        json: object = ...,
        params: Mapping[str, Any] | None = ...,
        tenant: str | None,
        idempotency_key: str | None = ...,
    ) -> Any: ...

    def paginate(self, path: str, *, tenant: str | None, **params: Any) -> Iterator[dict[str, Any]]: ...


class _AsyncClient(Protocol):
    async def request(
        self,
        method: str,
        path: str,
        *,
        json: object = ...,
        params: Mapping[str, Any] | None = ...,
        tenant: str | None,
        idempotency_key: str | None = ...,
    ) -> Any: ...

    def paginate(self, path: str, *, tenant: str | None, **params: Any) -> AsyncIterator[dict[str, Any]]: ...


class _Group:
    """A group of calls. Like a method, it binds to the client from which it is read."""

    _client: Any
    _manages_customers = False

    def __get__(self, client: object, owner: type | None = None) -> Self:
        bound = type(self)()
        bound._client = _as_organization(client) if client is not None and self._manages_customers else client
        return bound


def _as_organization(client: Any) -> Any:
    """Return the client without its default tenant if that is a customer's uid. An ID may name the organization."""
    tenant = client._operations.tenant
    if tenant and not tenant.startswith("acct_"):
        client = copy(client)
        client._operations = replace(client._operations, tenant=None)
    return client


class Resource(_Group):
    _client: _Client


class AsyncResource(_Group):
    _client: _AsyncClient


def segment(name: object) -> str:
    """Quote an ID or name for a path. Reject one that would address another resource."""
    if not isinstance(name, str):
        raise TypeError(f"An ID or name must be a string, not {type(name).__name__}.")
    if name in ("", ".", ".."):
        raise ValueError(f"{name!r} is not a valid ID or name.")
    return quote(name, safe="")
