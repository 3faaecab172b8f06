"""`relay tenants`: manage tenants."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote

import click

from relay.cli.api.client import ApiClient, ApiError, Unreachable, connect
from relay.cli.api.field_errors import errors_as_options
from relay.cli.errors import WRONG_USAGE, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.input.stdin import confirm, require_terminal_unless
from relay.cli.input.tenant_settings import FIELD_OPTIONS, KINDS, settings_body, settings_options
from relay.cli.output.streams import Streams
from relay.cli.output.tables import key_values, show, table
from relay.domain.auth.source_names import InvalidName
from relay.domain.auth.tenants import ID_PREFIX, check_reference

PATH = "/v1/tenants"

_RETENTION = "payload_retention_seconds"
_STRICT_LABEL = "types without a schema"

tenant_argument = click.argument("tenant", metavar="ID")


@click.group("tenants", epilog=example("relay tenants list"))
def command() -> None:
    """Manage tenants: isolated sets of endpoints, sources, keys and events."""


@command.command("list", epilog=example("relay tenants list --kind customer --json"))
@click.option("--kind", type=KINDS, help="Filter by kind.")
@json_option
@click.pass_obj
def list_all(streams: Streams, kind: str | None) -> None:
    """List tenants by ID. Without an operator key, lists only your own tenant and its customers."""
    with connect(read_settings()) as relay:
        tenants = list(relay.pages(PATH, {"kind": kind}))
    if streams.json:
        streams.document(tenants)
    else:
        rows = [
            (each["id"], each["name"], each["kind"], each["uid"], _mode(each), each["created_at"]) for each in tenants
        ]
        columns = ("id", "name", "kind", "uid", _STRICT_LABEL, "created at")
        show(
            streams,
            table(
                columns,
                rows,
                optional=columns[2:],
                shorten=("name", "uid"),
                omit=("created at", _STRICT_LABEL, "kind", "uid"),
            ),
        )


@command.command("show", epilog=example("relay tenants show acct_acme", "relay tenants show cus_42"))
@tenant_argument
@json_option
@click.pass_obj
def show_one(streams: Streams, tenant: str) -> None:
    """Show a tenant. ID can also be a customer's uid."""
    path = tenant_path(tenant)
    with _connect_for(tenant) as relay:
        shown = relay.call("GET", path)
        if not streams.json and shown["parent"] and shown.get(_RETENTION) is None:
            shown[_RETENTION] = _inherited_retention(relay, shown["parent"])
    _print_tenant(streams, shown)


def _inherited_retention(relay: ApiClient, organization: str) -> str | None:
    try:
        seconds = relay.call("GET", tenant_path(organization)).get(_RETENTION)
    except ApiError as error:
        if not error.is_not_found:
            raise
        return f"inherited from {organization}"  # A customer cannot read its organization.
    return None if seconds is None else f"{seconds} (inherited from {organization})"


@command.command(
    "create",
    epilog=example(
        "relay tenants create Acme --id acct_acme --kind organization",
        "relay tenants create Bolt --uid cus_42 --max-endpoints 20",
    ),
)
@click.argument("name")
@click.option("--id", "tenant", metavar="ID", help="Tenant ID, starting with acct_. Generated if omitted.")
@settings_options
@json_option
@click.pass_obj
def create(streams: Streams, /, tenant: str | None, **options: object) -> None:
    """Create a tenant, or with an organization's admin key, a customer.

    Other tenants require an operator key, which you can create with `relay keys create ops --local --scope operator`.
    To create keys for the new tenant, run `relay keys create NAME --tenant ID`.
    """
    body = settings_body({**options, "id": tenant})
    with connect(read_settings()) as relay, errors_as_options({**FIELD_OPTIONS, "name": "NAME"}):
        created = relay.call("POST", PATH, body=body)
    streams.mark_done(f"tenant {created['id']} was created")
    _print_tenant(streams, created)


@command.command(
    "change",
    epilog=example(
        "relay tenants change acct_acme --strict-schemas", "relay tenants change cus_42 --events-per-second 50"
    ),
)
@tenant_argument
@click.option("--name", help="New name.")
@settings_options
@json_option
@click.pass_obj
def change(streams: Streams, /, tenant: str, **options: object) -> None:
    """Change a tenant. ID can also be a customer's uid.

    An organization's admin key can change its customers, and its own settings other than its kind and limits. Anything
    else requires an operator key, which you can create with `relay keys create ops --local --scope operator`.
    """
    body = settings_body(options)
    if not body:
        raise click.UsageError("Nothing to change. Add an option such as --name or --strict-schemas.")
    path = tenant_path(tenant)
    with _connect_for(tenant) as relay, errors_as_options({**FIELD_OPTIONS, "name": "--name"}):
        changed = relay.call("PATCH", path, body=body)
    streams.mark_done("the tenant was changed")
    _print_tenant(streams, changed)


@command.command("remove", epilog=example("relay tenants remove acct_acme --yes"))
@tenant_argument
@click.option("--yes", is_flag=True, help="Skip the confirmation prompt.")
@json_option
@click.pass_obj
def remove(streams: Streams, tenant: str, yes: bool) -> None:
    """Delete a customer with all its data, or remove another tenant.

    Any other tenant must have no customers, endpoints, sources or keys. Its events are kept for the normal retention
    period.
    """
    require_terminal_unless(yes)
    path = tenant_path(tenant)
    if not (yes or confirm(f"Remove {tenant}? Its ID cannot be reused, and a customer's data is deleted.")):
        raise CommandFailed("Canceled. The tenant was not removed.")
    with _connect_for(tenant) as relay:
        relay.call("DELETE", path)
    streams.mark_done("the tenant was removed")
    streams.result({"id": tenant, "removed": True}, "removed")


def tenant_path(tenant: str) -> str:
    try:
        return f"{PATH}/{quote(check_reference(tenant), safe='')}"
    except InvalidName as error:
        raise CommandFailed(str(error), WRONG_USAGE) from error


@contextmanager
def _connect_for(tenant: str) -> Iterator[ApiClient]:
    """Open a client. It is a usage error if `tenant` is neither an ID nor the uid of one of the caller's customers."""
    settings = read_settings()
    try:
        with connect(settings) as relay:
            yield relay
    except (ApiError, Unreachable) as error:
        if isinstance(error, ApiError):
            is_unknown = error.status in (403, 404)
        else:
            is_unknown = settings.api_key is None and settings.tenant is None
        if tenant.startswith(ID_PREFIX) or not is_unknown:
            raise
        hint = f"Use a tenant ID, which starts with {ID_PREFIX}, or a customer's uid with its organization's admin key."
        raise CommandFailed(f"{error} {hint}", WRONG_USAGE) from error


def _mode(tenant: dict[str, Any]) -> str:
    return "rejected" if tenant["strict_schemas"] else "accepted"


def _print_tenant(streams: Streams, tenant: dict[str, Any]) -> None:
    if streams.json:
        streams.document(tenant)
    else:
        fields = {**tenant, **tenant["limits"], _STRICT_LABEL: _mode(tenant)}
        del fields["limits"], fields["strict_schemas"]
        fields.pop("portal", None)  # `relay portal settings` shows it.
        fields["notification_emails"] = ", ".join(tenant.get("notification_emails", ())) or None
        for name in ("metadata", "endpoint_defaults"):
            fields[name] = json.dumps(fields[name], ensure_ascii=False) if fields[name] else None
        show(streams, key_values(fields.items()))
