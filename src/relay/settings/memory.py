"""Shrink the HTTP pool's default size to fit the memory limit. A configured size only gets a warning."""

from dataclasses import replace

from relay.portability.resources import usable_memory
from relay.settings.definitions import MIB, Origin, Settings

CONNECTIONS_PER_MIB = 2
"""An idle HTTP/2 connection takes about 120 KiB, so the pool takes up to a quarter of the memory."""


def fit_to_memory(settings: Settings) -> Settings:
    """Lower the default of RELAY_HTTP_POOL to the number of connections that fit."""
    if settings.origin("RELAY_HTTP_POOL") is not Origin.DEFAULT:
        return settings
    return replace(settings, http_pool=min(settings.http_pool, _fitting_connections(settings)))


def memory_warnings(settings: Settings) -> tuple[str, ...]:
    """Return a warning if RELAY_HTTP_POOL allows more connections than fit."""
    fitting = _fitting_connections(settings)
    if settings.http_pool <= fitting:
        return ()
    warning = (
        f"RELAY_HTTP_POOL is {settings.http_pool}, but the memory limit of {usable_memory() // MIB} MiB is meant for "
        f"{fitting} connections: a dispatcher could run out of memory; lower the setting or raise the limit"
    )
    return (warning,)


def _fitting_connections(settings: Settings) -> int:
    return max(settings.global_concurrency, usable_memory() // MIB * CONNECTIONS_PER_MIB)
