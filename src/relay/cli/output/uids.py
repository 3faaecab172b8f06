"""Look up customers' uids, so that a command's text can show them instead of IDs.

A uid is an organization's own ID for a customer. If a lookup fails, the text keeps the ID and the command continues.
"""

from http import HTTPStatus
from typing import TYPE_CHECKING
from urllib.parse import quote

import click

from relay.api_client import ApiClient, ApiError, connect
from relay.cli.input.settings import read_settings
from relay.command_errors import CommandFailed
from relay.domain.auth.references import DEFAULT_TENANT, ID_PREFIX
from relay.wording.customers import uid_or

if TYPE_CHECKING:
    from relay.api_responses import TenantShown


_CONTEXT_KEY = "relay.uids"
_TIMEOUT_SECONDS = 3.0


class _Tenants:
    """The tenants that one command has looked up.

    It has its own API client, because each lookup changes the tenant that a client acts in.
    """

    def __init__(self, ctx: click.Context) -> None:
        self._ctx = ctx
        self._relay: ApiClient | None = None
        self._by_reference: dict[str, TenantShown | None] = {}
        self._is_unavailable = False

    def selected_by(self, reference: str) -> TenantShown | None:
        """Return the tenant that `--tenant` selects with this value. After a server error, send no more requests."""
        if reference not in self._by_reference and not self._is_unavailable:
            try:
                self._by_reference[reference] = self._fetch(reference)
            except CommandFailed as error:
                is_hidden = isinstance(error, ApiError) and error.status in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND)
                self._by_reference[reference] = None
                self._is_unavailable = not is_hidden
        return self._by_reference.get(reference)

    def _fetch(self, reference: str) -> TenantShown:
        if self._relay is None:
            self._relay = self._ctx.with_resource(connect(read_settings(), _TIMEOUT_SECONDS, tenant_header=False))
        self._relay.act_in(reference)
        tenant: TenantShown = self._relay.call("GET", f"/v1/tenants/{quote(reference, safe='')}")
        return tenant


def customer_label(tenant: str) -> str:
    """Return a customer's uid, or else the ID. Uids are unique only within one organization."""
    if tenant == DEFAULT_TENANT or not tenant.startswith(ID_PREFIX):
        return tenant
    customer = _look_up(tenant)
    return tenant if customer is None else uid_or(tenant, customer.get("uid"))


def customer_reference(tenant: str) -> str:
    """Return the value for `--tenant`: the uid if it selects this same customer, or else the ID."""
    label = customer_label(tenant)
    if label == tenant:
        return tenant
    selected = _look_up(label)
    return label if selected and selected["id"] == tenant else tenant


def _look_up(reference: str) -> TenantShown | None:
    ctx = click.get_current_context(silent=True)
    if ctx is None:
        return None
    tenants: _Tenants = ctx.meta.setdefault(_CONTEXT_KEY, _Tenants(ctx.find_root()))
    return tenants.selected_by(reference)
