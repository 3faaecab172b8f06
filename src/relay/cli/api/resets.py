"""Warn that `--reset` selects Relay's default where the organization has another."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from relay.api_client import ApiClient, ApiError
from relay.cli.input.endpoint_edit import EndpointEdit
from relay.domain.endpoints.config import FORMAT_FIELDS, OPTIONS
from relay.domain.endpoints.selection import is_same
from relay.transports.registry import DRIVERS, option_errors
from relay.wording.endpoint_flags import flags_for, shell_line

_WITH_DEFAULTS = {"retry", "success_statuses", "hmac", "channels", *(each.name for each in OPTIONS)}


def reset_warnings(relay: ApiClient, edit: EndpointEdit, result: Mapping[str, Any]) -> list[str]:
    """Compare an endpoint's reset options with its tenant's defaults. This changes the client's tenant."""
    names = [name for name in edit.reset if name in _WITH_DEFAULTS and not edit.fields[name]]
    if not names:
        return []
    defaults = _defaults(relay, result["tenant"])
    if defaults is None:
        return ["--reset selects Relay's default. Your organization's may differ, and this key cannot read it."]
    driver = DRIVERS.get(result.get("transport", ""))
    unsupported = dict(option_errors(driver, defaults)) if driver else {}
    return [
        f"{shell_line(flags_for({name: None}))} selects Relay's default, which differs from your organization's. "
        f"To get the organization's default, use: {shell_line(flags_for({name: defaults[name]}))}"
        for name in names
        if name in defaults and name not in unsupported and not is_same(name, result.get(name), defaults[name])
    ]


def _defaults(relay: ApiClient, tenant: str) -> dict[str, Any] | None:
    """Return the defaults of a tenant's new endpoints, or None if the key belongs to a customer."""
    shown = relay.call("GET", f"/v1/tenants/{tenant}")
    own: dict[str, Any] = shown.get("endpoint_defaults") or {}
    if not shown.get("parent"):
        return own
    relay.act_in(shown["parent"])
    try:
        inherited = relay.call("GET", f"/v1/tenants/{shown['parent']}")["endpoint_defaults"] or {}
    except ApiError as error:
        if error.status not in (403, 404):
            raise
        return None
    return {name: value for name, value in inherited.items() if not (own and name in FORMAT_FIELDS)} | own
