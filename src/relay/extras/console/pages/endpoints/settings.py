"""Describe an endpoint's settings in plain words and units, and tell which of them have their default values."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from relay.domain.delivery.backoff import DEFAULT, PRESETS, planned_retries
from relay.domain.delivery.vendor_retries import is_complete
from relay.domain.durations import parse_duration
from relay.domain.endpoints import handlers
from relay.domain.endpoints.config import OPTIONS
from relay.domain.endpoints.options import SECTIONS, Option, format_value
from relay.extras.ui import credential_fields
from relay.extras.ui.wording import duration, exact_duration
from relay.services.context import Client
from relay.services.deps import ServiceDeps
from relay.services.endpoints.service import get_endpoint_defaults, get_handler_defaults
from relay.services.endpoints.validation import default_in_flight
from relay.services.sources.models import SourceShown
from relay.transports.interface import TransportDriver
from relay.transports.registry import DRIVERS, option_errors, unsupported_fields

RETRY_LABELS = {
    "max_attempts": "Maximum attempts",
    "base_seconds": "First delay",
    "max_seconds": "Longest delay",
    "window_seconds": "Retry window",
}

_CHOICES: Mapping[str, Mapping[str, str]] = {
    "adaptive_concurrency": {"true": "On", "false": "Off"},
    "latest_only": {"true": "On", "false": "Off"},
    "ack": {"response": "A 2xx response", "explicit": "A later API call"},
    "signature": {"standard": "Standard Webhooks", "github": "GitHub", "none": "No built-in signature"},
    "retry_on": {"transient": "Temporary failures", "any": "Any failure except 410", "all": "Any failure"},
    "when_disabled": {"hold": "Keep new events", "skip": "Skip new events"},
    "breaker_holds": {"all": "All deliveries", "retries": "Only retries"},
    "ordering": {"none": "Unordered", "key": "By ordering key", "endpoint": "All events in order"},
    "on_dead_letter": {"block": "Later events wait", "skip": "Later events continue"},
}
_UNSET = {"max_age_seconds": "No limit", "disable_after_seconds": "Never", "delay_seconds": "No delay"}


class Setting(NamedTuple):
    """A setting as the endpoint's page shows it. `section` is a key of `SECTIONS`.

    `is_handler_rule` marks a setting for which a vendor's handler has its own default.
    """

    section: str
    label: str
    text: str
    is_default: bool
    is_handler_rule: bool = False


class Defaults(NamedTuple):
    """The defaults of an endpoint's settings.

    `values` has the options that a new endpoint would get. `retry` is the policy, and `timeout` describes the timeout,
    that apply if the endpoint's own is null.
    """

    values: Mapping[str, Any]
    retry: Mapping[str, Any]
    timeout: str

    def text(self, option: Option, value: object) -> str:
        return self.timeout if option.name == "timeout_seconds" and value is None else option_text(option, value)

    def whole_retry(self, rule: Mapping[str, Any] | None) -> Mapping[str, Any]:
        """Return a retry policy with its missing numbers filled in from the default."""
        if not rule:
            return dict(self.retry)
        if "preset" in rule or "preset" in self.retry:  # A preset cannot be mixed with numbers.
            return rule
        return {**self.retry, **rule}


def is_duration(name: str) -> bool:
    return name.endswith("_seconds")


def input_text(name: str, value: object) -> str:
    """Return a value as a user would type it. A duration has a unit, and is never rounded."""
    if not is_duration(name) or not isinstance(value, int | float):
        return format_value(value)
    return duration(value) if parse_duration(duration(value)) == value else exact_duration(value)


def option_text(option: Option, value: object) -> str:
    if value is None:
        return _UNSET.get(option.name, "Server default" if option.default_setting else "Not set")
    text = input_text(option.name, value)
    if not option.choices:
        return text
    labels = _CHOICES.get(option.name, {})
    return labels.get(text, text[0].upper() + text[1:])


def retry_text(rule: Mapping[str, Any] | None) -> str:
    if not rule:
        return "Server default"
    if preset := PRESETS.get(rule.get("preset", "")):
        return (
            f"{rule['preset'].capitalize()}: {preset.max_attempts} attempts over {duration(sum(preset.schedule or ()))}"
        )
    parts = (
        f"{label.lower()} {_summary_text(name, rule[name])}" for name, label in RETRY_LABELS.items() if name in rule
    )
    text = ", ".join(parts).capitalize()
    if not is_complete(rule):
        return text
    _, seconds = planned_retries(DEFAULT.with_overrides(rule))
    ends_with_window = duration(seconds) == duration(rule.get("window_seconds", 0))
    return text if ends_with_window else f"{text} (ends after about {duration(seconds)})"


def _summary_text(name: str, value: float) -> str:
    """Like `input_text`, but shorten a duration that needs more than two units."""
    text = input_text(name, value)
    return f"about {duration(value)}" if is_duration(name) and value >= 3600 and text != duration(value) else text


def default_values(
    deps: ServiceDeps, driver: TransportDriver, inherited: Mapping[str, object], url: str = ""
) -> dict[str, Any]:
    """Return the options that a new endpoint would get. `inherited` holds its organization's defaults."""
    rejected = dict(option_errors(driver, inherited))
    chosen = {name: value for name, value in inherited.items() if name not in rejected}
    chosen |= driver.defaults_for(url) if url else driver.defaults
    in_flight = default_in_flight(deps, adaptive=bool(chosen.get("adaptive_concurrency")))
    return {**{option.name: option.default for option in OPTIONS}, "max_in_flight": in_flight, "retry": None, **chosen}


