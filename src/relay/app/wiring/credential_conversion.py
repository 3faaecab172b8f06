"""Encrypt the endpoint credentials that an older version stored in plain text, while a gateway runs."""

from __future__ import annotations

import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.app.wiring.runtime import background_task
from relay.domain.runtime import Runtime
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.vault import Vault
from relay.store.endpoints.conversion import ConversionStep, convert_batch

logger = logging.getLogger("relay")

RETRY_SECONDS = 5.0


@asynccontextmanager
async def convert_credentials(database: Database, vault: Vault, runtime: Runtime) -> AsyncIterator[None]:
    """Convert the first batch of endpoints before entering the block, and the rest in the background."""
    if await _step(database, vault) is ConversionStep.FINISHED:
        yield
        return
    async with background_task(_convert_rest(database, vault, runtime), name="encrypting credentials"):
        yield


async def _convert_rest(database: Database, vault: Vault, runtime: Runtime) -> None:
    previous = None
    while (step := await _step(database, vault)) is not ConversionStep.FINISHED:
        # A step is postponed if other transactions have locked all remaining endpoints.
        if step is ConversionStep.POSTPONED and step is not previous:
            logger.warning("credential_encryption_postponed")
        if step is not ConversionStep.CONVERTED:
            await runtime.sleep(RETRY_SECONDS)
        previous = step


async def _step(database: Database, vault: Vault) -> ConversionStep | None:
    """Convert one batch. Log a failure and return None."""
    try:
        return await convert_batch(database, vault)
    except Exception as error:
        bug = None if isinstance(error, StoreUnavailable) else error
        logger.warning("credential_encryption_failed", exc_info=bug, extra={"fields": {"detail": str(error)}})
        return None
