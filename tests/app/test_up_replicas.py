"""End-to-end tests for `relay up --replicas 3`."""

from __future__ import annotations

import asyncio
import shutil
from pathlib import Path

import pytest

from relay.app.up import everything
from relay.process.errors import CannotRun
from relay.settings import read
from relay.tools.embedded import running_dsn
from relay.tools.embedded.replication.configuration import REPLICAS, is_standby
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, api, eventually, post
from tests.support.messages import numbers

EVENT = b'{"type": "invoice.paid"}'


def primary_of(alone: Installation) -> Path | None:
    """Return the primary's directory, or None during a failover."""
    clusters = [alone.folder / "data" / "pg" / name for name in REPLICAS]
    return next((cluster for cluster in clusters if cluster.exists() and not is_standby(cluster)), None)


async def test_an_event_is_on_two_of_three_servers_and_survives_the_loss_of_the_first(alone: Installation) -> None:
    service = alone.up("--replicas", "3")
    assert service.started
    first = post(service, EVENT)
    assert first.status_code == 202
    assert first.json()["durability"] == {"confirmed": 2, "of": 3}
    lost = primary_of(alone)
    assert lost is not None
    shutil.rmtree(lost, ignore_errors=True)  # The running server may still be writing files.

    async def another_takes_events() -> bool:
        return post(service, EVENT).status_code == 202 and primary_of(alone) not in (lost, None)

    await eventually(another_takes_events, START_SECONDS, "a new primary accepts events")
    with api(service) as client:
        assert client.get(f"/v1/receipts/{first.json()['receipt_id']}").status_code == 200
    assert service.stop() == 0
    assert alone.processes() == []
    assert running_dsn(alone.folder / "data") is None
    assert list(alone.folder.glob("relay-*")) == []


@pytest.mark.slow
async def test_the_environment_decides_how_many_of_them_hold_an_event(alone: Installation) -> None:
    service = alone.up("--replicas", "3", journal_quorum="3")
    assert service.started
    assert post(service, EVENT).json()["durability"] == {"confirmed": 3, "of": 3}


async def rejection(folder: Path, replicas: int, **settings: str) -> str:
    """Return the error with which `relay up` rejects these settings."""
    binds = dict.fromkeys(("RELAY_BIND", "RELAY_METRICS_BIND"), f"{LOOPBACK}:0")
    chosen = read({"RELAY_DATA_DIR": str(folder / "data"), **binds, **settings})
    with pytest.raises(CannotRun) as error:
        async with everything(
            chosen, {}, receiver=False, replicas=replicas, say=print, notice=print, hurry=asyncio.Event()
        ):
            pass
    assert not (folder / "data").exists()
    return str(error.value)


async def test_more_machines_than_there_are_servers_are_refused_with_the_way_out(tmp_path: Path) -> None:
    one = await rejection(tmp_path, 1, RELAY_JOURNAL_QUORUM="2")
    assert ("RELAY_JOURNAL_QUORUM" in one, "--replicas 3" in one) == (True, True)
    three = await rejection(tmp_path, 3, RELAY_JOURNAL_QUORUM="4")
    assert ("RELAY_JOURNAL_QUORUM" in three, numbers(three)) == (True, [4, 3])


def test_replicas_of_an_outside_database_are_refused(alone: Installation) -> None:
    alone.environment["DATABASE_URL"] = f"postgresql://relay@{LOOPBACK}:1/relay"
    done = alone.run("up", "--replicas", "3")
    assert done.returncode == 1
    assert ("DATABASE_URL" in done.stderr, "--replicas" in done.stderr) == (True, True)


@pytest.mark.slow
def test_one_server_is_not_started_beside_copies_of_a_lost_one(alone: Installation) -> None:
    service = alone.up("--replicas", "3")
    assert service.stop() == 0
    shutil.rmtree(alone.folder / "data" / "pg" / "r1")
    second = alone.up()
    assert second.wait(START_SECONDS) == 1
    assert "--replicas 3" in second.log.read_text()
    assert not (alone.folder / "data" / "pg" / "r1").exists()
