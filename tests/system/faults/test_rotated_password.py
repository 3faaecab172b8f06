"""Running services follow a rotated database password, and say so while their login is rejected."""

import json
import secrets
from datetime import UTC, datetime
from urllib.parse import urlsplit

import pytest

from relay.operations.backup.schedule import Schedule
from relay.settings import read
from tests.support.installation import add_endpoint, api, eventually, post
from tests.support.servers.pgbouncer import PgBouncer
from tests.system.conftest import PASSWORD, ROLE

DEADLINE = 60.0
TERMINATE = "select pg_terminate_backend(pid) from pg_stat_activity where usename = '{}'"
LISTENERS = (
    "select count(*) from pg_stat_activity where usename = $1 and application_name = 'relay dispatcher wake-ups'"
)


class Login:
    """A role that acts as the database's owner, and the file with its URL."""

    def __init__(self, installation, server):
        self.role = f"rotated_{secrets.token_hex(4)}"
        self.file = installation.directory / "database-url"
        self._owner_dsn = installation.dsn
        self._server = server

    async def rotate(self):
        """Change the password, end the role's sessions, and return the new URL."""
        password = secrets.token_hex(8)
        await self._server.run(f"alter role {self.role} password '{password}'")
        await self._server.run(TERMINATE.format(self.role))
        return self._owner_dsn.replace(f"{ROLE}:{PASSWORD}@", f"{self.role}:{password}@")


@pytest.fixture
async def login(installation, database_server):
    created = Login(installation, database_server)
    await database_server.run(f"create role {created.role} login in role {ROLE}")
    created.file.write_text(await created.rotate())
    installation.environment |= {"DATABASE_URL": "", "DATABASE_URL_FILE": str(created.file)}
    return created


async def wait_for_response(service, path, status, text=""):
    async def matches():
        with api(service) as client:
            response = client.get(path)
        return response.status_code == status and text in response.text

    await eventually(matches, DEADLINE, f"{path} returns {status} with {text!r}")


@pytest.mark.parametrize("flags", [(), pytest.param(("--single-process",), marks=pytest.mark.slow)])
async def test_services_recover_without_a_restart(installation, login, receiver, flags):
    up = installation.up(*flags)
    add_endpoint(up, receiver.url())
    workers = up.workers()
    address = urlsplit(up.url).netloc
    installation.environment |= {"RELAY_URL": up.url, "RELAY_BIND": address, "RELAY_METRICS_BIND": address}

    url = await login.rotate()

    # At first, this check can fail on a closing connection instead, and the doctor would get that cached result.
    await wait_for_response(up, "/readyz", 503, '"database":"the database rejected the login')
    await wait_for_response(up, "/v1/endpoints", 503, "login")
    checks = json.loads(installation.run("doctor").stdout)["checks"]
    assert {"gateway", "database"} <= {each["check"] for each in checks if "rejected the login" in str(each)}

    login.file.write_text(url)

    await wait_for_response(up, "/readyz", 200)
    await wait_for_response(up, "/v1/endpoints", 200)

    async def is_accepted():
        return post(up, b"{}", relay_event_type="a.b", idempotency_key="one").status_code == 202

    await eventually(is_accepted, DEADLINE, "an event is accepted")
    await installation.wait_until_delivered(1, DEADLINE)
    await eventually(lambda: installation.value(LISTENERS, login.role), DEADLINE, "the dispatcher listens again")
    assert up.workers() == workers
    log = up.log.read_text()
    assert "Traceback" not in log
    assert urlsplit(url).password not in log


async def test_daily_backups_use_and_remember_the_new_password(installation, login, tmp_path):
    schedule = Schedule(read(installation.environment), tmp_path / "backups", print, print)
    login.file.write_text(await login.rotate())

    await schedule.check(datetime.now(UTC))
    login.file.unlink()
    await schedule.check(datetime.now(UTC))

    assert len(list(schedule.directory.glob("*.dump"))) == 1


@pytest.mark.slow
async def test_pooler_login_is_read_from_its_own_file(installation, login, pgbouncer_program, tmp_path):
    file, old_url = tmp_path / "pooler-url", login.file.read_text()
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", old_url) as pooler:
        file.write_text(pooler.dsn)
        gateway = installation.gateway(api_pooler_url_file=str(file))
        await wait_for_response(gateway, "/v1/endpoints", 200)
        pooler.kill()
        new_url = await login.rotate()
        password = urlsplit(new_url).password
        login.file.write_text(new_url)
        (tmp_path / "pgbouncer/userlist.txt").write_text(f'"{login.role}" "{password}"\n')
        pooler.start()
        await wait_for_response(gateway, "/readyz?for=intake", 200)
        await wait_for_response(gateway, "/v1/endpoints", 503, "login")

        file.write_text(pooler.dsn.replace(urlsplit(old_url).password, password))

        await wait_for_response(gateway, "/v1/endpoints", 200)
