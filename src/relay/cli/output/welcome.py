"""The welcome message of `relay up`: its URLs and how to send a first event.

The suggested commands work as printed. They use the actual ports and, if a key is required, `RELAY_API_KEY`.
"""

from __future__ import annotations

from rich.text import Text

from relay.app.up import LocalStack
from relay.cli.output.streams import Streams
from relay.cli.output.tables import key_values, show

FIRST_EVENT = '{"type": "invoice.paid", "amount": 12}'


def _first_event(site: LocalStack) -> str:
    """Return a curl command that sends an event."""
    return _post(site, "/v1/events", FIRST_EVENT)


def _first_endpoint(site: LocalStack) -> str:
    """Return a curl command that subscribes the test receiver to all events."""
    return _post(site, "/v1/endpoints", f'{{"url": "{site.receiver}/ok"}}')


def _post(site: LocalStack, path: str, body: str) -> str:
    key = ' -H "Authorization: Bearer $RELAY_API_KEY"' if site.requires_auth else ""
    return f"curl -sS {site.gateway}{path}{key} -H 'Content-Type: application/json' -d '{body}'"


def print_welcome(site: LocalStack, streams: Streams, *, with_demo: bool) -> None:
    """Print the URLs and first steps. Unless the demo creates an endpoint, the first step is to create one."""
    event = _first_event(site)
    endpoint = None if with_demo or site.receiver is None else _first_endpoint(site)
    if streams.json:
        streams.record(
            {
                "running": "relay",
                "api": site.gateway,
                "console": f"{site.gateway}/console/",
                "docs": f"{site.gateway}/docs",
                "metrics": [f"{site.gateway}/metrics", f"{site.dispatcher}/metrics"],
                "receiver": site.receiver,
                "data_dir": None if site.data_dir is None else str(site.data_dir),
                "first_endpoint": endpoint,
                "first_event": event,
            }
        )
        return
    locations = [
        ("console", f"{site.gateway}/console/"),
        ("API", site.gateway),
        ("API docs", f"{site.gateway}/docs"),
        ("metrics", f"{site.gateway}/metrics and {site.dispatcher}/metrics"),
    ]
    if site.receiver is not None:
        locations.append(("receiver", f"{site.receiver} (received requests: {site.receiver}/received)"))
    if site.data_dir is not None:
        locations.append(("data", str(site.data_dir)))
    show(streams, Text("\nRelay is running.\n", style="bold green"), key_values(locations))
    if endpoint is not None:
        show(streams, Text("\nSubscribe the receiver to every event:\n", style="bold"))
        streams.line(endpoint)
    show(streams, Text("\nSend your first event:\n", style="bold"))
    streams.line(event)
    streams.line("")
