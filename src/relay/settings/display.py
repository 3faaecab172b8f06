"""Format settings for `relay config` and the documentation. Secrets are always masked."""

from __future__ import annotations

from dataclasses import dataclass

from relay.settings.definitions import Origin, Row, Settings, rows
from relay.settings.parsers import STARS


@dataclass(frozen=True, slots=True)
class Effective:
    """One row of `relay config`. `value` is empty if the setting is unset, and masked if it is secret."""

    name: str
    value: str
    origin: Origin
    about: str


def effective(settings: Settings) -> tuple[Effective, ...]:
    """Return the effective value of every setting, in documentation order."""
    return tuple(
        Effective(row.name, _show(row, getattr(settings, row.field)), settings.origin(row.name), row.about)
        for row in rows()
    )


def _show(row: Row, value: object) -> str:
    if value is None and row.default is None:
        return ""
    return row.kind.show(value)


_SECTIONS = {
    "DATABASE_URL": "Database",
    "RELAY_BIND": "Listening",
    "RELAY_MAX_PAYLOAD_BYTES": "Accepting events",
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "Endpoint addresses (SSRF protection)",
    "RELAY_CLAIM_BATCH": "Sending",
    "RELAY_RETRY_MAX_ATTEMPTS": "Retries, circuit breaker and acks",
    "RELAY_HEARTBEAT_SECS": "Heartbeat and retention",
    "RELAY_BROKER_URL": "Broker and chat services",
    "RELAY_LOG_FORMAT": "Logs, metrics and traces",
    "RELAY_URL": "Client commands and the testkit",
}
"""Section headings, keyed by the first setting in each section."""


def reference() -> str:
    """Return the settings as Markdown tables for the documentation."""
    lines: list[str] = []
    for row in rows():
        if row.name in _SECTIONS:
            lines += [
                "",
                f"### {_SECTIONS[row.name]}",
                "",
                "| setting | default | format | description |",
                "|---|---|---|---|",
            ]
        lines.append(f"| `{row.name}` | {_default(row)} | {_form(row)} | {row.about} |")
    return "\n".join(lines).strip() + "\n"


def _default(row: Row) -> str:
    if row.default is None:
        return f"unset: {row.unset}"
    shown = f"`{row.default}`" if row.default else "none"
    if row.private_default is None:
        return shown
    return f"{shown}; `{row.private_default}` while `RELAY_ALLOW_PRIVATE_ENDPOINTS` is true"


def _form(row: Row) -> str:
    return row.kind.wants + (f" (shown as `{STARS}`)" if row.kind.secret else "")
