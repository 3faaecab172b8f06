"""The list of transports. To add one, write its driver and register it here."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from relay.domain.endpoints.config import DEFAULT_TRANSPORT
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.options import Option, format_value
from relay.transports.aws.driver import AWS_DRIVERS
from relay.transports.chat.driver import ChatDriver
from relay.transports.credentials import Credential
from relay.transports.discord.driver import DiscordDriver
from relay.transports.http.driver import HttpDriver
from relay.transports.interface import OPTIONAL_FIELDS, CustomerUse, Platforms, PreparedDestination, TransportDriver
from relay.transports.kafka.driver import KafkaDriver
from relay.transports.pubsub.driver import PubSubDriver
from relay.transports.pull.driver import PullDriver
from relay.transports.rabbitmq.driver import RabbitMqDriver
from relay.transports.slack.driver import SlackDriver
from relay.transports.telegram.driver import GROUP_PACING, TelegramDriver

_REGISTERED: tuple[TransportDriver, ...] = (
    TelegramDriver(),
    DiscordDriver(),
    SlackDriver(),
    PullDriver(),
    *AWS_DRIVERS,
    KafkaDriver(),
    RabbitMqDriver(),
    PubSubDriver(),
)

CHAT_TRANSPORTS: Mapping[str, ChatDriver] = {
    driver.name: driver for driver in _REGISTERED if isinstance(driver, ChatDriver)
}

DRIVERS: Mapping[str, TransportDriver] = {
    driver.name: driver for driver in (HttpDriver(CHAT_TRANSPORTS.values()), *_REGISTERED)
}

CREDENTIALS: Mapping[str, Credential[Any]] = {
    credential.name: credential for driver in _REGISTERED for credential in driver.credentials
}

WEBHOOKS = tuple(name for name, driver in DRIVERS.items() if driver.is_webhook)

PULL_HAS_NO_SCRIPT = "A pull endpoint cannot have a transformation. Reshape events in your consumer."

PORTAL_TRANSPORTS = tuple(
    name for name, driver in DRIVERS.items() if driver.customer_use in (CustomerUse.ALL, CustomerUse.IF_LISTED)
)
"""The transports that `portal.transports` can list."""

URL_FORMATS = tuple(driver.url_format for driver in DRIVERS.values() if driver.url_format)


def transport_for_url(url: str, credentials: Collection[str] = ()) -> str:
    """Return the transport that recognizes a URL, given the names of the credential objects that come with it."""
    for driver in _REGISTERED:
        if driver.recognizes(url, credentials):
            return driver.name
    return DEFAULT_TRANSPORT


def unsupported_fields(driver: TransportDriver) -> list[str]:
    supported = {*driver.options, *(credential.name for credential in driver.credentials)}
    return [name for name in (*OPTIONAL_FIELDS, *CREDENTIALS) if name not in supported]


def option_errors(driver: TransportDriver, given: Mapping[str, object]) -> Iterator[tuple[str, str]]:
    """Yield the field name and an error message for each given option that the transport does not support."""
    if driver.is_pulled and given.get("url"):
        yield "url", f"A {driver.name} endpoint has no URL. Omit `url`."
    if driver.is_pulled and given.get("transformation"):
        yield "transformation", PULL_HAS_NO_SCRIPT
    if "signature" in given and given["signature"] not in driver.signatures:
        yield (
            "signature",
            f"The {driver.name} transport supports only these signatures: {', '.join(driver.signatures)}.",
        )
    for name in unsupported_fields(driver):
        # An unsupported option may still be empty, or have its value in `OPTIONAL_FIELDS`.
        if given.get(name) and given[name] != OPTIONAL_FIELDS.get(name):
            yield name, f"The {driver.name} transport does not support this option. Omit `{name}`."


def describe_default(option: Option) -> str:
    """Return help text with an option's default, and with the transports and endpoints that have another one."""
    overrides: dict[str, list[str]] = {}  # The transports' names, by the value that they default to.
    by_transport = [(name, driver.defaults) for name, driver in DRIVERS.items()]
    for name, defaults in (*by_transport, ("telegram groups", GROUP_PACING)):
        if option.name in defaults:
            overrides.setdefault(format_value(defaults[option.name]), []).append(name)
    others = "".join(f", or {value} for {_join(names)}" for value, names in overrides.items())
    default = option.default_setting or format_value(option.default) or "not set"
    return f"Default: {default}{others}. {option.other_defaults}".rstrip()


def _join(names: list[str]) -> str:
    return names[0] if len(names) == 1 else f"{', '.join(names[:-1])} and {names[-1]}"


def prepare(
    destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool = False
) -> PreparedDestination:
    """Precompute an endpoint's per-request constants. The result can be cached until the endpoint's revision changes.

    `timeout_seconds` is the default request timeout. `traces` is true if Relay exports a span for each attempt.
    Raises `ValueError` if the URL or secret is invalid for the transport.
    """
    return DRIVERS[destination.transport].prepare(
        destination, user_agent=user_agent, timeout_seconds=timeout_seconds, platforms=platforms, traces=traces
    )
