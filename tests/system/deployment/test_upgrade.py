"""Running processes survive a newer migration, but old versions cannot start (`docs/operations/upgrading.md`)."""

from __future__ import annotations

import pytest

from tests.support.installation import LOOPBACK, Installation, add_endpoint, post
from tests.support.receiver import Receiver

pytestmark = pytest.mark.slow

CLOSED_SECONDS = 30.0


async def _record_newer_migration(installation: Installation) -> None:
    await installation.fetch("insert into schema_migrations (number, name, sha256) values (9999, '9999_later', '')")


async def test_running_processes_survive_a_newer_migration(installation: Installation, receiver: Receiver) -> None:
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    assert dispatcher.started
    await _record_newer_migration(installation)

    assert post(gateway, b'{"type": "order.paid"}').status_code == 202
    await installation.wait_until_delivered(1, CLOSED_SECONDS)


@pytest.mark.parametrize("role", ["gateway", "dispatcher"])
async def test_process_older_than_the_schema_does_not_start(installation: Installation, role: str) -> None:
    await _record_newer_migration(installation)
    installation.environment |= {"RELAY_BIND": f"{LOOPBACK}:0", "RELAY_METRICS_BIND": f"{LOOPBACK}:0"}
    result = installation.run(role)
    assert (result.returncode, "9999" in result.stderr) == (1, True), result.stderr
