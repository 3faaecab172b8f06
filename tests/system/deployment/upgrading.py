"""Run a release from the Git history, and upgrade its installation to this version.

A test module takes the fixtures with `old, installation = upgrading.old, upgrading.installation`.
"""

import asyncio
import json
from uuid import uuid4

import pytest

from tests.support.installation import Installation, eventually
from tests.support.releases import PREVIOUS, RELEASES, ReleasedCode
from tests.system.conftest import LONG_TIMEOUTS, fresh_database, managed

TIMEOUT_SECONDS = 90.0

HAS_PROCESSES = """
select exists (select from pg_stat_activity where datname = current_database() and application_name like 'relay %')
"""


def from_release(*versions):
    releases = [each for each in RELEASES if each.version in versions]
    return pytest.mark.parametrize("old", releases, indirect=True, ids=lambda release: release.version)


@pytest.fixture(scope="module")
def old(request, tmp_path_factory):
    """The previous release, unless the test uses `from_release`."""
    return ReleasedCode(getattr(request, "param", PREVIOUS), tmp_path_factory.mktemp("release"))


@pytest.fixture
def installation(old, database_server, template_database, tmp_path, request):
    """An installation that the old release created, with its gateway and dispatcher running."""
    with fresh_database(database_server, template_database) as dsn:
        for installation in managed(Installation(tmp_path, dsn, LONG_TIMEOUTS), request):
            asyncio.run(installation.fetch("drop schema public cascade"))
            asyncio.run(installation.fetch("create schema public"))
            with old.running_in(installation):
                assert len(json.loads(installation.run("migrate", "--json").stdout)["applied"]) == old.release.schema
                services = installation.gateway(), installation.dispatcher()
            assert all(service.started for service in services)
            yield installation


def publish(client, statuses):
    """Post a unique event, and record the response's status under its body."""
    key = uuid4().hex
    response = client.post("/v1/events", json={"type": "order.paid", "key": key}, headers={"Idempotency-Key": key})
    statuses[response.request.content] = response.status_code
    return response


def retry_503(request):
    """Return a successful response. A migration can fail one prepared statement on each pooled connection."""
    for _ in range(10):
        if (response := request()).status_code != 503:
            break
    return response.raise_for_status()


async def wait_for_open_receipts(installation):
    query = "select bool_and(outcome is not distinct from 'delivered') from receipts"
    await eventually(lambda: installation.value(query), TIMEOUT_SECONDS, "every receipt is delivered")


async def stop_services(installation):
    async def is_disconnected():
        return not await installation.value(HAS_PROCESSES)

    for service in installation.services:
        assert service.stop() == 0
    await eventually(is_disconnected, TIMEOUT_SECONDS, "the old sessions end")


def run_migrate(installation):
    """Return the result of a successful `relay migrate`."""
    done = installation.run("migrate", timeout=TIMEOUT_SECONDS)
    assert done.returncode == 0, done.stderr
    return done


async def stop_and_migrate(installation):
    """Stop the old processes, and return the result of `relay migrate`."""
    await stop_services(installation)
    return run_migrate(installation)
