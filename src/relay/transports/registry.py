"""The list of transports. To add one, write its driver and register it here."""

from __future__ import annotations

from collections.abc import Mapping

from relay.domain.endpoints.config import Destination, Transport
from relay.domain.endpoints.options import Option, format_value
from relay.transports.chat.driver import ChatDriver
from relay.transports.discord.driver import DiscordDriver
from relay.transports.http.driver import HttpDriver
from relay.transports.interface import Platforms, PreparedDestination, TransportDriver
from relay.transports.telegram.driver import TelegramDriver

CHAT_TRANSPORTS: Mapping[Transport, ChatDriver] = {each.name: each for each in (TelegramDriver(), DiscordDriver())}

DRIVERS: Mapping[Transport, TransportDriver] = {Transport.HTTP: HttpDriver(CHAT_TRANSPORTS.values()), **CHAT_TRANSPORTS}


def transport_for_url(url: str) -> Transport:
    """Return the chat transport for a URL's scheme, or `http` for any other scheme."""
    return next((name for name, chat in CHAT_TRANSPORTS.items() if chat.has_scheme(url)), Transport.HTTP)


def describe_default(option: Option) -> str:
    """Return a help sentence with an option's default and the transports that override it."""
    overrides: dict[str, list[str]] = {}
    for name, driver in DRIVERS.items():
        if option.name in driver.defaults:
            overrides.setdefault(format_value(driver.defaults[option.name]), []).append(name)
    others = "".join(f", or {value} for {' and '.join(names)}" for value, names in overrides.items())
    return f"Default: {option.default_setting or format_value(option.default) or 'not set'}{others}."


def prepare(
    destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool = False
) -> PreparedDestination:
    """Precompute an endpoint's per-request constants. The result can be cached until the endpoint's revision changes.

    `timeout_seconds` is the default request timeout. `traces` sets the sampled flag on any new trace that an attempt
    starts. Raises `ValueError` if the URL or secret is invalid for the transport.
    """
    return DRIVERS[destination.transport].prepare(
        destination, user_agent=user_agent, timeout_seconds=timeout_seconds, platforms=platforms, traces=traces
    )
