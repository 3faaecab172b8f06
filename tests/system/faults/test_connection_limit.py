"""A gateway that cannot reconnect because of a connection limit says so everywhere."""

from urllib.parse import urlsplit

import pytest

from tests.support.installation import api, eventually, post

pytestmark = pytest.mark.slow

DEADLINE = 60.0
TERMINATE = "select pg_terminate_backend(pid) from pg_stat_activity where datname = '{}'"


async def test_full_connection_limit_is_reported(installation, database_server):
    gateway, name = installation.gateway(), urlsplit(installation.dsn).path[1:]
    assert gateway.started
    await database_server.run(f"alter database {name} connection limit 0")
    try:
        await database_server.run(TERMINATE.format(name))

        async def is_reported():
            with api(gateway) as client:
                replies = [post(gateway, b"{}", relay_event_type="a.b"), client.get("/v1/endpoints")]
                replies.append(client.get("/readyz"))
            return all(each.status_code == 503 and "connection limit" in each.text for each in replies) and replies

        event, listing, _ = await eventually(is_reported, DEADLINE, "every response names the limit")
        assert event.json()["code"] == listing.json()["code"] == "database_unavailable"
        assert "CONNECTION LIMIT" in gateway.log.read_text()
        address = urlsplit(gateway.url).netloc
        installation.environment |= {"RELAY_URL": gateway.url, "RELAY_BIND": address, "RELAY_METRICS_BIND": address}
        for command in ("doctor", "migrate"):
            result = installation.run(command)
            assert result.returncode == 1
            assert "CONNECTION LIMIT" in result.stdout + result.stderr
    finally:
        await database_server.run(f"alter database {name} connection limit -1")
