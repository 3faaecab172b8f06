"""Relay detects weakened replication settings before the next 202, reports them in `/readyz`, and recovers."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from functools import partial

import pytest

from tests.support.installation import Installation, Service, api, eventually
from tests.support.producer import numbered_events, post_once, post_until_accepted
from tests.support.servers.cluster import Cluster
from tests.system.conftest import QUORUM, managed

pytestmark = pytest.mark.slow

DEADLINE = 60.0


@pytest.fixture(scope="module")
def gateway(
    session_cluster: Cluster, tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Service]:
    """One gateway for all tests of this module."""

    async def database() -> str:
        await session_cluster.heal()
        return await session_cluster.create_database()

    name = asyncio.run(database())
    unmanaged = Installation(tmp_path_factory.mktemp("promise"), session_cluster.dsn(name), QUORUM)
    for installation in managed(unmanaged, request):
        yield installation.gateway(journal_timeout_ms="30000")


Change = Callable[[Cluster], Awaitable[object]]


@dataclass(frozen=True, slots=True)
class Weakening:
    """A change that weakens durability, how to undo it, and the setting or value that `/readyz` must mention."""

    name: str
    do: Change
    undo: Change
    mentioned: str


WEAKENINGS = (
    Weakening(
        "no standby is listed",
        lambda cluster: cluster.alter_system(synchronous_standby_names=""),
        lambda cluster: cluster.alter_system(synchronous_standby_names=None),
        "synchronous_standby_names",
    ),
    Weakening(
        "wildcard standby name",
        lambda cluster: cluster.alter_system(synchronous_standby_names="ANY 1 (*)"),
        lambda cluster: cluster.alter_system(synchronous_standby_names=None),
        "*",
    ),
    Weakening(
        "weaker synchronous_commit for the role",
        lambda cluster: cluster.fetch(cluster.primary, "alter role relay set synchronous_commit = local"),
        lambda cluster: cluster.fetch(cluster.primary, "alter role relay reset synchronous_commit"),
        "local",
    ),
    Weakening(
        "weaker synchronous_commit for the server",
        lambda cluster: cluster.alter_system(synchronous_commit="remote_write"),
        lambda cluster: cluster.alter_system(synchronous_commit=None),
        "remote_write",
    ),
)


@pytest.mark.parametrize("weakening", WEAKENINGS, ids=lambda weakening: weakening.name.replace(" ", "-"))
async def test_weakened_replication_rejects_events_until_restored(
    cluster: Cluster, gateway: Service, weakening: Weakening, request: pytest.FixtureRequest
) -> None:
    first, second = numbered_events(2, prefix=weakening.name.replace(" ", "-"))
    await post_until_accepted(gateway.url, first, DEADLINE)
    await weakening.do(cluster)

    rejected = await post_once(gateway.url, second, DEADLINE)
    assert (rejected.status, rejected.json()["code"]) == (503, "journal_quorum")
    await eventually(
        partial(journal_check_mentions, gateway, weakening.mentioned), DEADLINE, "/readyz reports the reason"
    )

    await weakening.undo(cluster)
    await post_until_accepted(gateway.url, second, DEADLINE)
    await eventually(partial(journal_is_ok, gateway), DEADLINE, "the journal check passes again")


async def test_renamed_standbys_do_not_count_toward_the_quorum(cluster_installation, cluster) -> None:
    gateway = cluster_installation.gateway()
    first, second = numbered_events(2)
    await post_until_accepted(gateway.url, first, DEADLINE)
    for name in cluster.standbys:
        await cluster.rename_standby(name, f"{name}x")

    rejected = await post_once(gateway.url, second, DEADLINE)
    assert (rejected.status, rejected.json()["code"]) == (503, "journal_quorum")
    assert not await journal_is_ok(gateway)

    await cluster.reconnect(*cluster.standbys)
    await post_until_accepted(gateway.url, second, DEADLINE)
    await eventually(partial(journal_is_ok, gateway), DEADLINE, "the journal check passes again")


async def journal_check(gateway):
    with api(gateway) as client:
        response = await asyncio.to_thread(client.get, "/readyz")
    return response.json()["checks"]["journal"]


async def journal_is_ok(gateway):
    return await journal_check(gateway) == "ok"


async def journal_check_mentions(gateway, value):
    return value in await journal_check(gateway)
