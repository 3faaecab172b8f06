"""End-to-end tests for `relay up --single-process`."""

import asyncio
import json
import signal
import socket
from contextlib import ExitStack, asynccontextmanager

import asyncpg
import httpx
import pytest

from relay.cli.main import main
from relay.process.signals import DUPLICATE_SIGNAL_SECONDS
from relay.store.queue.wakeups import CHANNEL
from tests.support.installation import (
    LOOPBACK,
    START_SECONDS,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    free_port,
    metrics,
    post,
)
from tests.support.processes import children
from tests.support.servers.receiver import Receiver

DEADLINE = 45.0
EVENT = b'{"type": "invoice.paid"}'
LONG_TIMEOUTS = {"total_timeout_secs": "120", "read_timeout_secs": "120", "lease_secs": "300"}


@pytest.fixture
def external(tmp_path, database_dsn):
    installation = Installation(tmp_path, database_dsn)
    yield installation
    installation.close()


@pytest.fixture
def receiver():
    with Receiver() as started:
        yield started


@pytest.fixture
def hanging():
    """A socket that accepts requests and never responds."""
    with socket.create_server((LOOPBACK, 0)) as server:
        server.settimeout(DEADLINE)
        yield server


def url_of(server):
    return f"http://{LOOPBACK}:{server.getsockname()[1]}/"


def logged(service, event):
    lines = [json.loads(line) for line in service.log.read_text().splitlines()]
    return [line for line in lines if line["event"] == event]


@asynccontextmanager
async def notifications(installation):
    """Yield a listening connection, and a list that collects the channel of each notification."""
    channels = []
    listener = await asyncpg.connect(installation.dsn)
    try:
        for channel in (CHANNEL, "last"):
            await listener.add_listener(channel, lambda _connection, _pid, name, _payload: channels.append(name))
        yield listener, channels
    finally:
        await listener.close()


@pytest.mark.real_start
async def test_one_process_accepts_and_delivers_without_notifications(external, receiver):
    """Polls are further apart than the deadline, so only wake-ups can deliver several events one after another."""
    service = external.up("--single-process", workers="64", poll_secs="60", log_level="info")
    add_endpoint(service, receiver.url())
    async with notifications(external) as (listener, channels):
        for count in (1, 2, 3):
            assert post(service, EVENT).status_code == 202
            await external.wait_until_delivered(count, DEADLINE)
        await listener.execute("notify last")
        await eventually(lambda: asyncio.sleep(0, channels), DEADLINE, "a notification arrives")
    assert channels == ["last"]

    assert children(service.pid) == []
    async with httpx.AsyncClient(trust_env=False) as client:
        dispatcher_metrics = (await client.get(service.started["metrics"][1])).text
    assert "relay_delivery_attempts_total{" in dispatcher_metrics
    assert not any(name.startswith("relay_delivery_attempts_total") for name in metrics(service))

    assert service.stop() == 0
    stopped = [(line["process"], line["pid"]) for line in logged(service, "process_stopped")]
    assert stopped == [("gateway", service.pid), ("dispatcher", service.pid)]


def test_several_workers_are_a_usage_error(tmp_path, capsys):
    assert main(["up", "--single-process", "--workers", "2", "--data", str(tmp_path / "data")]) == 2
    assert "--workers" in capsys.readouterr().err


@pytest.mark.slow
async def test_restart_after_a_kill_takes_over_the_embedded_database(standalone):
    service = standalone.up("--single-process", "--dev", "--demo")
    shown = service.wait_for(lambda line: "demonstration" in line, START_SECONDS, "shows a receipt")["demonstration"]
    assert shown["outcome"] == "delivered"
    service.kill()
    service.start()
    async with httpx.AsyncClient(base_url=service.url, trust_env=False) as client:
        assert (await client.get(f"/v1/receipts/{shown['receipt_id']}")).json()["outcome"] == "delivered"
    assert service.stop() == 0
    assert standalone.processes() == []


