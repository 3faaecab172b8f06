"""Real preforking servers share one client, and every event arrives once with its own bytes."""

import os
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import httpx
import pytest

from tests.docs.tree import ROOT
from tests.support.installation import add_endpoint

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

EVENTS = 10_000


@contextmanager
def python(*arguments, **options):
    with subprocess.Popen([sys.executable, "-m", *arguments], start_new_session=True, **options) as process:
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


@contextmanager
def gunicorn(**options):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        flags = ("--preload", "--workers=4", "--timeout=300", f"--bind=fd://{listener.fileno()}")
        with (
            python("gunicorn", *flags, "prefork_app", pass_fds=[listener.fileno()], **options),
            httpx.Client(base_url=f"http://127.0.0.1:{listener.getsockname()[1]}", timeout=300) as http,
            ThreadPoolExecutor(4) as pool,
        ):
            for response in pool.map(http.post, (f"/{start}/{start + 100}" for start in range(0, EVENTS, 100))):
                response.raise_for_status()
            yield


def celery(**options):
    return python("prefork_app", **options)


@pytest.mark.parametrize("server", [gunicorn, celery])
async def test_each_event_arrives_once_with_its_own_bytes(server, running, receiver, tmp_path):
    add_endpoint(running.gateway, receiver.url(), rate_per_second=10_000, burst=10_000)
    environment = {
        "PYTHONPATH": f"{ROOT / 'clients/python/src'}{os.pathsep}{Path(__file__).parent}",
        "HOME": str(tmp_path),
        "RELAY_URL": running.gateway.url,
        "EVENTS": str(EVENTS),
    }
    with server(env=environment, cwd=tmp_path):
        receiver.wait_for(EVENTS, 600)
        await running.wait_until_delivered(EVENTS, 60)

    arrived = [(*httpx.Headers(each.headers)["Relay-Event-Id"].split("-"), each.body) for each in receiver.received()]
    expected = [(number, b'{"number":%d,"note":"%b"}' % (number, b"x" * (number % 700))) for number in range(EVENTS)]
    assert sorted((int(number), body) for _, number, body in arrived) == expected
    assert len({pid for pid, _, _ in arrived}) > 1
