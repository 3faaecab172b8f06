"""Store scripts as numbered revisions that never change, so that an attempt's output can be recomputed."""

import json
from collections.abc import Sequence
from dataclasses import replace
from uuid import UUID

import asyncpg

from relay.domain.auth.secret import Secret
from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import Transformation
from relay.domain.transformations.script import Script
from relay.store.db.calls import Connection, Queryable, on
from relay.store.db.errors import LimitReached
from relay.store.encryption.keys import store_secret
from relay.store.encryption.vault import DecryptionFailed, Vault

MAX_REVISIONS = 1000
MAX_CUSTOMER_REVISIONS = 100
"""A customer's revisions are counted separately, so that it cannot stop its organization from saving a script."""


async def read_script(connection: Queryable, vault: Vault, endpoint_id: UUID, revision: int) -> Script | None:
    """Return a revision, or None if it was pruned. Can raise `DecryptionFailed`."""
    row = await on(connection).fetch_one("get_transformations", [endpoint_id], [revision])
    return None if row is None else _decrypt(vault, row)


async def read_transformations(
    connection: Connection, vault: Vault, endpoints: Sequence[asyncpg.Record]
) -> dict[UUID, Transformation]:
    """Return the current transformations by endpoint ID. Variables whose encryption key is lost are masked."""
    # `transformation_enabled` is null if the endpoint has no script.
    wanted = {endpoint["id"]: endpoint for endpoint in endpoints if endpoint["transformation_enabled"] is not None}
    if not wanted:
        return {}
    revisions = [endpoint["transformation_revision"] for endpoint in wanted.values()]
    found = {}
    for row in await on(connection).fetch("get_transformations", list(wanted), revisions):
        try:
            script = _decrypt(vault, row)
        except DecryptionFailed:
            script = Script(row["code"], dict.fromkeys(row["variable_names"], MASK), row["by_customer"])
        endpoint = wanted[row["endpoint_id"]]
        found[endpoint["id"]] = Transformation(script, endpoint["transformation_enabled"], row["revision"])
    return found


async def save_transformation(
    connection: Connection, vault: Vault, locked: asyncpg.Record, old: Transformation | None, new: Transformation | None
) -> Transformation | None:
    """Set an endpoint's transformation, and return it with its revision. Can raise `LimitReached`.

    `locked` is the endpoint's row, which the caller has locked.
    """
    if new == old:
        return old
    revision = locked["transformation_revision"]
    if new is not None and (old is None or new.script != old.script):
        revision += 1
        await _insert(connection, vault, locked["id"], revision, new.script)
    enabled = None if new is None else new.enabled
    await on(connection).execute("set_transformation", locked["id"], revision, enabled)
    return None if new is None else replace(new, revision=revision)


async def _insert(connection: Connection, vault: Vault, endpoint_id: UUID, revision: int, script: Script) -> None:
    limit = MAX_CUSTOMER_REVISIONS if script.by_customer else MAX_REVISIONS
    if await on(connection).fetch_value("count_transformations", endpoint_id, script.by_customer) >= limit:
        raise LimitReached(limit)
    variables = dict(script.variables)
    secret_id = await store_secret(connection, vault, None, Secret(json.dumps(variables))) if variables else None
    await on(connection).execute(
        "insert_transformation", endpoint_id, revision, script.code, list(variables), secret_id, script.by_customer
    )


def _decrypt(vault: Vault, row: asyncpg.Record) -> Script:
    variables = json.loads(vault.decrypt(row["ciphertext"]).expose()) if row["ciphertext"] else {}
    return Script(row["code"], variables, row["by_customer"])
