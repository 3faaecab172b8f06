"""Store the settings of the gateway and of the dispatcher that started last."""

import json
from collections.abc import Mapping

from relay.store.db.database import Database

SAVE_TIMEOUT_SECONDS = 3.0


async def save_service_settings(database: Database, kind: str, settings: Mapping[str, str]) -> None:
    """Replace the stored settings of one kind of service. May raise `StoreUnavailable`."""
    await database.execute("publish_service_settings", kind, json.dumps(settings), timeout=SAVE_TIMEOUT_SECONDS)


async def running_service_settings(database: Database) -> dict[str, dict[str, str]]:
    """Return the settings of the connected services by kind. May raise `StoreUnavailable`."""
    rows = await database.fetch("running_service_settings")
    return {row["kind"]: json.loads(row["settings"]) for row in rows}
