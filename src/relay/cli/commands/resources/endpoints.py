"""`relay endpoints`: manage the destinations of events.

The commands in `endpoint_settings` load every transport, so they are imported only when they are needed.
"""

from __future__ import annotations

import click

from relay.api_client import ApiClient
from relay.cli.api.command import api_command, remove
from relay.cli.api.customers import note_omitted_customers, tenant_columns, with_customers
from relay.cli.api.lookup import ENDPOINTS, endpoint_path
from relay.cli.groups import Group
from relay.cli.input.options import example, yes_option
from relay.cli.input.stdin import confirm_unless, require_terminal_unless
from relay.cli.output.blocked import best_effort, endpoint_note
from relay.cli.output.endpoints import show_blocked_keys, show_endpoint, state_text
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import show_list
from relay.wording.examples import OTHER_VERSION

endpoint_argument = click.argument("endpoint", metavar="ID|NAME")


@click.group("endpoints", Group, epilog=example("relay endpoints list"))
def command() -> None:
    """Manage endpoints: the URLs, queues and chats that receive events."""


@api_command(command, "list", "relay endpoints list --json", all_tenants=True)
@click.option("--source", metavar="NAME", help="Only endpoints that have this source.")
def list_all(relay: ApiClient, streams: Streams, source: str | None) -> None:
    """List all endpoints, newest first. Use --tenant '*' to include all customers."""
    query = {**relay.scope, **({"source": source} if source else {})}
    endpoints = with_customers(relay, streams, list(relay.pages(ENDPOINTS, query)))
    has_channels = any(each.get("channels") for each in endpoints)
    has_sources = any(each.get("source") for each in endpoints)
    if_empty = (
        "No endpoints yet. Add one with: relay endpoints create https://example.com/hooks --event-type 'invoice.*'"
    )
    if note_omitted_customers(relay, streams):
        if_empty = f"Your organization has no {'matching ' if source else ''}endpoints of its own."
    elif source:
        if_empty = "No endpoint has this source. Run `relay sources list` to see the sources."
    show_list(
        streams,
        endpoints,
        f"No endpoint has the source {source}." if source else if_empty,
        {
            **tenant_columns(relay),
            "id": "id",
            "name": "name",
            "url": lambda each: each["url"] or "(pull)",
            **({"source": lambda each: each["source"] or "(any)"} if has_sources else {}),
            "events": lambda each: ", ".join(each["event_types"]),
            **({"channels": lambda each: ", ".join(each["channels"]) or "(all)"} if has_channels else {}),
            "state": state_text,
        },
        shorten=("customer", "name", "url", "events", "channels"),
        omit=("events",),
        ids=("tenant", "id"),
    )


command.add_lazy_command("create", "resources.endpoint_settings:create")
command.add_lazy_command("update", "resources.endpoint_settings:update")


@api_command(command, "show", "relay endpoints show ledger")
@endpoint_argument
def show_one(relay: ApiClient, streams: Streams, endpoint: str) -> None:
    """Show an endpoint's state, and the settings that differ from Relay's defaults.

    That includes the values that it got from its organization. If it is failing, stopped or ordered, you also see its
    backlog and any blocked ordering keys. --json has every setting.
    """
    path = endpoint_path(relay, endpoint)
    shown = relay.call("GET", path)
    may_be_blocked = shown.get("health") == "failing" or shown.get("ordering", "none") != "none"
    if streams.is_live_terminal and (shown["state"] != "active" or shown.get("closed_by")):
        may_be_blocked = True
    health = relay.call("GET", f"{path}/health") if may_be_blocked and not streams.json else {}
    backlog = {name: health[name] for name in ("pending", "next_attempt_at") if name in health}
    if health.get("scheduled"):
        backlog["scheduled"] = health["scheduled"]
    if health.get("dead") and streams.is_live_terminal:
        backlog["dead_letters"] = health["dead"]
    if detail := health.get("last_error_detail"):
        shown["last_error"] = f"{health['last_error']}: {detail}"
    show_endpoint(shown | backlog, streams)
    if keys := health.get("blocked_keys"):
        streams.line("")
        show_blocked_keys(keys, streams)


