"""Decide whether an installation needs a first API key, and create it from `RELAY_INITIAL_API_KEY`."""

import logging
import os
import time
from collections.abc import Callable
from contextlib import suppress
from enum import Enum, auto
from uuid import UUID

from relay.app.installation import Installation, database_errors
from relay.domain import ids
from relay.domain.auth.audit import LOCAL_ACTOR, AuditActor
from relay.domain.auth.credentials import Scope
from relay.domain.auth.secret import Secret
from relay.settings import Settings
from relay.store.auth.credentials import CredentialStore, NotFirstCredential
from relay.store.db.database import CommitMode

KEY_NAME = "initial"
TENANT = "acct_default"
TIMEOUT_SECONDS = 10.0

IGNORED = "RELAY_INITIAL_API_KEY is ignored, because this installation has already had a credential. You can unset it."

logger = logging.getLogger("relay")


class InitialKey(Enum):
    """The outcome of offering a secret as the first key."""

    CREATED = auto()
    ACTIVE = auto()
    """An active key has this secret already."""
    IGNORED = auto()


async def may_be_keyless(credentials: CredentialStore, settings: Settings) -> bool:
    """Return whether local callers may work without a key, as long as none exists. May raise `CannotRun`.

    They may in development mode, and in an upgraded database that has never had one, whose producers must keep working.
    """
    if settings.allow_private_endpoints:
        return True
    with database_errors():
        return await credentials.predates_required_keys() and not await credentials.has_had_credential()


async def create_initial_key(credentials: CredentialStore, secret: Secret) -> InitialKey:
    """Create an operator key with this secret, unless a credential has ever existed. May raise `CannotRun`."""
    with database_errors():
        # Check first, so that an ordinary start takes no lock.
        if not await credentials.has_had_credential():
            with suppress(NotFirstCredential):
                await credentials.with_author(AuditActor(LOCAL_ACTOR, TENANT, _new_id())).create_key(
                    TENANT, _new_id(), KEY_NAME, [Scope.OPERATOR], secret=secret, credentials_version=None, first=True
                )
                return InitialKey.CREATED
        return InitialKey.ACTIVE if await credentials.is_active_key(secret) else InitialKey.IGNORED


async def apply_initial_key(installation: Installation, secret: Secret, log: Callable[[str], None]) -> InitialKey:
    """Call `create_initial_key` for a command, and tell `log` if it created the key."""
    # Wait for the synchronous standbys, so that the key survives a failover.
    async with installation.database(
        "relay keys", 1, commits=CommitMode.SERVER_DEFAULT, timeout=TIMEOUT_SECONDS
    ) as database:
        outcome = await create_initial_key(CredentialStore(database, installation.vault()), secret)
    if outcome is InitialKey.CREATED:
        log(f"Created the operator key {KEY_NAME!r}")
    return outcome


async def apply_initial_key_in_gateway(credentials: CredentialStore, secret: Secret | None) -> None:
    outcome = None if secret is None else await create_initial_key(credentials, secret)
    if outcome is InitialKey.CREATED:
        logger.info("initial_api_key_created")
    elif outcome is InitialKey.IGNORED:
        logger.warning("initial_api_key_ignored", extra={"fields": {"detail": IGNORED}})


def _new_id() -> UUID:
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))
