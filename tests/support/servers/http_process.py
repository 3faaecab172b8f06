"""Run another project's HTTP server as a child process."""

import os
import subprocess
import time
from contextlib import contextmanager, suppress

import httpx

from tests.support.installation import NO_CA_CONTEXT, WaitTimeout

READY_SECONDS = 120


@contextmanager
def run_http_server(command, settings, directory, health_url):
    """Start the server and wait until it is healthy. Kill it on exit."""
    log = directory / "server.log"
    env = {"PATH": os.environ["PATH"], "HOME": str(directory), **settings}
    with (
        log.open("wb") as output,
        subprocess.Popen(command, cwd=directory, env=env, stdout=output, stderr=output) as process,
    ):
        try:
            deadline = time.monotonic() + READY_SECONDS
            while not _is_healthy(health_url):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise WaitTimeout(f"the server did not start: {log.read_text()}")
                time.sleep(0.1)
            yield
        finally:
            process.kill()


def _is_healthy(url):
    with suppress(httpx.TransportError):  # The server is still starting.
        return httpx.get(url, trust_env=False, verify=NO_CA_CONTEXT).is_success
    return False
