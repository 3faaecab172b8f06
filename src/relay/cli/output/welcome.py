"""The welcome message of `relay up`: its URLs and how to send a first event.

The suggested commands work as printed. They use the actual ports and, if a key is required, `RELAY_API_KEY`.
"""

import json
import shlex

from relay.app.up import LocalStack
from relay.cli.output.streams import Streams

FIRST_EVENT = '{"type": "invoice.paid", "amount": 12}'


def _curl_command(stack: LocalStack, path: str, body: str) -> str:
    key = ' -H "Authorization: Bearer $RELAY_API_KEY"' if stack.requires_auth else ""
    return f"curl -sS {stack.gateway}{path}{key} -H 'Content-Type: application/json' -d '{body}'"


def print_welcome(stack: LocalStack, streams: Streams, *, public_url: str, cli_url: str, with_demo: bool) -> None:
    """Print Relay's URLs and the curl commands for sending a first event. `cli_url` is `RELAY_URL`."""
    event = _curl_command(stack, "/v1/events", FIRST_EVENT)
    endpoint = None
    if stack.receiver is not None and not with_demo:  # The demo creates its own endpoint.
        endpoint = _curl_command(stack, "/v1/endpoints", json.dumps({"url": f"{stack.receiver}/ok"}))
    if streams.json:
        streams.record(
            {
                "running": "relay",
                "api": stack.gateway,
                "console": f"{public_url}/console/",
                "docs": f"{public_url}/docs",
                "metrics": [f"{stack.gateway}/metrics", f"{stack.dispatcher}/metrics"],
                "receiver": stack.receiver,
                "data_dir": None if stack.data_dir is None else str(stack.data_dir),
                "api_key_file": None if stack.key_file is None else str(stack.key_file),
                "first_endpoint": endpoint,
                "first_event": event,
                "warnings": list(stack.warnings),
            }
        )
        return
    # Import rich only here, so that a service that prints JSON does not keep it in memory.
    from rich.text import Text  # noqa: PLC0415

    from relay.cli.output.tables import key_values, show  # noqa: PLC0415 - imports rich

    locations = [
        ("console", f"{public_url}/console/"),
        ("API", stack.gateway),
        ("API docs", f"{public_url}/docs"),
        ("metrics", f"{stack.gateway}/metrics and {stack.dispatcher}/metrics"),
    ]
    if stack.receiver is not None:
        locations.append(("receiver", f"{stack.receiver} (received requests: {stack.receiver}/received)"))
    if stack.data_dir is not None:
        locations.append(("data", str(stack.data_dir)))
    show(streams, Text("\nRelay is running.\n", style="bold green"), key_values(locations))
    if cli_url != stack.gateway:
        show(streams, Text("\nPoint the relay command at this server:\n", style="bold"))
        streams.line(f"export RELAY_URL={shlex.quote(stack.gateway)}")
    if stack.key_file is not None:
        show(streams, Text("\nLoad the API key, which also signs you in to the console:\n", style="bold"))
        streams.line(f"export RELAY_API_KEY=$(cat {shlex.quote(str(stack.key_file))})")
    if endpoint is not None:
        show(streams, Text("\nSubscribe the receiver to every event:\n", style="bold"))
        streams.line(endpoint)
    show(streams, Text("\nSend your first event:\n", style="bold"))
    streams.line(event)
    for warning in stack.warnings:
        streams.line(f"\nWarning: {warning}")
    streams.line("")
