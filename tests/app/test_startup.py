"""Forked workers, and a gateway that serves ingest while its APIs load."""

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx
import pytest

from tests.support.installation import LOOPBACK, START_SECONDS, Installation, free_port

pytestmark = [pytest.mark.slow, pytest.mark.real_start]


@pytest.fixture
def installation(tmp_path, database_dsn):
    """Provide an installation in which a test can replace libraries, by writing modules to its directory."""
    installation = Installation(tmp_path, database_dsn, {"PYTHONPATH": str(tmp_path)})
    try:
        yield installation
    finally:
        installation.close()


def open_files(pid):
    return {str(each.readlink()) for each in Path(f"/proc/{pid}/fd").iterdir() if int(each.name) > 2}


def test_forked_workers_share_only_the_listening_socket(installation):
    dispatcher = installation.dispatcher(workers="2")
    pids = [dispatcher.pid, dispatcher.worker(0), dispatcher.worker(1)]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    parent, first, second = ({name for name in open_files(pid) if name.startswith("socket:")} for pid in pids)
    for pid in pids:
        os.kill(pid, signal.SIGCONT)
    assert parent & first == parent & second == first & second
    assert len(first & second) == 1
    assert [os.getsid(pid) for pid in pids] == pids
    assert dispatcher.stop() == 0


def test_service_starts_if_its_launcher_ignores_sigchld(installation):
    (installation.directory / "sitecustomize.py").write_text(
        "import signal; signal.signal(signal.SIGCHLD, signal.SIG_IGN)"
    )
    assert installation.dispatcher().stop() == 0


@pytest.mark.parametrize("library", ["asyncpg", "fastapi"])
async def test_broken_library_fails_startup(installation, library):
    """The loader imports the first, and the gateway's thread imports the second."""
    (installation.directory / f"{library}.py").write_text("import missing_part")
    installation.environment["RELAY_BIND"] = f"{LOOPBACK}:{free_port()}"
    done = installation.run("gateway")
    assert (done.returncode, done.stdout) == (1, "")
    assert "missing_part" in done.stderr
    assert "Traceback" not in done.stderr
    await installation.wait_for_no_orphans()


def test_ingest_and_health_checks_are_served_while_apis_load(installation):
    # Importing FastAPI blocks until the pipe is closed.
    pipe = installation.directory / "pipe"
    os.mkfifo(pipe)
    (installation.directory / "fastapi.py").write_text(
        f"import pathlib, sys; pathlib.Path({str(pipe)!r}).read_text()\n"
        f"sys.path.remove({str(installation.directory)!r}); del sys.modules['fastapi']; import fastapi"
    )
    bind = f"{LOOPBACK}:{free_port()}"
    gateway = installation.gateway(bind=bind)
    with httpx.Client(base_url=f"http://{bind}", timeout=START_SECONDS) as client, ThreadPoolExecutor(1) as thread:

        def health():
            responses = map(client.get, ("/healthz", "/readyz", "/readyz?for=intake"))
            return [(each.status_code, each.headers["content-type"], each.json()) for each in responses]

        with pipe.open("w"):
            early = health()
            assert client.post("/v1/events", json={"type": "a.b", "payload": {}}).status_code == 202
            waiting = thread.submit(client.get, "/v1/endpoints")
        assert waiting.result().status_code == 200
        assert [status for status, _, _ in early] == [200, 503, 200]
        assert health() == early
    assert gateway.stop() == 0
