"""Store when API keys were last used. A request only adds its key to a set, which a background task writes."""

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.app.wiring.runtime import background_task
from relay.domain.runtime import Runtime
from relay.store.auth.credentials import CredentialStore
from relay.store.db.errors import StoreUnavailable

logger = logging.getLogger("relay")

INTERVAL_SECONDS = 5.0
LAST_WRITE_SECONDS = 1.0


@asynccontextmanager
async def record_key_usage(used: set[bytes], store: CredentialStore, runtime: Runtime) -> AsyncIterator[None]:
    """Write the keys in `used` periodically during the block, and once more after it."""

    async def repeat() -> None:
        while True:
            await runtime.sleep(INTERVAL_SECONDS)
            await write_key_usage(used, store)

    async with background_task(repeat(), name="recording key usage"):
        yield
    await write_key_usage(used, store, seconds=LAST_WRITE_SECONDS)


async def write_key_usage(used: set[bytes], store: CredentialStore, *, seconds: float | None = None) -> None:
    """Write the keys in `used` and remove them from it. After a failure, they stay for the next call."""
    if not used:
        return
    digests = list(used)
    try:
        async with asyncio.timeout(seconds):
            await store.mark_keys_used(digests)
    except Exception as error:
        bug = None if isinstance(error, StoreUnavailable | TimeoutError) else error
        logger.warning("key_usage_not_recorded", exc_info=bug, extra={"fields": {"detail": str(error) or "timeout"}})
    else:
        used.difference_update(digests)
