"""End-to-end tests for `relay up --replicas 3`."""

import asyncio
import shutil
from pathlib import Path

import pytest

from relay.app.up import run_local_stack
from relay.embedded import running_dsn
from relay.embedded.replication.configuration import REPLICAS, is_standby
from relay.process.errors import CannotRun
from relay.process.prefork import ForkedWorkers
from relay.settings import read
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, api, eventually, post
from tests.support.messages import numbers

EVENT = b'{"type": "invoice.paid"}'


def primary_of(standalone: Installation) -> Path | None:
    """Return the primary's directory, or None during a failover."""
    clusters = [standalone.directory / "data" / "pg" / name for name in REPLICAS]
    return next((cluster for cluster in clusters if cluster.exists() and not is_standby(cluster)), None)


@pytest.mark.slow
async def test_event_is_on_two_of_three_servers_and_survives_primary_loss(standalone: Installation) -> None:
    service = standalone.up("--replicas", "3")
    assert service.started
    first = post(service, EVENT)
    assert first.status_code == 202
    assert first.json()["durability"] == {"confirmed": 2, "of": 3}
    lost = primary_of(standalone)
    assert lost is not None
    shutil.rmtree(lost, ignore_errors=True)  # The running server may still be writing files.

    async def new_primary_accepts_events() -> bool:
        return post(service, EVENT).status_code == 202 and primary_of(standalone) not in (lost, None)

    await eventually(new_primary_accepts_events, START_SECONDS, "a new primary accepts events")
    with api(service) as client:
        assert client.get(f"/v1/receipts/{first.json()['receipt_id']}").status_code == 200
    assert service.stop() == 0
    assert standalone.processes() == []
    assert running_dsn(standalone.directory / "data") is None
    assert list(standalone.directory.glob("relay-*")) == []


@pytest.mark.slow
async def test_journal_quorum_setting_overrides_default(standalone: Installation) -> None:
    service = standalone.up("--replicas", "3", journal_quorum="3")
    assert service.started
    assert post(service, EVENT).json()["durability"] == {"confirmed": 3, "of": 3}


async def rejection(directory: Path, replicas: int, **settings: str) -> str:
    """Return the error with which `relay up` rejects these settings."""
    binds = dict.fromkeys(("RELAY_BIND", "RELAY_METRICS_BIND"), f"{LOOPBACK}:0")
    chosen = read({"RELAY_DATA_DIR": str(directory / "data"), **binds, **settings})
    with pytest.raises(CannotRun) as error:
        async with run_local_stack(
            chosen,
            {},
            forked=ForkedWorkers(),
            receiver=False,
            replicas=replicas,
            log=print,
            warn=print,
            force_stop=asyncio.Event(),
        ):
            pass
    assert not (directory / "data").exists()
    return str(error.value)


async def test_quorum_larger_than_server_count_is_rejected(tmp_path: Path) -> None:
    one = await rejection(tmp_path, 1, RELAY_JOURNAL_QUORUM="2")
    assert ("RELAY_JOURNAL_QUORUM" in one, "--replicas 3" in one) == (True, True)
    three = await rejection(tmp_path, 3, RELAY_JOURNAL_QUORUM="4")
    assert ("RELAY_JOURNAL_QUORUM" in three, numbers(three)) == (True, [4, 3])


def test_replicas_with_external_database_are_rejected(standalone: Installation) -> None:
    standalone.environment["DATABASE_URL"] = f"postgresql://relay@{LOOPBACK}:1/relay"
    done = standalone.run("up", "--replicas", "3")
    assert done.returncode == 1
    assert ("DATABASE_URL" in done.stderr, "--replicas" in done.stderr) == (True, True)


@pytest.mark.slow
def test_single_server_does_not_start_beside_orphaned_replicas(standalone: Installation) -> None:
    service = standalone.up("--replicas", "3")
    assert service.stop() == 0
    shutil.rmtree(standalone.directory / "data" / "pg" / "r1")
    second = standalone.up()
    assert second.wait(START_SECONDS) == 1
    assert "--replicas 3" in second.log.read_text()
    assert not (standalone.directory / "data" / "pg" / "r1").exists()