@pytest.mark.slow
async def test_second_signal_ends_the_wait_for_a_hanging_endpoint(external, hanging):
    service = external.up("--single-process", **LONG_TIMEOUTS)
    add_endpoint(service, url_of(hanging))
    post(service, EVENT)
    with hanging.accept()[0]:
        service.signal(signal.SIGINT)
        service.wait_for(lambda line: line.get("progress") == "Stopping the dispatcher", DEADLINE, "drains")
        await asyncio.sleep(DUPLICATE_SIGNAL_SECONDS)  # An earlier signal would count as a duplicate.
        assert service.is_running()
        service.signal(signal.SIGINT)
        assert service.wait(DEADLINE) == 0


@pytest.mark.slow
async def test_events_from_another_gateway_wake_it(external, receiver):
    assert external.up("--single-process", poll_secs="60").started
    gateway = external.gateway()
    add_endpoint(gateway, receiver.url())
    for count in (1, 2, 3):
        post(gateway, EVENT)
        await external.wait_until_delivered(count, DEADLINE)


@pytest.mark.slow
async def test_full_process_notifies_other_dispatchers(external, hanging):
    service = external.up("--single-process", global_concurrency="2", endpoint_concurrency="1", **LONG_TIMEOUTS)
    for path in "abc":
        add_endpoint(service, url_of(hanging) + path, max_in_flight=1)
    async with notifications(external) as (_, channels):

        async def is_notified():
            assert post(service, EVENT).status_code == 202
            return CHANNEL in channels

        await eventually(is_notified, DEADLINE, "a notification arrives")
    service.kill()


@pytest.mark.slow
async def test_separate_dispatcher_takes_over_after_a_kill(external, hanging, receiver):
    """One delivery is leased and two are waiting when the single process dies. Nothing notifies the survivor."""
    service = external.up("--single-process")
    endpoint = add_endpoint(service, url_of(hanging), max_in_flight=1)
    for _ in range(3):
        assert post(service, EVENT).status_code == 202
    with hanging.accept()[0]:
        with api(service) as client:
            client.patch(f"/v1/endpoints/{endpoint['id']}", json={"url": receiver.url()}).raise_for_status()
        service.signal(signal.SIGSTOP)
        assert external.dispatcher().started
        service.kill()
    await external.wait_until_delivered(3, DEADLINE)
    assert await external.value("select max(attempts) from deliveries") == 2


@pytest.mark.slow
async def test_sandboxes_end_after_a_kill(external):
    service = external.up("--single-process")
    add_endpoint(service, f"http://{LOOPBACK}:9/", transformation={"code": "function handler(w) { return w }"})
    assert children(service.pid)
    service.kill()
    await external.wait_for_no_orphans()


@pytest.mark.slow
async def test_anonymous_clients_get_a_quarter_of_the_open_file_limit(external):
    bind = f"{LOOPBACK}:{free_port()}"
    environment = external.environment | {"RELAY_BIND": bind, "RELAY_METRICS_BIND": f"{LOOPBACK}:0"}
    limited = ("sh", "-c", 'ulimit -n 400 && exec "$@"', "sh")
    service = Service("up", ("up", "--single-process"), environment, external.directory / "up.log", limited)
    external.services.append(service)
    service.start()
    address = (LOOPBACK, httpx.URL(service.url).port)
    with ExitStack() as stack:
        for _ in range(120):
            stack.enter_context(socket.create_connection(address))
        await eventually(lambda: asyncio.sleep(0, logged(service, "connections_shed")), DEADLINE, "sheds")


@pytest.mark.slow
def test_failed_start_is_reported_in_one_line(external):
    service = external.up("--single-process", ca_file=str(external.directory / "missing.pem"))
    assert service.wait(START_SECONDS) != 0
    assert "RELAY_CA_FILE" in service.log.read_text().splitlines()[-1]
    assert "Traceback" not in service.log.read_text()
