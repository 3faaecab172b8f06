"""End-to-end tests for `relay up`: startup from an empty directory, the demo, and cleanup."""

import io
import json
import os
import signal
import socket
import stat
import subprocess
import threading
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay import settings
from relay.app.up import LocalStack
from relay.cli.demo import Demo
from relay.cli.output.streams import Streams
from relay.embedded.postgres.postmaster import Postmaster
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
        wait_for_demo(service)
        yield installation
        assert service.stop() == 0
        assert installation.processes() == []
    finally:
        installation.close()


def wait_for_demo(service: Service) -> dict[str, object]:
    record = service.wait_for(lambda line: "demonstration" in line, START_SECONDS, "shows a receipt")
    return dict(record["demonstration"])


async def wait_until_closed(service: Service, receipt_id: str) -> dict[str, Any]:
    found: dict[str, Any] = {}

    async def is_closed() -> bool:
        with api(service) as client:
            found.update(client.get(f"/v1/receipts/{receipt_id}").json())
        return bool(found.get("state") == "closed")

    await eventually(is_closed, START_SECONDS, "the receipt closes")
    return found


def run_printed_command(command: str, **environment: str) -> dict[str, Any]:
    """Run a printed command in a shell and return its JSON output."""
    done = subprocess.run(
        ["sh", "-c", command], env={"PATH": os.environ["PATH"], **environment}, capture_output=True, check=True
    )
    return dict(json.loads(done.stdout))


