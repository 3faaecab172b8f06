"""Address the test receiver that a running Relay started."""

from tests.support.installation import Service


def receiver_url(relay: Service, path: str) -> str:
    return f"{relay.started['receiver']}{path}"
