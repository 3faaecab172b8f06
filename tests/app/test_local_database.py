"""Tests for the embedded database that `relay up` starts and supervises, without the other services."""

import signal
import stat

import pytest

from relay.app.installation import find_installation
from relay.app.local_database import local_database
from relay.app.migration import migrate_database
from relay.embedded.postgres.postmaster import Postmaster
from relay.process.errors import CannotRun
from relay.settings import read
from tests.embedded.conftest import message_with, temp_data_dir
from tests.store.harness import Harness
from tests.support.installation import START_SECONDS, eventually, kill


@pytest.fixture(scope="module")
def settings():
    """Provide the settings of a data directory that the tests share. Each test starts and stops its server."""
    with temp_data_dir() as directory:
        yield read({"RELAY_DATA_DIR": str(directory)})


def running(settings):
    return local_database(settings, 1, log=print, warn=print)


async def test_data_directory_and_key_are_private(settings):
    async with running(settings):
        assert stat.S_IMODE((settings.data_dir / "secret-keys").stat().st_mode) == 0o600
        assert stat.S_IMODE(settings.data_dir.stat().st_mode) & 0o066 == 0


async def test_second_start_on_same_data_directory_is_rejected(settings):
    async with running(settings):
        with pytest.raises(CannotRun, match=message_with(settings.data_dir)):
            async with running(settings):
                pass
        assert Postmaster.running(settings.data_dir / "pg" / "r1") is not None


async def test_crashed_server_is_restarted(settings):
    cluster = settings.data_dir / "pg" / "r1"
    async with running(settings):
        crashed = Postmaster.running(cluster).pid
        kill(crashed, signal.SIGKILL)

        async def has_restarted():
            server = Postmaster.running(cluster)
            return server is not None and server.pid != crashed

        await eventually(has_restarted, START_SECONDS, "a new server")
    assert Postmaster.running(cluster) is None


async def test_no_new_key_is_created_beside_a_database_with_encrypted_secrets(settings):
    async with running(settings):
        installation = find_installation(settings)
        await migrate_database(installation, print)
        async with installation.database("t", 2) as database:
            await Harness.for_database(database, vault=installation.vault()).add_endpoint()
    key = settings.data_dir / "secret-keys"
    aside = key.rename(key.with_name("moved-away"))
    try:
        with pytest.raises(CannotRun, match="secret-keys"):
            async with running(settings):
                pass
        assert not key.exists()
    finally:
        aside.replace(key)
