"""Build the HTTP sender's proxy and private CAs from the settings, and log its bugs."""

from __future__ import annotations

import logging

from relay.net import ca_bundle
from relay.net.proxy import ProxyAddress
from relay.process.errors import CannotRun
from relay.settings import Settings

logger = logging.getLogger("relay")


def egress_proxy(settings: Settings) -> ProxyAddress | None:
    return None if settings.egress_proxy is None else ProxyAddress.from_url(settings.egress_proxy)


def private_cas(settings: Settings) -> str:
    """Return the certificates in RELAY_CA_FILE as PEM, or "" if it is unset. Raises `CannotRun` if it is unusable."""
    if settings.ca_file is None:
        return ""
    try:
        return ca_bundle.read_certificates(settings.ca_file)
    except OSError as error:
        raise CannotRun(f"Cannot read RELAY_CA_FILE ({settings.ca_file}): {error.strerror}.") from error
    except ValueError as error:
        raise CannotRun(
            f"RELAY_CA_FILE ({settings.ca_file}) {error}. Set it to a file with CA certificates in PEM format."
        ) from error


def log_sender_bug(detail: str, bug: BaseException) -> None:
    logger.error("sender_met_bug", exc_info=bug, extra={"fields": {"detail": detail}})
