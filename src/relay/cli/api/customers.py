"""Helpers for commands that work across an organization and its customers.

A command "spans tenants" if it covers several tenants, as with `--tenant '*'`. Its table then names each row's
customer. `connect_in_reach` decides which tenants a command covers.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from http import HTTPStatus
from json import loads
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

import click
import httpx

from relay.api_client import TIMEOUT, ApiClient, ApiError, connect
from relay.cli.input.settings import environment_tenant, read_settings
from relay.cli.input.tenant import Reach, leaves_out_customers, reach_of, select_tenant
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.domain.auth.references import ALL_TENANTS, DEFAULT_TENANT
from relay.wording import no_customer

if TYPE_CHECKING:
    from relay.api_responses import (
        Arrival,
        AuditShown,
        DeadLetterShown,
        EndpointCountsShown,
        EndpointShown,
        KeyPage,
        KeyShown,
        ReceiptDetail,
        ReceiptShown,
        SourceShown,
        TenantKind,
        TenantPage,
        TenantShown,
    )
    from relay.cli.output.tables import Columns

    Resource = (
        EndpointShown
        | ReceiptShown
        | DeadLetterShown
        | AuditShown
        | EndpointCountsShown
        | Arrival
        | KeyShown
        | SourceShown
    )

MAX_NAMED = 200
"""Maximum number of tenants without a uid to name. Each takes one request."""

_HINT_TIMEOUT_SECONDS = 3.0
"""The timeout of an optional lookup. It is short, because a script that gives up on `relay send` may send twice."""


def tenant_columns[Row: Resource](relay: ApiClient, streams: Streams, rows: Sequence[Row]) -> Columns[Row]:
    """Return the first columns of a table that spans tenants.

    `customer` is a uid, or a name if there is no uid. A tenant that is not a customer is marked with its kind.
    """
    if streams.json or not relay.spans_tenants:
        return {}
    names = {row["tenant"]: row.get("tenant_uid") or "" for row in rows}
    unnamed = [tenant for tenant, name in names.items() if not name]
    names |= {tenant: _name(relay, tenant) for tenant in unnamed[:MAX_NAMED]}

    def tenant_id(row: Resource) -> str:
        return row["tenant"]

    return {"customer": lambda row: names[tenant_id(row)], "tenant": tenant_id}


def first_two_tenants(relay: ApiClient, kind: TenantKind) -> list[TenantShown]:
    """Return up to two tenants of this kind, which shows whether the key can see none, one or several."""
    page: TenantPage = relay.call("GET", f"/v1/tenants?kind={kind}&limit=2")
    return page["data"]


@contextmanager
def connect_in_reach(
    streams: Streams,
    timeout: httpx.Timeout = TIMEOUT,
    *,
    tenant_header: bool = True,
    decode: Callable[[bytes], Any] = loads,
) -> Iterator[ApiClient]:
    """Open a client that covers the tenants of the running command's `Reach`. See `connect` for the arguments."""
    reach, settings = reach_of(click.get_current_context().command), read_settings()
    everywhere = reach is not Reach.ONE and settings.tenant == ALL_TENANTS
    if everywhere and leaves_out_customers():
        raise click.UsageError("Give only one of --tenant '*' and --no-customers.")
    with connect(settings, timeout, tenant_header=tenant_header and not everywhere, decode=decode) as relay:
        if everywhere:
            _stay_in_organization(relay)
            relay.spans_tenants = True
        elif reach is Reach.HISTORY and not leaves_out_customers():
            relay.default_organization = partial(acting_organization, relay)
        elif reach is Reach.HISTORY and (organization := acting_organization(relay)):
            relay.act_in(organization)  # Otherwise, an ID would find a customer's resource.
        elif reach is Reach.OWN:
            with suppress(CommandFailed):  # The command's own request reports the failure.
                if organization := acting_organization(relay):
                    remedy = f"use --tenant '*' with RELAY_TENANT={organization}"
                    streams.note(f"Your customers are not included. To include them, {remedy}.")
                    relay.omits_customers = True
        yield relay


def _stay_in_organization(relay: ApiClient) -> None:
    """Limit `--tenant '*'` to the organization of `RELAY_TENANT`. Otherwise, an operator's `*` is every tenant."""
    reference = environment_tenant()
    if reference is not None and reference != ALL_TENANTS:
        tenant: TenantShown = relay.call("GET", f"/v1/tenants/{quote(reference, safe='')}")
        relay.act_in(tenant["parent"] or tenant["id"])


def acting_organization(relay: ApiClient) -> str | None:
    """Return the ID of the tenant that the command acts in, if that is an organization."""
    try:
        if not first_two_tenants(relay, "organization"):
            return None
    except ApiError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return None  # A portal token cannot list tenants, and has no customers.
    reference = read_settings().tenant
    if reference is None:  # The command acts in its key's tenant, and the list has only that tenant's keys.
        keys: KeyPage = relay.call("GET", "/v1/keys?limit=1")
        reference = keys["data"][0]["tenant"] if keys["data"] else DEFAULT_TENANT
    tenant: TenantShown | None = relay.find(f"/v1/tenants/{quote(reference, safe='')}")
    return tenant["id"] if tenant and tenant["kind"] == "organization" else None


def narrow_to(relay: ApiClient, resource: Resource) -> None:
    """Continue in the tenant of a resource that was found in all tenants. Suggested commands name that tenant."""
    if relay.spans_tenants:
        relay.act_in(resource["tenant"])
        select_tenant(resource["tenant"])


def name_owner(relay: ApiClient, resource: Resource) -> None:
    """Switch to the tenant that owns a resource, so that suggested commands name that tenant.

    This applies if no tenant is selected, as when an organization finds a customer's resource by its ID.
    """
    if read_settings().tenant is None and acting_organization(relay):
        relay.act_in(resource["tenant"])
        select_tenant(resource["tenant"])


def _name(relay: ApiClient, tenant_id: str) -> str:
    tenant: TenantShown | None = relay.find(f"/v1/tenants/{tenant_id}")
    if tenant is None:
        return "(deleted)"
    if tenant["kind"] != "customer":
        return f"({tenant['kind']}) {tenant['name']}"
    return tenant["uid"] or tenant["name"]


def warn_if_no_customer(streams: Streams, receipt_id: str, remedy: str) -> None:
    """Warn if an event that has no deliveries went to an organization instead of one of its customers."""
    settings = read_settings()
    try:
        with connect(settings, _HINT_TIMEOUT_SECONDS, any_version=True) as relay:
            receipt: ReceiptDetail = relay.call("GET", f"/v1/receipts/{receipt_id}")
    except CommandFailed:
        # The event was accepted, so the command must succeed. An `ingest` key, for example, cannot read receipts.
        if settings.tenant is None and not streams.json:
            streams.note(f"If the event is for a customer, {remedy}.")
        return
    if receipt.get("no_customer"):
        streams.warn(f"{no_customer.CAUSE} To reach a customer, {remedy}.")
