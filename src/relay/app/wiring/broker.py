"""Parse `RELAY_BROKER_URL`. An invalid URL fails at startup, with an error that omits its credentials."""

from relay.broker import BrokerAddress, InvalidBrokerUrl, parse_broker_url
from relay.settings import Settings, SettingsError
from relay.settings.loader import SettingProblem

NAME = "RELAY_BROKER_URL"


def broker_address(settings: Settings) -> BrokerAddress | None:
    """Return the broker's address, or None if none is configured. May raise `SettingsError`."""
    if settings.broker_url is None:
        return None
    try:
        return parse_broker_url(settings.broker_url.expose())
    except InvalidBrokerUrl as error:
        raise SettingsError((SettingProblem(NAME, f"is invalid: {error}"),)) from None
