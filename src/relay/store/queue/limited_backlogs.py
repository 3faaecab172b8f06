"""Find, store and read the backlogs that Relay's own limits cause.

Each finding is a `BacklogLimited`, which this module calls a notice. It names the limit and a command that raises it.

The dispatcher that reports the queue metrics stores them. The API, the console and `relay doctor` only read them.
"""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from relay.domain import ids
from relay.domain.delivery.bottleneck import FAILURE_WINDOW_SECONDS, MIN_BACKLOG, Backlog, Workers, find_bottleneck
from relay.domain.telemetry.maintenance import BacklogLimited
from relay.store.db.calls import Connection, Queryable, on
from relay.store.maintenance.health import MEASUREMENT_TIMEOUT_SECONDS

MAX_MEASURED = 100
"""The number of backlogs that one measurement examines, which also bounds the table."""


class LimitedBacklog(NamedTuple):
    """A stored notice, with the display name of its tenant."""

    notice: BacklogLimited
    tenant_name: str
    tenant_uid: str | None


async def refresh_limited_backlogs(
    connection: Connection, worker_slots: int, previous: Sequence[BacklogLimited]
) -> list[BacklogLimited]:
    """Measure the backlogs, and replace the stored notices. Readers ignore them once `connection` has closed.

    `worker_slots` is the number of concurrency slots of one dispatcher worker. `previous` is the last call's result.
    """
    rows = await on(connection).fetch(
        "measure_backlogs",
        MIN_BACKLOG,
        MAX_MEASURED,
        FAILURE_WINDOW_SECONDS,
        timeout=MEASUREMENT_TIMEOUT_SECONDS,
    )
    previous_by_endpoint = {notice.endpoint_id: notice for notice in previous}
    revisions = {}  # By endpoint. Readers ignore a notice once its endpoint has another revision.
    notices = []
    for row in map(dict, rows):
        # The columns that are not popped here are the fields of `Backlog`.
        revision = row.pop("revision")
        workers = Workers(count=row.pop("workers"), slots=worker_slots, leased=row.pop("all_leased"))
        last_notice = previous_by_endpoint.get(ids.write(ids.ENDPOINT, row["endpoint"]))
        if notice := find_bottleneck(Backlog(**row), workers, last_notice):
            revisions[row["endpoint"]] = revision
            notices.append(notice)
    encoded = [msgspec.json.encode(notice).decode() for notice in notices]
    await on(connection).execute("save_limited_backlogs", [*revisions], [*revisions.values()], encoded)
    return notices


async def read_limited_backlogs(connection: Queryable, tenant: str) -> list[LimitedBacklog]:
    """Return the notices of a tenant and its customers, with the largest backlog first."""
    rows = await on(connection).fetch("read_limited_backlogs", tenant)
    return [LimitedBacklog(msgspec.json.decode(notice, type=BacklogLimited), name, uid) for notice, name, uid in rows]
