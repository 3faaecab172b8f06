"""Read how far retention has got. The settings cannot tell, because they change and pruning can lag."""

from datetime import datetime
from typing import NamedTuple

from relay.store.db.database import Database


class Horizon(NamedTuple):
    """The times from which the events and the attempts are complete. None means that retention has removed nothing."""

    events: datetime | None
    attempts: datetime | None


async def read_horizon(database: Database) -> Horizon:
    (horizon,) = await database.fetch("retention_horizon", into=Horizon)
    return horizon
