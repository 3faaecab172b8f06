"""Check endpoints against the egress settings when a dispatcher starts.

Those settings decide which hosts and addresses Relay may send to, and may have changed since the last start. Log each
handler that they block, and retry the blocked deliveries of each endpoint that they now allow.
"""

import asyncio
import logging
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, closing
from dataclasses import replace

from relay.app.installation import one_line
from relay.app.wiring.egress import remedies
from relay.domain.egress.policy import EgressRejection, check_addresses, check_url
from relay.net.dialer import Dialer
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.blocked import EndpointToCheck, possibly_blocked_endpoints, retry_blocked_deliveries
from relay.transports.connector import SendFailed
from relay.transports.registry import WEBHOOKS

logger = logging.getLogger("relay")

CONCURRENT_LOOKUPS = 16


@asynccontextmanager
async def check_blocked_handlers(database: Database, dialer: Dialer) -> AsyncIterator[None]:
    """Run the check in the background during the `with` block, so that slow DNS delays neither start nor shutdown."""
    # Read these before any delivery, because a success clears an endpoint's last error.
    endpoints = await possibly_blocked_endpoints(database, WEBHOOKS)
    task = asyncio.create_task(_check_all(database, dialer, endpoints))
    try:
        yield
    finally:
        task.cancel()
        await asyncio.wait([task])
        if not task.cancelled():
            task.result()  # Raise the task's exception, if any.


async def _check_all(database: Database, dialer: Dialer, endpoints: Sequence[EndpointToCheck]) -> None:
    blocked = []
    with closing(dialer):
        for start in range(0, len(endpoints), CONCURRENT_LOOKUPS):
            batch = endpoints[start : start + CONCURRENT_LOOKUPS]
            rejections = await asyncio.gather(*(_check(dialer, endpoint_to_check) for endpoint_to_check in batch))
            for endpoint, rejection in zip(batch, rejections, strict=True):
                if rejection is None:
                    await _retry(database, endpoint)
                elif endpoint.is_own_handler:
                    blocked.append((endpoint.ref, rejection))
    remedy_texts = remedies([rejection for _, rejection in blocked])
    for (handler, _), remedy in zip(blocked, remedy_texts, strict=True):
        detail = f"Relay's settings block the handler {handler.name}, so its events wait for retries. {remedy}"
        logger.warning("handlers_blocked", extra={"fields": {**handler.log_fields(), "detail": detail}})


async def _check(dialer: Dialer, endpoint: EndpointToCheck) -> EgressRejection | None:
    policy = replace(dialer.policy, public_only=endpoint.public_only, for_customer=endpoint.is_customer)
    target = check_url(policy, endpoint.url)
    if isinstance(target, EgressRejection):
        return target
    try:
        return check_addresses(policy, target, await dialer.resolve(target.host))
    except SendFailed:
        return None  # The next attempt reports the failed lookup.


async def _retry(database: Database, endpoint: EndpointToCheck) -> None:
    try:
        await retry_blocked_deliveries(database, endpoint.id)
    except StoreUnavailable as error:
        detail = f"Any blocked deliveries of {endpoint.name} wait for their next retry: {one_line(error)}"
        logger.warning("early_retry_failed", extra={"fields": {**endpoint.ref.log_fields(), "detail": detail}})
