"""`relay admin audit`: list audit log entries."""

import json
from typing import TYPE_CHECKING

import click

from relay.cli.api.customers import connect_in_reach, tenant_columns
from relay.cli.input.listing import TIME_FORMATS, TIMESTAMP, fetch_list, limit_options
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.input.tenant import Reach, declare_reach
from relay.cli.output.streams import Streams
from relay.cli.output.tables import Columns, show_list
from relay.domain.auth.audit import AuditAction

if TYPE_CHECKING:
    from relay.api_responses import AuditShown

PATH = "/v1/audit"

_COLUMNS: Columns[AuditShown] = {
    "at": lambda entry: entry["at"],
    "actor": lambda entry: entry["actor"],
    "action": lambda entry: entry["action"],
    "subject": lambda entry: entry["subject"],
    "name": lambda entry: entry["name"],
}


@declare_reach(Reach.HISTORY)
@click.command(
    "audit",
    Command,
    epilog=example("relay admin audit --since 2h", "relay admin audit --actor key:ops --action endpoint.change"),
)
@click.option("--actor", metavar="WHO", help="Filter by actor, such as key:ops, source:billing or an email address.")
@click.option("--action", type=click.Choice([action.value for action in AuditAction]), help="Filter by action.")
@click.option("--subject", metavar="ID", help="Filter by the ID of the affected resource.")
@click.option("--since", type=TIMESTAMP, metavar="WHEN", help=f"Only entries at or after this time: {TIME_FORMATS}.")
@click.option("--until", type=TIMESTAMP, metavar="WHEN", help="Only entries before this time.")
@limit_options
@json_option
@click.pass_obj
def command(streams: Streams, /, limit: int | None, **filters: str | None) -> None:
    """List audit log entries, newest first.

    The log records changes to endpoints, keys, sources, tenants and schemas, as well as resends and discards.
    Requires a key with the admin scope. An organization's customers are included.
    """
    with connect_in_reach(streams, tenant_header=False) as relay:  # A filter can also name a removed tenant.
        query = {**filters, "tenant": read_settings().tenant, **relay.scope}
        entries: list[AuditShown] = fetch_list(relay, PATH, query, limit, streams)
        columns = {**tenant_columns(relay, streams, entries), **_COLUMNS, "details": _describe_changes}
    show_list(
        streams,
        entries,
        "No matching entries." if any(filters.values()) else "The audit log is empty.",
        columns,
        wrappable=("details",),
        optional=("subject", "name", "details"),
        shorten=("customer", "actor", "name", "details"),
        omit=("subject", "details", "name"),
        ids=("tenant",),
    )


def _describe_changes(entry: AuditShown) -> str:
    """Describe the changed fields, with their old and new values where those were recorded."""
    changed = []
    for change in entry["changes"]:
        if change["hidden"]:
            changed.append(change["field"])
        else:
            changed.append(f"{change['field']}: {_format_value(change['old'])} -> {_format_value(change['new'])}")
    details = [f"{name}: {_format_value(value)}" for name, value in entry["details"].items() if value is not None]
    return "; ".join([*changed, *details])


def _format_value(value: object) -> str:
    if isinstance(value, list):
        return ", ".join(map(_format_value, value)) or "(none)"
    if isinstance(value, bool | dict):
        return json.dumps(value, ensure_ascii=False)
    return "(none)" if value is None else str(value)
