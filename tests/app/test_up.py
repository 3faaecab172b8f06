"""End-to-end tests for `relay up`: startup from an empty directory, the demo, and cleanup."""

from __future__ import annotations

import json
import os
import signal
import socket
import stat
import subprocess
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.app import local_database
from relay.process.errors import CannotRun
from relay.settings import read
from relay.tools.embedded.postgres.postmaster import Postmaster
from tests.support.installation import (
    LOOPBACK,
    START_SECONDS,
    STOP_SECONDS,
    Installation,
    Service,
    api,
    eventually,
    free_port,
    kill,
    metrics,
    post,
)


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    """Share one `relay up --dev --demo` among tests that leave it running, and check that it stops cleanly."""
    installation = Installation(tmp_path_factory.mktemp("up"), None)
    try:
        service = installation.up("--dev", "--demo")
        demonstrated(service)
        yield installation
        assert service.stop() == 0
        assert installation.processes() == []
    finally:
        installation.close()


def demonstrated(service: Service) -> dict[str, object]:
    record = service.wait_for(lambda line: "demonstration" in line, START_SECONDS, "shows a receipt")
    return dict(record["demonstration"])


async def closed(service: Service, receipt_id: str) -> dict[str, Any]:
    found: dict[str, Any] = {}

    async def is_closed() -> bool:
        with api(service) as client:
            found.update(client.get(f"/v1/receipts/{receipt_id}").json())
        return bool(found.get("state") == "closed")

    await eventually(is_closed, START_SECONDS, "the receipt closes")
    return found


def pasted(command: str, **environment: str) -> dict[str, Any]:
    """Run a printed command in a shell and return its JSON output."""
    done = subprocess.run(
        ["sh", "-c", command], env={"PATH": os.environ["PATH"], **environment}, capture_output=True, check=True
    )
    return dict(json.loads(done.stdout))


