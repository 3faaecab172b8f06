"""`relay up` on a real volume of 500 MiB, which events or another program fill."""

import asyncio
import base64
import os
import re
import signal
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from tests.support.installation import LOOPBACK, Installation, Service, add_endpoint, api, eventually, free_port, kill
from tests.support.processes import children
from tests.support.servers.postgres import throwaway_directory
from tests.support.volumes import private_volume
from tests.system.conftest import LONG_TIMEOUTS, managed

pytestmark = [pytest.mark.slow, pytest.mark.real_start, pytest.mark.timeout(600)]

CLOCK_SHIM = Path(__file__).parents[2] / "support/jumping"
DEADLINE = 120
QUERY = """
import asyncio, asyncpg, pathlib, sys
from relay.embedded import running_dsn
async def main():
    connection = await asyncpg.connect(running_dsn(pathlib.Path(sys.argv[1])))
    print(await connection.fetchval(sys.argv[2]))
    await connection.close()
asyncio.run(main())
"""


@pytest.fixture
def volume():
    with throwaway_directory() as directory, private_volume(directory / "volume", 500) as mounted:
        yield mounted


@pytest.fixture
def installation(volume, tmp_path, request):
    yield from managed(Installation(tmp_path, None, {**LONG_TIMEOUTS, "RELAY_DATA_DIR": str(volume.path)}), request)


def up(installation, volume, **environment):
    environment |= {name: f"{LOOPBACK}:{free_port()}" for name in ("RELAY_BIND", "RELAY_METRICS_BIND")}
    log = installation.directory / f"up-{len(installation.services)}.log"
    service = Service("up", ("up", "--single-process"), installation.environment | environment, log, volume.enter)
    installation.services.append(service)
    service.start()
    assert service.started
    return service


def crash(service, volume):
    server = int((volume.outside / "pg/r1/postmaster.pid").read_text().split()[0])
    service.kill()
    for pid in (server, *children(server)):
        kill(pid, signal.SIGKILL)


def query(volume, sql):
    command = [*volume.enter, sys.executable, "-c", QUERY, volume.path, sql]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=DEADLINE).stdout.strip()


def post(service, size=0, kind=b"a.b"):
    body = b'{"type": "%s", "data": "%s"}' % (kind, base64.b64encode(os.urandom(size)))
    with api(service) as client:
        return client.post("/v1/events", content=body, headers={"Content-Type": "application/json"}).status_code


def change(service, endpoint, action):
    with api(service) as client:
        client.post(f"/v1/endpoints/{endpoint['id']}/{action}").raise_for_status()


def until(condition, description):
    asyncio.run(eventually(lambda: asyncio.to_thread(condition), DEADLINE, description))


def up_four_days_ago(installation, volume):
    offset = installation.directory / "offset"
    offset.write_text(str(-4 * 86_400))
    relay = up(installation, volume, PYTHONPATH=str(CLOCK_SHIM), CLOCK_OFFSET_FILE=str(offset))
    for age in (4, 3):
        day = datetime.now(UTC).date() - timedelta(days=age)
        bounds = f"from ('{day}') to ('{day + timedelta(days=1)}')"
        query(volume, f"create table if not exists journal_{day:%Y%m%d} partition of journal for values {bounds}")
    return relay


