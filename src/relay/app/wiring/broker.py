"""Parse `RELAY_BROKER_URL`. An invalid URL fails at startup, with an error that omits its credentials."""

from __future__ import annotations

from relay.broker import Address, AddressRefused, read_address
from relay.settings import Settings, SettingsError
from relay.settings.loader import Fault

NAME = "RELAY_BROKER_URL"


def broker_address(settings: Settings) -> Address | None:
    """Return the broker's address, or None if none is configured. May raise `SettingsError`."""
    if settings.broker_url is None:
        return None
    try:
        return read_address(settings.broker_url.expose())
    except AddressRefused as fault:
        raise SettingsError((Fault(NAME, f"is invalid: {fault}"),)) from None
