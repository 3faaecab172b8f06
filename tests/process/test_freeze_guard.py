"""A process without a parent exits if its event loop is blocked, and says where."""

import json
import os
import signal
import subprocess
import sys
import time

import pytest

from relay.process.roles import EXIT_CRASHED

SCRIPT = """
import asyncio, ctypes, fcntl, os, time
from relay.observability.logs.formatting import configure
from relay.process.freeze_guard import exit_if_frozen
from relay.settings import LogFormat, LogLevel

async def culprit():
    with exit_if_frozen(1.0):
        {inside}
    {after}

configure(LogFormat.JSON, LogLevel.INFO)
asyncio.run(culprit())
"""


def run(inside, after="pass"):
    script = SCRIPT.format(inside=inside, after=after)
    return subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60, check=False)


def test_blocked_loop_is_logged_with_its_traceback():
    done = run("time.sleep(600)")
    line = json.loads(done.stderr)
    assert (done.returncode, line["event"]) == (EXIT_CRASHED, "process_frozen")
    assert "in culprit" in line["traceback"]


def test_paused_process_continues_and_is_still_guarded():
    """SIGCONT is blocked, because a container resumes without it."""
    inside = "await asyncio.sleep(0.2); os.kill(os.getpid(), signal.SIGSTOP); await asyncio.sleep(1.5)"
    script = "import signal; signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])"
    script += SCRIPT.format(inside=f"{inside}; os.write(1, b'resumed'); time.sleep(60)", after="pass")
    with subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        os.waitpid(process.pid, os.WUNTRACED)
        time.sleep(3.5)
        process.send_signal(signal.SIGCONT)
        output, log = process.communicate(timeout=90)
    assert (output, process.returncode, json.loads(log)["event"]) == (b"resumed", EXIT_CRASHED, "process_frozen")


def test_fallback_timer_ends_busy_c_code():
    script = "from relay.portability.kill_timer import cpu_timer\nwith cpu_timer(0.05) as start: start(); 9**9**9"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, timeout=60, check=False)
    assert done.returncode == -signal.SIGVTALRM


@pytest.mark.slow
def test_process_exits_even_if_c_code_holds_the_gil():
    done = run("await asyncio.sleep(0.1); ctypes.PyDLL(None).sleep(600)")
    assert done.returncode == -signal.SIGALRM
    assert "in culprit" in done.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("freeze", "statuses"),
    [("time.sleep(600)", {EXIT_CRASHED, -signal.SIGALRM}), ("ctypes.PyDLL(None).sleep(600)", {-signal.SIGALRM})],
)
def test_process_exits_even_if_stderr_is_a_full_pipe(freeze, statuses):
    fill = "os.dup2(os.pipe()[1], 2); os.write(2, bytes(fcntl.fcntl(2, fcntl.F_GETPIPE_SZ)))"
    assert run(f"{fill}; await asyncio.sleep(0.1); {freeze}").returncode in statuses


@pytest.mark.slow
def test_waiting_is_not_frozen_and_the_guard_ends_with_its_block():
    done = run("await asyncio.sleep(2)", after="time.sleep(3.5)")
    assert (done.returncode, done.stderr) == (0, "")
