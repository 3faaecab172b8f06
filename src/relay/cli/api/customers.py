"""Name the customers in a list that spans tenants, and point out a list that omits them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from relay.cli.api.client import ApiClient, ApiError
from relay.cli.errors import CommandFailed
from relay.cli.input.settings import read_settings
from relay.cli.output.streams import Streams

TENANT_COLUMNS = ("customer", "tenant")
"""The first columns of such a list. Never shorten `tenant`, which users paste into `--tenant`."""

MAX_NAMED = 200
"""Maximum number of customers to name. Each takes one request."""


def with_customers(relay: ApiClient, rows: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Add `customer` to each row: its tenant's uid, or its name if it has none."""
    tenants = list(dict.fromkeys(row["tenant"] for row in rows))
    names = {tenant: _name(relay, tenant) for tenant in tenants[:MAX_NAMED]}
    return [{**row, "customer": names.get(row["tenant"], "")} for row in rows]


def note_omitted_customers(relay: ApiClient, streams: Streams) -> None:
    """Tell an organization that selected no tenant how to include its customers."""
    if read_settings().tenant is not None:
        return
    try:
        is_organization = relay.call("GET", "/v1/signals").get("customers") is not None
    except CommandFailed:
        return  # A hint must not fail its command. A portal token, for example, cannot read the signals.
    if is_organization:
        streams.note("Your customers are not included. To include them, add --tenant '*'.")


def _name(relay: ApiClient, tenant: str) -> str:
    try:
        found = relay.call("GET", f"/v1/tenants/{tenant}")
    except ApiError as error:
        if not error.is_not_found:
            raise
        return "(deleted)"
    return str(found["uid"] or found["name"])
