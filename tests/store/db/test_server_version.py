"""The store's tests run on the version that `RELAY_TEST_POSTGRES` names, even with `RELAY_TEST_DATABASE_URL`."""

from tests.support.servers.postgres import SELECTED_MAJOR


async def test_server_has_the_selected_version(harness):
    major = await harness.value("select current_setting('server_version_num')::integer / 10000")

    assert (major == int(SELECTED_MAJOR)) if SELECTED_MAJOR else (major >= 15)
