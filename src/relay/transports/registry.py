"""The list of transports. To add one, write its driver and register it here."""

from __future__ import annotations

from collections.abc import Mapping

from relay.domain.endpoints.config import Destination, Transport
from relay.domain.endpoints.options import Option, format_value
from relay.transports.chat.driver import Chat, ChatDriver
from relay.transports.discord.driver import DiscordDriver
from relay.transports.http.driver import HttpDriver
from relay.transports.interface import Platforms, PreparedDestination, TransportDriver
from relay.transports.pull.driver import PullDriver
from relay.transports.slack.driver import SlackDriver
from relay.transports.telegram.driver import GROUP_PACING, TelegramDriver

CHAT_TRANSPORTS: Mapping[Transport, ChatDriver] = {
    each.name: each for each in (TelegramDriver(), DiscordDriver(), SlackDriver())
}

DRIVERS: Mapping[Transport, TransportDriver] = {
    Transport.HTTP: HttpDriver(CHAT_TRANSPORTS.values()),
    **CHAT_TRANSPORTS,
    Transport.PULL: PullDriver(),
}


def transport_for_url(url: str) -> Transport:
    """Return the chat transport for a URL's scheme, or `http` for any other scheme."""
    return next((name for name, chat in CHAT_TRANSPORTS.items() if chat.has_scheme(url)), Transport.HTTP)


def is_chat_url(url: str) -> bool:
    """Return whether this is a valid chat URL. Such a URL contains no credential."""
    return any(isinstance(chat.parse_url(url), Chat) for chat in CHAT_TRANSPORTS.values())


def describe_default(option: Option) -> str:
    """Return a help sentence with an option's default and the transports that override it."""
    overrides: dict[str, list[str]] = {}
    by_transport = [(str(name), driver.defaults) for name, driver in DRIVERS.items()]
    for name, defaults in (*by_transport, ("telegram groups", GROUP_PACING)):
        if option.name in defaults:
            overrides.setdefault(format_value(defaults[option.name]), []).append(name)
    others = "".join(f", or {value} for {_join(names)}" for value, names in overrides.items())
    return f"Default: {option.default_setting or format_value(option.default) or 'not set'}{others}."


def _join(names: list[str]) -> str:
    return names[0] if len(names) == 1 else f"{', '.join(names[:-1])} and {names[-1]}"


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
