"""`relay tenants`: manage tenants."""

from __future__ import annotations

from typing import Any

import click

from relay.cli.api.client import ApiClient, connect
from relay.cli.api.field_errors import CREDENTIAL_FIELD_OPTIONS, errors_as_options
from relay.cli.errors import WRONG_USAGE, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.input.stdin import confirm, require_terminal_unless
from relay.cli.output.streams import Streams
from relay.cli.output.tables import key_values, show, table
from relay.domain.auth.source_names import InvalidName, check_tenant_id

PATH = "/v1/tenants"

_STRICT_LABEL = "types without a schema"

tenant_argument = click.argument("tenant", metavar="ID")


@click.group("tenants", epilog=example("relay tenants list"))
def command() -> None:
    """Manage tenants: isolated sets of endpoints, sources, keys and events."""


@command.command("list", epilog=example("relay tenants list --json"))
@json_option
@click.pass_obj
def list_all(streams: Streams) -> None:
    """List tenants by ID. Without an operator key, lists only your own tenant."""
    with connect(read_settings()) as relay:
        tenants = list(relay.pages(PATH))
    if streams.json:
        streams.document(tenants)
    else:
        rows = [(each["id"], each["name"], _mode(each), each["created_at"]) for each in tenants]
        show(streams, table(("id", "name", _STRICT_LABEL, "created at"), rows))


@command.command(
    "create",
    epilog=example("relay tenants create Acme --id acct_acme", "relay tenants create Bolt --strict-schemas"),
)
@click.argument("name")
@click.option("--id", "tenant", metavar="ID", help="Tenant ID, starting with acct_. Generated if omitted.")
@click.option("--strict-schemas", is_flag=True, help="Reject events whose type has no schema.")
@json_option
@click.pass_obj
def create(streams: Streams, name: str, tenant: str | None, strict_schemas: bool) -> None:
    """Create a tenant.

    Requires an operator key, which you can create with `relay keys create ops --local --scope operator`. To create keys
    for the new tenant, run `relay keys create NAME --tenant ID`.
    """
    body = {"name": name} if tenant is None else {"name": name, "id": tenant}
    with connect(read_settings()) as relay, errors_as_options(CREDENTIAL_FIELD_OPTIONS):
        created = relay.call("POST", PATH, body=body)
        streams.mark_done(f"tenant {created['id']} was created")
        if strict_schemas:
            created = _enable_strict_schemas(relay, created["id"])
    _print_tenant(streams, created)


@command.command(
    "change",
    epilog=example(
        "relay tenants change acct_acme --strict-schemas", "relay tenants change acct_acme --no-strict-schemas"
    ),
)
@tenant_argument
@click.option(
    "--strict-schemas/--no-strict-schemas",
    default=None,
    help="Whether to reject events whose type has no schema.",
)
@json_option
@click.pass_obj
def change(streams: Streams, tenant: str, strict_schemas: bool | None) -> None:
    """Change a tenant.

    Requires an operator key, which you can create with `relay keys create ops --local --scope operator`.
    """
    if strict_schemas is None:
        raise click.UsageError("Nothing to change. Add --strict-schemas or --no-strict-schemas.")
    path = _path(tenant)
    with connect(read_settings()) as relay:
        changed = relay.call("PATCH", path, body={"strict_schemas": strict_schemas})
    streams.mark_done("the tenant was changed")
    _print_tenant(streams, changed)


@command.command("remove", epilog=example("relay tenants remove acct_acme --yes"))
@tenant_argument
@click.option("--yes", is_flag=True, help="Skip the confirmation prompt.")
@json_option
@click.pass_obj
def remove(streams: Streams, tenant: str, yes: bool) -> None:
    """Remove a tenant that has no endpoints, sources or keys.

    Its events are kept for the normal retention period.
    """
    require_terminal_unless(yes)
    path = _path(tenant)
    if not (yes or confirm(f"Remove {tenant}? Its ID cannot be reused.")):
        raise CommandFailed("Canceled. The tenant was not removed.")
    with connect(read_settings()) as relay:
        relay.call("DELETE", path)
    streams.mark_done("the tenant was removed")
    streams.result({"id": tenant, "removed": True}, "removed")


def _path(tenant: str) -> str:
    try:
        return f"{PATH}/{check_tenant_id(tenant)}"
    except InvalidName as error:
        raise CommandFailed(str(error), WRONG_USAGE) from error


def _enable_strict_schemas(relay: ApiClient, tenant: str) -> dict[str, Any]:
    """Enable strict schemas for a tenant that was just created."""
    try:
        changed: dict[str, Any] = relay.call("PATCH", f"{PATH}/{tenant}", body={"strict_schemas": True})
    except CommandFailed as error:
        retry_command = f"`relay tenants change {tenant} --strict-schemas`"
        raise CommandFailed(
            f"Tenant {tenant} was created, but enabling strict schemas failed ({error}). Run {retry_command}."
        ) from error
    return changed


def _mode(tenant: dict[str, Any]) -> str:
    return "rejected" if tenant["strict_schemas"] else "accepted"


def _print_tenant(streams: Streams, tenant: dict[str, Any]) -> None:
    if streams.json:
        streams.document(tenant)
    else:
        fields = {_STRICT_LABEL if name == "strict_schemas" else name: value for name, value in tenant.items()}
        show(streams, key_values({**fields, _STRICT_LABEL: _mode(tenant)}.items()))
