"""Configure the HTTP sender from the settings, and log its bugs."""

import asyncio
import logging

from relay.app.wiring.egress import egress_policy
from relay.domain.delivery.request import OutboundRequest, SendResult
from relay.domain.runtime import Runtime
from relay.net import HttpSender, SendLimits, ca_bundle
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


async def send_once(settings: Settings, runtime: Runtime, request: OutboundRequest) -> SendResult:
    """Send one request from a process that has no sender, with the same egress policy and proxy as a delivery."""
    finished: asyncio.Queue[list[tuple[None, SendResult]]] = asyncio.Queue()
    sender: HttpSender[None] = HttpSender(
        policy=egress_policy(settings),
        limits=SendLimits(
            private_cas=private_cas(settings),
            proxy=egress_proxy(settings),
            connect_seconds=settings.connect_timeout_secs,
        ),
        clock=runtime.monotonic,
        on_results=finished.put_nowait,
        on_error=log_sender_bug,
    )
    await sender.start()
    try:
        sender.submit([(None, request)])
        [(_, result)] = await finished.get()
        return result
    finally:
        await sender.close(0)


def log_sender_bug(detail: str, bug: BaseException) -> None:
    logger.error("sender_met_bug", exc_info=bug, extra={"fields": {"detail": detail}})
