"""Relay detects weakened replication settings before the next 202, reports them in `/readyz`, and recovers."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from functools import partial

import pytest

from tests.support.cluster import Cluster
from tests.support.installation import Installation, Service, api, eventually
from tests.support.producer import ask, numbered, until_accepted
from tests.system.conftest import QUORUM, ended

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
    made = Installation(tmp_path_factory.mktemp("promise"), session_cluster.dsn(name), QUORUM)
    for installation in ended(made, request):
        yield installation.gateway(journal_timeout_ms="30000")


Change = Callable[[Cluster], Awaitable[object]]


@dataclass(frozen=True, slots=True)
class Weakening:
    """A change that weakens durability, how to undo it, and the setting or value that `/readyz` must mention."""

    name: str
    do: Change
    undo: Change
    named: str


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
async def test_a_weaker_promise_is_noticed_before_the_next_202_and_forgiven_when_it_is_mended(
    cluster: Cluster, gateway: Service, weakening: Weakening, request: pytest.FixtureRequest
) -> None:
    first, second = numbered(2, prefix=weakening.name.replace(" ", "-"))
    await until_accepted(gateway.url, first, DEADLINE)
    await weakening.do(cluster)

    refused = await ask(gateway.url, second, DEADLINE)
    assert (refused.status, refused.json()["code"]) == (503, "journal_quorum")
    await eventually(partial(says, gateway, weakening.named), DEADLINE, "/readyz reports the reason")

    await weakening.undo(cluster)
    await until_accepted(gateway.url, second, DEADLINE)
    await eventually(partial(journal_is_ok, gateway), DEADLINE, "the journal check passes again")


@pytest.mark.slow
async def test_renamed_standbys_are_no_quorum(on_three, cluster) -> None:
    gateway = on_three.gateway()
    first, second = numbered(2)
    await until_accepted(gateway.url, first, DEADLINE)
    for name in cluster.standbys:
        await cluster.rename_standby(name, f"{name}x")

    refused = await ask(gateway.url, second, DEADLINE)
    assert (refused.status, refused.json()["code"]) == (503, "journal_quorum")
    assert not await journal_is_ok(gateway)

    await cluster.join(*cluster.standbys)
    await until_accepted(gateway.url, second, DEADLINE)
    await eventually(partial(journal_is_ok, gateway), DEADLINE, "the journal check passes again")


async def journal_check(gateway):
    with api(gateway) as client:
        answer = await asyncio.to_thread(client.get, "/readyz")
    return answer.json()["checks"]["journal"]


async def journal_is_ok(gateway):
    return await journal_check(gateway) == "ok"


async def says(gateway, value):
    return value in await journal_check(gateway)