@api_command(command, "blocked-keys", "relay endpoints blocked-keys ledger")
@endpoint_argument
def blocked_keys(relay: ApiClient, streams: Streams, endpoint: str) -> None:
    """List the ordering keys that dead letters block, oldest first. At most 100 are listed."""
    keys = relay.call("GET", f"{endpoint_path(relay, endpoint)}/health")["blocked_keys"]
    if streams.json:
        streams.document(keys)
    elif keys:
        show_blocked_keys(keys, streams)
    else:
        streams.line("No ordering key is blocked by a dead letter.")


def _state_command(action: str, state: str, help_text: str) -> None:
    @api_command(command, action, f"relay endpoints {action} ledger", help_text=help_text)
    @endpoint_argument
    def change_state(relay: ApiClient, streams: Streams, endpoint: str) -> None:
        changed = relay.call("POST", f"{endpoint_path(relay, endpoint)}/{action}")
        streams.mark_done(f"the endpoint is {state}")
        show_endpoint(changed, streams)


_state_command("pause", "paused", "Pause an endpoint's deliveries. Nothing is dropped, and new events are queued.")
_state_command(
    "disable", "disabled", "Disable an endpoint. Its deliveries are held or skipped, as --when-disabled says."
)
_state_command("resume", "active", "Resume deliveries to a paused or disabled endpoint.")


@api_command(command, "test", "relay endpoints test ledger")
@endpoint_argument
@click.option("--type", "event_type", metavar="TYPE", help="Send this type's example from the event catalog instead.")
def test(relay: ApiClient, streams: Streams, endpoint: str, event_type: str | None) -> None:
    """Send a relay.test event to one endpoint, regardless of its subscriptions."""
    path = endpoint_path(relay, endpoint)
    accepted = relay.call("POST", f"{path}/test", body=None if event_type is None else {"type": event_type})
    streams.mark_done(f"the test event was accepted as {accepted['receipt_id']}")
    with best_effort(streams):
        shown = relay.call("GET", path)
        if event_type is not None and shown.get("channels"):
            streams.warn(OTHER_VERSION)
        if shown.get("sign_as_vendor"):
            instead = suggest("sources", "test", shown["source"])
            streams.warn(f"This is not a vendor's event, so your handler may reject it. To send one, run `{instead}`.")
        is_probe = shown["state"] == "active" and shown["closed_by"] == "breaker"
        if note := "The circuit breaker is open. This test probes it." if is_probe else endpoint_note(relay, shown):
            streams.note(note)
    watch = suggest("events", "show", accepted["receipt_id"], "--watch")
    streams.result(accepted, f"Test event accepted. To follow its delivery, run:\n{watch}")


command.add_lazy_command("test-filter", "resources.endpoint_settings:test_filter")
command.add_lazy_command("test-transformation", "resources.endpoint_settings:test_transformation")


@api_command(command, "secret", "relay endpoints secret shop --tenant cus_42")
@endpoint_argument
def show_secret(relay: ApiClient, streams: Streams, endpoint: str) -> None:
    """Show the signing secret. This works only in organizations and their customers, and is audited."""
    shown = relay.call("GET", f"{endpoint_path(relay, endpoint)}/secret")
    streams.result(shown, shown["secret"])


command.add_lazy_command("rotate-secret", "resources.endpoint_settings:rotate_secret")


@api_command(command, "delete", "relay endpoints delete ledger --yes")
@endpoint_argument
@yes_option
def delete(relay: ApiClient, streams: Streams, endpoint: str, yes: bool) -> None:
    """Delete an endpoint. Its pending deliveries go to the dead-letter queue."""
    require_terminal_unless(yes)
    path = endpoint_path(relay, endpoint)
    confirm_unless(
        yes, f"Remove {endpoint}? Its pending deliveries will go to the dead-letter queue.", "Nothing was removed."
    )
    remove(relay, streams, path, "the endpoint was removed", id=path.rsplit("/", 1)[-1])


command.add_lazy_command("test-format", "resources.format_test")
