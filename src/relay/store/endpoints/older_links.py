"""Give the endpoints that 0.4.0 or earlier wrote the source that their settings imply.

This compares decrypted secrets, so it is no SQL migration. It runs with every `relay migrate`, and before a change to
an unchecked endpoint, because an earlier release keeps writing during a rolling upgrade and after a rollback.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from dataclasses import replace
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.implied_links import SECRET_SOURCE, Vendors, filtered_source, held_sources, with_stored_link
from relay.store.auth.source_rows import read_vendor_secrets, readable_secret
from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.shared_transaction import bump_version
from relay.store.encryption.vault import Vault
from relay.store.endpoints.reading import read_endpoints
from relay.store.endpoints.rows import fits_older_releases

logger = logging.getLogger(__name__)

_PAGE_SIZE = 100
_UNREADABLE = "was not checked for a source, because a secret cannot be decrypted. Migrate again with all secret keys."
_TOO_COMPLEX = "got no source, because its filter has too many conditions. Set its source yourself."


def _log(detail: str) -> None:
    logger.warning("endpoint_source_migrated", extra={"fields": {"detail": detail}})


async def check_endpoints(database: Database, vault: Vault, warn: Callable[[str], None]) -> None:
    """Check every endpoint that may be a handler. `warn` names each one that its owner must review."""
    after = UUID(int=0)
    while after is not None:
        ((after, tenants, endpoints),) = await database.fetch("list_unchecked_links", after, _PAGE_SIZE)
        for tenant, endpoint_id in zip(tenants, endpoints, strict=True):
            await check_endpoint(database, vault, tenant, endpoint_id, warn)


async def check_endpoint(
    database: Database, vault: Vault, tenant: str, endpoint_id: UUID, warn: Callable[[str], None] = _log
) -> None:
    async with database.transaction() as connection:
        row = await on(connection).fetch_one("lock_endpoint", tenant, endpoint_id)
        if row is None or row["is_link_checked"]:
            return
        label = f"The endpoint {row['name']} ({ids.write(ids.ENDPOINT, endpoint_id)} in {tenant})"
        sources = await on(connection).fetch("list_vendor_secrets", tenant)
        vendors = read_vendor_secrets(sources, vault)
        (stored,) = await on(connection).fetch("get_secrets", [row["secret_id"]])
        secret = readable_secret(vault, stored["ciphertext"])
        if secret is None or any(each["ciphertext"] and not vendors[each["name"]].secret for each in sources):
            warn(f"{label} {_UNREADABLE}")
            return
        old = (await read_endpoints(connection, vault, [row]))[0].config
        new = _relinked(old, secret, vendors)
        if new != old and not fits_older_releases(new):
            warn(f"{label} {_TOO_COMPLEX}")
            return
        await on(connection).execute("set_checked_link", tenant, endpoint_id, new.source, new.sign_as_vendor)
        if new.source != old.source:
            await bump_version(lambda: on(connection).execute("bump_rules", endpoint_id))
    if warning := _describe(old, new, held_sources(old, secret, vendors)):
        warn(f"{label} {warning}")


def _relinked(old: EndpointConfig, secret: Secret, vendors: Vendors) -> EndpointConfig:
    if old.source is None:
        return with_stored_link(old, secret, vendors)
    # An earlier release may have given a linked endpoint a secret of its own.
    vendor = vendors.get(old.source)
    return old if vendor is None or vendor.secret in (None, secret) else replace(old, sign_as_vendor=False)


def _describe(old: EndpointConfig, new: EndpointConfig, held: list[str]) -> str | None:
    if new.source not in (old.source, filtered_source(old)):
        return (
            f"signs with the secret of the source {new.source}, so it now gets only that source's events. "
            "Add another endpoint for any other events that it needs."
        )
    if new.source is None and held:
        return f"signs every event with the secret that {' and '.join(sorted(held))} share. Set its source."
    if not new.sign_as_vendor and (name := old.metadata.get(SECRET_SOURCE)):
        return f"will not follow the secret of the source {name}. If it should, set its source and sign_as_vendor."
    return None
