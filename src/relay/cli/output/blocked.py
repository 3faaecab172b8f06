"""Explain why Relay is not sending to an endpoint, for example because the endpoint is paused.

The explanation is based on the API's JSON. If an operator must act, the explanation includes the command to run.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING
from urllib.parse import quote

from relay.api_client import ApiClient
from relay.cli.api.customers import name_owner
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.command_errors import CommandFailed
from relay.wording.commands import Name
from relay.wording.limits import blocked_note
from relay.wording.repairs import repairs

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, ReceiptDetail
    from relay.wording.limits import Delivery


MAX_ENDPOINTS = 5
"""The maximum number of endpoints to fetch when explaining why deliveries are waiting."""

_UNBLOCKED_REASONS = (None, "scheduled", "retry", "ack")
"""The values of a delivery's `waiting_for` that do not mean that its endpoint is blocked."""


def next_commands(receipt: ReceiptDetail) -> Iterator[str]:
    """Yield the commands that carry out the advice in a receipt's diagnosis."""
    return (f"`{suggest(*arguments)}`" for arguments in repairs(receipt))


def resume_command(name: str) -> str:
    return f"`{suggest('endpoints', 'resume', Name(name))}`"


def endpoint_note(relay: ApiClient, endpoint: EndpointShown) -> str | None:
    """Explain why Relay is not sending to the endpoint, or return None if nothing prevents sending."""
    if endpoint["state"] != "active":
        name_owner(relay, endpoint)  # The suggested command then names the endpoint's tenant.
    return blocked_note(endpoint, resume_command(endpoint["name"]))


def blocked_notes(relay: ApiClient, deliveries: Iterable[Delivery]) -> Iterator[str]:
    """Explain why the pending deliveries cannot be sent now. Yield one message per endpoint."""
    endpoint_ids = list(dict.fromkeys(delivery["endpoint_id"] for delivery in deliveries if _is_blocked(delivery)))
    for endpoint_id in endpoint_ids[:MAX_ENDPOINTS]:
        endpoint = find_endpoint(relay, endpoint_id)
        note = None if endpoint is None else endpoint_note(relay, endpoint)
        if note is not None:
            yield note
    if len(endpoint_ids) > MAX_ENDPOINTS:
        yield f"Only {MAX_ENDPOINTS} of {len(endpoint_ids):,} waiting endpoints were checked."


def _is_blocked(delivery: Delivery) -> bool:
    return delivery["status"] == "pending" and delivery["waiting_for"] not in _UNBLOCKED_REASONS


@contextmanager
def best_effort(streams: Streams) -> Iterator[None]:
    """Print a note instead of failing if an optional API call in the block fails."""
    try:
        yield
    except CommandFailed as error:
        streams.note(f"The command succeeded, but a follow-up status check failed: {error}")


def find_endpoint(relay: ApiClient, endpoint_id: str) -> EndpointShown | None:
    """Return the endpoint, or None if it was removed."""
    endpoint: EndpointShown | None = relay.find(f"/v1/endpoints/{quote(endpoint_id, safe='')}")
    return endpoint