def is_handler(driver: TransportDriver, source: SourceShown | None) -> bool:
    return driver.is_webhook and source is not None and source.provider is not None


async def load_defaults(client: Client, driver: TransportDriver, url: str, source: SourceShown | None) -> Defaults:
    limits = client.deps.limits
    values = default_values(client.deps, driver, await get_endpoint_defaults(client), url)
    if is_handler(driver, source):
        values |= await get_handler_defaults(client)
        retry = values["retry"] or {}
        return Defaults(
            values, retry if "preset" in retry else limits.retry.numbers() | retry, duration(values["timeout_seconds"])
        )
    timeout = duration(limits.timeout_seconds)
    if (driver.is_webhook or driver.has_token) and limits.silence_seconds < limits.timeout_seconds:
        timeout = f"{duration(limits.silence_seconds)} of silence, {timeout} in all"
    return Defaults(values, limits.retry.numbers(), timeout)


def vendor_rules_text(endpoint: Mapping[str, Any]) -> str:
    """Describe the rules that vendors' events follow instead of the endpoint's options, if any."""
    if not (rules := endpoint["vendor_rules"]):
        return ""
    sentences = [retry_text(rules["retry"])]
    for option in OPTIONS:
        if option.name in rules:
            value = option_text(option, rules[option.name]).lower()
            sentences.append(f"{option.label}: {value}")
    return ". ".join(sentences) + "."


def describe_settings(endpoint: Mapping[str, Any], defaults: Defaults) -> list[Setting]:
    """Return the settings that the endpoint's transport supports, in the order of `SECTIONS`."""
    unsupported = unsupported_fields(DRIVERS[endpoint["transport"]])
    supported = [
        setting._replace(is_handler_rule=field in handlers.FIELDS)
        for field, setting in _settings(endpoint, defaults)
        if field not in unsupported
    ]
    return sorted(supported, key=lambda setting: list(SECTIONS).index(setting.section))


def _settings(endpoint: Mapping[str, Any], defaults: Defaults) -> Iterator[tuple[str, Setting]]:
    """Yield each setting with the name of its API field, which is empty if it has no single field."""
    retry, tls, oauth2 = endpoint["retry"], endpoint["tls"] or {}, endpoint["oauth2"] or {}
    yield (
        "retry",
        Setting("retries", "Retry policy", retry_text(defaults.whole_retry(retry)), retry == defaults.values["retry"]),
    )
    if text := vendor_rules_text(endpoint):
        yield "", Setting("retries", "For vendors' events", text, is_default=False)
    for option in OPTIONS:
        if option.section != "general":
            value = endpoint[option.name]
            text = defaults.text(option, value)
            yield option.name, Setting(option.section, option.label, text, value == defaults.values[option.name])
    for label, text in credential_fields.facts(endpoint):
        yield "", Setting("security", label, text, is_default=False)
    for field, section, label, value in (
        ("filter", "events", "Filter", endpoint["filter"] and json.dumps(endpoint["filter"], ensure_ascii=False)),
        ("success_statuses", "retries", "Success besides 2xx", ", ".join(map(str, endpoint["success_statuses"]))),
        ("hmac", "requests", "Own signature", endpoint["hmac"] and endpoint["hmac"]["header"]),
        ("headers", "requests", "Headers", "; ".join(map(": ".join, endpoint["headers"].items()))),
        ("tls", "security", "Private CA", tls.get("ca") and "Set"),
        ("tls", "security", "Client certificate", tls.get("client_certificate") and "Set"),
        ("oauth2", "security", "OAuth2", oauth2 and f"{oauth2['client_id']} at {oauth2['token_url']}"),
        ("oauth2", "security", "OAuth2 scopes", " ".join(oauth2.get("scopes", ()))),
        ("metadata", "general", "Metadata", "; ".join(map("=".join, endpoint["metadata"].items()))),
    ):
        yield field, Setting(section, label, value or "Not set", not value)
