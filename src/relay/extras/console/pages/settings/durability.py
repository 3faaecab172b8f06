"""The settings page, which shows the durability guarantee as the database server currently reports it."""

from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.extras.console.requests import PageVisit, page_endpoint
from relay.services.readiness import OK
from relay.services.status import check_readiness
from relay.store.backup.status import BackupStore
from relay.store.db.errors import StoreUnavailable
from relay.store.replication.commit_settings import CommitSettings
from relay.store.replication.quorum import ReplicationStatus
from relay.wording.backups import describe_backups

PATH = "/console/settings"


@dataclass(frozen=True, slots=True)
class Durability:
    """The guarantee behind a 202 response, and the primary's replication status.

    `shortcoming` explains why the guarantee is not met, or is None. `standby_names` is the server's
    `synchronous_standby_names`. `streaming` counts the listed standbys that are connected, and `caught_up` those that
    have flushed the primary's WAL. Both are None at quorum 1.
    """

    guarantee: str
    shortcoming: str | None
    standby_names: str
    fsync: str
    streaming: int | None = None
    caught_up: int | None = None


def describe_commit(settings: CommitSettings) -> Durability:
    """Describe the guarantee at quorum 1, where Relay does not read the replication status."""
    where = (
        "confirmed as the server's synchronous_commit requires" if settings.standby_names else "on disk on one server"
    )
    return Durability(
        guarantee=f"Relay returns 202 once the event is {where}.",
        shortcoming=None if settings.fsync else "the server runs with fsync=off",
        standby_names=settings.standby_names,
        fsync="on" if settings.fsync else "off",
    )


def describe_durability(replication: ReplicationStatus, quorum: int) -> Durability:
    """Describe the guarantee at a quorum of 2 or more."""
    return Durability(
        guarantee=f"Relay returns 202 once the event is on disk on {quorum} servers.",
        shortcoming=None if replication.confirms(quorum) else replication.describe_missing(quorum),
        standby_names=replication.settings.standby_names,
        streaming=replication.streaming,
        caught_up=replication.standbys,
        fsync=replication.settings.fsync,
    )


async def show_durability(visit: PageVisit) -> Response:
    health = await check_readiness(visit.deps.services)
    try:
        if visit.deps.quorum == 1:
            durability = describe_commit(await visit.deps.services.health.commit_settings())
        else:
            durability = describe_durability(await visit.deps.read_replication_status(), visit.deps.quorum)
        heartbeats = await visit.deps.services.health.heartbeats()
        backups = await visit.deps.services.store(BackupStore).status() if visit.is_operator else None
    except StoreUnavailable:
        durability, heartbeats, backups = None, (), None
    return visit.page(
        "settings/durability.html",
        title="Settings",
        health=[(name, result, result == OK) for name, result in health.checks.items()],
        # An event must be on `confirmed` servers, out of a total of `of`.
        confirmed=health.durability.confirmed,
        of=health.durability.of,
        durability=durability,
        heartbeats=heartbeats,
        backups=backups,
        describe_backups=describe_backups,
    )


routes = [Route(PATH, page_endpoint(show_durability), methods=["GET"])]
