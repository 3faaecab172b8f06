"""Tests for the temporary server that the other tests use."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from relay.embedded import running_dsn
from tests.embedded.conftest import rows, server_process
from tests.support.servers.postgres import remove, remove_if_abandoned, throwaway_server


@pytest.mark.slow
def test_throwaway_server_works_and_is_removed() -> None:
    with throwaway_server() as server:
        rows(server.superuser_dsn, "CREATE DATABASE one")
        assert rows(server.superuser_dsn, "SHOW fsync") == [("off",)]
        directory = Path(server.dsn.partition("host=")[2].partition("/pg/")[0])
    assert not directory.exists()


@pytest.mark.slow
def test_server_of_killed_test_run_is_removed(initialized: Path) -> None:
    with server_process(initialized) as run:
        run.kill()
        run.wait()
    assert running_dsn(initialized) is not None
    remove_if_abandoned(initialized)
    assert not initialized.exists()


@pytest.mark.slow
def test_server_of_active_run_is_kept(initialized: Path) -> None:
    with server_process(initialized) as run:
        remove_if_abandoned(initialized)
        assert running_dsn(initialized) is not None
        assert run.poll() is None


@pytest.mark.parametrize("made", [False, True])
def test_directory_being_created_is_kept(data: Path, made: bool) -> None:
    data.mkdir()
    if made:
        (data / "other").write_text("")
    remove_if_abandoned(data)
    assert data.exists()
    shutil.rmtree(data)


def test_concurrent_removal_succeeds(tmp_path: Path) -> None:
    directory = tmp_path / "server"
    for name in range(20):
        (directory / str(name)).mkdir(parents=True)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(remove, [directory] * 8))
    assert list(tmp_path.iterdir()) == []