def up_that_fails(alone: Installation, **settings: str) -> Service:
    binds = {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    environment = {**alone.environment, **binds, **settings}
    service = Service("second", ("up", "--dev"), environment, alone.folder / "second.log")
    alone.services.append(service)
    service.start()
    assert service.wait(START_SECONDS) == 1
    return service


async def test_it_sends_an_event_by_itself_and_shows_its_receipt_closing(running: Installation) -> None:
    service = running.services[0]
    receipt = demonstrated(service)
    assert (receipt["state"], receipt["outcome"]) == ("closed", "delivered")

    async with httpx.AsyncClient(trust_env=False) as client:
        arrived = (await client.get(f"{service.started['receiver']}/received?path=/verify/demo")).json()["data"]
    assert {each["status"] for each in arrived} == {200}


@pytest.mark.slow
def test_ctrl_c_stops_every_process_and_the_database(alone: Installation) -> None:
    service = alone.up("--dev", "--demo")
    demonstrated(service)
    service.signal(signal.SIGINT)
    assert service.wait(STOP_SECONDS) == 0
    assert alone.processes() == []
    assert Postmaster.running(alone.folder / "data" / "pg" / "r1") is None


@pytest.mark.slow
async def test_a_second_start_on_the_same_data_goes_on_where_the_first_ended(alone: Installation) -> None:
    first = alone.up("--dev", "--demo")
    earlier = demonstrated(first)
    key = (alone.folder / "data" / "secret-keys").read_text()
    first.stop()

    second = alone.up("--dev", "--demo")
    assert demonstrated(second)["outcome"] == "delivered"
    async with httpx.AsyncClient(base_url=second.url, trust_env=False) as client:
        kept = (await client.get(f"/v1/receipts/{earlier['receipt_id']}")).json()
        endpoints = (await client.get("/v1/endpoints")).json()["data"]
    assert kept["outcome"] == "delivered"
    assert [each["name"] for each in endpoints] == ["demo"]
    assert (alone.folder / "data" / "secret-keys").read_text() == key


@pytest.mark.slow
async def test_the_demonstrations_endpoint_still_gets_events_after_a_start_without_a_demonstration(
    alone: Installation,
) -> None:
    receiver = f"{LOOPBACK}:{free_port()}"
    first = alone.up("--dev", "--demo", testkit_bind=receiver)
    demonstrated(first)
    first.stop()

    second = alone.up("--dev", testkit_bind=receiver)
    sent = post(second, b'{"type": "invoice.paid"}').json()
    assert (await closed(second, sent["receipt_id"]))["outcome"] == "delivered"
    assert stat.S_IMODE((alone.folder / "data" / "receiver-secrets").stat().st_mode) == 0o600


async def test_the_event_that_is_printed_goes_to_the_demonstrations_endpoint(running: Installation) -> None:
    service = running.services[0]
    receipt = await closed(service, pasted(service.started["first_event"])["receipt_id"])
    assert [(each["consumer"], each["status"]) for each in receipt["deliveries"]] == [("demo", "delivered")]


@pytest.mark.slow
async def test_a_relay_that_has_keys_prints_commands_that_take_one_and_says_that_a_demonstration_needs_it(
    alone: Installation,
) -> None:
    alone.up("--dev").stop()
    made = alone.run("keys", "create", "--local", "--json")
    secret = json.loads(made.stdout)["secret"]

    receiver = f"{LOOPBACK}:{free_port()}"
    without = alone.up("--dev", "--demo", testkit_bind=receiver)
    record = without.wait_for(lambda line: "demonstration" in line, START_SECONDS, "explains why the demo was skipped")
    assert record["demonstration"] is None
    assert "RELAY_API_KEY" in record["fault"]
    endpoint = pasted(without.started["first_endpoint"], RELAY_API_KEY=secret)
    event = pasted(without.started["first_event"], RELAY_API_KEY=secret)
    assert [each["endpoint_id"] for each in event["deliveries"]] == [endpoint["id"]]
    without.stop()

    assert demonstrated(alone.up("--dev", "--demo", testkit_bind=receiver, api_key=secret))["outcome"] == "delivered"


async def test_two_on_one_data_folder_are_refused_in_a_line_and_the_first_goes_on(running: Installation) -> None:
    first = running.services[0]
    second = up_that_fails(running)
    (line,) = second.log.read_text().splitlines()
    assert str(running.folder / "data") in line
    assert post(first, b'{"type": "still.there"}').status_code == 202


async def test_a_port_that_is_taken_is_told_before_anything_starts(alone: Installation) -> None:
    with socket.create_server((LOOPBACK, 0)) as taken:
        address = f"{LOOPBACK}:{taken.getsockname()[1]}"
        second = up_that_fails(alone, RELAY_TESTKIT_BIND=address)
    (line,) = second.log.read_text().splitlines()
    assert address in line
    assert "RELAY_TESTKIT_BIND" in line
    assert not (alone.folder / "data").exists()


@pytest.mark.isolated
def test_an_open_address_is_refused_while_there_are_no_credentials(tmp_path: Path, database_dsn: str) -> None:
    outside = Installation(tmp_path, database_dsn)
    try:
        gateway = outside.gateway(bind=f"0.0.0.0:{free_port()}")
        assert gateway.wait(START_SECONDS) == 1
    finally:
        outside.close()
    assert "relay keys create --local" in gateway.log.read_text()


async def test_the_data_folder_and_its_key_are_for_their_owner_alone(running: Installation) -> None:
    data = running.folder / "data"
    assert stat.S_IMODE((data / "secret-keys").stat().st_mode) == 0o600
    assert stat.S_IMODE(data.stat().st_mode) & 0o066 == 0


async def test_a_database_that_dies_is_started_again_and_events_are_taken_again(running: Installation) -> None:
    service = running.services[0]
    cluster = running.folder / "data" / "pg" / "r1"
    database = Postmaster.running(cluster)
    assert database is not None
    kill(database.pid, signal.SIGKILL)

    async def lives_again() -> bool:
        now = Postmaster.running(cluster)
        return now is not None and now.pid != database.pid

    async def takes_events() -> bool:
        return post(service, b'{"type": "after.the.crash"}').status_code == 202

    await eventually(lives_again, START_SECONDS, "a new server")
    await eventually(takes_events, START_SECONDS, "an event is accepted")


async def test_an_interrupted_start_leaves_no_server_running(alone: Installation) -> None:
    environment = {**alone.environment, "RELAY_BIND": f"{LOOPBACK}:0", "RELAY_METRICS_BIND": f"{LOOPBACK}:0"}
    service = Service("up", ("up",), environment, alone.folder / "up.log")
    alone.services.append(service)
    service.start()

    async def creates_a_database() -> bool:
        return any((alone.folder / "data" / "pg").glob("r1*/PG_VERSION"))

    await eventually(creates_a_database, START_SECONDS, "the database is being created")
    service.signal(signal.SIGINT)
    assert service.wait(STOP_SECONDS) == 0
    assert Postmaster.running(alone.folder / "data" / "pg" / "r1") is None
    assert alone.processes() == []


@pytest.mark.slow
async def test_any_worker_answers_for_the_numbers_of_all(alone: Installation) -> None:
    service = alone.up("--workers", "2")
    assert service.started
    assert len(service.workers()) == 2
    for number in range(20):
        post(service, b'{"type": "counted"}', idempotency_key=f'"{number}"')
    counts = {metrics(service)["gateway_request_seconds_count"] for _ in range(20)}
    assert counts == {20.0}


@pytest.mark.slow
def test_the_folder_of_a_stopped_installation_holds_nothing_of_its_processes(alone: Installation) -> None:
    service = alone.up()
    assert service.started
    assert service.stop() == 0
    assert list(alone.folder.glob("relay-*")) == []
    assert not list(Path(alone.folder / "data" / "pg").glob("*.new-*"))


@pytest.mark.slow
async def test_a_key_that_is_gone_is_never_replaced_in_silence(alone: Installation) -> None:
    alone.up("--dev").stop()
    key = alone.folder / "data" / "secret-keys"
    aside = key.rename(key.with_name("moved-away"))
    second = up_that_fails(alone)
    assert str(key) in second.log_tail()
    assert not key.exists()
    aside.rename(key)
    assert alone.up("--dev").stop() == 0


async def test_no_new_key_is_created_beside_a_database_with_encrypted_secrets(running: Installation) -> None:
    key = running.folder / "data" / "secret-keys"
    aside = key.rename(key.with_name("moved-away"))
    try:
        with pytest.raises(CannotRun, match="secret-keys"):
            await local_database._keys(read({}), key.parent)
        assert not key.exists()
    finally:
        aside.replace(key)
