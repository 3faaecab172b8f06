"""The server and the Python client work with the oldest dependencies that they accept."""

import shutil

import pytest

from scripts.lower_bounds import HAVE_WHEELS, client_bounds, server_bounds
from tests.docs.tree import ROOT
from tests.support.installation import Service, add_endpoint, api, eventually
from tests.support.main_job import run_main_job
from tests.support.packaging import create_repository, install, run_offline
from tests.support.tools import downloaded

pytestmark = [
    pytest.mark.slow,
    pytest.mark.requires_tool("git"),
    pytest.mark.skipif(not HAVE_WHEELS, reason="the oldest dependencies have no wheels for this Python"),
]

ENQUEUE = """
import psycopg, sys
from relay_client import outbox

with psycopg.connect(sys.argv[1]) as connection:
    outbox.create_table(connection)
    outbox.enqueue(connection, "invoice.paid", {"invoice": 1})
"""


async def test_oldest_dependencies_deliver_events(embedded_installation, installation, tmp_path):
    oldest = f"--find-links={downloaded('wheels') / 'oldest'}"
    server = install(tmp_path / "server", oldest, create_repository(tmp_path / "repository"), *server_bounds())
    source = shutil.copytree(ROOT / "clients/python", tmp_path / "source")
    client = install(tmp_path / "client", oldest, f"{source}[outbox]", *client_bounds())

    binds = dict.fromkeys(("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND"), "127.0.0.1:0")
    environment = embedded_installation.environment | binds
    up = Service("up", ("up", "--dev"), environment, tmp_path / "up.log", program=server / "relay")
    embedded_installation.services.append(up)
    up.start()

    endpoint = add_endpoint(up, f"{up.started['receiver']}/ok", name="testkit", event_types=["invoice.*"])
    run_offline(client / "python", "-c", ENQUEUE, installation.dsn, cwd=tmp_path)
    forward = ("forward", "--once", "--database-url", installation.dsn, "--url", up.url)
    run_offline(client / "relay-outbox", *forward, cwd=tmp_path)
    with api(up) as http:

        async def delivered():
            return http.get(f"/v1/endpoints/{endpoint['id']}/deliveries?status=delivered").json()["data"]

        await eventually(delivered, 60, "the outbox's event is delivered")
        for path in ("/openapi.json", "/console/", "/metrics"):
            assert http.get(path).status_code == 200
    await run_main_job(up)
    assert up.stop() == 0