def test_volume_that_events_fill_delivers_them_all_and_accepts_after_retention(installation, volume, receiver):
    relay = up_four_days_ago(installation, volume)
    endpoint = add_endpoint(relay, receiver.url())
    change(relay, endpoint, "pause")
    accepted = 0
    while (status := post(relay, 375_000)) == 202:
        accepted += 1
    assert (status, accepted > 500) == (503, True)
    until(lambda: "append_failed" in relay.log.read_text(), "the rejection is logged")
    log = relay.log.read_text()
    assert log.index("disk_space_low") < log.index("append_failed")
    with api(relay) as client:
        assert "relay_disk_size_bytes 5.24288e+08" in client.get("/metrics").text

    crash(relay, volume)
    relay = up(installation, volume)
    change(relay, endpoint, "resume")
    receiver.wait_for(accepted, DEADLINE)
    delivered = "select count(*) from receipts where outcome = 'delivered'"
    until(lambda: int(query(volume, delivered)) == accepted, "every event is delivered")

    query(volume, "update receipts set closed_at = closed_at - interval '4 days'")
    assert relay.stop() == 0
    relay = up(installation, volume, RELAY_RETAIN_DELIVERED_DAYS="1")
    until(lambda: "events_pruned" in relay.log.read_text() and post(relay) == 202, "retention has made space")
    assert {post(relay, 375_000) for _ in range(100)} == {202}
    assert "No space left" not in (volume.outside / "pg/r1.log").read_text()


def test_day_that_is_mostly_dead_letters_makes_space_for_new_events(installation, volume, receiver):
    relay = up_four_days_ago(installation, volume)
    add_endpoint(relay, receiver.url(), event_types=["a.b"])
    accepted = 0
    while post(relay, 375_000, b"no.route" if accepted % 4 else b"a.b") == 202:
        accepted += 1
    delivered = (accepted + 3) // 4
    closed = "select count(*) from receipts where outcome = 'delivered'"
    until(lambda: int(query(volume, closed)) == delivered, "the routed events are delivered")

    query(volume, "update receipts set closed_at = closed_at - interval '4 days'")
    assert relay.stop() == 0
    relay = up(installation, volume, RELAY_RETAIN_DELIVERED_DAYS="1")
    until(lambda: query(volume, "select max(compacted_bytes) from old_days") != "None", "the day is packed")
    assert {post(relay, 375_000) for _ in range(delivered // 2)} == {202}
    intact = "select count(*) from journal where type = 'no.route' and sha256(payload) = payload_sha256"
    assert int(query(volume, intact)) == accepted - delivered
    assert "No space left" not in (volume.outside / "pg/r1.log").read_text()


def test_volume_that_another_program_fills_starts_delivers_and_resumes(installation, volume, receiver):
    relay = up(installation, volume)
    endpoint = add_endpoint(relay, receiver.url())
    change(relay, endpoint, "pause")
    assert {post(relay, 1000) for _ in range(20)} == {202}
    for _ in range(2):
        crash(relay, volume)
        volume.fill()
        relay = up(installation, volume)
    assert post(relay) == 503
    change(relay, endpoint, "resume")
    receiver.wait_for(20, DEADLINE)

    volume.empty()
    until(lambda: post(relay) == 202, "events are accepted again")


def test_full_volume_without_a_reserve_starts_with_the_space_that_its_error_names(installation, volume):
    relay = up(installation, volume)
    assert post(relay) == 202
    crash(relay, volume)
    # An earlier release kept no reserve, and its failed recovery has already deleted the caches.
    for path in (volume.outside / "pg/reserve", *volume.outside.rglob("pg_internal.init")):
        path.unlink()
    # PostgreSQL would delete these at its start, which can free just enough space to succeed.
    for path in volume.outside.glob("pg/r1/pg_dynshmem/*"):
        os.truncate(path, 0)
    volume.fill()

    command = [*volume.enter, sys.executable, "-m", "relay", "up", "--single-process"]
    environment = installation.environment | dict.fromkeys(("RELAY_BIND", "RELAY_METRICS_BIND"), f"{LOOPBACK}:0")
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=DEADLINE)
    missing = re.search(r"(\d+) MiB", done.stderr)
    assert (done.returncode, bool(missing)) == (1, True), done.stderr

    other = volume.outside / "other"
    os.truncate(other, other.stat().st_size - (int(missing[1]) << 20))
    assert post(up(installation, volume)) == 202
    assert query(volume, "select count(*) from journal") == "2"
