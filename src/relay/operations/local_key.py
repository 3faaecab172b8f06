"""Create an API key directly in the database (`relay keys create --local`).

Operators use this command to create the first key, or to regain access after losing all keys. It gives no privileges
beyond those of direct database access.
"""

import os
import time
from collections.abc import Collection
from datetime import datetime
from uuid import UUID

from relay.app.installation import database_error, database_errors
from relay.app.local_database import LogMessage
from relay.domain import ids
from relay.domain.auth.audit import LOCAL_ACTOR, AuditActor
from relay.domain.auth.credentials import SECRET_ENTROPY_BYTES, Scope, new_key_secret
from relay.domain.auth.secret import Secret
from relay.operations.database import ensure_database
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.auth.credentials import AdminKeyRequired, CredentialStore, KeyRow
from relay.store.db.database import CommitMode
from relay.store.db.errors import NameTaken, NoSuchTenant, NotMigrated, OlderProcessRunning, StoreUnavailable
from relay.store.db.migrate import check_migrated
from relay.store.encryption.keys import EncryptionKeyMismatch, register_keys

TIMEOUT_SECONDS = 10.0


async def create_local_key(
    settings: Settings,
    *,
    name: str,
    scopes: Collection[Scope],
    tenant: str,
    log: LogMessage,
    expires_at: datetime | None = None,
) -> tuple[KeyRow, Secret]:
    """Create a key and return it with its secret. May raise `CannotRun` or `SettingsError`."""
    secret = new_key_secret(os.urandom(SECRET_ENTROPY_BYTES))
    key_id = _new_id()
    async with (
        ensure_database(settings, log) as installation,
        # Wait for the synchronous standbys, so that the key survives a failover.
        installation.database(
            "relay keys", size=1, commits=CommitMode.SERVER_DEFAULT, timeout=TIMEOUT_SECONDS
        ) as database,
    ):
        vault = installation.vault()
        with database_errors(NotMigrated, EncryptionKeyMismatch):
            await check_migrated(database)
            await register_keys(database, vault)
        try:
            actor = AuditActor(LOCAL_ACTOR, tenant, entry_id=_new_id())
            credentials = CredentialStore(database, vault).with_author(actor)
            key = await credentials.create_key(
                tenant, key_id, name, scopes, secret=secret, expires_at=expires_at, credentials_version=None
            )
        except NameTaken as error:
            raise CannotRun(f"Tenant {tenant} already has a key named {name!r}. Choose another name.") from error
        except NoSuchTenant as error:
            raise CannotRun(f"Tenant {tenant} does not exist. Omit --tenant to use acct_default.") from error
        except AdminKeyRequired as error:
            raise CannotRun(
                "The first key must be able to create other keys. Run `relay keys create --local` first to "
                "create an admin key."
            ) from error
        except OlderProcessRunning as error:
            raise CannotRun(str(error)) from error
        except StoreUnavailable as error:
            raise database_error(error) from error
    return key, secret


def _new_id() -> UUID:
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))