def run_failing_up(standalone: Installation, **settings: str) -> Service:
    binds = {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    environment = {**standalone.environment, **binds, **settings}
    service = Service("second", ("up", "--dev"), environment, standalone.directory / "second.log")
    standalone.services.append(service)
    service.start()
    assert service.wait(START_SECONDS) == 1
    return service


@pytest.mark.slow
async def test_demo_sends_event_and_shows_closed_receipt(running: Installation) -> None:
    service = running.services[0]
    receipt = wait_for_demo(service)
    assert (receipt["state"], receipt["outcome"]) == ("closed", "delivered")

    async with httpx.AsyncClient(trust_env=False) as client:
        arrived = (await client.get(f"{service.started['receiver']}/received?path=/verify/demo")).json()["data"]
    assert {each["status"] for each in arrived} == {200}


def test_demo_subscribes_only_a_receiver_that_has_the_secret(standalone):
    """Otherwise, an event that the user posts in between would get 401 and become a dead letter."""
    service, output = standalone.up("--dev"), io.StringIO()
    stack = LocalStack(
        gateway=service.url,
        dispatcher="",
        receiver=f"http://{LOOPBACK}:{free_port()}",
        data_dir=None,
        requires_auth=False,
        pools=(),
        database_supervisor=None,
    )
    Demo(stack, settings.read({}), Streams(output, io.StringIO()), threading.Event()).run()
    assert json.loads(output.getvalue())["demonstration"] is None
    with api(service) as client:
        assert client.get("/v1/endpoints").json()["data"] == []
        assert client.post("/v1/endpoints", json={"url": f"{stack.receiver}/verify/demo"}).status_code == 201


@pytest.mark.parametrize("starts", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.real_start
def test_sample_organization_has_a_working_portal_link(standalone: Installation, starts: int) -> None:
    for _ in range(starts):
        service = standalone.up("--dev", "--demo-portal")
        links = service.wait_for(lambda line: "sample_organization" in line, START_SECONDS, "shows the sample")
        portal, code = links["portal"].split("#")
        with api(service) as client:
            assert "cus_books" in client.get(links["console"]).text
            token = client.post(f"{portal}/sign-in", data={"code": code}).json()["token"]
            page = client.get(f"{portal}/deliveries", headers={"authorization": f"Bearer {token}"}).text
        assert "invoice.paid" in page
        assert f"{service.started['receiver']}/always500" in page
        assert service.stop() == 0


@pytest.mark.slow
@pytest.mark.real_start
def test_ctrl_c_stops_every_process_and_the_database(standalone: Installation) -> None:
    service = standalone.up("--dev", "--demo")
    wait_for_demo(service)
    service.signal(signal.SIGINT)
    assert service.wait(STOP_SECONDS) == 0
    assert standalone.processes() == []
    assert Postmaster.running(standalone.directory / "data" / "pg" / "r1") is None


@pytest.mark.slow
async def test_restart_keeps_existing_data(standalone: Installation) -> None:
    first = standalone.up("--dev", "--demo")
    earlier = wait_for_demo(first)
    key = (standalone.directory / "data" / "secret-keys").read_text()
    first.stop()

    second = standalone.up("--dev", "--demo")
    assert wait_for_demo(second)["outcome"] == "delivered"
    async with httpx.AsyncClient(base_url=second.url, trust_env=False) as client:
        kept = (await client.get(f"/v1/receipts/{earlier['receipt_id']}")).json()
        endpoints = (await client.get("/v1/endpoints")).json()["data"]
    assert kept["outcome"] == "delivered"
    assert [each["name"] for each in endpoints] == ["demo"]
    assert (endpoints[0]["rate_per_second"], endpoints[0]["burst"], endpoints[0]["event_types"]) == (5000, 5000, ["*"])
    assert (standalone.directory / "data" / "secret-keys").read_text() == key


@pytest.mark.slow
async def test_demo_endpoint_works_after_restart_without_demo(
    standalone: Installation,
) -> None:
    receiver = f"{LOOPBACK}:{free_port()}"
    first = standalone.up("--dev", "--demo", testkit_bind=receiver)
    wait_for_demo(first)
    first.stop()

    second = standalone.up("--dev", testkit_bind=receiver)
    sent = post(second, b'{"type": "invoice.paid"}').json()
    assert (await wait_until_closed(second, sent["receipt_id"]))["outcome"] == "delivered"
    assert stat.S_IMODE((standalone.directory / "data" / "receiver-secrets").stat().st_mode) == 0o600


@pytest.mark.slow
async def test_printed_event_command_reaches_demo_endpoint(running: Installation) -> None:
    service = running.services[0]
    receipt = await wait_until_closed(service, run_printed_command(service.started["first_event"])["receipt_id"])
    assert [(each["consumer"], each["status"]) for each in receipt["deliveries"]] == [("demo", "delivered")]


@pytest.mark.slow
async def test_printed_commands_and_demo_use_api_key_once_keys_exist(
    standalone: Installation,
) -> None:
    standalone.up("--dev").stop()
    created = standalone.run("keys", "create", "--local", "--json")
    secret = json.loads(created.stdout)["secret"]

    receiver = f"{LOOPBACK}:{free_port()}"
    without = standalone.up("--dev", "--demo", testkit_bind=receiver)
    record = without.wait_for(lambda line: "demonstration" in line, START_SECONDS, "explains why the demo was skipped")
    assert record["demonstration"] is None
    assert "RELAY_API_KEY" in record["fault"]
    endpoint = run_printed_command(without.started["first_endpoint"], RELAY_API_KEY=secret)
    event = run_printed_command(without.started["first_event"], RELAY_API_KEY=secret)
    assert [each["endpoint_id"] for each in event["deliveries"]] == [endpoint["id"]]
    without.stop()

    assert (
        wait_for_demo(standalone.up("--dev", "--demo", testkit_bind=receiver, api_key=secret))["outcome"] == "delivered"
    )


@pytest.mark.slow
async def test_second_instance_on_same_data_directory_is_rejected(running: Installation) -> None:
    first = running.services[0]
    second = run_failing_up(running)
    (line,) = second.log.read_text().splitlines()
    assert str(running.directory / "data") in line
    assert post(first, b'{"type": "still.there"}').status_code == 202


async def test_port_conflict_is_reported_before_startup(standalone: Installation) -> None:
    with socket.create_server((LOOPBACK, 0)) as taken:
        address = f"{LOOPBACK}:{taken.getsockname()[1]}"
        second = run_failing_up(standalone, RELAY_TESTKIT_BIND=address)
    (line,) = second.log.read_text().splitlines()
    assert address in line
    assert "RELAY_TESTKIT_BIND" in line
    assert not (standalone.directory / "data").exists()


@pytest.mark.isolated
def test_public_bind_is_rejected_without_credentials(tmp_path: Path, database_dsn: str) -> None:
    external = Installation(tmp_path, database_dsn)
    try:
        gateway = external.gateway(bind=f"0.0.0.0:{free_port()}")
        assert gateway.wait(START_SECONDS) == 1
    finally:
        external.close()
    assert "relay keys create --local" in gateway.log.read_text()


@pytest.mark.slow
async def test_data_directory_and_key_are_private(running: Installation) -> None:
    data = running.directory / "data"
    assert stat.S_IMODE((data / "secret-keys").stat().st_mode) == 0o600
    assert stat.S_IMODE(data.stat().st_mode) & 0o066 == 0


@pytest.mark.slow
async def test_crashed_database_is_restarted(running: Installation) -> None:
    service = running.services[0]
    cluster = running.directory / "data" / "pg" / "r1"
    database = Postmaster.running(cluster)
    assert database is not None
    kill(database.pid, signal.SIGKILL)

    async def has_restarted() -> bool:
        now = Postmaster.running(cluster)
        return now is not None and now.pid != database.pid

    async def accepts_events() -> bool:
        return post(service, b'{"type": "after.the.crash"}').status_code == 202

    await eventually(has_restarted, START_SECONDS, "a new server")
    await eventually(accepts_events, START_SECONDS, "an event is accepted")


@pytest.mark.real_start
async def test_interrupted_start_leaves_no_server_running(standalone: Installation) -> None:
    environment = {**standalone.environment, "RELAY_BIND": f"{LOOPBACK}:0", "RELAY_METRICS_BIND": f"{LOOPBACK}:0"}
    service = Service("up", ("up",), environment, standalone.directory / "up.log")
    standalone.services.append(service)
    service.start()

    async def creates_a_database() -> bool:
        return any((standalone.directory / "data" / "pg").glob("r1*/PG_VERSION"))

    await eventually(creates_a_database, START_SECONDS, "the database is being created")
    service.signal(signal.SIGINT)
    assert service.wait(STOP_SECONDS) == 0
    assert Postmaster.running(standalone.directory / "data" / "pg" / "r1") is None
    assert standalone.processes() == []


@pytest.mark.slow
async def test_any_worker_serves_metrics_of_all_workers(standalone: Installation) -> None:
    service = standalone.up("--workers", "2")
    assert service.started
    assert len(service.workers()) == 2
    for number in range(20):
        post(service, b'{"type": "counted"}', idempotency_key=f'"{number}"')
    counts = {metrics(service)["gateway_request_seconds_count"] for _ in range(20)}
    assert counts == {20.0}


@pytest.mark.slow
def test_shutdown_leaves_no_temporary_files(standalone: Installation) -> None:
    service = standalone.up()
    assert service.started
    assert service.stop() == 0
    assert list(standalone.directory.glob("relay-*")) == []
    assert not list(Path(standalone.directory / "data" / "pg").glob("*.new-*"))


@pytest.mark.slow
async def test_missing_key_file_is_not_silently_replaced(standalone: Installation) -> None:
    standalone.up("--dev").stop()
    key = standalone.directory / "data" / "secret-keys"
    aside = key.rename(key.with_name("moved-away"))
    second = run_failing_up(standalone)
    assert str(key) in second.log_tail()
    assert not key.exists()
    aside.rename(key)
    assert standalone.up("--dev").stop() == 0
