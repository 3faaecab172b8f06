"""Look up the uids by which a command's text names customers. A failed lookup leaves the ID, and fails no command."""

from __future__ import annotations

from collections.abc import Mapping
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import click

from relay.api_client import ApiClient, ApiError, connect
from relay.cli.input.settings import read_settings
from relay.command_errors import CommandFailed
from relay.domain.auth.references import DEFAULT_TENANT, ID_PREFIX
from relay.wording.customers import uid_or

_KEY = "relay.uids"
_TIMEOUT_SECONDS = 3.0


class _Tenants:
    """The tenants that one command has looked up. It has its own client, because the command's switches tenants."""

    def __init__(self, ctx: click.Context) -> None:
        self._ctx = ctx
        self._relay: ApiClient | None = None
        self._found: dict[str, Mapping[str, Any]] = {}
        self._is_unavailable = False

    def selected_by(self, reference: str) -> Mapping[str, Any]:
        """Return the tenant that `--tenant` selects with this value, or an empty mapping."""
        if reference not in self._found and not self._is_unavailable:
            try:
                self._found[reference] = self._fetch(reference)
            except CommandFailed as error:
                is_hidden = isinstance(error, ApiError) and error.status in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND)
                self._found[reference], self._is_unavailable = {}, not is_hidden
        return self._found.get(reference, {})

    def _fetch(self, reference: str) -> Mapping[str, Any]:
        if self._relay is None:
            self._relay = self._ctx.with_resource(connect(read_settings(), _TIMEOUT_SECONDS, tenant_header=False))
        self._relay.act_in(reference)
        return dict(self._relay.call("GET", f"/v1/tenants/{quote(reference, safe='')}"))


def customer_label(tenant: str) -> str:
    """Return a customer's uid, or else the ID, for text that is about one organization."""
    if tenant == DEFAULT_TENANT or not tenant.startswith(ID_PREFIX):
        return tenant
    return uid_or(tenant, _look_up(tenant).get("uid"))


def customer_reference(tenant: str) -> str:
    """Return a customer's uid if the shell's key selects that same customer by it, or else the ID."""
    label = customer_label(tenant)
    return label if label != tenant and _look_up(label).get("id") == tenant else tenant


def _look_up(reference: str) -> Mapping[str, Any]:
    ctx = click.get_current_context(silent=True)
    if ctx is None:
        return {}
    tenants: _Tenants = ctx.meta.setdefault(_KEY, _Tenants(ctx.find_root()))
    return tenants.selected_by(reference)
