"""Generate the tables of the settings reference."""

import re

from relay.settings.definitions import SettingDefinition, setting_definitions
from relay.settings.parsers import MASK

_SECTIONS = {
    "DATABASE_URL": "Database",
    "RELAY_BIND": "Listening",
    "RELAY_MAX_PAYLOAD_BYTES": "Accepting events",
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "Endpoint addresses (SSRF protection)",
    "RELAY_SMTP_URL": "Email",
    "RELAY_CLAIM_BATCH": "Sending",
    "RELAY_RETRY_MAX_ATTEMPTS": "Retries, circuit breaker and acks",
    "RELAY_HEARTBEAT_SECS": "Heartbeat and retention",
    "RELAY_BROKER_URL": "Broker and chat services",
    "RELAY_AWS_PRINCIPAL": "AWS and Google Cloud",
    "RELAY_LOG_FORMAT": "Logs, metrics and traces",
    "RELAY_URL": "Client commands and the testkit",
}
"""Section headings, keyed by the first setting in each section."""

_GENERAL_RULES = re.compile(r" \(also 1/0.*|( with valid hosts and ports, and|, with) special characters in its .*")
"""The parts of a format's description that the page's introduction states for all settings."""

_SSRF_RULE = re.compile(r" It must pass the same SSRF checks as endpoint URLs\.")
"""The introduction states this for every service's URL."""


def reference() -> str:
    """Return the settings as Markdown tables for the documentation."""
    lines: list[str] = []
    for row in setting_definitions():
        if row.name in _SECTIONS:
            lines += [
                "",
                f"### {_SECTIONS[row.name]}",
                "",
                "| setting | default | format | description |",
                "|---|---|---|---|",
            ]
        lines.append(f"| `{row.name}` | {_default(row)} | {_format(row)} | {_about(row)} |")
    return "\n".join(lines).strip() + "\n"


def _default(row: SettingDefinition) -> str:
    if row.default is None:
        return f"unset: {row.unset}"
    text = f"`{row.default}`" if row.default else "none"
    if row.private_default is None:
        return text
    return f"{text}; `{row.private_default}` while `RELAY_ALLOW_PRIVATE_ENDPOINTS` is true"


def _about(row: SettingDefinition) -> str:
    return _SSRF_RULE.sub("", row.about)


def _format(row: SettingDefinition) -> str:
    return _GENERAL_RULES.sub("", row.kind.expected) + (f" (shown as `{MASK}`)" if row.kind.secret else "")
